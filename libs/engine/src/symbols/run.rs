//! Decodes a run of names into one buffer, so that they can all be searched in a single pass.

use super::{
    MAX_NAME_BYTES, SHORT, StoredName, Symbols,
    reader::{Entry, StoredRun},
};
use crate::{
    Result,
    layout::format::NAMES_PER_UNIT,
    scan::{literal::LiteralFinder, stop_poller::StopPoller},
};

/// Blend masks: the slice that starts at `SHORT - n` has its first `n` bytes set to `0xff`.
static MASKS: [[u8; SHORT]; 2] = [[0xff; SHORT], [0; SHORT]];
/// Maximum number of bytes written for one name.
const ROOM: usize = MAX_NAME_BYTES + 1;

/// A decoded run of names. Reused across runs to avoid allocations.
#[derive(Default)]
pub(crate) struct NameRun<'a> {
    /// The names, each terminated by a line feed, which no name contains. Trailing bytes are
    /// garbage.
    text: Vec<u8>,
    /// The start offset of each name, followed by the end of the last line.
    starts: Vec<usize>,
    /// The start offset of each name's locations, followed by the end of the last.
    places: Vec<usize>,
    stored: StoredRun<'a>,
}

impl<'a> NameRun<'a> {
    /// Decodes run `unit`, replacing the current contents.
    pub(crate) fn read(&mut self, symbols: &'a Symbols, unit: u32) -> Result<()> {
        self.places.clear();
        self.starts.clear();
        self.places.reserve(NAMES_PER_UNIT + 1);
        self.starts.reserve(NAMES_PER_UNIT + 1);
        self.starts.push(0);
        self.places.push(0);
        self.stored = symbols.run(unit)?;
        let mut entries = self.stored.entries();
        let (mut previous, mut previous_len, mut start, mut places_end) = (0, 0, 0, 0);
        let (padded, mut short) = (&*self.stored.text, [0; SHORT]);
        while let Some(entry) = entries.next_entry(previous_len)? {
            let Entry { shared, rest, num_from_rest, places } = entry;
            if self.text.len() < start + ROOM {
                self.text.resize(start + 4 * ROOM, 0);
            }
            let text = &mut self.text[..start + ROOM];
            // Start `shared` bytes before the suffix, so that it lines up with its place in the name.
            // If that underflows, `get` fails and the slow path runs.
            let around = padded.get((padded.len() - num_from_rest).wrapping_sub(shared)..);
            if shared + rest.len() <= SHORT
                && let Some(around) = around.and_then(<[u8]>::first_chunk::<SHORT>)
            {
                let mask = &MASKS.as_flattened()[SHORT - shared..][..SHORT];
                for i in 0..SHORT {
                    short[i] = short[i] & mask[i] | around[i] & !mask[i];
                }
                text[start..][..SHORT].copy_from_slice(&short);
            } else {
                text.copy_within(previous..previous + shared, start);
                text[start + shared..][..rest.len()].copy_from_slice(rest);
                short.copy_from_slice(&text[start..][..SHORT]);
            }
            (previous, previous_len) = (start, shared + rest.len());
            text[start + previous_len] = b'\n';
            start += previous_len + 1;
            self.starts.push(start);
            places_end += places.len();
            self.places.push(places_end);
        }
        Ok(())
    }

    /// Returns the indexes of the names that `finder` matches, or of all names if it is `None`.
    pub(crate) fn with(&self, finder: Option<&LiteralFinder>) -> impl Iterator<Item = usize> {
        let (num_names, mut next) = (self.starts.len().saturating_sub(1), 0);
        std::iter::from_fn(move || {
            if let Some(finder) = finder {
                let start = *self.starts.get(next)?;
                let text = &self.text[start..self.starts[num_names]];
                let at = start + finder.find(text, &StopPoller::new(&|| false))?.0;
                next += self.starts[next + 1..].partition_point(|start| *start <= at);
            }
            next += 1;
            (next <= num_names).then_some(next - 1)
        })
    }

    /// Returns the name at `index`, which must come from [`with`](Self::with).
    pub(crate) fn named(&self, index: usize) -> StoredName<'_> {
        let name = &self.text[self.starts[index]..self.starts[index + 1] - 1];
        let (number, num_docs) = (self.stored.first + index as u32, self.stored.num_docs);
        let places = &self.stored.places[self.places[index]..self.places[index + 1]];
        StoredName { number, name, places, num_docs }
    }
}
