//! Lowers Rust items.

use super::{
    Builder, Node,
    attributes::{attributes, is_inactive},
    parameter, path,
};
use crate::model::{DefId, Expr, ExprId, Kind, Space, Span, UNKNOWN};

pub(super) fn lower(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    match node.kind() {
        "function_item" | "function_signature_item" => function(b, node),
        "struct_item" => type_item(b, node, Kind::Struct),
        "union_item" => type_item(b, node, Kind::Union),
        "enum_item" => type_item(b, node, Kind::Enum),
        "trait_item" => type_item(b, node, Kind::Trait),
        "enum_variant" => type_item(b, node, Kind::Variant),
        "impl_item" => type_item(b, node, Kind::Impl),
        "type_item" => type_item(b, node, Kind::Alias),
        "associated_type" => type_item(b, node, Kind::TypeParameter),
        "field_declaration" | "const_item" | "static_item" => {
            let kind =
                if node.kind() == "field_declaration" { Kind::Field } else { Kind::Constant };
            let id = item(b, node, kind);
            b.def(id).value = b.visit(node.field("type"));
            b.visit(node.field("value"));
        }
        "mod_item" => module(b, node),
        "use_declaration" => import(b, node.field("argument"), None, node),
        "extern_crate_declaration" => {
            let root = b.module("::");
            let target = match b.text(node.field("name")) {
                "self" => b.module("crate"),
                _ => b.member(root, node.field("name"), Space::Type),
            };
            b.bind(node.field("alias").or(node.field("name")), Kind::Import, node, target);
        }
        "macro_definition" => {
            let id = item(b, node, Kind::Macro);
            b.def(id).header_end = b.def(id).span.end;
        }
        "attribute" => {
            let derived = node.inside("arguments").filter(|_| b.text(node.first()) == "derive");
            for name in derived.chain(node.first()).collect::<Vec<_>>() {
                path(b, name, Space::Macro);
            }
        }
        _ => _ = b.walk(node),
    }
    UNKNOWN
}

fn item(b: &mut Builder<'_>, node: Node<'_>, kind: Kind) -> DefId {
    let id = b.define(node.field("name"), kind, node);
    b.def(id).is_inactive = is_inactive(b, node);
    b.def(id).is_private = !node.has("visibility_modifier");
    id
}

fn function(b: &mut Builder<'_>, node: Node<'_>) {
    let id = item(b, node, b.function_kind());
    b.def(id).is_declaration = node.field("body").is_none();
    b.def(id).is_static = true;
    b.function(id, UNKNOWN, |b| {
        type_parameters(b, node, id);
        for child in node.inside("parameters") {
            if let Some(receiver) = child.child("self") {
                let this = b.add(Expr::This(b.scope));
                b.visit(child.field("type"));
                b.bind(receiver, Kind::Parameter, child, this);
                b.def(id).is_static = false;
            } else if child.kind() == "parameter" {
                parameter(b, child, UNKNOWN);
            }
        }
        let result = match node.field("return_type") {
            Some(declared) => b.visit(declared),
            None => b.builtin("tuple", &[]),
        };
        b.declare_result(result);
        b.returned(node.field("body"));
    });
}

fn type_parameters(b: &mut Builder<'_>, node: Node<'_>, owner: DefId) {
    let parameters = node.inside("type_parameters");
    for parameter in parameters.filter(|parameter| parameter.kind() != "lifetime_parameter") {
        let id = b.type_parameter(owner, parameter.field("name"), parameter);
        b.def(id).supers = b.visit_all(parameter.inside("bounds"));
        b.walk_except(parameter, &["name", "bounds"]);
        if parameter.kind() == "const_parameter" {
            b.def(id).kind = Kind::Parameter;
        }
    }
    for predicate in node.child("where_clause").into_iter().flat_map(Node::children) {
        b.visit(predicate.field("left"));
        let bounds = b.visit_all(predicate.inside("bounds"));
        let (name, defs) = (b.text(predicate.field("left")), &b.model.defs);
        if let Some(&id) = defs[owner].type_parameters.iter().find(|id| &*defs[**id].name == name) {
            b.def(id).supers.extend(bounds);
        }
    }
}

