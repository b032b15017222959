//! Recognises the macros that decorate declarations by their spelling and position, as in
//! `class EXPORT Db`, `int size GUARDED_BY(mutex);` and `char __user *text`.

use std::ops::Range;

use super::tokens::{Token, is_quoted};
use crate::words::is_in;

/// Longer argument lists are not skipped.
const MAX_ARGUMENT_TOKENS: usize = 256;

const TYPES: &str = "void char short int long float double bool auto";
const QUALIFIERS: &str = "static extern inline const volatile constexpr virtual explicit friend \
    typedef unsigned signed struct class union enum template typename namespace using mutable \
    register public private protected";
const STATEMENTS: &str = "return if else while for do switch case goto sizeof new delete throw \
    operator break continue default defined this co_return co_await co_yield decltype and or not \
    catch try final override noexcept";

/// Attributes of GCC and Linux, which are never names.
const ATTRIBUTES: &str = "__attribute__ __attribute __attribute_const__ __extension__ __declspec \
    __always_inline __init __exit __initdata __initconst __meminit __must_check __maybe_unused \
    __always_unused __used __cold __weak __visible __pure __noreturn __malloc __alloc_size __printf \
    __user __iomem __rcu __percpu __force __bitwise __read_mostly __ro_after_init __packed \
    __aligned __counted_by __sched __net_init __net_exit asmlinkage noinline noinstr notrace";

pub(super) fn is_keyword(word: &str) -> bool {
    [TYPES, QUALIFIERS, STATEMENTS].iter().any(|list| is_in(list, word))
}

pub(super) fn is_statement_keyword(word: &str) -> bool {
    is_in(STATEMENTS, word)
}

/// Checks whether a name is spelled like a macro.
pub(super) fn is_macro(name: &str) -> bool {
    name.len() > 2
        && name.starts_with(|c: char| c.is_ascii_uppercase() || c == '_')
        && !name.contains(char::is_lowercase)
        && !is_quoted(name)
}

fn is_decoration(token: Token<'_>) -> bool {
    let is_reserved = token.text.strip_prefix("__").is_some_and(|rest| {
        // Types such as `__u32`, `__le16` and `__poll_t` are reserved names too.
        let is_type = rest.ends_with("_t")
            || is_in("u s le be int", rest.trim_end_matches(|c: char| c.is_ascii_digit()));
        !is_type && !rest.starts_with("asm")
    });
    is_macro(token.text)
        || is_reserved
        || matches!(token.text, "asmlinkage" | "noinline" | "noinstr" | "notrace")
}

