//! Finds the container of each definition.

use std::cmp::Reverse;
use std::collections::HashSet;
use std::ops::Range;

use crate::c_family::MAX_NAME_BYTES;
use crate::{Definition, Kind};

/// A definition that a query or a scanner has found.
#[derive(Debug, Clone)]
pub(crate) struct Found {
    /// The symbol kind; `None` for a scope, which only acts as a container for other definitions.
    pub kind: Option<Kind>,
    /// The byte range of the whole definition.
    pub whole: Range<usize>,
    pub name: Range<usize>,
    /// The range of the container's name, if the definition itself specifies it.
    pub container: Option<Range<usize>>,
    /// The index of the matching pattern in the query. If a name matches twice, the first one wins.
    pub pattern: usize,
    pub placement: Placement,
}

/// How a definition relates to the text around it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Placement {
    /// It belongs to the innermost definition that encloses it.
    Nested,
    /// It belongs to the innermost type, unless that type already has the name: `self.size = 0`.
    Member,
    /// It contains everything up to the next header: `namespace Shop;`.
    Header,
}

impl Found {
    pub(crate) fn new(kind: Kind, name: Range<usize>, whole: Range<usize>) -> Self {
        let placement = Placement::Nested;
        Self { kind: Some(kind), whole, name, container: None, pattern: 0, placement }
    }

    /// Checks whether functions in this definition are methods. A scope is treated as a type.
    pub(crate) fn is_type(&self) -> bool {
        self.kind.is_none_or(Kind::has_methods)
    }

    /// Checks whether this definition contains `inner`, which must not start before it. Names in the
    /// same declaration, such as `int a, b` or `a = b = 0`, do not contain each other.
    fn contains(&self, inner: &Found) -> bool {
        let is_value = matches!(self.kind, Some(Kind::Variable | Kind::Constant | Kind::Field));
        inner.whole.end < self.whole.end
            || (inner.whole.end == self.whole.end && inner.whole != self.whole && !is_value)
    }
}

/// Converts matches to definitions, ordered by the position of their names.
pub(crate) fn nest(mut found: Vec<Found>, text: &[u8]) -> Vec<Definition> {
    found.sort_by_key(|one| (one.name.start, one.pattern));
    found.dedup_by_key(|one| one.name.clone());
    let mut next_header = text.len();
    for header in found.iter_mut().rev().filter(|one| one.placement == Placement::Header) {
        header.whole.end = std::mem::replace(&mut next_header, header.whole.start);
    }
    found.sort_by_key(|one| (one.whole.start, Reverse(one.whole.end), one.pattern));
    // Each open definition, with the innermost type that it is, or is in.
    let mut open: Vec<(&Found, Option<&Found>)> = Vec::new();
    let (mut result, mut members) = (Vec::with_capacity(found.len()), Vec::new());
    let mut declared = HashSet::new();
    let has_members = found.iter().any(|one| one.placement == Placement::Member);
    let key = |owner: &Found, one: &Found| (owner.name.start, text.get(one.name.clone()));
    for one in &found {
        while open.pop_if(|(outer, _)| !outer.contains(one)).is_some() {}
        let (parent, owner) = open.last().map_or((None, None), |open| (Some(open.0), open.1));
        if one.placement == Placement::Member {
            members.extend(owner.map(|owner| (owner, one)));
            continue;
        }
        declared.extend(parent.filter(|_| has_members).map(|parent| key(parent, one)));
        result.extend(definition(one, parent, text));
        open.push((one, if one.is_type() { Some(one) } else { owner }));
    }
    members.retain(|(owner, one)| declared.insert(key(owner, one)));
    result.extend(members.iter().filter_map(|(owner, one)| definition(one, Some(owner), text)));
    result.sort_by_key(|definition| definition.start);
    result
}

fn definition(one: &Found, parent: Option<&Found>, text: &[u8]) -> Option<Definition> {
    let lossy_text = |range: &Range<usize>| {
        String::from_utf8_lossy(text.get(range.clone()).unwrap_or_default()).into_owned()
    };
    let in_type = one.container.is_some() || parent.is_some_and(Found::is_type);
    let kind = match one.kind? {
        Kind::Function if in_type => Kind::Method,
        kind => kind,
    };
    let container = one.container.as_ref().or(parent.map(|parent| &parent.name));
    let container = container.filter(|name| name.len() <= MAX_NAME_BYTES).map(lossy_text);
    let Range { start, end } = one.name;
    let (name, whole_end) = (lossy_text(&one.name), one.whole.end.max(end));
    Some(Definition { name, kind, start, end, whole_end, container })
}
