//! Lowers C and C++ declarations.

use super::{Builder, Node, declared_type, decorations::is_macro, or, path, qualifier};
use crate::model::{Arity, DefId, Dialect, Expr, ExprId, FILE_SCOPE, Kind, Space, UNKNOWN};

pub(super) fn lower(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    match node.kind() {
        "struct_specifier" => return record(b, node, Kind::Struct),
        "class_specifier" => return record(b, node, Kind::Class),
        "union_specifier" => return record(b, node, Kind::Union),
        "enum_specifier" => return record(b, node, Kind::Enum),
        "function_definition" | "declaration" | "field_declaration" | "parameter_declaration" => {
            declaration(b, node, b.variable_kind());
        }
        "type_definition" => declaration(b, node, Kind::Alias),
        "alias_declaration" | "concept_definition" => {
            let value = b.visit(node.last());
            b.bind(node.field("name"), Kind::Alias, node, value);
        }
        "template_declaration" => template(b, node),
        "namespace_definition" => {
            let parts = node.field("name").into_iter().flat_map(Node::descendants);
            let names =
                parts.filter(|part| part.kind() == "namespace_identifier" && !node.has("inline"));
            namespace(b, node, &names.take(8).collect::<Vec<_>>());
        }
        "namespace_alias_definition" => {
            let parts = node.last().into_iter().flat_map(Node::descendants);
            let names = parts.filter(|part| part.kind() == "namespace_identifier");
            let target = names.fold(None, |of, name| Some(b.refer(of, name.span(), Space::Type)));
            b.bind(node.field("name"), Kind::Import, node, target.unwrap_or(UNKNOWN));
        }
        "using_declaration" => {
            let Some(name) = node.last() else { return UNKNOWN };
            let target = path(b, name, None, Space::Any);
            if node.has("namespace") {
                b.import_all(target);
            } else {
                b.bind(name.descendants().last(), Kind::Import, node, target);
            }
        }
        "friend_declaration" => {
            // A friend belongs to the enclosing namespace.
            let first = b.model.defs.len();
            let (class, outer) = (b.scope, namespace_scope(b));
            b.walk(node);
            b.model.defs[first..]
                .iter_mut()
                .filter(|def| def.scope == class)
                .for_each(|def| def.scope = outer);
        }
        "field_initializer" => {
            let this = b.add(Expr::This(b.scope));
            let member = match node.first() {
                Some(name) if name.kind() == "field_identifier" => {
                    b.member(this, name, Space::Field)
                }
                base => base.map_or(UNKNOWN, |base| path(b, base, None, Space::Type)),
            };
            b.call(member, node.last().into_iter().flat_map(Node::children));
        }
        "attribute_declaration" | "attribute_specifier" | "ms_declspec_modifier" => {}
        _ => _ = b.walk(node),
    }
    UNKNOWN
}

fn namespace_scope(b: &Builder<'_>) -> usize {
    let namespace = b.model.owners(b.scope).find(|id| b.model.defs[*id].kind == Kind::Module);
    namespace.and_then(|id| b.model.defs[id].body).unwrap_or(FILE_SCOPE)
}

