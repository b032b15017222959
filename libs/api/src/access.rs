//! Types of the endpoints for callers, people, grants and API keys.

use ax_access::Scope;
use ax_proto::access::{Grant, Person};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Who somebody is, and what they may do.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct CallerBody {
    pub name: String,
    /// `none`, `admin token`, `declared key`, `key`, `login`, `session` or `proxy`; empty for another person.
    pub credential: String,
    /// `search`, `ingest`, `operator` or `admin`.
    pub scope: Scope,
    /// `null` for a service.
    pub person: Option<PersonBody>,
    /// The names of the grants that are for them.
    pub grants: Vec<String>,
    pub accounts: Vec<AccountBody>,
    /// Repositories that they may read; `null` for all.
    pub num_repositories: Option<usize>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct PersonBody {
    pub id: String,
    pub name: String,
    pub subject: String,
    pub email: String,
    pub groups: Vec<String>,
    /// The last sign-in; zero once an admin has signed them out.
    pub seen_at_ms: i64,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct PeopleBody {
    pub people: Vec<PersonBody>,
}

/// A person's account at a code host.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct AccountBody {
    /// The host's name in the configuration.
    pub host: String,
    /// The account's name there; empty if none is linked.
    pub login: String,
    /// When its permissions were read.
    pub listed_at_ms: i64,
    /// Why they could not be read since; empty if they could.
    pub failure: String,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewGrant {
    pub name: String,
    pub grant: Grant,
    /// Replace the grant of that name.
    #[serde(default)]
    pub replace: bool,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct GrantBody {
    pub name: String,
    /// The configuration declares it, and the API does not change it.
    pub declared: bool,
    pub grant: Grant,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct GrantsBody {
    pub grants: Vec<GrantBody>,
    /// False where there is no sign-in, so that everybody reads everything.
    pub enforced: bool,
}

/// A key to make.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewKey {
    /// What it is for. Two keys may have the same name, while one replaces the other.
    pub name: String,
    /// `search` by default.
    #[serde(default)]
    pub scope: Option<Scope>,
    /// Globs of the only repositories that it reaches.
    #[serde(default)]
    pub repositories: Vec<String>,
    /// The first day on which it is refused, as in `2027-06-30`; in 90 days by default.
    #[serde(default)]
    pub expires: Option<String>,
    /// It belongs to no person. Only admins make such keys.
    #[serde(default)]
    pub service: bool,
}

/// A key without its secret.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct KeyBody {
    pub id: String,
    pub name: String,
    /// The name of a person; empty for the key of a service.
    pub owner: String,
    /// The name of who made it.
    pub made_by: String,
    pub scope: String,
    pub repositories: Vec<String>,
    /// `active`, `expired` or `revoked`.
    pub state: String,
    pub created_at_ms: i64,
    pub expires_at_ms: i64,
    /// To the hour; zero if it was never used.
    pub used_at_ms: i64,
}

/// A key with its secret, which is never shown again.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct CreatedKey {
    pub secret: String,
    pub key: KeyBody,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct KeysBody {
    pub keys: Vec<KeyBody>,
}

impl From<&Person> for PersonBody {
    fn from(person: &Person) -> Self {
        let Person { id, name, subject, email, groups, seen_at_ms, .. } = person.clone();
        Self { id, name, subject, email, groups, seen_at_ms }
    }
}
