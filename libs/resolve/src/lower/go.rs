//! Lowers Go.

use super::{Builder, Node, builder::or};
use crate::model::{Arity, DefId, Expr, ExprId, FILE_SCOPE, Kind, Space, UNKNOWN};

pub(super) fn lower(b: &mut Builder<'_>, node: Node<'_>, expected: ExprId) -> ExprId {
    match node.kind() {
        "identifier" | "package_identifier" => b.name(node, Space::Any),
        "type_identifier" => b.name(node, Space::Type),
        "label_name" => b.name(node, Space::Label),
        "selector_expression" => b.access(node, "operand", "field", Space::Any),
        "qualified_type" => b.access(node, "package", "name", Space::Type),
        "call_expression" => {
            let callee = b.visit(node.field("function"));
            let types = b.visit_all(node.inside("type_arguments"));
            let callee = b.generic(callee, types);
            b.call(callee, node.inside("arguments"))
        }
        "generic_type" | "type_instantiation_expression" => {
            let base = b.visit(node.field("type"));
            let list = node.field("type_arguments").unwrap_or(node);
            let arguments = b.visit_all(list.children().filter(|part| part.role() != "type"));
            b.generic(base, arguments)
        }
        "index_expression" => {
            let (of, index) = (b.visit(node.field("operand")), b.visit(node.field("index")));
            b.add(Expr::Index(of, [index].into()))
        }
        "unary_expression" if node.has("<-") => {
            let channel = b.visit(node.field("operand"));
            b.derive(channel, Expr::Element)
        }
        "unary_expression" | "slice_expression" | "binary_expression" => {
            b.visit_all(node.children()).first().copied().unwrap_or(UNKNOWN)
        }
        "parenthesized_expression"
        | "parenthesized_type"
        | "pointer_type"
        | "type_elem"
        | "type_constraint"
        | "negated_type"
        | "literal_element" => b.any_child(node, expected),
        "type_assertion_expression" | "type_conversion_expression" => {
            b.visit(node.field("operand"));
            b.visit(node.field("type"))
        }
        "slice_type" | "array_type" | "implicit_length_array_type" => {
            b.visit(node.field("length"));
            let element = b.visit(node.field("element"));
            b.builtin("[]", &[element])
        }
        "map_type" => b.composite("map", node),
        "channel_type" => b.composite("chan", node),
        "interpreted_string_literal" | "raw_string_literal" => b.builtin("string", &[]),
        "struct_type" | "interface_type" => {
            let id = b.define(None, Kind::Struct, node);
            members(b, id, node);
            b.add(Expr::Def(id))
        }
        "composite_literal" => {
            let declared = b.visit(node.field("type"));
            literal(b, node.field("body"), declared, node.field("type"));
            declared
        }
        "literal_value" => {
            literal(b, Some(node), expected, None);
            expected
        }
        "func_literal" | "function_type" | "function_declaration" | "method_elem" => {
            function(b, node)
        }
        _ => statement(b, node),
    }
}

fn statement(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    match node.kind() {
        "package_clause" => b.model.package = b.text(node.first()).to_owned(),
        "import_spec" => import(b, node),
        "method_declaration" => method(b, node),
        "type_spec" | "type_alias" => type_spec(b, node),
        "const_declaration" => constants(b, node),
        "var_spec" => _ = variables(b, node, Kind::Variable, UNKNOWN),
        "short_var_declaration" | "receive_statement" if node.has(":=") => {
            let right = node.field("right");
            let values = match right {
                Some(list) if list.kind() == "expression_list" => b.visit_all(list.children()),
                _ => vec![b.visit(right)],
            };
            let names: Vec<_> = node.inside("left").collect();
            let values = spread(b, values, names.len());
            names.into_iter().zip(values).for_each(|(name, value)| declare(b, name, node, value));
        }
        "range_clause" if node.has(":=") => {
            let collection = b.visit(node.field("right"));
            let values = [b.derive(collection, Expr::Key), b.derive(collection, Expr::Element)];
            node.inside("left").zip(values).for_each(|(name, value)| declare(b, name, node, value));
        }
        "type_switch_statement" => b.scoped(None, |b| type_switch(b, node)),
        "labeled_statement" => {
            b.label(node.field("label"));
            b.walk_except(node, &["label"]);
        }
        "block"
        | "if_statement"
        | "for_statement"
        | "expression_switch_statement"
        | "expression_case"
        | "default_case"
        | "communication_case" => _ = b.block(node),
        _ => _ = b.walk(node),
    }
    UNKNOWN
}

