(function_declaration name: (identifier) @name) @function
(generator_function_declaration name: (identifier) @name) @function
(class_declaration name: (type_identifier) @name) @class
(class name: (type_identifier) @name) @class
(variable_declarator name: (identifier) @name value: (class !name)) @class
(method_definition name: [
  (property_identifier) @name
  (private_property_identifier) @name
  (string) @name
  (computed_property_name [(identifier) @name (member_expression property: (property_identifier) @name)])
]) @method

; a function by any other way of naming it
(assignment_expression
  left: (member_expression
    object: (member_expression object: (identifier) @container property: (property_identifier) @_prototype)
    property: (property_identifier) @name)
  right: [(arrow_function) (function_expression) (generator_function)]
  (#eq? @_prototype "prototype")) @method
(return_statement (function_expression name: (identifier) @name) @function)
(arrow_function body: (function_expression name: (identifier) @name) @function)
(arguments (function_expression name: (identifier) @name) @function)
(parenthesized_expression (function_expression name: (identifier) @name) @function)
(assignment_expression
  left: [(member_expression property: (_) @_property) (subscript_expression index: (_) @_property)]
  right: (function_expression name: (identifier) @name)
  (#not-eq? @name @_property)) @function
(variable_declarator
  name: (identifier) @name
  value: [(arrow_function) (function_expression) (generator_function)]) @function
(assignment_expression
  left: [(identifier) @name (member_expression property: (property_identifier) @name)]
  right: [(arrow_function) (function_expression) (generator_function)]) @function
(pair
  key: [(property_identifier) (string)] @name
  value: [(arrow_function) (function_expression) (generator_function)]) @function

(lexical_declaration kind: "const" (variable_declarator name: (_) @names) @constant)
(variable_declarator name: (_) @names) @variable
(variable_declarator value: [(object) @keys (as_expression . (object) @keys) (satisfies_expression . (object) @keys)])
(assignment_expression right: (object) @keys)
(export_statement value: (object) @keys)
(public_field_definition value: (object) @keys)
(expression_statement (assignment_expression
  left: (member_expression object: (_) @_exports property: (property_identifier) @names)
  (#any-of? @_exports "exports" "module.exports")) @variable)
[
  (function_declaration) (function_expression) (generator_function_declaration) (generator_function)
  (arrow_function) (method_definition) (class_static_block) (for_statement) (for_in_statement)
] @local

(abstract_class_declaration name: (type_identifier) @name) @class
(interface_declaration name: (type_identifier) @name) @interface
(type_alias_declaration name: (type_identifier) @name) @type
(enum_declaration name: (identifier) @name) @enum
(enum_body name: (property_identifier) @name @variant)
(enum_assignment name: [(property_identifier) (string)] @name) @variant
(internal_module name: [
  (identifier) @name
  (nested_identifier object: (_) @container property: (property_identifier) @name)
]) @module
(module name: [(identifier) (string)] @name) @module
(function_signature name: (identifier) @name) @function
(abstract_method_signature name: (property_identifier) @name) @method
(interface_body (method_signature name: (property_identifier) @name) @method)
(interface_body (property_signature name: [(property_identifier) (string)] @name) @field)
(interface_body (property_signature type: (type_annotation (object_type) @keys)))
(class_body (method_signature name: (property_identifier) @name) @method)
(type_alias_declaration value: (_) @keys)
(required_parameter [(accessibility_modifier) "readonly"] pattern: (identifier) @member) @field
(optional_parameter [(accessibility_modifier) "readonly"] pattern: (identifier) @member) @field
(public_field_definition name: [(property_identifier) (private_property_identifier)] @name) @field

; no code
[(comment) (html_comment) (string) (string_fragment) (regex)] @text
