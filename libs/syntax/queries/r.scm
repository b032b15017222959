(binary_operator lhs: [(identifier) (string)] @name operator: ["<-" "<<-" "="] rhs: (function_definition)) @function
(binary_operator lhs: (identifier) @names operator: ["<-" "="]) @variable
(function_definition) @local
(argument value: (braced_expression) @local)
(call function: (identifier) @_set
  arguments: (arguments . argument: (argument value: (string content: (string_content) @name)))
  (#any-of? @_set "setClass" "setRefClass" "R6Class")) @class
(call function: (identifier) @_set
  arguments: (arguments . argument: (argument value: (string content: (string_content) @name)))
  (#any-of? @_set "setGeneric" "setMethod")) @method

; no code
[(comment) (string_content)] @text
