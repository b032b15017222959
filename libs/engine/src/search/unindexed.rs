//! Finds a query's patterns in text that is not indexed, such as an earlier version of a file.

use super::{
    collect::{CollectLimits, Collected, LineRange, collect_lines, collect_text},
    finder::{Finder, FinderCache},
    snippets::show_all,
};
use crate::{
    Lines, Result, SearchOptions, Stop, builder::languages, scan::stop_poller::StopPoller,
};
use ax_query::{Atom, Query};
use ax_syntax::Definition;

/// Returns the first `max_lines` lines of `text` that match any non-negated pattern in the query,
/// whether or not the whole query matches. `definitions` lists the symbols in the text, in order.
/// The result is incomplete if `stop` fires.
///
/// # Errors
///
/// Fails if a pattern is too large to compile.
pub fn matching_lines(
    query: &Query,
    text: &[u8],
    definitions: &[Definition],
    max_lines: usize,
    stop: &Stop,
) -> Result<Lines> {
    let is_due = || stop.is_due();
    let (atoms, poller) = (query.atoms(), StopPoller::new(&is_due));
    let (limits, mut all) = (CollectLimits { max_lines, first_only: false }, Collected::default());
    for (atom, _) in atoms.iter().filter(|(_, is_negated)| !is_negated && !is_due()) {
        let (Atom::Text { pattern, .. } | Atom::Sym { pattern, .. }) = atom else { continue };
        let finder = Finder::new(pattern, atoms.len())?;
        let (cache, found) = (&mut FinderCache::default(), &mut Collected::default());
        match atom {
            Atom::Sym { kinds, .. } => {
                let kinds = languages::kinds(kinds);
                for one in definitions.iter().filter(|it| kinds.contains(&it.kind)) {
                    if let Some(name) = text.get(one.start..one.end)
                        && let Some((start, end)) = finder.find(cache, name, 0, name.len(), &poller)
                    {
                        found.push(text, one.start + start, one.start + end);
                    }
                }
            }
            _ if pattern.multi_line() => collect_text(&finder, cache, text, limits, &poller, found),
            _ => collect_lines(
                &finder,
                cache,
                LineRange { text, range: 0..text.len(), following: &[] },
                limits,
                &poller,
                found,
            ),
        }
        all.merge(found);
    }
    all.lines.truncate(max_lines);
    Ok(show_all(text, &all, SearchOptions::default().max_line_bytes))
}
