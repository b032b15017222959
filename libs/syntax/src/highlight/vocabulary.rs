//! The words and comment marks of each grammar, for highlighting without a parser.

use super::TokenKind;
use std::{collections::HashMap, sync::OnceLock};

/// The lists are separated by spaces.
#[derive(Debug)]
pub(crate) struct Vocabulary {
    pub(super) line_comments: &'static [&'static str],
    keywords: &'static str,
    /// Ordinary names, which are keywords only before another word or a string.
    modifiers: &'static str,
    constants: &'static str,
    types: &'static str,
    /// Whether, by convention, only the names of types are in `CamelCase`.
    pub(super) has_capitalised_types: bool,
    pub(super) has_preprocessor: bool,
    words: OnceLock<HashMap<&'static str, Word>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Word {
    Always(TokenKind),
    Modifier,
}

impl Vocabulary {
    pub(super) fn look_up(&self, word: &str) -> Option<Word> {
        let index = || {
            let lists = [
                (self.keywords, Word::Always(TokenKind::Keyword)),
                (self.modifiers, Word::Modifier),
                (self.constants, Word::Always(TokenKind::Constant)),
                (self.types, Word::Always(TokenKind::Type)),
            ];
            let entries =
                lists.map(|(list, kind)| list.split_whitespace().map(move |word| (word, kind)));
            entries.into_iter().flatten().collect()
        };
        self.words.get_or_init(index).get(word).copied()
    }
}

pub(crate) static C: Vocabulary = Vocabulary {
    line_comments: &["//"],
    keywords: "break case const continue default do else enum extern for goto if inline long register restrict \
        return short signed sizeof static struct switch typedef union unsigned volatile while",
    modifiers: "",
    constants: "NULL false true",
    types: "bool char double float int size_t ssize_t void",
    has_capitalised_types: false,
    has_preprocessor: true,
    words: OnceLock::new(),
};

pub(crate) static CPP: Vocabulary = Vocabulary {
    line_comments: &["//"],
    keywords: "break case catch class co_await co_return co_yield concept const consteval constexpr continue \
        decltype default delete do else enum explicit extern for friend goto if inline long mutable \
        namespace new noexcept operator private protected public register requires restrict return short \
        signed sizeof static static_assert struct switch template this throw try typedef typename union \
        unsigned using virtual volatile while",
    modifiers: "final override",
    constants: "NULL false nullptr true",
    types: "auto bool char double float int size_t ssize_t void",
    has_capitalised_types: false,
    has_preprocessor: true,
    words: OnceLock::new(),
};

pub(crate) static C_SHARP: Vocabulary = Vocabulary {
    line_comments: &["//"],
    keywords: "abstract as async await base break case catch checked class const continue default delegate do else \
        enum event explicit extern finally fixed for foreach goto if implicit in interface internal is lock \
        namespace new operator out override params private protected public readonly ref return sealed \
        sizeof static struct switch this throw try typeof unsafe using virtual volatile while",
    modifiers: "partial record var when where yield",
    constants: "false null true",
    types: "bool byte char decimal double float int long object sbyte short string uint ulong ushort void",
    has_capitalised_types: false,
    has_preprocessor: true,
    words: OnceLock::new(),
};

