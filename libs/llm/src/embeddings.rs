//! Compares texts by their embeddings, which are cached by the hash of the text.

use crate::{
    Models,
    http::{Counted, MAX_RESPONSE_BYTES, failed, send, with_bearer},
};
use ax_model::CodedError;
use serde::Deserialize;
use serde_json::json;
use std::{sync::Arc, time::Duration};
use tokio::time::timeout;

/// Small models accept 512 tokens, and some servers reject a longer input. A token has at least one
/// byte, not counting spaces.
const MAX_INPUT_BYTES: usize = 500;
/// A late request continues for this long, so that the next search finds its vectors in the cache.
const REQUEST_TIME: Duration = Duration::from_secs(60);

#[derive(Deserialize)]
struct Embeddings {
    data: Vec<Embedding>,
}

#[derive(Deserialize)]
struct Embedding {
    #[serde(default)]
    index: usize,
    embedding: Vec<f32>,
}

/// A question followed by the texts to compare it with, and their cached embeddings.
pub struct Comparison {
    models: Arc<Models>,
    inputs: Vec<String>,
    vectors: Vec<Option<Arc<[f32]>>>,
}

impl Comparison {
    /// Returns the positions of the texts that are not cached, or `None` if no request is needed.
    pub fn texts_to_send(&self) -> Option<Vec<usize>> {
        let missing =
            self.vectors[1..].iter().enumerate().filter(|it| it.1.is_none()).map(|it| it.0);
        self.vectors.iter().any(Option::is_none).then(|| missing.collect())
    }

    /// Returns the cosine similarity of each text to the question.
    pub async fn similarities(self, time_left: Duration) -> Result<Vec<f32>, CodedError> {
        let Self { models, inputs, mut vectors } = self;
        let (missing, places): (Vec<_>, Vec<_>) =
            inputs.into_iter().zip(&mut vectors).filter(|it| it.1.is_none()).unzip();
        if !missing.is_empty() {
            let limit = time_left.min(Duration::from_millis(models.settings.embeddings_timeout_ms));
            let fetched = models.clone().fetch_within(missing, limit).await?;
            places.into_iter().zip(fetched).for_each(|(place, vector)| *place = Some(vector));
        }
        let vectors: Vec<_> = vectors.into_iter().flatten().collect();
        if vectors.iter().any(|vector| vector.len() != vectors[0].len()) {
            models.vectors.clear(); // the model behind the name has changed
            return Err(failed("returned vectors of different lengths"));
        }
        Ok(vectors[1..].iter().map(|vector| dot(vector, &vectors[0])).collect())
    }
}

impl Models {
    /// Prepares to compare texts with a question. This only reads the cache.
    pub fn compare(self: &Arc<Self>, question: &str, texts: &[String]) -> Comparison {
        let inputs: Vec<_> =
            [question].into_iter().chain(texts.iter().map(String::as_str)).map(shortened).collect();
        let vectors =
            inputs.iter().map(|it| self.vectors.get(&blake3::hash(it.as_bytes()))).collect();
        Comparison { models: self.clone(), inputs, vectors }
    }

    async fn fetch_within(
        self: Arc<Self>,
        inputs: Vec<String>,
        limit: Duration,
    ) -> Result<Vec<Arc<[f32]>>, CodedError> {
        let slot = self
            .embedding_slots
            .clone()
            .try_acquire_owned()
            .map_err(|_| failed("is busy with earlier requests"))?;
        let task = tokio::spawn(timeout(REQUEST_TIME, async move {
            let _slot = slot;
            Counted::start("embeddings").finish(self.fetch(&inputs).await)
        }));
        match timeout(limit, task).await {
            Ok(Ok(Ok(result))) => result,
            _ => Err(failed(&format!("did not respond within {} ms", limit.as_millis()))),
        }
    }

    async fn fetch(&self, inputs: &[String]) -> Result<Vec<Arc<[f32]>>, CodedError> {
        let (settings, invalid) = (&self.settings, || failed("returned an invalid response"));
        let request = self.post(&settings.embeddings_url, "embeddings").await?;
        let request = request.json(&json!({ "model": settings.embeddings_model, "input": inputs }));
        let (mut response, mut body) =
            (send(with_bearer(request, &settings.embeddings_key), 0).await?, Vec::new());
        while body.len() < MAX_RESPONSE_BYTES
            && let Some(chunk) = response.chunk().await.map_err(|_| invalid())?
        {
            body.extend_from_slice(&chunk);
        }
        let Embeddings { mut data } = serde_json::from_slice(&body).map_err(|_| invalid())?;
        data.sort_by_key(|it| it.index);
        let vectors: Option<Vec<_>> = data.iter().map(|it| normalised(&it.embedding)).collect();
        let vectors = vectors.filter(|all| all.len() == inputs.len()).ok_or_else(invalid)?;
        for (input, vector) in inputs.iter().zip(&vectors) {
            self.vectors.insert(blake3::hash(input.as_bytes()), vector.clone());
        }
        Ok(vectors)
    }
}

fn shortened(text: &str) -> String {
    let mut room = MAX_INPUT_BYTES;
    let words = text.split_whitespace().map_while(|word| {
        let part = &word[..word.floor_char_boundary(room)];
        room -= part.len();
        (!part.is_empty()).then_some(part)
    });
    words.collect::<Vec<_>>().join(" ")
}

fn normalised(vector: &[f32]) -> Option<Arc<[f32]>> {
    let length = dot(vector, vector).sqrt();
    length.is_normal().then(|| vector.iter().map(|value| value / length).collect())
}

fn dot(a: &[f32], b: &[f32]) -> f32 {
    a.iter().zip(b).map(|(a, b)| a * b).sum()
}
