//! Ranks name matches by the qualifier or receiver that precedes the name.

use super::Cursor;
use ax_engine::Symbol;
use ax_query::QualifiedName;

/// Moves the members of the cursor's qualifier to the front, such as those of `Store` for
/// `Store::open`. Case and underscores are ignored, because a variable is often named after its type.
pub(super) fn members_first(cursor: &Cursor, matches: &mut [Symbol]) {
    let line = String::from_utf8_lossy(cursor.file.line(cursor.line));
    let before: String =
        line.chars().take(cursor.place.column.saturating_sub(1) as usize).collect();
    let Some(qualifier) = qualifier(&before).map(folded) else { return };
    matches.sort_by_cached_key(|symbol| {
        let container = symbol.container.as_deref().and_then(|name| name.split('<').next());
        let innermost = container.and_then(|name| QualifiedName::parts(name).last());
        innermost.is_none_or(|name| folded(name) != qualifier)
    });
}

/// Returns the name before the separator that ends `text`.
fn qualifier(text: &str) -> Option<&str> {
    let rest = ["::", "->", "?.", "&.", "."].iter().find_map(|mark| text.strip_suffix(mark))?;
    rest.rsplit(|c: char| !c.is_alphanumeric() && c != '_').next().filter(|name| !name.is_empty())
}

fn folded(name: &str) -> String {
    name.to_lowercase().replace('_', "")
}
