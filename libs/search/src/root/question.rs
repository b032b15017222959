//! Reorders the best results of a question with an embedding model.

use super::{Root, merge::best_first, request::ResolvedSearch};
use crate::root::request::NUM_RERANKED;
use ax_proto::search::{Advice, FileMatch, Signal};
use ax_query::{Mode, Select, Sort};
use futures::future::BoxFuture;
use std::time::Instant;

/// The score that the most similar block gains over the least similar one. Similarities are scaled
/// to this range, because their spread differs between models.
const WEIGHT: f32 = 4.0;

/// The text that a search is about to send to the embeddings endpoint.
pub struct EmbeddingRequest<'a> {
    /// The search's correlation id.
    pub request_id: &'a str,
    /// The name of the model.
    pub model: &'a str,
    /// The user's question.
    pub question: &'a str,
    /// `REPO:PATH` of each block whose embedding is not cached.
    pub files: Vec<String>,
}

/// Records the embedding requests of one caller. The audit log is in a crate above this one.
pub trait EmbeddingAudit: Send + Sync {
    /// Writes an entry before the request is sent.
    fn record(&self, request: EmbeddingRequest<'_>) -> BoxFuture<'_, ()>;
}

pub(crate) fn reranks(root: &Root, search: &ResolvedSearch) -> bool {
    let shape = &search.query.shape;
    let has_blocks = shape.select == Select::Match && !search.options.count_only;
    shape.mode == Some(Mode::Question)
        && has_blocks
        && search.sort == Sort::Relevance
        && root.models().can_embed()
}

/// Returns a note if the endpoint failed, in which case the order is unchanged.
pub(crate) async fn rerank(
    root: &Root,
    files: &mut [FileMatch],
    search: &ResolvedSearch,
) -> Option<Advice> {
    let question = search.query.subject(Mode::Question).filter(|_| search.is_reranked)?;
    let (models, num) = (root.models(), files.len().min(NUM_RERANKED as usize));
    let allowed: Vec<_> = files[..num].iter().filter(|file| models.allows(&file.repo)).collect();
    let texts: Vec<_> = allowed.iter().copied().map(block_text).collect();
    if texts.len() < 2 {
        return None;
    }
    let comparison = models.compare(question, &texts);
    if let Some((audit, unknown)) = root.visibility.audit.as_ref().zip(comparison.texts_to_send()) {
        let files = unknown
            .iter()
            .map(|at| format!("{}:{}", allowed[*at].repo, allowed[*at].path))
            .collect();
        let (request_id, model) = (&search.request_id, &models.settings.embeddings_model);
        audit.record(EmbeddingRequest { request_id, model, question, files }).await;
    }
    let time_left = search.deadline.saturating_duration_since(Instant::now());
    let similarities = match Box::pin(comparison.similarities(time_left)).await {
        Ok(found) => found,
        Err(fault) => {
            let text =
                format!("Results are ranked by their words only, because {}.", fault.message);
            return Some(Advice { text, query: String::new() });
        }
    };
    let (min, max) = similarities
        .iter()
        .fold((1f32, -1f32), |(min, max), similarity| (min.min(*similarity), max.max(*similarity)));
    let mut gains =
        similarities.iter().map(|similarity| WEIGHT * (similarity - min) / (max - min).max(0.05));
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

fn block_text(file: &FileMatch) -> String {
    let packed = file.packed_lines.iter().flat_map(ax_engine::unpack_lines).map(|line| line.text);
    let lines = packed.chain(file.lines.iter().map(|line| line.text.as_str()));
    file.path.rsplit('/').take(1).chain(lines).collect::<Vec<_>>().join("\n")
}
