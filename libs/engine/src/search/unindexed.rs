//! Finds a query's patterns in text that is not indexed, such as an earlier version of a file.

use super::{
    collect::{CollectLimits, Collected, LineRange, collect_lines, collect_text},
    finder::{Finder, FinderCache},
    snippets::show_text,
};
use crate::{
    Lines, Result, SearchOptions, Stop, builder::languages, scan::stop_poller::StopPoller,
};
use ax_query::{Atom, QualifiedName, Query};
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
        let qualified = QualifiedName::of(pattern).filter(|_| matches!(atom, Atom::Sym { .. }));
        let pattern = qualified.as_ref().map_or(pattern, QualifiedName::candidates);
        let finder = Finder::new(pattern, atoms.len())?;
        let (cache, found) = (&mut FinderCache::default(), &mut Collected::default());
        match atom {
            Atom::Sym { kinds, .. } => {
                let kinds = languages::kinds(kinds);
                for one in definitions.iter().filter(|it| kinds.contains(&it.kind)) {
                    if let Some(name) = text.get(one.start..one.end)
                        && qualified.as_ref().is_none_or(|qualified| may_match(qualified, one))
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
    Ok(show_text(text, &all, &SearchOptions::default()))
}

/// Checks the innermost qualifier. The others may name parts of the path, which is not known here.
fn may_match(name: &QualifiedName, definition: &Definition) -> bool {
    let container = definition.container.as_deref().and_then(|it| QualifiedName::parts(it).last());
    let innermost = name.qualifiers().last().zip(container);
    name.is_in_name(definition.name.as_bytes())
        || innermost.is_none_or(|(qualifier, container)| name.is_same(qualifier, container))
}