/// Returns a value for each of `count` names, from as many values or from one with several results.
fn spread(b: &mut Builder<'_>, mut values: Vec<ExprId>, count: usize) -> Vec<ExprId> {
    if let [only] = values[..]
        && count > 1
        && matches!(b.model.exprs[only], Expr::Call(..))
    {
        return (0..count).map(|index| b.add(Expr::Nth(only, index))).collect();
    }
    values.resize(count, UNKNOWN);
    values
}

/// Defines a variable with `:=`, which only assigns if the scope already has the name.
fn declare(b: &mut Builder<'_>, name: Node<'_>, whole: Node<'_>, value: ExprId) {
    let id = b.bind(name, Kind::Variable, whole, value);
    b.def(id).visible_from = whole.span().end;
}

/// Lowers a `var` or `const` line, and returns its type.
fn variables(b: &mut Builder<'_>, node: Node<'_>, kind: Kind, implied: ExprId) -> ExprId {
    let declared = b.visit(node.field("type"));
    let values = b.visit_all(node.inside("value"));
    let declared = if values.is_empty() { or(declared, implied) } else { declared };
    let values = spread(b, values, node.fields("name").count());
    for (name, value) in node.fields("name").zip(&values) {
        let id = b.bind(name, kind, node, or(declared, *value));
        if b.scope != FILE_SCOPE {
            b.def(id).visible_from = node.span().end;
        }
    }
    or(declared, values.first().copied().unwrap_or(UNKNOWN))
}

fn constants(b: &mut Builder<'_>, node: Node<'_>) {
    node.children().fold(UNKNOWN, |implied, spec| variables(b, spec, Kind::Constant, implied));
}

fn type_switch(b: &mut Builder<'_>, node: Node<'_>) {
    b.visit(node.field("initializer"));
    let value = b.visit(node.field("value"));
    let alias = node.inside("alias").next();
    if let Some(alias) = alias {
        let id = b.bind(alias, Kind::Variable, alias, value);
        b.def(id).visible_from = node.field("value").unwrap_or(alias).span().end;
    }
    for case in node.children().filter(|child| child.kind().ends_with("_case")) {
        let types = b.visit_all(case.fields("type"));
        if let (Some(alias), &[only]) = (alias, &types[..]) {
            b.narrow(alias.span(), case.span(), only);
        }
        b.scoped(None, |b| b.walk_except(case, &["type"]));
    }
}

/// Lowers the elements of a composite literal of the type `declared`.
fn literal(
    b: &mut Builder<'_>,
    body: Option<Node<'_>>,
    declared: ExprId,
    syntax: Option<Node<'_>>,
) {
    let element = b.derive(declared, Expr::Element);
    let is_collection = syntax.is_some_and(|syntax| {
        !matches!(
            syntax.kind(),
            "type_identifier" | "qualified_type" | "generic_type" | "struct_type"
        )
    });
    for item in body.into_iter().flat_map(Node::children) {
        let Some(key) = item.field("key") else {
            b.expect(item, element);
            continue;
        };
        match key.child("identifier") {
            // The resolver looks the name up as a variable if the type turns out to be a map.
            Some(name) if !is_collection => _ = b.member(declared, name, Space::Field),
            _ => {
                let expected = b.derive(declared, Expr::Key);
                b.expect(key, expected);
            }
        }
        b.expect(item.field("value"), element);
    }
}

fn import(b: &mut Builder<'_>, node: Node<'_>) {
    let path = b.text(node.field("path")).trim_matches(['"', '`']);
    let module = b.module(path);
    match node.field("name") {
        Some(name) if name.kind() == "dot" => b.import_all(module),
        Some(name) => _ = b.bind(name, Kind::Import, node, module),
        None => {
            let id = b.bind(node.field("path"), Kind::Import, node, module);
            b.def(id).name = package_name(path).into();
        }
    }
}

/// Returns the name that a package has by convention, such as `yaml` for `gopkg.in/yaml.v3`.
fn package_name(path: &str) -> &str {
    let is_version = |part: &&str| part.strip_prefix('v').is_some_and(|n| n.parse::<u32>().is_ok());
    let last = path.rsplit('/').find(|part| !is_version(part)).unwrap_or(path);
    last.rsplit(['.', '-']).find(|part| *part != "go" && !is_version(part)).unwrap_or(last)
}

