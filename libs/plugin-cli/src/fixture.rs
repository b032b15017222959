//! A call as a JSON file: what goes in, what the host answers, and what has to come out. A recorded call is one, too.

use crate::{of_file, project::Loaded, read_text, write};
use ax_model::Fault;
use ax_plugins::{
    interface::{Input, Output},
    sandbox::{Call, Grants, Run, Step},
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::Arc,
};

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Fixture {
    pub input: Input,
    /// Over the manifest's.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    config: BTreeMap<String, String>,
    /// Answers to searches and requests.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    host: Vec<Step>,
    #[serde(default)]
    pub expected: Option<Output>,
}

/// The files that are named, or else those of `tests` in the plugin's folder.
pub(super) fn paths(named: &[PathBuf], folder: &Path) -> Result<Vec<PathBuf>, Fault> {
    if !named.is_empty() {
        return Ok(named.to_vec());
    }
    let tests = folder.join("tests");
    let files = tests.read_dir().into_iter().flatten().flatten().map(|it| it.path());
    let mut files: Vec<_> = files
        .filter(|it| it.extension().is_some_and(|it| it.eq_ignore_ascii_case("json")))
        .collect();
    files.sort();
    if files.is_empty() {
        return Err(of_file(&tests)("there is no fixture").hint("docs/plugins/README.md shows one"));
    }
    Ok(files)
}

impl Fixture {
    pub fn read(path: &Path, plugin: &Loaded) -> Result<Self, Fault> {
        let fixture: Self = serde_json::from_str(&read_text(path)?).map_err(of_file(path))?;
        let (theirs, ours) = (fixture.input.world(), plugin.manifest.world);
        if theirs != ours {
            return Err(of_file(path)(format!(
                "its input is of the world `{}`, not `{}`",
                theirs.name(),
                ours.name()
            )));
        }
        Ok(fixture)
    }

    pub fn write(&self, path: &Path) -> Result<(), Fault> {
        write(path, serde_json::to_string_pretty(self).map_err(of_file(path))? + "\n")
    }

    /// Calls the plugin with all that it asks for. The fixture answers in the place of the world outside.
    pub fn call(&self, plugin: &Loaded, input: &Input, is_profiled: bool) -> Run {
        let manifest = plugin.manifest.clone();
        let config = manifest.config.into_iter().chain(self.config.clone()).collect();
        let grants =
            Arc::new(Grants { capabilities: manifest.capabilities, hosts: manifest.hosts, config });
        let mut steps = self.host.clone();
        let outside = Box::new(move |call, argument: &Value, _| {
            let found = steps.iter().position(|it| it.call == call && it.argument == *argument);
            let step = steps.remove(
                found
                    .ok_or_else(|| format!("the fixture's `host` has no {call} for {argument}"))?,
            );
            step.error.map_or(Ok(step.answer), Err)
        });
        plugin.program.call(input, Call { grants, outside, is_recorded: true, is_profiled })
    }

    /// Why a call is not as expected, if it is not.
    pub fn problem(&self, run: &Run) -> Option<String> {
        match (&run.output, &self.expected) {
            (Err(failure), _) => Some(failure.to_string()),
            (Ok(_), None) => Some(
                "nothing is expected yet; `ax plugin test --update` takes the output for that"
                    .to_owned(),
            ),
            (Ok(output), Some(expected)) => {
                difference("", &serde_json::json!(expected), &serde_json::json!(output))
            }
        }
    }
}

/// The first place at which two values differ.
fn difference(at: &str, expected: &Value, got: &Value) -> Option<String> {
    match (expected, got) {
        _ if expected == got => None,
        (Value::Object(expected), Value::Object(got)) if expected.keys().eq(got.keys()) => {
            expected.iter().find_map(|(key, it)| difference(&format!("{at}.{key}"), it, &got[key]))
        }
        (Value::Array(expected), Value::Array(got)) if expected.len() == got.len() => (0..got
            .len())
            .find_map(|place| difference(&format!("{at}[{place}]"), &expected[place], &got[place])),
        _ => Some(format!(
            "expected{at} is {:.400}, and the output {:.400}",
            expected.to_string(),
            got.to_string()
        )),
    }
}
