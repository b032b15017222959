//! Matches paths against one owner's rules.
//!
//! The globs are not compiled to regexes, because one query can have the rules of thousands of
//! repositories, and most of those rules are applied to only a few paths.

use super::regex_rule::RegexRule;
use std::collections::HashMap;

/// The paths that one owner owns in one repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct OwnedPaths {
    sections: Vec<Section>,
}

/// Rules among which the last match wins.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Section {
    rules: Vec<Rule>,
    /// Ascending indexes into `rules`, by a file or directory name that the rule requires. A
    /// monorepo has thousands of rules, and this avoids trying all of them for each path.
    by_name: HashMap<String, Vec<usize>>,
    /// Ascending indexes of the rules that require no particular name, such as `*.md`.
    unnamed: Vec<usize>,
    /// Rules that no other rule overrides.
    regexes: Vec<RegexRule>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Rule {
    components: Vec<Component>,
    is_owned: bool,
}

/// The part of a glob between two slashes.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Component {
    /// `**`, which matches zero or more path components.
    AnyDepth,
    Name(String),
    Pattern(Vec<Token>),
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Token {
    Star,
    AnyChar,
    Char(char),
    /// The characters between `[` and `]`.
    Class(Vec<char>),
}

impl OwnedPaths {
    /// Parses the result of [`super::owner_rules`].
    pub(super) fn parse(text: &str) -> Self {
        Self { sections: text.split_terminator("\n\n").map(Section::parse).collect() }
    }

    /// Checks whether any section assigns the path to the owner.
    pub(super) fn contains(&self, path: &str) -> bool {
        let names: Vec<&str> = path.split('/').collect();
        self.sections.iter().any(|section| {
            section.is_owned(&names) || section.regexes.iter().any(|rule| rule.applies_to(path))
        })
    }
}

impl Section {
    fn parse(text: &str) -> Self {
        let mut section = Self::default();
        for (sign, pattern) in text.split('\n').filter_map(|line| line.split_at_checked(1)) {
            if matches!(sign, "~" | "!") {
                section.regexes.push(RegexRule::new(pattern, sign == "!"));
                continue;
            }
            let components = pattern.split('/').map(Component::parse).collect();
            section.add(Rule { components, is_owned: sign == "+" });
        }
        section
    }

    /// Adds a rule under whichever of its names has the fewest rules so far.
    fn add(&mut self, rule: Rule) {
        let names = rule.components.iter().filter_map(Component::name);
        let rarest = names.min_by_key(|name| self.by_name.get(*name).map_or(0, Vec::len));
        let indexes = match rarest {
            Some(name) => self.by_name.entry(name.to_owned()).or_default(),
            None => &mut self.unnamed,
        };
        indexes.push(self.rules.len());
        self.rules.push(rule);
    }

    fn is_owned(&self, names: &[&str]) -> bool {
        let lists = names.iter().filter_map(|name| self.by_name.get(*name)).chain([&self.unnamed]);
        let last_matches = lists.filter_map(|indexes| {
            indexes.iter().copied().rfind(|index| self.rules[*index].matches(names))
        });
        last_matches.max().is_some_and(|index| self.rules[index].is_owned)
    }
}

impl Rule {
    fn matches(&self, names: &[&str]) -> bool {
        wildcard_match(&self.components, names, &Component::AnyDepth, |component, name| {
            component.matches(name)
        })
    }
}

impl Component {
    fn parse(glob: &str) -> Self {
        if glob == "**" {
            Self::AnyDepth
        } else if glob.contains(['*', '?', '[', '\\']) {
            Self::Pattern(parse_tokens(glob))
        } else {
            Self::Name(glob.to_owned())
        }
    }

    fn name(&self) -> Option<&str> {
        match self {
            Self::Name(name) => Some(name.as_str()),
            Self::AnyDepth | Self::Pattern(_) => None,
        }
    }

    fn matches(&self, name: &str) -> bool {
        match self {
            Self::AnyDepth => true,
            Self::Name(wanted) => wanted == name,
            Self::Pattern(tokens) => {
                let chars: Vec<char> = name.chars().collect();
                wildcard_match(tokens, &chars, &Token::Star, |token, c| token.matches(*c))
            }
        }
    }
}

impl Token {
    fn matches(&self, c: char) -> bool {
        match self {
            Self::Star | Self::AnyChar => true,
            Self::Char(wanted) => *wanted == c,
            Self::Class(members) => match members.as_slice() {
                ['!' | '^', rest @ ..] => !is_in_class(rest, c),
                all => is_in_class(all, c),
            },
        }
    }
}

fn parse_tokens(glob: &str) -> Vec<Token> {
    let (mut tokens, mut chars) = (Vec::new(), glob.chars());
    while let Some(c) = chars.next() {
        tokens.push(match c {
            '*' => Token::Star,
            '?' => Token::AnyChar,
            '\\' => Token::Char(chars.next().unwrap_or(c)),
            '[' => match chars.as_str().split_once(']') {
                Some((members, rest)) => {
                    chars = rest.chars();
                    Token::Class(members.chars().collect())
                }
                None => Token::Char(c),
            },
            _ => Token::Char(c),
        });
    }
    tokens
}

fn is_in_class(mut members: &[char], c: char) -> bool {
    loop {
        let (range, rest) = match members {
            [] => return false,
            [low, '-', high, rest @ ..] => (*low..=*high, rest),
            [one, rest @ ..] => (*one..=*one, rest),
        };
        if range.contains(&c) {
            return true;
        }
        members = rest;
    }
}

/// Checks whether `pattern` matches all of `items`. `star` matches any number of items, and every
/// other part matches one item. Only the latest star is ever retried, so the time is at most
/// proportional to the product of the two lengths.
fn wildcard_match<P: PartialEq, T>(
    pattern: &[P],
    items: &[T],
    star: &P,
    accepts: impl Fn(&P, &T) -> bool,
) -> bool {
    let (mut in_pattern, mut in_items) = (0usize, 0usize);
    // The positions from which to continue if the latest star must match one more item.
    let mut retry: Option<(usize, usize)> = None;
    while let Some(item) = items.get(in_items) {
        match pattern.get(in_pattern) {
            Some(part) if part == star => {
                in_pattern += 1;
                retry = Some((in_pattern, in_items + 1));
            }
            Some(part) if accepts(part, item) => {
                in_pattern += 1;
                in_items += 1;
            }
            _ => {
                let Some(positions) = retry else { return false };
                (in_pattern, in_items) = positions;
                retry = Some((in_pattern, in_items + 1));
            }
        }
    }
    pattern[in_pattern..].iter().all(|part| part == star)
}
