"""Ranks recently changed files higher."""

from wit_world import Hit, Question
from wit_world.imports import config

DAY_MS = 86_400_000


class WitWorld:
    def rank(self, question: Question, hits: list[Hit]) -> list[float]:
        weight, days = float(config.get("weight") or ""), float(config.get("days") or "")
        ages = [max(0, question.today_ms - hit.committed_at_ms) / DAY_MS for hit in hits]
        return [hit.score + weight / (1 + age / days) for hit, age in zip(hits, ages)]
