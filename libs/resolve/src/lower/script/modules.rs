//! Lowers the imports and exports of ECMAScript and CommonJS modules.

use super::{Builder, Node, declarations::exported_name, unquoted};
use crate::model::{EXPORT_SCOPE, Expr, ExprId, FILE_SCOPE, Kind, Reference, Space, UNKNOWN};

fn source(b: &mut Builder<'_>, path: Node<'_>) -> ExprId {
    b.module(unquoted(path).of(b.source))
}

/// Lowers `require("path")` and `import("path")`.
pub(super) fn required(b: &mut Builder<'_>, call: Node<'_>) -> Option<ExprId> {
    let path = call.inside("arguments").next().filter(|path| path.kind() == "string")?;
    matches!(b.text(call.field("function")), "require" | "import").then(|| source(b, path))
}

pub(super) fn import(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let clause = node.child("import_clause").or(node.child("import_require_clause"));
    let Some(path) = node.field("source").or(clause.and_then(|clause| clause.field("source")))
    else {
        return UNKNOWN;
    };
    let module = source(b, path);
    for part in clause.into_iter().flat_map(Node::children) {
        match part.kind() {
            "identifier" => {
                let target = b.add(Expr::DefaultExport(module));
                b.bind(part, Kind::Import, node, target);
            }
            "namespace_import" => _ = b.bind(part.first(), Kind::Import, node, module),
            "named_imports" => {
                for specifier in part.children() {
                    let target = b.member(module, specifier.field("name"), Space::Any);
                    b.bind(specifier.last(), Kind::Import, node, target);
                }
            }
            _ => {}
        }
    }
    UNKNOWN
}

pub(super) fn export(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let scope = if b.scope == FILE_SCOPE { EXPORT_SCOPE } else { b.scope };
    let module = node.field("source").map(|path| source(b, path));
    b.visit_all(node.fields("decorator"));
    if let Some(declaration) = node.field("declaration") {
        let (first, outer) = (b.model.defs.len(), b.scope);
        b.visit(declaration);
        let declared = (first..b.model.defs.len()).filter(|id| b.model.defs[*id].scope == outer);
        for id in declared.filter(|_| scope == EXPORT_SCOPE).collect::<Vec<_>>() {
            let name =
                if node.has("default") { "default" } else { b.model.defs[id].span.of(b.source) };
            let target = b.add(Expr::Name(Reference {
                span: b.model.defs[id].span,
                scope: outer,
                space: Space::Any,
            }));
            export_as(b, name, Kind::Import, node, target);
        }
    } else if let Some(list) = node.child("export_clause") {
        for specifier in list.children() {
            let Some(name) = specifier.field("name") else { continue };
            let target = b.refer(module, name.span(), Space::Any);
            b.within(scope, |b| b.bind(specifier.last(), Kind::Import, node, target));
        }
    } else if let Some(module) = module {
        b.within(scope, |b| match node.child("namespace_export") {
            Some(namespace) => _ = b.bind(namespace.first(), Kind::Import, node, module),
            None => b.import_all(module),
        });
    } else if let Some(value) = node.last() {
        export_value(b, if node.has("=") { "=" } else { "default" }, node, value);
    }
    UNKNOWN
}

/// Exports a value under a name that does not appear in the text.
fn export_as(b: &mut Builder<'_>, name: &str, kind: Kind, whole: Node<'_>, value: ExprId) {
    let id = b.within(EXPORT_SCOPE, |b| b.bind(None, kind, whole, value));
    b.def(id).name = name.into();
}

fn export_value(b: &mut Builder<'_>, name: &str, whole: Node<'_>, node: Node<'_>) -> ExprId {
    let value = exported_name(b, node);
    let is_alias =
        matches!(b.model.exprs[value], Expr::Name(_) | Expr::Member(..) | Expr::Module(..));
    export_as(b, name, if is_alias { Kind::Import } else { Kind::Constant }, whole, value);
    value
}

/// Lowers an assignment to `module.exports` or to one of its properties.
pub(super) fn assigned_export(b: &mut Builder<'_>, node: Node<'_>) -> Option<ExprId> {
    let (left, right) = (node.field("left")?, node.field("right")?);
    if b.text(left) == "module.exports" {
        b.visit(left);
        return Some(export_value(b, "=", node, right));
    }
    if !matches!(b.text(left.field("object")), "exports" | "module.exports") {
        return None;
    }
    let value = exported_name(b, right);
    let kind = if right.kind() == "identifier" { Kind::Import } else { Kind::Constant };
    let id = b.within(EXPORT_SCOPE, |b| b.bind(left.field("property"), kind, node, value));
    if let Some(body) = right.field("body") {
        b.def(id).header_end = body.span().start;
    }
    Some(value)
}
