//! Decides from its name alone whether a repository can match a query.

use crate::{Atom, Expr};

impl Expr {
    /// Returns false if no file in the repository can match.
    pub fn may_match_repository(&self, name: &str) -> bool {
        holds(self, name) != Some(false)
    }
}

/// Evaluates `expr` for all files of a repository. Returns `None` if the name alone does not
/// determine the result.
fn holds(expr: &Expr, name: &str) -> Option<bool> {
    let each = |members: &[Expr], decides: bool| {
        let found: Vec<_> = members.iter().map(|member| holds(member, name)).collect();
        if found.contains(&Some(decides)) {
            return Some(decides);
        }
        (!found.contains(&None)).then_some(!decides)
    };
    match expr {
        Expr::And(members) => each(members, false),
        Expr::Or(members) => each(members, true),
        Expr::Not(inner) => holds(inner, name).map(|holds| !holds),
        Expr::Atom(Atom::Repo(matcher)) => Some(matcher.is_match(name.as_bytes())),
        Expr::Atom(_) => None,
    }
}
