//! Finds the identifier at a position in a file.

use super::{imports::parse_imports, position, proximity::Origin};
use crate::{Result, Segment, Snapshot};
use ax_model::DocKey;
use ax_syntax::IdentifierRules;

/// A position in a file.
#[derive(Debug, Clone)]
pub struct PlaceQuery<'a> {
    /// Repository and path.
    pub key: &'a DocKey,
    /// Branch; `None` for the default branch, or the only version.
    pub branch: Option<&'a str>,
    /// Git blob ID in hex; `None` for the version on the branch.
    pub blob: Option<&'a str>,
    /// Line number, starting at 1.
    pub line: u64,
    /// Column in characters, starting at 1.
    pub column: u32,
}

/// The identifier at a position, with its context.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NameAtPosition {
    /// The identifier; empty if there is none.
    pub name: String,
    /// Column of the first character, starting at 1.
    pub column: u32,
    /// Column just past the last character.
    pub end_column: u32,
    /// Git blob ID in hex.
    pub blob: String,
    /// Context of the identifier, used to order its definitions and references.
    pub origin: Origin,
}

impl Snapshot {
    /// Returns the identifier at a position, and the context needed to find its most likely
    /// definition. A position just after an identifier also selects it. Returns `None` if the file
    /// is not in this snapshot or has no text.
    pub fn place(&self, query: &PlaceQuery<'_>) -> Result<Option<NameAtPosition>> {
        let Some((part, doc)) = self.version(query.key, query.branch, query.blob)? else {
            return Ok(None);
        };
        let segment = &*part.segment;
        let text = &*segment.text(doc)?;
        let record = segment.docs.record(doc)?;
        let mut place =
            NameAtPosition { blob: record.blob.to_string(), ..NameAtPosition::default() };
        let Some(line) = position::line_range(segment, doc, text, query.line) else {
            return Ok(Some(place));
        };
        let bytes = &text[line.clone()];
        let language = segment.docs.strings.language(record.language);
        let rules = IdentifierRules::for_language(language);
        let name =
            position::column_offset(bytes, query.column).and_then(|at| rules.name_at(bytes, at));
        let Some(name) = name else { return Ok(Some(place)) };
        place.name = String::from_utf8_lossy(&bytes[name.clone()]).into_owned();
        place.column = position::column(bytes, name.start);
        place.end_column = position::column(bytes, name.end);
        place.origin = Origin {
            repo: query.key.repo.as_str().to_owned(),
            path: query.key.path.clone(),
            branch: query.branch.unwrap_or_default().to_owned(),
            language: language.to_owned(),
            scopes: scopes(segment, doc, text, &rules, line.start + name.start)?,
            imports: parse_imports(text),
            one_branch: false,
        };
        Ok(Some(place))
    }
}

/// Returns the names of the definitions that enclose a position, outermost first. Each is preceded
/// by the name of its container, because a method may be written outside its type. If the position
/// is on a definition's name, the result includes its container but not the definition itself.
fn scopes(
    segment: &Segment,
    doc: u32,
    text: &[u8],
    rules: &IdentifierRules,
    at: usize,
) -> Result<Vec<String>> {
    let at = u32::try_from(at).unwrap_or(u32::MAX);
    let Some(marks) = segment.marks.of(doc)? else { return Ok(Vec::new()) };
    let mut scopes: Vec<String> = Vec::new();
    let around = marks.scopes_at(at).into_iter().chain(marks.definition_end(at).map(|_| at));
    for start in around {
        let name = rules.name_at(text, start as usize).map_or(&[][..], |name| &text[name]);
        let container = container(segment, doc, start, name)?;
        for scope in container.into_iter().chain((start < at).then(|| name.to_vec())) {
            let scope = String::from_utf8_lossy(&scope).into_owned();
            if !scope.is_empty() && !scopes.contains(&scope) {
                scopes.push(scope);
            }
        }
    }
    Ok(scopes)
}

fn container(segment: &Segment, doc: u32, start: u32, name: &[u8]) -> Result<Option<Vec<u8>>> {
    let Some((_, places)) = segment.symbols.find(name)? else { return Ok(None) };
    let place = places.iter().find(|place| place.doc == doc && place.start == start);
    let number = place.and_then(|place| place.container);
    number.map(|number| segment.symbols.name(number)).transpose()
}
