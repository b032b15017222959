//! Loads the ranking parameters from a file, and reloads them when the file changes.
//!
//! The file is TOML, with a `name = number` line for each parameter that differs from its default
//! ([`RankingParameters::ALL`]). An unreadable or invalid file is rejected as a whole: a running
//! node keeps its current parameters, and a new node fails to start.

use arc_swap::ArcSwap;
use ax_engine::{ParameterError, RankingParameters};
use ax_model::{Code, CodedError};
use ax_telemetry::blocking;
use std::{
    fs::File,
    io::Read as _,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};
use toml::{Table, Value};

/// Maximum file size. Real files are much smaller.
const MAX_BYTES: u64 = 64 << 10;
/// Interval between checks for changes to the file.
const CHECK_EVERY: Duration = Duration::from_secs(1);

/// A handle to the active ranking parameters. Cheap to clone; all clones see changes immediately.
#[derive(Debug, Clone, Default)]
pub struct Ranking(Arc<ArcSwap<ActiveRanking>>);

/// Ranking parameters and their version, which is part of the result cache key.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ActiveRanking {
    /// The weight of each signal.
    pub parameters: Arc<RankingParameters>,
    /// Incremented on every change.
    pub version: u64,
}

impl Ranking {
    /// Returns the current parameters.
    pub fn active(&self) -> Arc<ActiveRanking> {
        self.0.load_full()
    }

    fn activate(&self, parameters: RankingParameters) {
        let version = self.active().version + 1;
        self.0.store(Arc::new(ActiveRanking { parameters: Arc::new(parameters), version }));
    }
}

/// A ranking file that is watched for changes.
pub struct RankingFile {
    path: PathBuf,
    /// The result of the last read, whether or not the contents were valid.
    last_read: Result<String, CodedError>,
    ranking: Ranking,
}

impl RankingFile {
    /// Reads the file for the first time.
    pub async fn open(path: PathBuf) -> Result<Self, CodedError> {
        let text = read(path.clone()).await?;
        let ranking = Ranking::default();
        ranking.activate(parse_file(&path, &text)?);
        Ok(Self { path, last_read: Ok(text), ranking })
    }

    /// Returns a handle to the parameters, which is updated when the file changes.
    pub fn ranking(&self) -> Ranking {
        self.ranking.clone()
    }

    /// Polls the file and applies changes until the future is dropped.
    pub async fn follow(mut self) {
        loop {
            tokio::time::sleep(CHECK_EVERY).await;
            self.reload_if_changed().await;
        }
    }

    async fn reload_if_changed(&mut self) {
        let current = read(self.path.clone()).await;
        if current == self.last_read {
            return;
        }
        match current.clone().and_then(|text| parse(&text)) {
            Ok(parameters) => {
                self.ranking.activate(parameters);
                metrics::counter!("ax_query_ranking_changes_total").increment(1);
                tracing::info!(file = %self.path.display(), "reloaded the ranking parameters");
            }
            Err(fault) => {
                metrics::counter!("ax_query_ranking_refused_total").increment(1);
                let file = self.path.display();
                tracing::warn!(%file, %fault, "cannot load the ranking file; keeping the current parameters");
            }
        }
        self.last_read = current;
    }
}

/// Validates a ranking file in the same way as a node does at startup.
pub fn check(path: &Path) -> Result<(), CodedError> {
    parse_file(path, &read_now(path)?).map(drop)
}

fn parse_file(path: &Path, text: &str) -> Result<RankingParameters, CodedError> {
    parse(text).map_err(|fault| {
        let message = format!("{}: {}", path.display(), fault.message);
        CodedError { message, ..fault }
    })
}

async fn read(path: PathBuf) -> Result<String, CodedError> {
    blocking(move || read_now(&path)).await?
}

fn read_now(path: &Path) -> Result<String, CodedError> {
    let unreadable = |reason: String| {
        CodedError::new(Code::ConfigUnreadable, format!("{}: {reason}", path.display()))
            .in_field("query.ranking_file")
    };
    let file = File::open(path).map_err(|error| unreadable(error.to_string()))?;
    let mut bytes = Vec::new();
    let read = file.take(MAX_BYTES + 1).read_to_end(&mut bytes);
    read.map_err(|error| unreadable(error.to_string()))?;
    if bytes.len() as u64 > MAX_BYTES {
        return Err(unreadable(format!("the file is larger than {MAX_BYTES} bytes")));
    }
    ax_model::decode_saved_text(bytes).map_err(|error| unreadable(error.to_string()))
}

/// Parses the contents of a ranking file.
///
/// # Errors
/// `AX-F003` for invalid TOML, `AX-F001` for an unknown parameter, and `AX-F002` for a value that
/// is not a number or is out of range.
pub fn parse(text: &str) -> Result<RankingParameters, CodedError> {
    let table: Table = text.parse().map_err(|error: toml::de::Error| {
        CodedError::new(Code::ConfigUnreadable, error.to_string().trim_end().to_owned())
    })?;
    let mut parameters = RankingParameters::default();
    for (name, value) in table {
        let number = match value {
            Value::Float(number) => number as f32,
            Value::Integer(number) => number as f32,
            _ => f32::NAN,
        };
        parameters.set(&name, number).map_err(|error| {
            let code = match error {
                ParameterError::Unknown(_) => Code::ConfigUnknownKey,
                ParameterError::OutOfBounds { .. } => Code::ConfigBadValue,
            };
            CodedError::new(code, error.to_string()).in_field(name)
        })?;
    }
    Ok(parameters)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn code(text: &str) -> Code {
        parse(text).unwrap_err().code
    }

    #[test]
    fn a_file_names_what_differs() {
        let parameters = parse("definition = 7\nb = 0.25 # short files\n").unwrap();
        let get = |name| parameters.get(name).unwrap();
        assert_eq!((get("definition"), get("b")), (7.0, 0.25));
        assert_eq!(parse("").unwrap(), RankingParameters::default());
    }

    #[test]
    fn what_is_wrong_is_refused() {
        assert_eq!(code("definition = "), Code::ConfigUnreadable);
        assert_eq!(code("definitoin = 1"), Code::ConfigUnknownKey);
        for text in ["b = 2", "b = -1", "b = nan", "b = \"1\"", "b = true", "[b]", "b = 1e300"] {
            assert_eq!(code(text), Code::ConfigBadValue, "{text}");
        }
    }

    #[tokio::test]
    async fn a_bad_file_leaves_the_active_ranking() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("ranking.toml");
        assert!(RankingFile::open(path.clone()).await.is_err());
        let write = |text: &str| std::fs::write(&path, text).unwrap();
        write("b = 0.5");
        let mut file = RankingFile::open(path.clone()).await.unwrap();
        let ranking = file.ranking();
        let b = || ranking.active().parameters.get("b").unwrap();
        let first = ranking.active().version;
        let with_mark = "\u{feff}b = 0.7\r\n";
        for (text, expected) in [("b = 0.6", 0.6), ("b = 6", 0.6), ("c = 1", 0.6), (with_mark, 0.7)]
        {
            write(text);
            file.reload_if_changed().await;
            assert_eq!(b(), expected, "{text}");
        }
        std::fs::remove_file(&path).unwrap();
        file.reload_if_changed().await;
        assert_eq!((b(), ranking.active().version), (0.7, first + 2));
    }
}
