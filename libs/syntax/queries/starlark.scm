(function_definition name: (identifier) @name) @function
(assignment left: (_) @names) @variable
(function_definition) @local
; a build target, such as `cc_library(name = "zlib")`
(module (expression_statement (call arguments: (argument_list
  (keyword_argument name: (identifier) @_name value: (string (string_content) @name))))
  (#eq? @_name "name")) @constant)

; no code
[(comment) (string_content)] @text
