//! Validates and compiles grants.

use crate::{Digest, Entry, Globs, Scope};
use ax_model::{Code, CodedError};
use ax_proto::access::{Grant, Person};

/// A compiled grant: the users that it applies to, and the access that it gives them.
#[derive(Debug)]
pub struct Rule {
    /// The original grant, with whitespace trimmed from its names.
    pub grant: Grant,
    pub(crate) role: Scope,
    pub(crate) globs: Globs,
    /// Hash of the conditions that select repositories.
    pub(crate) digest: Digest,
}

impl Rule {
    /// Validates and compiles a grant. An error names the invalid field.
    pub fn new(mut grant: Grant) -> Result<Self, CodedError> {
        let bad = |key: &str, why: &str| {
            CodedError::new(Code::BadRequest, format!("{key}: {why}")).in_field(key)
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
                "specify either `everybody` or at least one of `groups` and `users`, but not both",
            ));
        }
        if grant.groups.iter().chain(&grant.users).chain(&grant.connections).any(String::is_empty) {
            return Err(bad(
                "groups",
                "`groups`, `users` and `connections` must not contain empty names",
            ));
        }
        let digest = blake3::hash(
            format!("{:?}", (&grant.connections, &grant.repositories, grant.public)).as_bytes(),
        );
        let rule =
            Self { globs: Globs::new(&grant.repositories)?, digest: digest.into(), role, grant };
        match (role, rule.has_conditions()) {
            (Scope::Search, false) => Err(bad("repositories", "the grant gives no access").hint(
                "set `repositories`, `connections`, `public` or `role`; the glob `**` matches \
                 all repositories",
            )),
            (Scope::Admin, true) => Err(bad(
                "role",
                "admins can read all repositories; remove `repositories`, `connections` and \
                 `public`",
            )),
            _ => Ok(rule),
        }
    }

    /// Checks whether the rule applies to `person`, or to a service key if `person` is `None`.
    pub fn is_for(&self, person: Option<&Person>) -> bool {
        Self::is_for_whom(&self.grant, person)
    }

    /// Like `is_for`, but for a grant that has not been compiled.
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
