//! Completes a model from the file's outline. The outline's scanner finds the definitions that
//! macros generate, and those that the grammar loses after a syntax error.

use ax_syntax::outline;
use rustc_hash::FxHashMap;

use super::Builder;
use crate::model::{DefId, FILE_SCOPE, Kind, Span};

pub(super) fn add_missing_definitions(b: &mut Builder<'_>) {
    let Ok(Some(outline)) = outline(b.model.language, b.source.as_bytes(), &b.budget) else {
        return;
    };
    let named = b
        .model
        .defs
        .iter()
        .enumerate()
        .filter(|(_, def)| def.kind != Kind::Impl && !def.name.is_empty());
    let known: FxHashMap<u32, DefId> = named.map(|(id, def)| (def.span.start, id)).collect();
    // The types and namespaces around the current position, with their ends.
    let mut open: Vec<(DefId, usize)> = Vec::new();
    for found in outline.definitions {
        while open.pop_if(|(_, end)| *end <= found.start).is_some() {}
        let (span, kind) = (Span::new(found.start..found.end), Kind::from_outline(found.kind));
        let is_member = matches!(kind, Kind::Field | Kind::Method);
        let container = open
            .last()
            .map(|(id, _)| *id)
            .filter(|id| b.model.defs[*id].kind.is_type() == is_member);
        let scope = container.and_then(|id| b.def(id).body).filter(|_| kind != Kind::Macro);
        let id = match known.get(&span.start) {
            Some(&id) => {
                let is_misplaced = is_member
                    && !b
                        .model
                        .owners(b.model.defs[id].scope)
                        .any(|owner| b.model.defs[owner].kind.is_type());
                if let Some(scope) = scope.filter(|_| is_misplaced) {
                    b.def(id).scope = scope;
                }
                id
            }
            None if is_member && scope.is_none() => continue,
            None => {
                let whole = Span::new(found.start..found.whole_end);
                let id = b.within(scope.unwrap_or(FILE_SCOPE), |b| b.define_at(span, kind, whole));
                let line = whole.of(b.source).lines().next().unwrap_or_default();
                b.def(id).header_end = span.start + line.len() as u32;
                if kind.is_type() && kind != Kind::Enum || kind == Kind::Module {
                    b.within(scope.unwrap_or(FILE_SCOPE), |b| b.scoped(Some(id), |_| ()));
                }
                id
            }
        };
        if (kind.is_type() || kind == Kind::Module) && open.len() < 32 {
            open.push((id, found.whole_end));
        }
    }
}
