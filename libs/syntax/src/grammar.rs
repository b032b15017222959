//! The built-in grammars, each with the query that finds definitions, comments and strings.

use std::sync::OnceLock;

use tree_sitter::Query;
use tree_sitter_language::LanguageFn;

use crate::Kind;
use crate::parser::scanner_state::{PYTHON, RUBY, checked};

macro_rules! grammars {
    ($($name:ident = $language:expr $(, $query:literal)?;)*) => {
        /// A built-in grammar.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(crate) enum Grammar { $($name,)* }

        impl Grammar {
            /// All grammars.
            #[cfg(test)]
            pub(crate) const ALL: &[Grammar] = &[$(Grammar::$name,)*];

            fn unchecked(self) -> LanguageFn {
                match self { $(Grammar::$name => $language,)* }
            }

            fn query(self) -> &'static str {
                match self { $(Grammar::$name => concat!($(include_str!(concat!("../queries/", $query)))?),)* }
            }

            /// Returns the compiled grammar, compiling it on first use.
            pub(crate) fn compiled(self) -> &'static Compiled {
                match self {
                    $(Grammar::$name => {
                        static COMPILED: OnceLock<Compiled> = OnceLock::new();
                        COMPILED.get_or_init(|| Compiled::new(self))
                    })*
                }
            }
        }
    };
}

// tidy: table. One row per grammar: its parser and the file of its query, if it has one.
grammars! {
    Bash = tree_sitter_bash::LANGUAGE, "bash.scm";
    C = tree_sitter_c::LANGUAGE;
    CSharp = tree_sitter_c_sharp::LANGUAGE, "c_sharp.scm";
    Cpp = tree_sitter_cpp::LANGUAGE;
    Dart = tree_sitter_dart::LANGUAGE, "dart.scm";
    Elixir = tree_sitter_elixir::LANGUAGE, "elixir.scm";
    Erlang = tree_sitter_erlang::LANGUAGE, "erlang.scm";
    Go = tree_sitter_go::LANGUAGE, "go.scm";
    Hcl = tree_sitter_hcl::LANGUAGE, "hcl.scm";
    Java = tree_sitter_java::LANGUAGE, "java.scm";
    JavaScript = tree_sitter_javascript::LANGUAGE, "javascript.scm";
    Kotlin = tree_sitter_kotlin_ng::LANGUAGE, "kotlin.scm";
    Lua = tree_sitter_lua::LANGUAGE, "lua.scm";
    Php = tree_sitter_php::LANGUAGE_PHP, "php.scm";
    Proto = tree_sitter_proto::LANGUAGE, "proto.scm";
    Python = tree_sitter_python::LANGUAGE, "python.scm";
    R = tree_sitter_r::LANGUAGE, "r.scm";
    Ruby = tree_sitter_ruby::LANGUAGE, "ruby.scm";
    Rust = tree_sitter_rust::LANGUAGE, "rust.scm";
    Scala = tree_sitter_scala::LANGUAGE, "scala.scm";
    Starlark = tree_sitter_python::LANGUAGE, "starlark.scm";
    Swift = tree_sitter_swift::LANGUAGE, "swift.scm";
    Tsx = tree_sitter_typescript::LANGUAGE_TSX, "typescript.scm";
    TypeScript = tree_sitter_typescript::LANGUAGE_TYPESCRIPT, "typescript.scm";
    Zig = tree_sitter_zig::LANGUAGE, "zig.scm";
}

impl Grammar {
    /// Returns the grammar for tree-sitter. Parse with it only through [`crate::parser`].
    pub(crate) fn language(self) -> tree_sitter::Language {
        crate::parser::stack_limit::install();
        match self {
            Grammar::Python | Grammar::Starlark => checked::<PYTHON>(self.unchecked()),
            Grammar::Ruby => checked::<RUBY>(self.unchecked()),
            _ => self.unchecked().into(),
        }
    }

    /// Checks whether definitions come from [`c_family`](crate::c_family) instead of a query.
    pub(crate) fn is_c_family(self) -> bool {
        matches!(self, Grammar::C | Grammar::Cpp)
    }

    /// Returns the cost of parsing and extraction. It was measured on unstripped C files, and is
    /// assumed to be the same for other languages.
    pub(crate) fn nanos_per_byte(self) -> u64 {
        130
    }
}

/// A compiled grammar.
#[derive(Debug)]
pub(crate) struct Compiled {
    pub grammar: Grammar,
    pub query: Query,
    /// The role of each capture in the query, by capture index.
    pub roles: Vec<Role>,
}

/// The role of a capture. A capture is named after its role in lower case, or after a symbol kind.
/// Captures that start with `_` are used in pattern predicates.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    /// The name of the definition.
    Name,
    /// A name or destructuring pattern. It defines nothing inside a [`Role::Local`], and defines
    /// fields inside a type.
    Names,
    /// An object literal or type whose keys are fields, unless it is inside a [`Role::Local`].
    Keys,
    /// A function or block whose variables are local.
    Local,
    /// The name of a field that a method declares for the enclosing type.
    Member,
    /// The name of a namespace that extends to the next such namespace, or to the end of the file.
    Header,
    /// The body of a macro call, including its brackets, which may contain declarations.
    Items,
    /// The name of the owning type, if the definition specifies it.
    Container,
    /// The whole definition.
    Definition(Kind),
    /// A named container for definitions that is not itself a definition.
    Scope,
    /// All or part of a comment or string.
    Text,
    /// Code within a string.
    Code,
    /// A capture used only in a pattern predicate.
    Condition,
}

impl Compiled {
    fn new(grammar: Grammar) -> Self {
        let query = Query::new(&grammar.language(), grammar.query())
            .expect("built-in queries are valid; a test compiles each one");
        let roles = query.capture_names().iter().map(|name| role(name)).collect();
        Self { grammar, query, roles }
    }
}

fn role(capture: &str) -> Role {
    match capture {
        "name" => Role::Name,
        "names" => Role::Names,
        "keys" => Role::Keys,
        "local" => Role::Local,
        "member" => Role::Member,
        "header" => Role::Header,
        "items" => Role::Items,
        "container" => Role::Container,
        "scope" => Role::Scope,
        "text" => Role::Text,
        "code" => Role::Code,
        condition if condition.starts_with('_') => Role::Condition,
        kind => Role::Definition(
            Kind::from_name(kind)
                .expect("other captures are named after symbol kinds; a test compiles each query"),
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_query_compiles() {
        for grammar in Grammar::ALL.iter().filter(|grammar| !grammar.is_c_family()) {
            assert!(grammar.compiled().query.pattern_count() > 0, "{grammar:?}");
        }
    }
}
