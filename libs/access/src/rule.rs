//! A grant that was checked and compiled.

use crate::{Digest, Entry, Globs, Scope};
use ax_model::{Code, Fault};
use ax_proto::access::{Grant, Person};

/// Whom a grant is for, and what it gives them.
#[derive(Debug)]
pub struct Rule {
    /// As it was given, without space around its names.
    pub grant: Grant,
    pub(crate) role: Scope,
    globs: Globs,
    /// Of what it selects.
    pub(crate) digest: Digest,
}

impl Rule {
    /// Checks a grant. The fault names the key.
    pub fn new(mut grant: Grant) -> Result<Self, Fault> {
        let bad = |key: &str, why: &str| {
            Fault::new(Code::BadRequest, format!("{key}: {why}")).in_field(key)
        };
        let Grant { groups, users, connections, repositories, .. } = &mut grant;
        for name in [groups, users, connections, repositories].into_iter().flatten() {
            *name = name.trim().to_owned();
        }
        let role = match grant.role.trim().to_lowercase().as_str() {
            "" | "reader" => Scope::Search,
            "operator" => Scope::Operator,
            "admin" => Scope::Admin,
            _ => return Err(bad("role", "expected `reader`, `operator` or `admin`")),
        };
        let names_people = !grant.groups.is_empty() || !grant.users.is_empty();
        if names_people == grant.everybody {
            return Err(bad(
                "groups",
                "say whom it is for: `groups` and `users`, or else `everybody`",
            ));
        }
        if grant.groups.iter().chain(&grant.users).chain(&grant.connections).any(String::is_empty) {
            return Err(bad("groups", "one of the `groups`, `users` or `connections` is empty"));
        }
        let digest = blake3::hash(
            format!("{:?}", (&grant.connections, &grant.repositories, grant.public)).as_bytes(),
        );
        let rule =
            Self { globs: Globs::new(&grant.repositories)?, digest: digest.into(), role, grant };
        match (role, rule.has_conditions()) {
            (Scope::Search, false) => Err(bad("repositories", "it gives nothing")
                .hint("name `repositories`, `connections`, `public` or a `role`; the glob `**` is everything")),
            (Scope::Admin, true) => Err(bad("role", "an admin reads everything; leave out what would limit that")),
            _ => Ok(rule),
        }
    }

    /// Whether it is for a person, or with `None` for the key of a service.
    pub fn is_for(&self, person: Option<&Person>) -> bool {
        Self::is_for_whom(&self.grant, person)
    }

    /// The same for a grant that is not compiled.
    pub fn is_for_whom(grant: &Grant, person: Option<&Person>) -> bool {
        let Some(Person { subject, email, groups, .. }) = person else { return grant.everybody };
        grant.everybody
            || grant.groups.iter().any(|it| groups.binary_search(it).is_ok())
            || grant.users.iter().any(|it| it == subject || it.eq_ignore_ascii_case(email))
    }

    pub(crate) fn selects_everything(&self) -> bool {
        let Grant { connections, repositories, public, .. } = &self.grant;
        connections.is_empty() && !public && repositories.iter().any(|it| it == "**")
    }

    pub(crate) fn selects(&self, repo: &Entry) -> bool {
        let Grant { connections, repositories, public, .. } = &self.grant;
        self.has_conditions()
            && (!public || repo.is_public)
            && (connections.is_empty() || connections.contains(&repo.connection))
            && (repositories.is_empty() || self.globs.is_match(&repo.name))
    }

    fn has_conditions(&self) -> bool {
        self.grant.public
            || !self.grant.connections.is_empty()
            || !self.grant.repositories.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_grant_that_would_surprise_is_refused() {
        let all = Grant { everybody: true, public: true, ..Grant::default() };
        assert!(Rule::new(all.clone()).is_ok());
        for (grant, field) in [
            (Grant { everybody: false, ..all.clone() }, "groups"),
            (Grant { groups: vec!["a".into()], ..all.clone() }, "groups"),
            (Grant { everybody: false, users: vec![" ".into()], ..all.clone() }, "groups"),
            (Grant { public: false, ..all.clone() }, "repositories"),
            (Grant { role: "Admin".into(), ..all.clone() }, "role"),
            (Grant { role: "root".into(), ..all.clone() }, "role"),
        ] {
            assert_eq!(Rule::new(grant).unwrap_err().field, field);
        }
    }

    #[test]
    fn only_addresses_ignore_case() {
        let (groups, users) = (vec![" dev ".into()], vec!["Ann@Example.org".into(), "s1".into()]);
        let rule = Rule::new(Grant { groups, users, public: true, ..Grant::default() }).unwrap();
        let is_for = |subject: &str, email: &str, group: &str| {
            let (subject, email, groups) = (subject.into(), email.into(), vec![group.into()]);
            rule.is_for(Some(&Person { subject, email, groups, ..Person::default() }))
        };
        assert!(
            is_for("s1", "", "") && is_for("x", "ann@example.org", "") && is_for("x", "", "dev")
        );
        assert!(!is_for("S1", "", "Dev") && !rule.is_for(None));
    }
}
