; everything is a call of a macro
(call target: (identifier) @_def (arguments . (alias) @name)
  (#any-of? @_def "defmodule" "defprotocol")) @module
(call target: (identifier) @_def (arguments . (alias) @name)
  (#eq? @_def "defimpl")) @scope
(call target: (identifier) @_def
  (arguments . [
    (identifier) @name
    (call target: (identifier) @name)
    (binary_operator left: [(identifier) @name (call target: (identifier) @name)] operator: "when")
  ])
  (#any-of? @_def "def" "defp" "defdelegate" "defguard" "defguardp" "defn" "defnp")
  (#not-eq? @name "unquote")) @function
(call target: (identifier) @_def
  (arguments . [
    (identifier) @name
    (call target: (identifier) @name)
    (binary_operator left: (call target: (identifier) @name) operator: "when")
  ])
  (#any-of? @_def "defmacro" "defmacrop")) @macro
(unary_operator operand: (call target: (identifier) @_def
  (arguments . (binary_operator left: [(identifier) @name (call target: (identifier) @name)])))
  (#any-of? @_def "type" "typep" "opaque")) @type
(unary_operator operand: (call target: (identifier) @_def
  (arguments . (binary_operator left: [
    (call target: (identifier) @name)
    (binary_operator left: (call target: (identifier) @name))
  ])))
  (#any-of? @_def "callback" "macrocallback")) @function
(call target: (identifier) @_def (arguments . [(list) (keywords)] @names)
  (#any-of? @_def "defstruct" "defexception")) @field
(call target: (dot right: (identifier) @_def) (arguments . (atom) @name)
  (#any-of? @_def "defrecord" "defrecordp")) @struct

; no code
[(comment) (quoted_content) (charlist)] @text