/// Lowers a namespace. An anonymous or inline namespace is part of the one around it.
fn namespace(b: &mut Builder<'_>, node: Node<'_>, names: &[Node<'_>]) {
    if let [name, rest @ ..] = names {
        let id = b.define(*name, Kind::Module, node);
        return b.scoped(Some(id), |b| namespace(b, node, rest));
    }
    let first = b.model.defs.len();
    b.visit_all(node.inside("body"));
    if node.field("name").is_none() {
        b.model.defs[first..].iter_mut().for_each(|def| def.is_private = true);
    }
}

/// Lowers a template in a scope for its parameters, and then moves its definitions out of it.
fn template(b: &mut Builder<'_>, node: Node<'_>) {
    let (outer, owner) = (b.scope, b.current_type());
    b.scoped(None, |b| {
        let mut parameters = Vec::new();
        for parameter in node.inside("parameters") {
            if parameter.kind().contains("type_parameter") {
                let id =
                    b.define(parameter.child("type_identifier"), Kind::TypeParameter, parameter);
                b.def(id).value = b.visit(parameter.field("default_type"));
                parameters.push(id);
            } else {
                let declared =
                    (declared_type(b, parameter), b.visit(parameter.field("default_value")));
                parameters.extend(variable(
                    b,
                    parameter,
                    parameter.field("declarator"),
                    declared,
                    Kind::Parameter,
                ));
            }
        }
        parameters.truncate(64);
        let (first, inner) = (b.model.defs.len(), b.scope);
        b.walk_except(node, &["parameters"]);
        for def in b.model.defs[first..].iter_mut().filter(|def| def.scope == inner) {
            def.scope = outer;
            if def.type_parameters.is_empty() {
                def.type_parameters.clone_from(&parameters);
            }
            if owner.is_some() && def.kind == Kind::Function {
                def.kind = Kind::Method;
            }
        }
    });
}

fn record(b: &mut Builder<'_>, node: Node<'_>, kind: Kind) -> ExprId {
    let name = node.field("name");
    let Some(body) = node.field("body") else {
        let is_forward =
            b.source.get(node.span().end as usize..).is_some_and(|rest| rest.starts_with(';'));
        let used = name.map_or(UNKNOWN, |name| path(b, name, None, Space::Tag));
        if let Some(name) = name.filter(|name| is_forward && name.kind() == "type_identifier") {
            let id = b.define(name, kind, node);
            b.def(id).is_declaration = true;
        }
        return used;
    };
    qualified(b, node, name, |b, name| {
        let is_specialization = name.is_some_and(|name| name.kind() == "template_type");
        b.visit(name.and_then(|name| name.field("arguments")));
        let id = b.define(name.map(|name| name.field("name").unwrap_or(name)), kind, node);
        b.def(id).is_inferred = is_specialization;
        if b.model.dialect == Dialect::C && b.current_function().is_none() {
            b.def(id).scope = FILE_SCOPE;
        }
        let instance = b.add(Expr::Def(id));
        let bases = node.child("base_class_clause").into_iter().flat_map(Node::children);
        let bases = bases.filter(|base| base.kind() != "access_specifier");
        b.def(id).supers = bases.map(|base| path(b, base, None, Space::Type)).collect();
        if kind != Kind::Enum {
            b.scoped(Some(id), |b| b.walk(body));
        } else if node.has("class") || node.has("struct") {
            b.scoped(Some(id), |b| enumerators(b, body, instance));
        } else {
            let scope = b.def(id).scope;
            b.within(scope, |b| enumerators(b, body, instance));
        }
        instance
    })
}

fn enumerators(b: &mut Builder<'_>, body: Node<'_>, instance: ExprId) {
    for enumerator in body.descendants().filter(|part| part.kind() == "enumerator") {
        b.bind(enumerator.field("name"), Kind::Variant, enumerator, instance);
        b.visit(enumerator.field("value"));
    }
}

/// Runs `define` with the last part of a name. For `Outer::name`, it runs in a block whose members
/// belong to `Outer`.
fn qualified<'t, T>(
    b: &mut Builder<'_>,
    whole: Node<'_>,
    mut name: Option<Node<'t>>,
    define: impl FnOnce(&mut Builder<'_>, Option<Node<'t>>) -> T,
) -> T {
    let (mut owner, mut owner_name) = (None, None);
    while let Some(part) = name.filter(|name| name.kind() == "qualified_identifier") {
        owner = Some(qualifier(b, part, owner));
        owner_name = part.field("scope").map(|scope| scope.field("name").unwrap_or(scope));
        name = part.fields("name").last();
    }
    let Some(owner) = owner else { return define(b, name) };
    let block = b.bind(owner_name, Kind::Impl, whole, owner);
    b.scoped(Some(block), |b| define(b, name))
}

