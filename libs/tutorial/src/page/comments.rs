//! The settings in a tutorial's HTML comments.

use std::{str::FromStr, time::Duration};

/// Long enough for a debug build on a busy machine.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(120);

/// The contents of the `tutorial` comment.
#[derive(Debug, Default)]
pub struct Metadata {
    /// The time that a reader needs.
    pub minutes: u32,
    /// Whether the tutorial runs on every change, rather than in the release checks.
    pub is_quick: bool,
    /// Programs that must be on the `PATH`.
    pub requires: Vec<String>,
    pub needs_checkout: bool,
    /// A command that runs at the end, even after a failure.
    pub cleanup: Option<String>,
}

impl Metadata {
    /// Parses lines of the form `key: value`.
    pub fn parse<'a>(lines: impl Iterator<Item = &'a str>) -> Result<Self, String> {
        let mut metadata = Self::default();
        let mut has_check = false;
        for line in lines.map(str::trim).filter(|line| !line.is_empty()) {
            match line.split_once(':').map(|(key, value)| (key, value.trim())) {
                Some(("minutes", value)) => metadata.minutes = parse_value(line, value)?,
                Some(("check", value @ ("quick" | "release"))) => {
                    metadata.is_quick = value == "quick";
                    has_check = true;
                }
                Some(("requires", value)) => {
                    metadata.requires = value.split_whitespace().map(str::to_owned).collect();
                }
                Some(("checkout", value)) => metadata.needs_checkout = parse_value(line, value)?,
                Some(("cleanup", value)) => metadata.cleanup = Some(value.to_owned()),
                _ => return Err(format!("unknown setting `{line}`")),
            }
        }
        if metadata.minutes == 0 || !has_check {
            return Err("the `tutorial` comment must set `minutes` and `check`".to_owned());
        }
        Ok(metadata)
    }
}

/// The contents of a `step` comment, which apply to all commands of a block.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Rules {
    pub retry: bool,
    /// Whether the page must show every line of the output.
    pub exact: bool,
    /// The expected exit status.
    pub status: u8,
    /// The time limit of a command, including its retries.
    pub timeout: Duration,
}

impl Default for Rules {
    fn default() -> Self {
        Self { retry: false, exact: false, status: 0, timeout: DEFAULT_TIMEOUT }
    }
}

impl Rules {
    /// Parses words such as `retry timeout=300`.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut rules = Self::default();
        for word in text.split_whitespace() {
            match word.split_once('=') {
                None if word == "retry" => rules.retry = true,
                None if word == "exact" => rules.exact = true,
                Some(("status", value)) => rules.status = parse_value(word, value)?,
                Some(("timeout", value)) => {
                    rules.timeout = Duration::from_secs(parse_value::<u32>(word, value)?.into());
                }
                _ => return Err(format!("unknown rule `{word}`")),
            }
        }
        Ok(rules)
    }
}

fn parse_value<T: FromStr>(setting: &str, value: &str) -> Result<T, String> {
    value.parse().map_err(|_| format!("invalid value in `{setting}`"))
}
