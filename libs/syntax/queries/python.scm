(class_definition name: (identifier) @name) @class
(function_definition name: (identifier) @name) @function
(type_alias_statement left: (type [(identifier) @name (generic_type . (identifier) @name)])) @type
(assignment left: (_) @names) @variable
(assignment left: (attribute object: (identifier) @_self attribute: (identifier) @member)
  (#eq? @_self "self")) @field
(function_definition) @local

; no code
[(comment) (string_content)] @text
(interpolation) @code
