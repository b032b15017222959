//! Applies plugins to a search. Rankers rescore the top files. A search by tag or field is complete
//! only once the analysers have processed all files.

use super::{
    ResolvedSearch, Root,
    merge::best_first,
    search_plugins::{RANKED, SearchPlugins},
};
use ax_model::{Code, CodedError};
use ax_plugins::{
    Plugins, Slot, World,
    interface::{Hit, Input, Output, Question, Signal},
};
use ax_proto::search::{self as pb, Advice, FileMatch};
use ax_query::{Filter, Select, Sort};
use ax_telemetry::blocking;
use std::time::Duration;

/// Extra time to wait after a ranker's deadline, to allow for starting and interrupting its thread.
const GRACE: Duration = Duration::from_millis(5);
const DAY_MS: i64 = 24 * 3600 * 1000;

impl Root {
    /// Returns the plugins of this process.
    pub fn plugins(&self) -> Result<&Plugins, CodedError> {
        let none =
            || CodedError::new(Code::PluginUnavailable, "plugins are not enabled on this node");
        self.inner.plugins.as_ref().ok_or_else(none)
    }

    /// Checks whether any analyser is installed, in which case files may have tags and fields.
    pub fn has_analysers(&self) -> bool {
        let state = self.inner.plugins.as_ref().and_then(Plugins::now_or_loading);
        state.is_some_and(|state| state.of(World::Analyser).next().is_some())
    }

    /// Checks whether filters may have redacted the indexed text. True while that is unknown.
    pub fn has_filters(&self) -> bool {
        let plugins = self.inner.plugins.as_ref();
        plugins
            .is_some_and(|plugins| plugins.now_or_loading().is_none_or(|state| state.has_filters()))
    }

    pub(crate) fn plugins_for_search(&self, search: &ResolvedSearch) -> SearchPlugins {
        let Some(state) = self.inner.plugins.as_ref().and_then(Plugins::now_or_loading) else {
            return SearchPlugins::default();
        };
        let (options, shape) = (&search.options, &search.query.shape);
        let is_ranked = search.sort == Sort::Relevance
            && matches!(shape.select, Select::Match | Select::File)
            && !(options.all || options.count_only || search.place.is_some());
        let has_filter =
            search.query.atoms().iter().any(|(atom, _)| atom.filter() == Filter::Label);
        if has_filter {
            state.of(World::Analyser).for_each(Slot::count_search);
        }
        SearchPlugins {
            rankers: state.of(World::Ranker).filter(|_| is_ranked).cloned().collect(),
            analysers: (has_filter || shape.select == Select::Label)
                .then(|| state.stamp(World::Analyser)),
        }
    }
}

impl SearchPlugins {
    /// Applies each ranker in turn and reorders the files. Returns a notice for each ranker that
    /// failed.
    pub(crate) async fn rank(
        &self,
        files: &mut [FileMatch],
        search: &ResolvedSearch,
    ) -> Vec<Advice> {
        let mut advice = Vec::new();
        if self.rankers.is_empty() || files.is_empty() {
            return advice;
        }
        let (best, rest) = files.split_at_mut(files.len().min(RANKED as usize));
        for ranker in &self.rankers {
            match scores(ranker, best, search).await {
                Ok(scores) => apply(best, scores, &ranker.manifest.name),
                Err(why) => {
                    let text = format!("{why}, so the results are ranked without it.");
                    advice.push(Advice { text, query: String::new() });
                }
            }
        }
        let last = best.last().map_or(0.0, |file| file.score);
        rest.iter_mut().for_each(|file| file.score = file.score.min(last));
        if !search.options.explain && !search.options.signals {
            files.iter_mut().for_each(|file| file.signals = Vec::new());
        }
        advice
    }
}

async fn scores(
    ranker: &Slot,
    files: &[FileMatch],
    search: &ResolvedSearch,
) -> Result<Vec<f64>, String> {
    let plugin = ranker.plugin().map_err(|fault| fault.to_string())?.clone();
    let question = Question {
        query: search.written_text().to_owned(),
        today_ms: i64::from(search.today) * DAY_MS,
    };
    let (input, time) =
        (Input::Rank { question, hits: files.iter().map(hit).collect() }, plugin.limits().time);
    ranker.count_search();
    let why = match tokio::time::timeout(time + GRACE, blocking(move || plugin.call(&input, None)))
        .await
    {
        Ok(Ok(Ok(Output::Scores(scores)))) => return Ok(scores),
        Ok(Ok(Err(failure))) => failure.message,
        Ok(_) => Code::Internal.meaning().to_owned(),
        Err(_) => format!("it took longer than {time:?}"),
    };
    Err(format!(
        "{}: the ranker `{}` returned no scores ({why})",
        Code::PluginFailed,
        ranker.manifest.name
    ))
}

fn apply(files: &mut [FileMatch], scores: Vec<f64>, ranker: &str) {
    for (file, score) in files.iter_mut().zip(scores) {
        let value = (score - file.score).clamp(f32::MIN.into(), f32::MAX.into()) as f32;
        file.signals.push(pb::Signal { name: format!("plugin:{ranker}"), value });
        file.score = score;
    }
    files.sort_by(best_first);
}

fn hit(file: &FileMatch) -> Hit {
    Hit {
        repo: file.repo.clone(),
        path: file.path.clone(),
        language: file.language.clone(),
        score: file.score,
        signals: file
            .signals
            .iter()
            .map(|signal| Signal { name: signal.name.clone(), value: signal.value })
            .collect(),
        labels: file.labels.clone(),
        committed_at_ms: file.committed_at_ms,
        size: file.num_bytes,
        matched_lines: u32::try_from(file.num_matched_lines).unwrap_or(u32::MAX),
    }
}
