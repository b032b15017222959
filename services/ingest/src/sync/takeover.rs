//! Assigns increasing numbers to the successive processes that hold a repository.

use ax_proto::cluster::IngestCheckpoint;

/// A process's takeover of a repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Takeover {
    holder: String,
    /// Takeover number, higher than that of any earlier process. It is based on the time, so it
    /// increases even if the repository and its checkpoint are removed and it is registered again.
    pub number: u64,
    at_ms: i64,
    /// Whether the takeover is not yet in the checkpoint. It must be saved before the first change.
    pub is_new: bool,
}

impl Takeover {
    /// Returns the checkpoint's takeover if it belongs to `holder`, or else a new one.
    pub fn of(holder: &str, checkpoint: Option<&IngestCheckpoint>, now_ms: i64) -> Self {
        let (known, number, at_ms) = checkpoint.map_or(("", 0, 0), |known| {
            (known.holder.as_str(), known.takeover, known.taken_over_at_ms)
        });
        let holder = holder.to_owned();
        match known == holder && number > 0 {
            true => Self { holder, number, at_ms, is_new: false },
            false => Self { holder, number: later(number, now_ms), at_ms: now_ms, is_new: true },
        }
    }

    /// Returns the checkpoint with this takeover recorded in it.
    pub fn sign(&self, checkpoint: IngestCheckpoint) -> IngestCheckpoint {
        IngestCheckpoint {
            holder: self.holder.clone(),
            takeover: self.number,
            taken_over_at_ms: self.at_ms,
            ..checkpoint
        }
    }
}

fn later(number: u64, now_ms: i64) -> u64 {
    u64::try_from(now_ms).unwrap_or(0).max(number + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_process_has_a_number_of_its_own() {
        let first = Takeover::of("a", None, 5);
        assert_eq!((first.number, first.is_new), (5, true));
        let checkpoint = first.sign(IngestCheckpoint::default());
        let again = Takeover::of("a", Some(&checkpoint), 9);
        assert_eq!(again, Takeover { is_new: false, ..first });
        let second = Takeover::of("b", Some(&checkpoint), 9);
        assert_eq!((second.number, second.at_ms, second.is_new), (9, 9, true));
        let back = Takeover::of("a", Some(&second.sign(checkpoint)), 2);
        assert_eq!(
            back.number, 10,
            "what it emitted in its first turn was overtaken, whatever its clock says"
        );
    }
}
