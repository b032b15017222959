//! The server's list of generations.

use ax_api::cluster::{GenerationBody, GenerationsBody};
use ax_client::ApiError;
use ax_common::{format_bytes, time};
use ax_model::Tokenizer;
use ax_terminal::{
    out::line,
    table::{
        Align::{Left, Right},
        lines,
    },
};

/// The list of generations, with the rules for choosing a default when the user does not name one.
pub(super) struct Listing(pub GenerationsBody);

impl Listing {
    pub fn entry(&self, generation: u32) -> Result<&GenerationBody, ApiError> {
        let found = self.0.generations.iter().find(|it| it.generation == generation);
        found.ok_or_else(|| {
            ApiError::Aborted(format!(
                "generation {generation} does not exist; run `ax generation status` to list \
                 generations"
            ))
        })
    }

    /// Returns `named`, or else the newest generation. A frozen generation must be named
    /// explicitly.
    pub fn next(&self, named: Option<u32>) -> Result<u32, ApiError> {
        let newest = self.0.generations.last().map_or(self.0.served, |it| it.generation);
        let unnamed = Some(newest).filter(|it| !self.is_frozen(*it));
        named.or(unnamed).ok_or_else(|| {
            ApiError::Aborted(format!(
                "the newest generation is frozen; to serve it anyway, run `ax generation switch \
                 {newest}`"
            ))
        })
    }

    /// Like [`Self::other`], but requires an explicit number while a frozen generation is served,
    /// so that the up-to-date generation is not dropped by accident.
    pub fn to_drop(&self, named: Option<u32>) -> Result<u32, ApiError> {
        let other = self.other(named)?;
        if named.is_none() && self.is_frozen(self.0.served) {
            return Err(ApiError::Aborted(format!(
                "the served generation is frozen; to drop the generation that has the later \
                 pushes, run `ax generation drop {other}`"
            )));
        }
        Ok(other)
    }

    fn is_frozen(&self, generation: u32) -> bool {
        self.entry(generation).is_ok_and(|it| it.state == "frozen")
    }

    /// Returns `named`, or else the only generation that is not being served.
    pub fn other(&self, named: Option<u32>) -> Result<u32, ApiError> {
        let others: Vec<_> = self
            .0
            .generations
            .iter()
            .map(|it| it.generation)
            .filter(|it| *it != self.0.served)
            .collect();
        match (named, &others[..]) {
            (Some(one), _) if one == self.0.served => {
                Err(ApiError::Aborted(format!("generation {one} is currently being served")))
            }
            (Some(one), _) | (None, &[one]) => Ok(one),
            (None, []) => Err(ApiError::Aborted(
                "there are no generations other than the one being served".to_owned(),
            )),
            (None, _) => {
                Err(ApiError::Aborted(format!("specify one of these generations: {others:?}")))
            }
        }
    }

    /// Returns false if this generation or the served one is frozen, so they are expected to
    /// differ.
    pub fn are_in_step(&self, generation: u32) -> bool {
        !self.is_frozen(self.0.served) && !self.is_frozen(generation)
    }

    pub fn print(&self) {
        let header = [
            ("generation", Right),
            ("served", Left),
            ("shards", Right),
            ("format", Right),
            ("tokenizer", Left),
            ("state", Left),
            ("built from", Left),
            ("store", Left),
            ("progress", Left),
        ];
        let row = |it: &GenerationBody| {
            vec![
                it.generation.to_string(),
                if it.generation == self.0.served { "yes" } else { "no" }.to_owned(),
                it.shards.to_string(),
                // Older servers report neither the format nor the tokenizer.
                it.format.max(1).to_string(),
                if it.tokenizer.is_empty() {
                    Tokenizer::Code.to_string()
                } else {
                    it.tokenizer.clone()
                },
                it.state.clone(),
                match (it.restored_as_of_ms, it.source) {
                    (Some(at_ms), _) => time::format(at_ms),
                    (None, Some(source)) => format!("generation {source}"),
                    (None, None) => "the stream".to_owned(),
                },
                it.store.clone().unwrap_or_else(|| "own".to_owned()),
                waits_for(it, 0).unwrap_or_else(|| "ready".to_owned()),
            ]
        };
        lines(&header, &self.0.generations.iter().map(row).collect::<Vec<_>>())
            .iter()
            .for_each(line);
    }
}

/// Returns the reason why a generation cannot be served yet, allowing a lag of up to `max_lag`.
pub fn waits_for(entry: &GenerationBody, max_lag: u64) -> Option<String> {
    match entry.state.as_str() {
        "restoring" => Some("copying segments".to_owned()),
        "following" if !entry.failures.is_empty() => entry.failures.first().cloned(),
        "following" if entry.shards_begun < entry.shards as usize => {
            Some(format!("{} of {} shards have an indexer", entry.shards_begun, entry.shards))
        }
        "following" if entry.lag > max_lag => Some(format!(
            "{}% done, {} behind",
            entry.position * 100 / (entry.position + entry.lag),
            ax_common::plural(entry.lag, "change")
        )),
        "following" if entry.unparsed_bytes > 0 => {
            Some(format!("{} waiting for symbol extraction", format_bytes(entry.unparsed_bytes)))
        }
        _ => entry.loading.first().map(|node| format!("{node} is loading the generation")),
    }
}

pub fn is_stalled(entry: &GenerationBody) -> bool {
    entry.state == "restoring"
        || entry.state == "following"
            && (!entry.failures.is_empty() || entry.shards_begun < entry.shards as usize)
}
