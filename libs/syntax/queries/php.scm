(namespace_definition name: (namespace_name) @name body: (_)) @module
(namespace_definition name: (namespace_name) @header !body) @module
(class_declaration name: (name) @name) @class
(interface_declaration name: (name) @name) @interface
(trait_declaration name: (name) @name) @trait
(enum_declaration name: (name) @name) @enum
(enum_case name: (name) @name) @variant
(function_definition name: (name) @name) @function
(method_declaration name: (name) @name) @method
(property_declaration (property_element name: (variable_name (name) @name))) @field
(const_declaration (const_element . (name) @name) @constant)
(property_promotion_parameter
  name: [(variable_name (name) @member) (by_ref (variable_name (name) @member))]) @field
(function_call_expression
  function: [(name) (qualified_name)] @_define
  arguments: (arguments . (argument [
    (string . (string_content) @name .)
    (encapsed_string . (string_content) @name .)
  ]))
  (#any-of? @_define "define" "\\define")) @constant
(expression_statement (assignment_expression left: (variable_name (name) @names)) @variable)
[(function_definition) (method_declaration) (anonymous_function) (arrow_function) (property_hook)] @local

; no code
[(comment) (string) (string_content) (nowdoc_string)] @text
