//! The generations as a server lists them.

use crate::client::{
    http::ApiError,
    out::line,
    table::{
        Align::{Left, Right},
        lines, size,
    },
};
use ax_model::Tokenizer;
use ax_snapshots::time;
use serde::Deserialize;
use serde_json::Value;

pub(super) const PATH: &str = "/api/v1/generations";

#[derive(Deserialize)]
pub(super) struct Listing {
    pub served: u32,
    pub previous: Option<u32>,
    generations: Vec<Entry>,
}

#[derive(Deserialize)]
pub(super) struct Entry {
    generation: u32,
    shards: u32,
    store: Option<String>,
    state: String,
    restored_as_of_ms: Option<i64>,
    source: Option<u32>,
    /// Like the tokenizer, unknown to servers of the release before.
    format: Option<u32>,
    tokenizer: Option<String>,
    shards_begun: u32,
    pub position: u64,
    pub lag: u64,
    unparsed_bytes: u64,
    failures: Vec<String>,
    loading: Vec<String>,
}

impl Listing {
    pub fn of(answer: Value) -> Result<Self, ApiError> {
        serde_json::from_value(answer).map_err(|error| ApiError::Unreadable(error.to_string()))
    }

    pub fn entry(&self, generation: u32) -> Result<&Entry, ApiError> {
        let found = self.generations.iter().find(|it| it.generation == generation);
        found.ok_or_else(|| {
            ApiError::GivenUp(format!(
                "there is no generation {generation}; `ax generation status` lists them"
            ))
        })
    }

    /// The one that is `named`, or the newest. Nobody goes to a frozen past without naming it.
    pub fn next(&self, named: Option<u32>) -> Result<u32, ApiError> {
        let newest = self.generations.last().map_or(self.served, |it| it.generation);
        let unnamed = Some(newest).filter(|it| !self.is_frozen(*it));
        named.or(unnamed).ok_or_else(|| {
            ApiError::GivenUp(format!(
                "the newest is frozen: `ax generation switch {newest}` serves it"
            ))
        })
    }

    /// As [`Self::other`]. While the past is served, nobody drops the present without naming it.
    pub fn to_drop(&self, named: Option<u32>) -> Result<u32, ApiError> {
        let other = self.other(named)?;
        if named.is_none() && self.is_frozen(self.served) {
            return Err(ApiError::GivenUp(format!(
                "what is served is frozen: `ax generation drop {other}` gives up the later pushes"
            )));
        }
        Ok(other)
    }

    fn is_frozen(&self, generation: u32) -> bool {
        self.entry(generation).is_ok_and(|it| it.state == "frozen")
    }

    /// The one that is `named`, or the only one that is not served.
    pub fn other(&self, named: Option<u32>) -> Result<u32, ApiError> {
        let others: Vec<_> = self
            .generations
            .iter()
            .map(|it| it.generation)
            .filter(|it| *it != self.served)
            .collect();
        match (named, &others[..]) {
            (Some(one), _) if one == self.served => {
                Err(ApiError::GivenUp(format!("generation {one} is served")))
            }
            (Some(one), _) | (None, &[one]) => Ok(one),
            (None, []) => {
                Err(ApiError::GivenUp("there is only the generation that is served".to_owned()))
            }
            (None, _) => Err(ApiError::GivenUp(format!("say which of the generations {others:?}"))),
        }
    }

    /// False when this one or the one that is served is frozen: they are meant to differ.
    pub fn are_in_step(&self, generation: u32) -> bool {
        !self.is_frozen(self.served) && !self.is_frozen(generation)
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
        let row = |it: &Entry| {
            vec![
                it.generation.to_string(),
                if it.generation == self.served { "yes" } else { "no" }.to_owned(),
                it.shards.to_string(),
                it.format.unwrap_or(1).to_string(),
                it.tokenizer.clone().unwrap_or_else(|| Tokenizer::Code.to_string()),
                it.state.clone(),
                match (it.restored_as_of_ms, it.source) {
                    (Some(at_ms), _) => time::show(at_ms),
                    (None, Some(source)) => format!("generation {source}"),
                    (None, None) => "the stream".to_owned(),
                },
                it.store.clone().unwrap_or_else(|| "own".to_owned()),
                it.waits_for(0).unwrap_or_else(|| "ready".to_owned()),
            ]
        };
        lines(&header, &self.generations.iter().map(row).collect::<Vec<_>>()).iter().for_each(line);
    }
}

impl Entry {
    /// What keeps it from being served, but for a lag of `max_lag`.
    pub fn waits_for(&self, max_lag: u64) -> Option<String> {
        match self.state.as_str() {
            "restoring" => Some("segments are being copied".to_owned()),
            "following" if !self.failures.is_empty() => self.failures.first().cloned(),
            "following" if self.shards_begun < self.shards => {
                Some(format!("{} of {} shards have an indexer", self.shards_begun, self.shards))
            }
            "following" if self.lag > max_lag => Some(format!(
                "{} % done, {} changes behind",
                self.position * 100 / (self.position + self.lag),
                self.lag
            )),
            "following" if self.unparsed_bytes > 0 => {
                Some(format!("{} without symbols yet", size(self.unparsed_bytes)))
            }
            _ => self.loading.first().map(|node| format!("{node} is loading it")),
        }
    }

    pub fn stands_still(&self) -> bool {
        self.state == "restoring"
            || self.state == "following"
                && (!self.failures.is_empty() || self.shards_begun < self.shards)
    }
}