fn declaration(b: &mut Builder<'_>, node: Node<'_>, kind: Kind) {
    let base = declared_type(b, node);
    let first = b.model.defs.len();
    if let (None, Some(owner), Some(specifier)) =
        (node.field("declarator"), b.current_type(), node.field("type"))
        && specifier.field("name").is_none()
    {
        // The members of an anonymous structure, or of a macro, belong to the structure around it.
        b.def(owner).supers.push(base);
    }
    for declarator in node.fields("declarator") {
        variable(b, node, Some(declarator), (base, UNKNOWN), kind);
    }
    b.visit_all(node.fields("default_value").chain(node.child("bitfield_clause")));
    let is_specifier = |child: &Node<'_>| child.kind() == "storage_class_specifier";
    for specifier in node.children().filter(is_specifier).take(4) {
        let (scope, text, is_member) = (b.scope, b.text(specifier), kind == Kind::Field);
        for def in b.model.defs[first..].iter_mut().filter(|def| def.scope == scope) {
            def.is_private |= text == "static" && !is_member;
            let is_elsewhere = text == "extern" || is_member && text == "static" && !node.has("=");
            def.is_declaration |= is_elsewhere && !def.kind.is_function();
        }
    }
}

/// The result of reading a declarator.
struct Declarator<'t> {
    name: Option<Node<'t>>,
    /// The type of the variable, or the result of the function.
    value: ExprId,
    /// The declarator with the parameters, if a function is declared.
    function: Option<Node<'t>>,
}

fn declarator<'t>(
    b: &mut Builder<'_>,
    mut node: Option<Node<'t>>,
    mut value: ExprId,
) -> Declarator<'t> {
    let mut function: Option<Node<'t>> = None;
    while let Some(part) = node.filter(|part| part.kind().ends_with("declarator")) {
        let kind = part.kind();
        if kind == "structured_binding_declarator" {
            break;
        } else if kind.contains("function") {
            function = Some(part);
        } else if kind.contains("pointer") || kind.contains("array") {
            b.visit(part.field("size"));
            value = match function.take() {
                Some(pointee) => function_type(b, pointee, value),
                None if value == UNKNOWN => UNKNOWN,
                None => b.builtin("*", &[value]),
            };
        }
        let is_inner = |child: &Node<'_>| {
            child.kind().ends_with("declarator") || child.kind().ends_with("identifier")
        };
        node = part
            .field("declarator")
            .or(part.children().find(|child| child.role().is_empty() && is_inner(child)));
    }
    Declarator { name: node, value, function }
}

pub(super) fn abstract_type(b: &mut Builder<'_>, node: Option<Node<'_>>, base: ExprId) -> ExprId {
    let Declarator { value, function, .. } = declarator(b, node, base);
    function.map_or(value, |function| function_type(b, function, value))
}

fn function_type(b: &mut Builder<'_>, node: Node<'_>, result: ExprId) -> ExprId {
    let id = b.bind(None, Kind::Function, node, result);
    b.function(id, UNKNOWN, |b| parameters(b, node))
}

/// Defines the name in a declarator, given the declared type and the value that `auto` stands for.
pub(super) fn variable(
    b: &mut Builder<'_>,
    whole: Node<'_>,
    node: Option<Node<'_>>,
    (base, implied): (ExprId, ExprId),
    kind: Kind,
) -> Option<DefId> {
    let Declarator { name, mut value, function: signature } = declarator(b, node, base);
    let is_local = b.current_function().is_some() && b.current_type().is_none();
    match signature {
        Some(signature) if kind == Kind::Alias => value = function_type(b, signature, value),
        // In a function, `Lock lock(mutex);` is a variable, and `for_each(x) {}` is a loop.
        Some(signature) if is_local && kind != Kind::Parameter => {
            for argument in signature.inside("parameters").filter_map(|part| part.field("type")) {
                path(b, argument, None, Space::Value);
            }
            if let Some(body) = whole.field("body") {
                b.visit_all(name.into_iter().chain([body]));
                return None;
            }
        }
        Some(signature) => {
            return Some(qualified(b, whole, name, |b, name| {
                function(b, whole, name, signature, value)
            }));
        }
        None => {}
    }
    Some(qualified(b, whole, name, |b, name| {
        let initial = match node.and_then(|node| node.field("value")).or(whole.field("value")) {
            Some(list) if list.kind() == "argument_list" => b.call(base, list.children()),
            initial => b.expect(initial, value),
        };
        let value = or(value, or(initial, implied));
        let names = name.filter(|name| name.kind() == "structured_binding_declarator");
        for (index, part) in names.into_iter().flat_map(Node::children).enumerate() {
            let component = b.derive(value, |of| Expr::Nth(of, index));
            b.bind(part, kind, whole, component);
        }
        let id = b.bind(name.filter(|_| names.is_none()), kind, whole, value);
        b.def(id).is_const = is_const(b, whole);
        if is_local {
            b.def(id).visible_from = b.def(id).span.start;
        }
        id
    }))
}

