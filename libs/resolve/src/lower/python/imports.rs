//! Lowers Python imports.

use super::{Builder, Node, dotted};
use crate::model::{ExprId, Kind, Span, UNKNOWN};

/// Records each name of a module's path as a use, and returns the module.
fn module_path(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    for name in node.descendants().filter(|part| part.kind() == "identifier").take(32) {
        let module = b.module(Span { end: name.span().end, ..node.span() }.of(b.source));
        b.model.uses.push((name.span(), module));
    }
    b.module(b.text(node))
}

pub(super) fn import(b: &mut Builder<'_>, node: Node<'_>) {
    let module = module_path(b, node.field("name").unwrap_or(node));
    match node.field("alias") {
        Some(alias) => b.bind(alias, Kind::Import, node, module),
        None => {
            let top = b.module(b.text(node.first()));
            b.bind(node.first(), Kind::Import, node, top)
        }
    };
}

pub(super) fn import_from(b: &mut Builder<'_>, node: Node<'_>) {
    let module = node.field("module_name").map_or(UNKNOWN, |path| module_path(b, path));
    if node.has("wildcard_import") {
        b.import_all(module);
    }
    for item in node.fields("name") {
        let name = item.field("name").unwrap_or(item);
        let value = dotted(b, Some(module), name);
        b.bind(item.field("alias").or(name.first()), Kind::Import, node, value);
    }
}
