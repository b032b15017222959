//! Scans runs for symbol names that contain a set of words, ignoring case.

use super::{NameRun, StoredName, Symbols};
use crate::{Result, scan::literal::LiteralFinder};

/// Number of runs to prefetch ahead of the current one.
const RUNS_AHEAD: usize = 3;

impl Symbols {
    /// Calls `found` with the run and name for each name in `runs` that contains all `words`,
    /// ignoring ASCII case. Stops and returns false as soon as `found` returns false.
    pub(crate) fn sieve(
        &self,
        runs: &[u32],
        words: &[&str],
        mut found: impl FnMut(u32, StoredName<'_>) -> Result<bool>,
    ) -> Result<bool> {
        runs.iter().take(2 * RUNS_AHEAD).for_each(|run| self.prefetch_start(*run));
        runs.iter().take(RUNS_AHEAD).for_each(|run| self.prefetch_data(*run));
        let longest = words.iter().filter(|word| word.is_ascii()).max_by_key(|word| word.len());
        let finder = longest.and_then(|word| LiteralFinder::in_either_case(word.as_bytes()));
        let mut names = NameRun::default();
        for (i, run) in runs.iter().enumerate() {
            runs.get(i + 2 * RUNS_AHEAD).inspect(|later| self.prefetch_start(**later));
            runs.get(i + RUNS_AHEAD).inspect(|later| self.prefetch_data(**later));
            self.request_ahead(runs, i);
            names.read(self, *run)?;
            for named in names.with(finder.as_ref()).map(|index| names.named(index)) {
                if words.iter().all(|word| has(named.name, word.as_bytes())) && !found(*run, named)?
                {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }
}

fn has(name: &[u8], word: &[u8]) -> bool {
    let Some(first) = word.first() else { return true };
    // The cheap first-byte test rules out most positions before the full comparison.
    name.windows(word.len())
        .any(|there| there[0] | 0x20 == first | 0x20 && there.eq_ignore_ascii_case(word))
}

#[cfg(test)]
mod tests {
    use crate::symbols::{MAX_NAME_BYTES, NewSymbol, tests::written};
    use proptest::{
        collection::{btree_set, vec},
        prelude::*,
    };

    fn passing<'a>(names: impl IntoIterator<Item = &'a String>, words: &[&str]) -> Vec<String> {
        let symbol = |name: &String| {
            (0, NewSymbol { name: name.clone().into(), start: 0, kind: 0, container: None })
        };
        let symbols = written(&names.into_iter().map(symbol).collect::<Vec<_>>());
        let (runs, mut found) = (Vec::from_iter(0..symbols.num_units()), Vec::new());
        let is_done = symbols.sieve(&runs, words, |run, named| {
            assert_eq!(run, named.number / 32);
            found.push(String::from_utf8(named.name.to_vec()).unwrap());
            Ok(true)
        });
        assert!(is_done.unwrap());
        found
    }

    proptest! {
        #[test]
        fn names_pass_that_contain_all_words(
            words in vec("[aké]{1,3}", 1..4), names in btree_set("[aAkKé_\u{212a}]{1,12}", 1..150),
        ) {
            let words: Vec<&str> = words.iter().map(String::as_str).collect();
            let has_all = |name: &&String| words.iter().all(|word| name.to_ascii_lowercase().contains(word));
            let expected: Vec<String> = names.iter().filter(has_all).cloned().collect();
            prop_assert_eq!(passing(&names, &words), expected);
        }
    }

    #[test]
    fn the_longest_words_are_found_in_the_longest_name() {
        let (long, names) = ("a".repeat(63), ["A".repeat(MAX_NAME_BYTES - 1) + "b"]);
        let passes = |word: &str| passing(&names, &[&long, word]) == names;
        assert!(passes("b") && passes("ab") && passes(&names[0].to_lowercase()));
        assert!(!passes("c") && !passes("ba"));
    }
}
