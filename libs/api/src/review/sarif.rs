//! Formats a review as SARIF 2.1.0, for code scanning.

use super::ReviewBody;
use crate::navigate::Certainty;
use serde_json::{Value, json};

const SCHEMA: &str =
    "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json";
const RULES: [(&str, &str); 3] = [
    ("used-elsewhere", "Another repository uses a definition that was removed, moved or changed."),
    ("secret", "An added line contains a credential."),
    ("no-test", "No test refers to a changed function by name."),
];

impl ReviewBody {
    /// Returns the findings that have a location. Gaps become notifications.
    pub fn to_sarif(&self) -> Value {
        let rules = RULES.map(|(id, text)| json!({ "id": id, "shortDescription": message(text) }));
        let driver =
            json!({ "name": "AutomatosX", "version": env!("CARGO_PKG_VERSION"), "rules": rules });
        let gaps: Value = self.gaps.iter().map(|gap| json!({ "message": message(gap) })).collect();
        let invocation = json!({ "executionSuccessful": true, "toolExecutionNotifications": gaps });
        let run = json!({ "tool": { "driver": driver }, "invocations": [invocation], "results": self.results() });
        json!({ "$schema": SCHEMA, "version": "2.1.0", "runs": [run] })
    }

    fn results(&self) -> Vec<Value> {
        let used = self.interface_changes.iter().filter(|it| !it.callers.is_empty()).map(|it| {
            let is_broken = it.change == "removed"
                && it.callers.iter().any(|it| it.certainty > Certainty::Name);
            let callers: Vec<_> = it.callers.iter().take(10).map(|caller| caller.place()).collect();
            let text = format!("{} {}, and is used in {}.", it.name, it.verb(), callers.join(", "));
            // The line of a removed definition does not exist in the head.
            let line = if it.change == "removed" { 1 } else { it.line };
            result(RULES[0].0, if is_broken { "error" } else { "warning" }, &text, &it.path, line)
        });
        let secrets = self.secrets.iter().map(|it| {
            let text = format!("This line adds a credential ({}). Revoke it.", it.kind);
            result(RULES[1].0, "error", &text, &it.path, it.line)
        });
        let untested = self.changed_code.iter().filter(|it| it.tests.is_empty());
        let untested = untested.map(|it| {
            result(
                RULES[2].0,
                "note",
                &format!("No test was found for {}.", it.name),
                &it.path,
                it.line,
            )
        });
        used.chain(secrets).chain(untested).collect()
    }
}

fn result(rule: &str, level: &str, text: &str, path: &str, line: u64) -> Value {
    let uri = crate::params::encode(path);
    let location = json!({ "artifactLocation": { "uri": uri }, "region": { "startLine": line } });
    let locations = json!([{ "physicalLocation": location }]);
    json!({ "ruleId": rule, "level": level, "message": message(text), "locations": locations })
}

/// Escapes the characters with which SARIF writes links and placeholders.
fn message(text: &str) -> Value {
    let text = text.replace('\\', r"\\").replace('[', r"\[").replace(']', r"\]");
    json!({ "text": text.replace('{', "{{").replace('}', "}}") })
}
