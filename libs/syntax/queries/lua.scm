(function_declaration name: (identifier) @name) @function
(function_declaration
  name: (dot_index_expression table: (_) @container field: (identifier) @name)) @function
(function_declaration
  name: (method_index_expression table: (_) @container method: (identifier) @name)) @method
(assignment_statement
  (variable_list name: [
    (identifier) @name
    (dot_index_expression table: (_) @container field: (identifier) @name)
    (bracket_index_expression table: (_) @container field: (string) @name)
  ])
  (expression_list value: (function_definition))) @function
(field name: (identifier) @name value: (function_definition)) @function
(chunk (assignment_statement (variable_list) @names) @variable)
(chunk (variable_declaration [(variable_list) @names (assignment_statement (variable_list) @names)]) @variable)
(chunk (assignment_statement
  (variable_list . name: (dot_index_expression table: (_) @container field: (identifier) @name))) @field)

; no code
[(comment) (string)] @text
