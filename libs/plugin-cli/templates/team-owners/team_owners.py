"""Tags each file with the team that owns its folder."""

from wit_world import Field, File, Findings
from wit_world.imports import config


class WitWorld:
    def analyse(self, files: list[File]) -> list[Findings]:
        rules = [rule.split("=", 1) for rule in (config.get("owners") or "").replace(",", "\n").splitlines()]
        owners = {rule[0].strip(): rule[1].strip() for rule in rules if len(rule) == 2}
        return [findings(file, owners) for file in files]


def findings(file: File, owners: dict[str, str]) -> Findings:
    fitting = [it for it in owners if file.path.startswith(it) or f"{file.repo}/{file.path}".startswith(it)]
    if not fitting:
        return Findings(tags=["unowned"], fields=[], definitions=[], references=[])
    team = owners[max(fitting, key=len)]
    return Findings(tags=[f"team-{team}"], fields=[Field("team", team)], definitions=[], references=[])
