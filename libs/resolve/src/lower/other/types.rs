//! Finds the declared or obvious type of a variable in the text around its name. The grammars of
//! these languages have little in common, but their declarations have only a few forms.

use ax_syntax::{Constructor, Language};

use crate::{model::Span, words::is_in};

/// Maximum number of bytes to read after a name, so that a minified line takes linear time.
const MAX_BYTES: usize = 400;

/// Checks whether `previous` is the type of the variable `name`, as in `Store? store`.
pub(super) fn is_leading_type(
    language: &Language,
    source: &str,
    previous: Span,
    name: Span,
) -> bool {
    let between = Span { start: previous.end, end: name.start }.of(source);
    let before = Span { start: 0, end: previous.start }.of(source).trim_end();
    language.declarations().is_some_and(|syntax| syntax.type_before)
        && previous.of(source).starts_with(char::is_uppercase)
        && between
            .strip_prefix('?')
            .unwrap_or(between)
            .bytes()
            .all(|byte| matches!(byte, b' ' | b'\t'))
        && !before.ends_with('|')
}

/// Returns the offset at which the type's name ends in `store: Store`, `store = new Store()`,
/// `store = Store()` or `store = Store.new`.
pub(super) fn trailing_type_end(language: &Language, source: &str, name: Span) -> Option<u32> {
    let rest = source.get(name.end as usize..)?;
    let line = rest[..rest.floor_char_boundary(MAX_BYTES)].lines().next()?;
    let after_type =
        match (language.declarations()?.type_after, line.trim_start().split_at_checked(1)?) {
            (true, (":", annotation)) => {
                // A function type or a variadic parameter only starts with the name of a type.
                let is_longer = |after: &str| {
                    ["=>", "*", "...", "|"].iter().any(|mark| after.starts_with(mark))
                };
                skip_type(annotation).filter(|after| !is_longer(after.trim_start()))?
            }
            (_, ("=", value))
                if !rest[line.len()..].trim_start().starts_with(['.', '?', '-', '&']) =>
            {
                after_constructed_type(language, value.trim_start())?
            }
            _ => return None,
        };
    Some(name.end + (line.len() - after_type.len()) as u32)
}

/// Checks whether `name` is the left side of an assignment.
pub(super) fn is_assigned(source: &str, name: Span) -> bool {
    let rest = source.get(name.end as usize..).unwrap_or_default().trim_start();
    rest.strip_prefix('=').is_some_and(|value| !value.starts_with(['=', '>', '~']))
}

/// Checks whether a loop, a pattern, a lambda or a type test may give `name` another type from here
/// on. `parent` is the kind of the node around the name.
pub(super) fn may_change_type(source: &str, name: Span, parent: &str) -> bool {
    let is_separator = |c: char| !c.is_alphanumeric() && c != '_';
    let before = Span { start: 0, end: name.start }.of(source).trim_end();
    let after = source.get(name.end as usize..).unwrap_or_default().trim_start();
    let next_word = after.trim_start_matches('!').split(is_separator).next();
    parent.ends_with("pattern")
        || is_in("binding by_ref left_assignment_list list_literal pair when_subject", parent)
        || before
            .rsplit(is_separator)
            .next()
            .is_some_and(|word| is_in("as final for let val var", word))
        || next_word.is_some_and(|word| is_in("as in instanceof is", word))
        || after.starts_with("=>")
        || after.starts_with("<-")
}

/// Returns the text after the type's name, if `value` is a call of a constructor and nothing else.
fn after_constructed_type<'s>(language: &Language, value: &'s str) -> Option<&'s str> {
    let after = match language.declarations()?.constructor {
        Constructor::Keyword => skip_type(value.strip_prefix("new ")?)?,
        Constructor::Call => {
            let after = skip_type(value.strip_prefix("new ").unwrap_or(value));
            after.filter(|after| after.starts_with('('))?
        }
        Constructor::Method => skip_type(value).filter(|after| after.starts_with(".new"))?,
    };
    let end = skip_arguments(after.strip_prefix(".new").unwrap_or(after))?.trim_start();
    (end.is_empty() || end.starts_with([';', '#']) || end.starts_with("//")).then_some(after)
}

/// Skips a capitalised name, such as `Store` or `Shop::Store`.
fn skip_type(text: &str) -> Option<&str> {
    let name = Some(text.trim_start()).filter(|name| name.starts_with(char::is_uppercase))?;
    let after = name.trim_start_matches(|c: char| c.is_alphanumeric() || c == '_');
    let nested = [".", "::", "\\"].iter().find_map(|mark| skip_type(after.strip_prefix(mark)?));
    nested.or(Some(after))
}

/// Skips an optional list of arguments. Returns `None` if the list does not end in `text`.
fn skip_arguments(text: &str) -> Option<&str> {
    if !text.starts_with('(') {
        return Some(text);
    }
    let mut depth = 0;
    let end = text.bytes().position(|byte| {
        depth += i32::from(byte == b'(') - i32::from(byte == b')');
        depth == 0
    });
    Some(&text[end? + 1..])
}