fn function(
    b: &mut Builder<'_>,
    whole: Node<'_>,
    name: Option<Node<'_>>,
    signature: Node<'_>,
    result: ExprId,
) -> DefId {
    b.visit(name.and_then(|name| name.field("arguments")));
    let name = name.map(|name| name.field("name").unwrap_or(name));
    let class = b.enclosing_type().map(|class| &*b.model.defs[class].name);
    let is_untyped = whole.field("type").is_none();
    if is_untyped && class != Some(b.text(name)) && is_macro(b.text(name)) {
        return macro_function(b, whole, name, signature);
    }
    let kind = if is_untyped && class == Some(b.text(name)) {
        Kind::Constructor
    } else {
        b.function_kind()
    };
    let id = b.define(name, kind, whole);
    if name.is_some_and(|name| name.kind() == "operator_name") {
        b.def(id).name = b.text(name).replace(' ', "").into();
    }
    b.def(id).is_declaration = whole.kind() != "function_definition";
    b.def(id).is_const = signature.has("type_qualifier");
    b.function(id, UNKNOWN, |b| {
        parameters(b, signature);
        let trailing = b.visit(signature.child("trailing_return_type").and_then(Node::first));
        b.declare_result(or(trailing, result));
        b.visit_all(
            whole.child("field_initializer_list").into_iter().chain(whole.child("try_statement")),
        );
        b.visit_all(whole.inside("body").filter(|_| !whole.has("try_statement")));
    });
    id
}

/// Lowers a function that a macro declares. In `TEST_F(Fixture, name) {}`, it is a member of the
/// first argument.
fn macro_function(
    b: &mut Builder<'_>,
    whole: Node<'_>,
    name: Option<Node<'_>>,
    signature: Node<'_>,
) -> DefId {
    b.visit(name);
    let is_fixture = b.text(name).contains("TEST_");
    let arguments = signature.inside("parameters").filter_map(|argument| argument.field("type"));
    let arguments: Vec<_> = arguments.map(|argument| path(b, argument, None, Space::Any)).collect();
    let fixture = arguments.first().copied().filter(|_| is_fixture).unwrap_or(UNKNOWN);
    let block = b.bind(None, Kind::Impl, whole, fixture);
    b.scoped(Some(block), |b| {
        let id = b.define(None, Kind::Function, whole);
        b.function(id, UNKNOWN, |b| _ = b.visit(whole.field("body")));
        id
    })
}

fn parameters(b: &mut Builder<'_>, signature: Node<'_>) {
    let list = signature.field("parameters");
    for node in list.into_iter().flat_map(Node::tokens) {
        let arity = match node.kind() {
            "parameter_declaration" if b.text(node) != "void" => Arity::One,
            "optional_parameter_declaration" => Arity::Optional,
            "variadic_parameter_declaration" | "variadic_parameter" | "..." => Arity::Many,
            _ => continue,
        };
        let base = declared_type(b, node);
        let Declarator { name, value, function } = declarator(b, node.field("declarator"), base);
        let value = function.map_or(value, |function| function_type(b, function, value));
        b.visit(node.field("default_value"));
        let id = b.parameter(name, node, value, arity);
        b.def(id).is_const = is_const(b, node);
        b.def(id).is_moved =
            node.field("declarator").is_some_and(|declarator| declarator.has("&&"));
    }
}

fn is_const(b: &Builder<'_>, declaration: Node<'_>) -> bool {
    b.text(declaration.child("type_qualifier")) == "const"
}

pub(super) fn lambda(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let id = b.define(None, Kind::Function, node);
    b.function(id, UNKNOWN, |b| {
        for capture in node.inside("captures") {
            let value = b.visit(capture.field("right").unwrap_or(capture));
            let variable = b.bind(capture.field("left"), Kind::Variable, capture, value);
            b.def(variable).visible_from = capture.span().end;
        }
        if let Some(signature) = node.field("declarator") {
            parameters(b, signature);
            let result = b.visit(signature.child("trailing_return_type").and_then(Node::first));
            b.declare_result(result);
        }
        b.visit(node.field("body"));
    })
}
