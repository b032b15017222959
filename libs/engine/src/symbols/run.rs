//! Decodes a run of names into one text, so that all of them are searched at once.

use super::{MAX_NAME_BYTES, StoredName, Symbols, reader::Entry};
use crate::{
    Result,
    format::NAMES_PER_UNIT,
    search::{literal::LiteralFinder, stop_poller::StopPoller},
};

/// A name of up to so many bytes is put together in registers: from the name before, and from the stored bytes around its
/// rest. A copy of a varying length would take a call, and one from the text would wait until the name before is written.
const SHORT: usize = 64;
/// From `SHORT - n` on, its first `n` bytes have all bits.
static MASKS: [[u8; SHORT]; 2] = [[0xff; SHORT], [0; SHORT]];
/// Bytes that are written for one name at most.
const ROOM: usize = MAX_NAME_BYTES + 1;

/// A decoded run of names. Reused for the next run, to keep its memory.
#[derive(Default)]
pub(crate) struct NameRun<'a> {
    /// The names, each with a line feed behind it. No name has one itself. What follows them means nothing.
    text: Vec<u8>,
    /// The start of each name, then the end of the last one's line.
    starts: Vec<usize>,
    places: Vec<&'a [u8]>,
    first: u32,
    num_docs: u64,
}

impl<'a> NameRun<'a> {
    /// Replaces the content by another run.
    pub(crate) fn read(&mut self, symbols: &'a Symbols, unit: u32) -> Result<()> {
        self.places.clear();
        self.starts.clear();
        self.places.reserve(NAMES_PER_UNIT);
        self.starts.reserve(NAMES_PER_UNIT + 1);
        self.starts.push(0);
        let mut entries = symbols.entries(unit);
        (self.first, self.num_docs) = (entries.next, entries.num_docs);
        let (mut previous, mut previous_len, mut start) = (0, 0, 0);
        let (section, mut short) = (symbols.text.as_slice(), [0; SHORT]);
        while let Some(entry) = entries.next_entry(previous_len)? {
            let Entry { shared, rest, num_from_rest, places } = entry;
            if self.text.len() < start + ROOM {
                self.text.resize(start + 4 * ROOM, 0);
            }
            let text = &mut self.text[..start + ROOM];
            let around = section.get((section.len() - num_from_rest).wrapping_sub(shared)..);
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
            self.places.push(places);
        }
        Ok(())
    }

    /// The indexes of the names in which `finder` finds its text; without one, of all names.
    pub(crate) fn with(&self, finder: Option<&LiteralFinder>) -> impl Iterator<Item = usize> {
        let (num_names, mut next) = (self.places.len(), 0);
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

    /// The name at `index`, which is one of [`with`](Self::with).
    pub(crate) fn named(&self, index: usize) -> StoredName<'_> {
        let name = &self.text[self.starts[index]..self.starts[index + 1] - 1];
        let (number, num_docs) = (self.first + index as u32, self.num_docs);
        StoredName { number, name, places: self.places[index], num_docs }
    }
}