/// Returns the ranges of tokens that the parser should not see.
pub(super) fn find(code: &[Token<'_>]) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    // The last two tokens that remain, and the token before each open parenthesis.
    let (mut before, mut callers) = ([Token::default(); 2], Vec::new());
    let (mut at, mut caller) = (0, Token::default());
    // Whether each open brace holds statements.
    let mut blocks = Vec::new();
    while let Some(&token) = code.get(at) {
        let is_in_code = blocks.last() == Some(&true);
        if is_in_code && let Some(end) = loop_header_end(code, at, before[1]) {
            found.push(at..end);
            at = end;
            continue;
        }
        if is_decoration(token) {
            let end = arguments_end(code, at + 1);
            let after =
                [0, 1, 2, 3, 4].map(|ahead| code.get(end + ahead).copied().unwrap_or_default());
            let later = code.get(arguments_end(code, end + 1)).map_or("", |later| later.text);
            let precedes_keyword = is_in(TYPES, later) || is_in("static inline struct", later);
            let place = Place {
                token,
                has_arguments: end > at + 1,
                before,
                after,
                caller,
                precedes_keyword,
            };
            if place.wraps_result_type() {
                found.extend([at..at + 2, end - 1..end]);
            } else if place.decorates() {
                found.push(at..end);
                at = end;
                continue;
            }
        }
        match token.text {
            "(" => callers.push(before[1]),
            ")" => caller = callers.pop().unwrap_or_default(),
            "{" => blocks.push(
                is_in(") else do try const override noexcept", before[1].text)
                    || is_in_code && is_in("; { } :", before[1].text),
            ),
            "}" => _ = blocks.pop(),
            _ => {}
        }
        (before, at) = ([before[1], token], at + 1);
    }
    found
}

/// Returns the end of a macro call that a statement follows, as in `for_each(item, list) {`.
fn loop_header_end(code: &[Token<'_>], at: usize, previous: Token<'_>) -> Option<usize> {
    if !matches!(previous.text, ";" | "{" | "}" | ")" | ":" | "else")
        || code.get(at + 1)?.text != "("
    {
        return None;
    }
    let end = arguments_end(code, at + 1);
    let next = code.get(end)?;
    let is_continued = next.text == "{" || next.starts_line && (next.is_word() || next.text == "}");
    let is_qualified = previous.text == ":" && code[at.saturating_sub(2)].text == ":";
    (is_continued && end > at + 1 && !is_qualified && is_name(code[at])).then_some(end)
}

/// Returns the index after the argument list that starts at `start`, or `start` if there is none.
pub(super) fn arguments_end(code: &[Token<'_>], start: usize) -> usize {
    let mut depth = 0;
    for (index, token) in code.iter().enumerate().skip(start).take(MAX_ARGUMENT_TOKENS) {
        match token.text {
            "(" => depth += 1,
            ")" if depth == 1 => return index + 1,
            _ if depth == 0 => break,
            ")" => depth -= 1,
            _ => {}
        }
    }
    start
}

/// A possible macro with its neighbours.
struct Place<'s> {
    token: Token<'s>,
    has_arguments: bool,
    before: [Token<'s>; 2],
    after: [Token<'s>; 5],
    /// The token before the most recently closed parentheses.
    caller: Token<'s>,
    /// The next token is a macro with arguments, and a keyword follows.
    precedes_keyword: bool,
}

fn is_name(token: Token<'_>) -> bool {
    token.is_word() && !is_keyword(token.text)
}

fn ends_type(token: Token<'_>) -> bool {
    is_name(token) || is_in(TYPES, token.text)
}

impl Place<'_> {
    fn starts_declaration(&self) -> bool {
        let previous = self.before[1].text;
        matches!(previous, "" | ";" | "{" | "}" | ":" | ">" | "]" | "\"C\"")
            || is_in(QUALIFIERS, previous)
    }

    /// `PUBLIC(int) size(void)`
    fn wraps_result_type(&self) -> bool {
        let [name, open, ..] = self.after;
        self.has_arguments
            && self.starts_declaration()
            && is_macro(self.token.text)
            && is_name(name)
            && !name.starts_line
            && open.text == "("
    }

    fn decorates(&self) -> bool {
        let [next, second, ..] = self.after;
        if !is_macro(self.token.text) && is_in(ATTRIBUTES, self.token.text) {
            return true;
        }
        if matches!(self.before[1].text, "class" | "struct" | "union" | "enum") {
            let is_defined =
                matches!(second.text, "{" | ":" | "final") || self.before[1].text == "class";
            return next.is_word() && next.text != "final" && (is_defined || self.has_arguments);
        }
        self.starts_declaration() && (self.is_alone() || self.leads()) || self.follows()
    }

    /// `BEGIN_NAMESPACE` on a line of its own.
    fn is_alone(&self) -> bool {
        let [next, second, ..] = self.after;
        let is_result_type = !self.has_arguments && is_name(next) && second.text == "(";
        let ends_block = next.text == "}" && matches!(self.before[1].text, ";" | "}");
        self.token.starts_line
            && is_macro(self.token.text)
            && (next.text.is_empty() || next.starts_line && (next.is_word() || ends_block))
            && (!is_result_type || is_macro(next.text))
    }

    /// `API int size`
    fn leads(&self) -> bool {
        let [next, second, third, fourth, fifth] = self.after;
        if matches!(next.text, "const" | "volatile") {
            return second.is_word()
                && (third.is_word() || matches!(third.text, "*" | "&" | ":" | "<"));
        }
        let continues_type = second.is_word()
            && !(is_macro(second.text) && third.text == "(" && !is_decoration(next))
            || matches!(second.text, "*" | "&" | "<")
            || second.text == ":" && third.text == ":"
            || [second, fourth, fifth].map(|token| token.text) == ["(", ")", "("];
        is_in(TYPES, next.text)
            || is_in(QUALIFIERS, next.text)
            || next.text == "~"
            || is_decoration(next) && self.precedes_keyword
            || is_name(next) && continues_type
    }

    /// `void run() NOEXCEPT`, `int size GUARDED_BY(mutex)` or `int WINAPI run`
    fn follows(&self) -> bool {
        let ([earlier, previous], [next, ..]) = (self.before, self.after);
        let ends =
            matches!(next.text, ";" | "{" | "=" | ":" | "," | ")" | "override" | "const" | "-")
                || is_decoration(next);
        match previous.text {
            ")" => ends && is_name(self.caller) && !self.caller.text.contains("each"),
            "const" | "override" | "noexcept" if earlier.text == ")" => true,
            "}" => {
                let name = self.token.text;
                !self.token.starts_line
                    && (name.starts_with("__") || name.contains("PACKED") || self.has_arguments)
            }
            "*" => !self.has_arguments && is_name(next) && !is_decoration(next),
            _ if !ends_type(previous) => false,
            // `__name(…)` after a type is a function.
            _ if self.has_arguments && !is_macro(self.token.text) => false,
            _ if matches!(earlier.text, "class" | "struct") && matches!(next.text, ":" | "{") => {
                !self.has_arguments
            }
            _ if !self.has_arguments && (next.is_word() || next.text == "*") => true,
            _ => {
                let is_declarator = is_name(previous)
                    && (ends_type(earlier)
                        || matches!(earlier.text, "*" | "&" | ">")
                        || earlier.text == "const" && self.has_arguments);
                ends && is_declarator
            }
        }
    }
}
