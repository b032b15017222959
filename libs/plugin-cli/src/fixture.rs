//! Test fixtures. A fixture is a JSON file that describes one call: the input, the host's responses
//! and the expected output. Recorded calls use the same format.

use crate::{
    files::{file_error, read_text, write},
    project::Loaded,
};
use ax_model::CodedError;
use ax_plugins::{
    interface::{Input, Output},
    sandbox::{CallOptions, Grants, Run, Step},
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
    /// Settings that override the defaults in the manifest.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    config: BTreeMap<String, String>,
    /// Canned responses to the plugin's searches and HTTP requests.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    host: Vec<Step>,
    #[serde(default)]
    pub expected: Option<Output>,
}

/// Returns `named`, or the JSON files in the plugin's `tests` directory if `named` is empty.
pub(super) fn paths(named: &[PathBuf], folder: &Path) -> Result<Vec<PathBuf>, CodedError> {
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
        return Err(file_error(&tests)("no fixtures found")
            .hint("see docs/guides/plugins/README.md for an example"));
    }
    Ok(files)
}

impl Fixture {
    pub fn read(path: &Path, plugin: &Loaded) -> Result<Self, CodedError> {
        let fixture: Self = serde_json::from_str(&read_text(path)?).map_err(file_error(path))?;
        let (theirs, ours) = (fixture.input.world(), plugin.manifest.world);
        if theirs != ours {
            return Err(file_error(path)(format!(
                "the input is for the `{}` world, but the plugin's world is `{}`",
                theirs.name(),
                ours.name()
            )));
        }
        Ok(fixture)
    }

    pub fn write(&self, path: &Path) -> Result<(), CodedError> {
        write(path, serde_json::to_string_pretty(self).map_err(file_error(path))? + "\n")
    }

    /// Calls the plugin with every capability that it requests. Searches and HTTP requests are
    /// served from the fixture.
    pub fn call(&self, plugin: &Loaded, input: &Input, is_profiled: bool) -> Run {
        let manifest = plugin.manifest.clone();
        let config = manifest.config.into_iter().chain(self.config.clone()).collect();
        let grants =
            Arc::new(Grants { capabilities: manifest.capabilities, hosts: manifest.hosts, config });
        let mut steps = self.host.clone();
        let outside = Box::new(move |call, argument: &Value, _| {
            let found = steps.iter().position(|it| it.call == call && it.argument == *argument);
            let step = steps.remove(found.ok_or_else(|| {
                format!("the fixture's `host` list has no {call} entry for {argument}")
            })?);
            step.error.map_or(Ok(step.answer), Err)
        });
        plugin.program.call(input, CallOptions { grants, outside, is_recorded: true, is_profiled })
    }

    /// Describes how a run differs from the expected result. Returns `None` if it matches.
    pub fn problem(&self, run: &Run) -> Option<String> {
        match (&run.output, &self.expected) {
            (Err(failure), _) => Some(failure.to_string()),
            (Ok(_), None) => Some(
                "the fixture has no expected output; run `ax plugin test --update` to record it"
                    .to_owned(),
            ),
            (Ok(output), Some(expected)) => {
                difference("", &serde_json::json!(expected), &serde_json::json!(output))
            }
        }
    }
}

/// Describes the first difference between two JSON values.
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
            "expected{at} is {:.400}, but the output is {:.400}",
            expected.to_string(),
            got.to_string()
        )),
    }
}
