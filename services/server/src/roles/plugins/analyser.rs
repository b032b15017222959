//! Adapts a plugin to the engine's `Analyser` trait.

use ax_engine::{AnalysedFile, Analyser, Analysers};
use ax_plugins::{
    Slot, State, World,
    interface::{Definition, File, Findings, Input, Output, to_plugin_text},
    sandbox::Failure,
};
use ax_proto::manifest::{Finding, FoundDefinition};
use std::{sync::Arc, time::Instant};

struct PluginAnalyser(Slot);

pub(super) fn plugin_analysers(state: &State) -> Analysers {
    let all = state.of(World::Analyser).map(|slot| Arc::new(PluginAnalyser(slot.clone())) as _);
    Analysers { all: all.collect(), stamp: state.stamp(World::Analyser) }
}

impl Analyser for PluginAnalyser {
    fn id(&self) -> &str {
        &self.0.id
    }

    fn concerns(&self, path: &str) -> bool {
        self.0.concerns(path)
    }

    fn is_ready(&self) -> bool {
        self.0.plugin().is_ok()
    }

    fn analyse(&self, files: &[AnalysedFile<'_>], until: Option<Instant>) -> Vec<Option<Finding>> {
        let Ok(plugin) = self.0.plugin() else { return vec![None; files.len()] };
        let outputs =
            plugin.call_for_each(&Input::Analyse(files.iter().map(file).collect()), until);
        outputs.into_iter().map(|output| Some(self.finding(output?))).collect()
    }
}

impl PluginAnalyser {
    /// Converts the plugin's output to a finding. If the plugin failed, the file is labelled as
    /// failed.
    fn finding(&self, output: Result<Output, Failure>) -> Finding {
        let found = match output {
            Ok(Output::Findings(mut all)) => all.pop(),
            _ => None,
        };
        let Some(found) = found else {
            let labels = vec![format!("field.{}:{}", Findings::FAILED, self.0.manifest.name)];
            return Finding { labels, ..Finding::default() };
        };
        let (labels, Findings { definitions, mut references, .. }) = (found.labels(), found);
        references.sort_unstable();
        let definitions = definitions
            .into_iter()
            .map(|Definition { start, end, kind }| FoundDefinition { start, end, kind });
        Finding { labels, definitions: definitions.collect(), references, ..Finding::default() }
    }
}

fn file(file: &AnalysedFile<'_>) -> File {
    let definitions = file.definitions.iter().cloned();
    File {
        repo: file.repo.to_owned(),
        path: file.path.to_owned(),
        language: file.language.to_owned(),
        text: to_plugin_text(file.text),
        definitions: definitions
            .map(|FoundDefinition { start, end, kind }| Definition { start, end, kind })
            .collect(),
    }
}
