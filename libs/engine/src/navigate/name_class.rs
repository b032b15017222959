//! Classifies how a pattern matches a symbol name.

use ax_syntax::starts_subword;

/// How much of a name a match covers. Lower is better.
///
/// | query | name | class |
/// |---|---|---|
/// | `lock` | `lock`, `Lock` | exact |
/// | `lock` | `lockdep`, `lock_irq` | prefix |
/// | `lock` | `spin_lock_irq`, `spinLockIrq` | sub-word |
/// | `lock` | `clock`, `unblocked` | within |
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum NameClass {
    /// The match covers the whole name.
    #[default]
    Exact,
    /// The match starts at the beginning of the name.
    Prefix,
    /// The match starts at a word boundary inside the name.
    Subword,
    /// The match starts anywhere else.
    Within,
}

impl NameClass {
    /// Every class, best first.
    pub const ALL: [Self; 4] = [Self::Exact, Self::Prefix, Self::Subword, Self::Within];

    /// Returns the stable, lowercase name of the class.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Exact => "exact",
            Self::Prefix => "prefix",
            Self::Subword => "subword",
            Self::Within => "within",
        }
    }

    /// Returns the class of a match that starts at the beginning of a name.
    pub(super) fn for_prefix(is_whole: bool) -> Self {
        if is_whole { Self::Exact } else { Self::Prefix }
    }

    /// Returns the class of the best match, or `None` if there are no matches. `matches` yields
    /// byte ranges in ascending order.
    pub(super) fn of(name: &str, matches: impl Iterator<Item = (usize, usize)>) -> Option<Self> {
        let mut best = None;
        for (start, end) in matches {
            if start == 0 {
                return Some(Self::for_prefix(end == name.len())); // later ones are worse
            }
            if name.is_char_boundary(start) && starts_subword(name, start) {
                return Some(Self::Subword);
            }
            best = Some(Self::Within);
        }
        best
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn classes_are_in_order_of_worth() {
        for (name, class) in [
            ("lock", NameClass::Exact),
            ("lock_irq", NameClass::Prefix),
            ("spin_lock_irq", NameClass::Subword),
            ("block_lock", NameClass::Subword),
            ("__lock", NameClass::Subword),
            ("clock", NameClass::Within),
        ] {
            let matches = name.match_indices("lock").map(|(at, part)| (at, at + part.len()));
            assert_eq!(NameClass::of(name, matches), Some(class), "{name}");
        }
        assert_eq!(NameClass::of("x", std::iter::empty()), None);
        assert!(NameClass::ALL.is_sorted());
    }
}