fn type_spec(b: &mut Builder<'_>, node: Node<'_>) {
    let underlying = node.field("type");
    let kind = match underlying.map(Node::kind) {
        _ if node.kind() == "type_alias" => Kind::Alias,
        Some("interface_type") => Kind::Interface,
        Some("struct_type") => Kind::Struct,
        _ => Kind::Class,
    };
    let id = b.define(node.field("name"), kind, node);
    b.scoped(None, |b| {
        type_parameters(b, node, id);
        match (kind, underlying) {
            (Kind::Alias, _) => b.def(id).value = b.visit(underlying),
            (Kind::Struct | Kind::Interface, Some(underlying)) => members(b, id, underlying),
            _ => b.def(id).supers = vec![b.visit(underlying)],
        }
    });
}

fn type_parameters(b: &mut Builder<'_>, node: Node<'_>, owner: DefId) {
    for declaration in node.inside("type_parameters") {
        let bound = b.visit(declaration.field("type"));
        for name in declaration.fields("name") {
            let id = b.type_parameter(owner, name, declaration);
            b.def(id).supers.push(bound);
        }
    }
}

fn members(b: &mut Builder<'_>, owner: DefId, node: Node<'_>) {
    b.scoped(Some(owner), |b| {
        for member in node.child("field_declaration_list").unwrap_or(node).children() {
            if member.kind() == "method_elem" {
                b.visit(member);
                continue;
            }
            let declared = b.visit(member.field("type").unwrap_or(member));
            for name in member.fields("name") {
                b.bind(name, Kind::Field, member, declared);
            }
            if member.field("name").is_none() {
                b.def(owner).supers.push(declared);
                if member.kind() == "field_declaration" {
                    b.bind(type_name(member), Kind::Field, member, declared);
                }
            }
        }
    });
}

fn type_name(node: Node<'_>) -> Option<Node<'_>> {
    node.descendants().find(|part| part.kind() == "type_identifier")
}

fn method(b: &mut Builder<'_>, node: Node<'_>) {
    let Some(receiver) = node.inside("receiver").next() else { return };
    let block = b.define(type_name(receiver), Kind::Impl, node);
    b.scoped(None, |b| {
        let lists = receiver.descendants().filter(|part| part.kind() == "type_arguments");
        for argument in lists.flat_map(Node::children) {
            b.type_parameter(block, type_name(argument), argument);
        }
        let declared = b.visit(receiver.field("type"));
        b.def(block).value = declared;
        b.bind(receiver.field("name"), Kind::Parameter, receiver, declared);
        b.scoped(Some(block), |b| function(b, node));
    });
}

fn function(b: &mut Builder<'_>, node: Node<'_>) -> ExprId {
    let id = b.define(node.field("name"), b.function_kind(), node);
    b.def(id).is_declaration = node.kind() == "method_elem";
    b.function(id, UNKNOWN, |b| {
        type_parameters(b, node, id);
        let num_defs = b.model.defs.len();
        parameters(b, node.inside("parameters"));
        let num_parameters = b.def(id).parameters.len();
        let result = match node.field("result") {
            Some(list) if list.kind() == "parameter_list" => {
                parameters(b, list.children());
                let results = b.def(id).parameters.split_off(num_parameters);
                let types: Vec<_> = results.iter().map(|id| b.model.defs[*id].value).collect();
                if let [only] = types[..] { only } else { b.builtin("tuple", &types) }
            }
            result => b.visit(result),
        };
        b.declare_result(result);
        // In `url *url.URL`, the parameter does not hide the package.
        let (scope, header_end) = (b.scope, b.def(id).header_end);
        for def in b.model.defs[num_defs..].iter_mut().filter(|def| def.scope == scope) {
            def.visible_from = header_end;
        }
        b.visit_all(node.inside("body"));
    })
}

fn parameters<'t>(b: &mut Builder<'_>, declarations: impl Iterator<Item = Node<'t>>) {
    for declaration in declarations {
        let declared = b.visit(declaration.field("type"));
        let (value, arity) = if declaration.has("...") {
            (b.builtin("[]", &[declared]), Arity::Many)
        } else {
            (declared, Arity::One)
        };
        for name in declaration.fields("name") {
            b.parameter(name, declaration, value, arity);
        }
        if declaration.field("name").is_none() {
            b.parameter(None, declaration, value, arity);
        }
    }
}
