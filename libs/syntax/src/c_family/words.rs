//! Classifies words by their role in a declaration, and recognises the spelling of macros.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Word {
    /// An identifier, or a keyword of C++ that C may use as an identifier.
    Name,
    /// A built-in type.
    Type,
    /// A type that is computed from an argument, such as `decltype(a)`.
    TypeOf,
    /// `struct`, `union` or `enum`.
    Tag,
    /// A word that usually begins a declaration, such as `static`.
    Specifier,
    /// A word that does not affect what is declared, such as `const`.
    Qualifier,
    /// A qualifier that may have arguments.
    Attribute,
    /// A word that begins something other than a declaration.
    Statement,
}

#[rustfmt::skip]
pub(super) fn classify(word: &[u8]) -> Word {
    match word {
        b"void" | b"char" | b"short" | b"int" | b"long" | b"float" | b"double" | b"signed"
        | b"unsigned" | b"auto" | b"__signed__" | b"__int128" => Word::Type,
        b"decltype" | b"typeof" | b"__typeof" | b"__typeof__" | b"__decltype" => Word::TypeOf,
        b"struct" | b"union" | b"enum" => Word::Tag,
        b"static" | b"extern" | b"typedef" | b"inline" | b"constexpr" | b"consteval" | b"constinit"
        | b"thread_local" | b"_Thread_local" | b"register" => Word::Specifier,
        b"const" | b"volatile" | b"restrict" | b"__restrict" | b"__restrict__" | b"__inline"
        | b"__inline__" | b"__extension__" | b"__thread" | b"_Noreturn" | b"_Complex" | b"try"
        // CUDA and Objective-C
        | b"__global__" | b"__device__" | b"__host__" | b"__constant__" | b"__shared__"
        | b"_Nullable" | b"_Nonnull" | b"__weak" | b"__strong"
        // Linux puts these on either side of a name, and its names may also begin with `__`.
        | b"__user" | b"__iomem" | b"__rcu" | b"__percpu" | b"__init" | b"__initdata"
        | b"__initconst" | b"__read_mostly" | b"__ro_after_init" | b"__maybe_unused" | b"__packed"
        => Word::Qualifier,
        b"__attribute__" | b"__attribute" | b"__declspec" | b"alignas" | b"_Alignas" | b"asm"
        | b"__asm" | b"__asm__" | b"noexcept" | b"throw" | b"_Pragma" | b"__pragma" | b"__aligned"
        | b"__launch_bounds__" => Word::Attribute,
        b"if" | b"else" | b"for" | b"while" | b"do" | b"switch" | b"case" | b"return" | b"goto"
        | b"static_assert" | b"_Static_assert" => Word::Statement,
        _ => Word::Name,
    }
}

/// Checks for the keywords that only C++ reserves, and that precede the type in a declaration.
pub(super) fn is_cpp_specifier(word: &[u8]) -> bool {
    matches!(word, b"virtual" | b"explicit" | b"friend" | b"mutable" | b"typename")
}

/// Checks for the words that can precede the colon of a label in a class.
#[rustfmt::skip]
pub(super) fn is_access(word: &[u8]) -> bool {
    matches!(word, b"public" | b"protected" | b"private" | b"signals" | b"slots" | b"Q_SIGNALS" | b"Q_SLOTS")
}

/// Checks for the macros that conventionally expand to `extern`.
pub(super) fn is_extern_macro(word: &[u8]) -> bool {
    word.ends_with(b"EXTERN") || word == b"FOUNDATION_EXPORT"
}

pub(super) fn is_in_capitals(word: &[u8]) -> bool {
    word.iter().any(u8::is_ascii_uppercase) && !word.iter().any(u8::is_ascii_lowercase)
}

/// Checks whether a word is spelled like a macro or a compiler extension.
pub(super) fn is_like_macro(word: &[u8]) -> bool {
    word.starts_with(b"__") || is_in_capitals(word)
}

/// Checks whether a byte can be part of an identifier or a number.
pub(super) fn is_word_byte(byte: u8) -> bool {
    static TABLE: [bool; 256] = {
        let (mut table, mut byte) = ([false; 256], 0);
        while byte < 256 {
            let character = byte as u8;
            table[byte] =
                character.is_ascii_alphanumeric() || matches!(character, b'_' | b'$' | 0x80..);
            byte += 1;
        }
        table
    };
    TABLE[usize::from(byte)]
}
