(module name: [(constant) @name (scope_resolution scope: (_)? @container name: (constant) @name)]) @module
(class name: [(constant) @name (scope_resolution scope: (_)? @container name: (constant) @name)]) @class
(method name: (_) @name) @function
(singleton_method name: (_) @name) @method
(alias name: (_) @name) @method
(assignment left: [(constant) @name (scope_resolution scope: (_) @container name: (constant) @name)]) @constant
(assignment left: (left_assignment_list (constant) @name)) @constant
(operator_assignment left: (constant) @name operator: "||=") @constant

; members that a call generates
(call !receiver method: (identifier) @_call arguments: (argument_list (simple_symbol) @name)
  (#any-of? @_call "attr" "attr_accessor" "attr_reader" "attr_writer"
    "cattr_accessor" "cattr_reader" "mattr_accessor" "mattr_reader" "class_attribute")) @field
(call !receiver method: (identifier) @_call arguments: (argument_list . (simple_symbol) @name)
  (#any-of? @_call "alias_method" "define_method" "define_singleton_method")) @method
(assignment left: (constant) @container
  right: (call receiver: (constant) @_type arguments: (argument_list (simple_symbol) @name @field))
  (#any-of? @_type "Struct" "Data"))

; no code
[(comment) (string_content) (heredoc_content) (character)] @text
(interpolation) @code
