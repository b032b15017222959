//! Counts a query's matches at several times in the history of a commit.

use super::{
    Reader,
    search::{ParsedSearch, Searcher},
};
use ax_history::{Counter, Entry, Timeline, Totals};
use ax_model::{CodedError, ContentHash};
use ax_proto::search::{GapKind, HistoryResponse, Trend, TrendPoint};
use gix::ObjectId;
use prost::Message as _;

impl Reader<'_> {
    pub(super) fn trend(&self) -> Result<HistoryResponse, CodedError> {
        let (commit, parsed) = (self.commit(&self.request.commit)?, self.parsed_search()?);
        let (mut trend, mut gaps) = (Trend::default(), Vec::new());
        if let Err(error) = self.add_points(&parsed, commit, &mut trend.points)
            && self.graph.check_deadline().is_ok()
        {
            let is_shallow = error == ax_history::HistoryError::Shallow.into();
            let kind = if is_shallow { GapKind::ShallowClone } else { GapKind::Unspecified };
            gaps.push(super::gaps::gap(kind, error.code, &error.message));
            trend.gap = error.message;
        }
        Ok(HistoryResponse { trend: Some(trend), gaps, ..Default::default() })
    }

    fn add_points(
        &self,
        parsed: &ParsedSearch<'_>,
        start: ObjectId,
        points: &mut Vec<TrendPoint>,
    ) -> Result<(), CodedError> {
        let mut timeline = Timeline::new(&self.graph, start)?;
        let searcher = Searcher::new(self, parsed, start)?;
        let mut counter = MatchCounter { settings: self.settings(parsed), searcher };
        for time_ms in &parsed.request.times_ms {
            let Some(commit) = timeline.back_to(*time_ms)? else {
                points.push(TrendPoint::default());
                continue;
            };
            counter.searcher.commit = commit;
            counter.searcher.selection = self.selection(parsed.repository, commit)?;
            let Totals { num_files, num_lines } =
                ax_history::totals(&self.graph, commit, &mut counter)?;
            points.push(TrendPoint { commit: commit.to_string(), num_files, num_lines });
        }
        Ok(())
    }

    /// Hashes the settings that affect counts. The registration has the name, the globs and the purges.
    fn settings(&self, parsed: &ParsedSearch<'_>) -> ContentHash {
        let repo = parsed.repository;
        let facts = [repo.archived, repo.fork, repo.public].map(u8::from);
        let stamp = self.texts.filter_stamp().to_le_bytes();
        let registration = self.registration.encode_length_delimited_to_vec();
        let parts = [&stamp[..], &facts, &registration, parsed.request.query.as_bytes()];
        ContentHash::of(&parts.concat())
    }
}

struct MatchCounter<'a> {
    settings: ContentHash,
    searcher: Searcher<'a>,
}

impl Counter for MatchCounter<'_> {
    fn context(&self) -> ContentHash {
        let mut bytes = self.settings.0.to_vec();
        for id in self.searcher.selection.ignore_file_ids() {
            bytes.extend_from_slice(id.as_bytes());
        }
        ContentHash::of(&bytes)
    }

    fn has_directory(&self, path: &[u8]) -> bool {
        self.searcher.selection.has_directory(path)
    }

    fn count(&mut self, file: &Entry) -> Result<Totals, CodedError> {
        let found = self.searcher.search(file)?;
        Ok(found.map_or_else(Totals::default, |found| Totals {
            num_files: 1,
            num_lines: found.hit.num_matched_lines,
        }))
    }
}