fn type_item(b: &mut Builder<'_>, node: Node<'_>, kind: Kind) {
    let parent = b.current_type().filter(|_| kind == Kind::Variant);
    let id = item(b, node, kind);
    b.scoped(None, |b| {
        type_parameters(b, node, id);
        b.def(id).value = b.visit(node.field("type"));
        b.def(id).supers = b.visit_all(node.inside("bounds").chain(node.field("trait")));
        if let Some(parent) = parent {
            let instance = b.add(Expr::Def(parent));
            b.def(id).supers.push(instance);
            b.visit(node.field("value"));
        }
        let Some(body) = node.field("body") else { return };
        b.scoped(Some(id), |b| {
            for field in body.fields("type") {
                let declared = b.visit(field);
                let field = b.bind(None, Kind::Field, field, declared);
                b.def(id).parameters.push(field);
            }
            b.walk_except(body, &["type"]);
        });
    });
    if b.def(id).is_inactive {
        b.model.defs[id..].iter_mut().for_each(|def| def.is_inactive = true);
    }
    if kind == Kind::Impl {
        let mut parts = node.field("type").into_iter().flat_map(Node::descendants);
        let name = parts.find(|part| matches!(part.kind(), "type_identifier" | "primitive_type"));
        b.def(id).name = b.text(name).into();
        b.def(id).span = name.map_or(Span::default(), Node::span);
    }
}

fn module(b: &mut Builder<'_>, node: Node<'_>) {
    let id = item(b, node, Kind::Module);
    match node.field("body") {
        Some(body) => _ = b.scoped(Some(id), |b| b.walk(body)),
        None => {
            let attribute = attributes(b, node).find(|attribute| attribute.starts_with("#[path"));
            let file = attribute.and_then(|attribute| attribute.split('"').nth(1));
            b.def(id).value = b.module(file.unwrap_or(b.text(node.field("name"))));
        }
    }
}

/// Lowers a part of a `use` declaration that comes after the path `prefix`.
fn import(
    b: &mut Builder<'_>,
    node: Option<Node<'_>>,
    prefix: Option<(ExprId, &str)>,
    whole: Node<'_>,
) {
    let Some(node) = node else { return };
    let of = prefix.map(|(of, _)| of);
    match node.kind() {
        "use_list" => node.children().for_each(|part| import(b, Some(part), prefix, whole)),
        "scoped_use_list" => {
            let inner = node.field("path").map(|part| {
                (use_path(b, part, of, Space::Type), b.text(part.field("name").unwrap_or(part)))
            });
            import(b, node.field("list"), inner.or(prefix), whole);
        }
        "use_wildcard" => {
            let from = node.first().map(|part| use_path(b, part, of, Space::Type)).or(of);
            b.import_all(from.unwrap_or(UNKNOWN));
        }
        _ => {
            let alias = node.field("alias");
            let imported = if alias.is_some() { node.field("path").unwrap_or(node) } else { node };
            let target = use_path(b, imported, of, Space::Any);
            let name = alias.or(node.field("name")).unwrap_or(node);
            let id = b.bind(name, Kind::Import, whole, target);
            b.def(id).is_private = !whole.has("visibility_modifier");
            b.def(id).is_inactive = is_inactive(b, whole);
            if let Some((_, module)) = prefix.filter(|_| name.kind() == "self") {
                b.def(id).name = module.into();
            }
        }
    }
}

fn use_path(b: &mut Builder<'_>, node: Node<'_>, prefix: Option<ExprId>, space: Space) -> ExprId {
    let Some(prefix) = prefix else { return path(b, node, space) };
    match (node.kind(), node.field("path")) {
        ("self", _) => prefix,
        (_, Some(inner)) => {
            let of = use_path(b, inner, Some(prefix), Space::Type);
            b.member(of, node.field("name"), space)
        }
        _ => b.member(prefix, node, space),
    }
}
