(package_clause name: (package_identifier) @name) @module
(class_definition name: (identifier) @name) @class
(object_definition name: (identifier) @name) @class
(trait_definition name: (identifier) @name) @trait
(enum_definition name: (identifier) @name) @enum
(simple_enum_case name: (identifier) @name) @variant
(full_enum_case name: (identifier) @name) @variant
(function_definition name: (_) @name) @function
(function_declaration name: (_) @name) @function
(type_definition name: (type_identifier) @name) @type
(given_definition name: (identifier) @name) @variable
(package_object name: (identifier) @name) @module
(template_body [(val_definition pattern: (_) @names) (var_definition pattern: (_) @names)] @field)
(template_body [(val_declaration name: (identifier) @name) (var_declaration name: (identifier) @name)] @field)
(compilation_unit (val_definition pattern: (_) @names) @constant)
(compilation_unit (var_definition pattern: (_) @names) @variable)
(class_definition "case" (class_parameters (class_parameter name: (identifier) @name) @field))
(class_parameter ["val" "var"] name: (identifier) @name) @field

; no code
[(comment) (block_comment) (string) (interpolated_string) (character_literal)] @text
(interpolation) @code
