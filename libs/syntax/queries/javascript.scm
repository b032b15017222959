(function_declaration name: (identifier) @name) @function
(generator_function_declaration name: (identifier) @name) @function
(class_declaration name: (identifier) @name) @class
(class name: (identifier) @name) @class
(variable_declarator name: (identifier) @name value: (class !name)) @class
(method_definition name: [
  (property_identifier) @name
  (private_property_identifier) @name
  (string) @name
  (computed_property_name [(identifier) @name (member_expression property: (property_identifier) @name)])
]) @method
(field_definition property: [(property_identifier) (private_property_identifier)] @name) @field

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
(variable_declarator value: (object) @keys)
(assignment_expression right: (object) @keys)
(export_statement value: (object) @keys)
(field_definition value: (object) @keys)
(expression_statement (assignment_expression
  left: (member_expression object: (_) @_exports property: (property_identifier) @names)
  (#any-of? @_exports "exports" "module.exports")) @variable)
[
  (function_declaration) (function_expression) (generator_function_declaration) (generator_function)
  (arrow_function) (method_definition) (class_static_block) (for_statement) (for_in_statement)
] @local
(assignment_expression left: (member_expression object: (this) property: (property_identifier) @member)) @field

; no code
[(comment) (html_comment) (string) (string_fragment) (regex) (jsx_text)] @text
