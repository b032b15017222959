//! Reorders the best results of a question with an embedding model.

use super::{Root, merge::best_first, request::ResolvedSearch};
use ax_llm::Models;
use ax_proto::search::{Advice, FileMatch, Signal};
use ax_query::{Mode, Select, Sort};
use std::{sync::Arc, time::Instant};

pub(super) const NUM_RERANKED: u32 = 20;
/// The score that the most similar block gains over the least similar one. Similarities are scaled
/// to this range, because their spread differs between models.
const WEIGHT: f32 = 4.0;

impl Root {
    /// Returns the configured models.
    pub fn models(&self) -> &Arc<Models> {
        &self.inner.models
    }

    pub(super) fn reranks(&self, search: &ResolvedSearch) -> bool {
        let shape = &search.query.shape;
        let has_blocks = shape.select == Select::Match && !search.options.count_only;
        shape.mode == Some(Mode::Question)
            && has_blocks
            && search.sort == Sort::Relevance
            && self.models().can_embed()
    }

    /// Returns a note if the endpoint failed, in which case the order is unchanged.
    pub(super) async fn rerank(
        &self,
        files: &mut [FileMatch],
        search: &ResolvedSearch,
    ) -> Option<Advice> {
        let question = search.query.subject(Mode::Question).filter(|_| search.is_reranked)?;
        let (models, num) = (self.models(), files.len().min(NUM_RERANKED as usize));
        let texts: Vec<_> =
            files[..num].iter().filter(|it| models.allows(&it.repo)).map(block_text).collect();
        if texts.len() < 2 {
            return None;
        }
        let time_left = search.deadline.saturating_duration_since(Instant::now());
        let similarities = match Box::pin(models.similarities(question, &texts, time_left)).await {
            Ok(found) => found,
            Err(fault) => {
                let text =
                    format!("Results are ranked by their words only, because {}.", fault.message);
                return Some(Advice { text, query: String::new() });
            }
        };
        let (min, max) =
            similarities.iter().fold((1f32, -1f32), |(min, max), it| (min.min(*it), max.max(*it)));
        let mut gains = similarities.iter().map(|it| WEIGHT * (it - min) / (max - min).max(0.05));
        for file in &mut files[..num] {
            // An excluded repository is neither favoured nor penalised.
            let value = if models.allows(&file.repo) { gains.next()? } else { WEIGHT / 2.0 };
            file.score += f64::from(value);
            if !file.signals.is_empty() {
                file.signals.push(Signal { name: "similarity".into(), value });
            }
        }
        files[..num].sort_by(best_first);
        None
    }
}

fn block_text(file: &FileMatch) -> String {
    let packed = file.packed_lines.iter().flat_map(ax_engine::unpack_lines).map(|line| line.text);
    let lines = packed.chain(file.lines.iter().map(|line| line.text.as_str()));
    file.path.rsplit('/').take(1).chain(lines).collect::<Vec<_>>().join("\n")
}
