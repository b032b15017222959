(function_definition name: (word) @name) @function
(variable_assignment name: (variable_name) @names) @variable
[(function_definition) (do_group) (subshell) (command_substitution)] @local
(command (variable_assignment) @local)
(command name: (command_name) @_alias argument: (concatenation . (word) @name) (#eq? @_alias "alias")) @macro
(command name: (command_name) @_alias argument: (word) @name (#eq? @_alias "alias") (#match? @name "=")) @macro

; no code
[(comment) (string_content) (raw_string) (ansi_c_string) (heredoc_content)] @text