pub(crate) static DART: Vocabulary = Vocabulary {
    line_comments: &["//"],
    keywords: "abstract as assert async await break case catch class const continue default do else enum export \
        extends factory final finally for if implements import in is mixin new rethrow return static super \
        switch this throw try typedef var while with yield",
    modifiers: "extension get late required set",
    constants: "false null true",
    types: "bool double dynamic int num void",
    has_capitalised_types: true,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static ELIXIR: Vocabulary = Vocabulary {
    line_comments: &["#"],
    keywords: "after and catch do else end fn in not or rescue when",
    modifiers: "alias case cond def defmacro defmodule defp for if import require unless use with",
    constants: "false nil true",
    types: "",
    has_capitalised_types: false,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static ERLANG: Vocabulary = Vocabulary {
    line_comments: &["%"],
    keywords: "after and andalso band begin bnot bor bsl bsr bxor case catch div end fun if not of or orelse \
        receive rem try when xor",
    modifiers: "",
    constants: "false true",
    types: "",
    has_capitalised_types: false,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static GO: Vocabulary = Vocabulary {
    line_comments: &["//"],
    keywords: "break case chan const continue default defer else fallthrough for func go goto if import interface \
        map package range return select struct switch type var",
    modifiers: "",
    constants: "false nil true",
    types: "any bool byte error float32 float64 int int16 int32 int64 int8 rune string uint uint16 uint32 uint64 \
        uint8 uintptr",
    has_capitalised_types: false,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static HCL: Vocabulary = Vocabulary {
    line_comments: &["#", "//"],
    keywords: "",
    modifiers: "else endfor endif for if in",
    constants: "false null true",
    types: "",
    has_capitalised_types: false,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static JAVA: Vocabulary = Vocabulary {
    line_comments: &["//"],
    keywords: "abstract assert break case catch class continue default do else enum extends final finally for if \
        implements import instanceof interface native new package private protected public return static \
        super switch synchronized this throw throws transient try volatile while",
    modifiers: "permits record sealed var yield",
    constants: "false null true",
    types: "boolean byte char double float int long short void",
    has_capitalised_types: true,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static JAVASCRIPT: Vocabulary = Vocabulary {
    line_comments: &["//"],
    keywords: "async await break case catch class const continue debugger default delete do else export extends \
        finally for function if import in instanceof let new return static super switch this throw try \
        typeof var void while with yield",
    modifiers: "as from get of set",
    constants: "false null true",
    types: "",
    has_capitalised_types: false,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static KOTLIN: Vocabulary = Vocabulary {
    line_comments: &["//"],
    keywords: "as break catch class continue do else finally for fun if import in interface is object package \
        return super this throw try typealias val var when while",
    modifiers: "abstract annotation by companion const data enum inline internal lateinit open operator override \
        private protected public sealed suspend",
    constants: "false null true",
    types: "",
    has_capitalised_types: true,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static LUA: Vocabulary = Vocabulary {
    line_comments: &["--"],
    keywords: "and break do else elseif end for function goto if in local not or repeat return then until while",
    modifiers: "",
    constants: "false nil true",
    types: "",
    has_capitalised_types: false,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static PROTOBUF: Vocabulary = Vocabulary {
    line_comments: &["//"],
    keywords: "",
    modifiers: "enum extend import message oneof option optional package repeated required reserved returns rpc \
        service stream",
    constants: "false true",
    types: "bool bytes double fixed32 fixed64 float int32 int64 sint32 sint64 string uint32 uint64",
    has_capitalised_types: false,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static PYTHON: Vocabulary = Vocabulary {
    line_comments: &["#"],
    keywords: "and as assert async await break class continue def del elif else except finally for from global if \
        import in is lambda nonlocal not or pass raise return try while with yield",
    modifiers: "case match",
    constants: "False None True",
    types: "",
    has_capitalised_types: false,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static R: Vocabulary = Vocabulary {
    line_comments: &["#"],
    keywords: "break else for function if in next repeat while",
    modifiers: "",
    constants: "FALSE NA NULL TRUE",
    types: "",
    has_capitalised_types: false,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static RUBY: Vocabulary = Vocabulary {
    line_comments: &["#"],
    keywords: "alias and begin break case class def do else elsif end ensure for if in module next not or redo \
        rescue retry return self super then undef unless until when while yield",
    modifiers: "",
    constants: "false nil true",
    types: "",
    has_capitalised_types: false,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static RUST: Vocabulary = Vocabulary {
    line_comments: &["//"],
    keywords: "as async await break const continue crate dyn else enum extern fn for if impl in let loop match mod \
        move mut pub ref return self static struct super trait type unsafe use where while",
    modifiers: "union",
    constants: "false true",
    types: "bool char f32 f64 i128 i16 i32 i64 i8 isize str u128 u16 u32 u64 u8 usize",
    has_capitalised_types: true,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static SCALA: Vocabulary = Vocabulary {
    line_comments: &["//"],
    keywords: "abstract case catch class def do else enum extends final finally for given if implicit import lazy \
        match new object override package private protected return sealed super then this throw trait try \
        type val var while with yield",
    modifiers: "extension inline using",
    constants: "false null true",
    types: "",
    has_capitalised_types: true,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static SWIFT: Vocabulary = Vocabulary {
    line_comments: &["//"],
    keywords: "as associatedtype async await break case catch class continue default defer deinit do else enum \
        extension fileprivate for func guard if import in init inout internal is let private protocol public \
        repeat return self static struct subscript super switch throw throws try typealias var where while",
    modifiers: "actor convenience final lazy mutating open override required some weak",
    constants: "false nil true",
    types: "",
    has_capitalised_types: true,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static TYPESCRIPT: Vocabulary = Vocabulary {
    line_comments: &["//"],
    keywords: "async await break case catch class const continue debugger default delete do else enum export \
        extends finally for function if implements import in instanceof interface let new private protected \
        public return static super switch this throw try typeof var void while with yield",
    modifiers: "abstract as declare from get keyof namespace of override readonly satisfies set type",
    constants: "false null true",
    types: "any boolean never number string unknown",
    has_capitalised_types: true,
    has_preprocessor: false,
    words: OnceLock::new(),
};

pub(crate) static ZIG: Vocabulary = Vocabulary {
    line_comments: &["//"],
    keywords: "align and break catch comptime const continue defer else enum errdefer error export extern fn for if \
        inline or orelse packed pub return struct switch test try union unreachable var while",
    modifiers: "",
    constants: "false null true undefined",
    types: "bool f32 f64 i16 i32 i64 i8 isize u16 u32 u64 u8 usize void",
    has_capitalised_types: false,
    has_preprocessor: false,
    words: OnceLock::new(),
};
