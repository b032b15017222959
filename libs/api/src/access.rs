//! Request and response types for callers, users, grants and API keys.

use ax_access::Scope;
use ax_proto::access::{Grant, Person};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The identity and permissions of a caller or user.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct CallerBody {
    /// Display name of the user or key.
    pub name: String,
    /// Credential type: `none`, `admin token`, `declared key`, `key`, `login`, `session` or
    /// `proxy`. Empty when looking up a user rather than the caller.
    pub credential: String,
    /// Effective scope: `search`, `ingest`, `operator` or `admin`.
    pub scope: Scope,
    /// The user's details. Null for a service.
    pub person: Option<PersonBody>,
    /// Names of the grants that apply.
    pub grants: Vec<String>,
    /// The user's account status for each configured code host.
    pub accounts: Vec<AccountBody>,
    /// Number of readable repositories. Null if access is unrestricted.
    pub num_repositories: Option<usize>,
}

/// A user, as last reported by the identity provider or proxy.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct PersonBody {
    /// User id: a hash of the issuer and the subject.
    pub id: String,
    /// Display name in the web UI and the audit log.
    pub name: String,
    /// The user's permanent identifier at the provider or proxy.
    pub subject: String,
    /// Verified email address. Empty if there is none.
    pub email: String,
    /// The user's groups, sorted.
    pub groups: Vec<String>,
    /// Time of the last sign-in, in Unix milliseconds. Zero after an admin signs the user out.
    pub seen_at_ms: i64,
}

/// The users who have signed in.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct PeopleBody {
    /// The users, sorted by name.
    pub people: Vec<PersonBody>,
}

/// A user's account on a code host.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct AccountBody {
    /// Name of the code host in the configuration.
    pub host: String,
    /// Login name on the code host. Empty if no account is linked.
    pub login: String,
    /// Time when the account's permissions were last fetched, in Unix milliseconds.
    pub listed_at_ms: i64,
    /// Error from the last attempt to fetch the permissions. Empty if it succeeded.
    pub failure: String,
}

/// A request to add or replace a grant.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewGrant {
    /// Unique name of the grant.
    pub name: String,
    /// The users that the grant applies to, and the role and repositories that it gives them.
    pub grant: Grant,
    /// Whether to replace an existing grant with the same name.
    #[serde(default)]
    pub replace: bool,
}

/// A named grant.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct GrantBody {
    /// Unique name of the grant.
    pub name: String,
    /// Whether the grant is declared in the configuration, and so is read-only in the API.
    pub declared: bool,
    /// The users that the grant applies to, and the role and repositories that it gives them.
    pub grant: Grant,
}

/// The list of grants.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct GrantsBody {
    /// The grants declared in the configuration, followed by those created through the API.
    pub grants: Vec<GrantBody>,
    /// Whether grants are enforced. False if sign-in is disabled, so anyone can read everything.
    pub enforced: bool,
}

/// A request to create an API key.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewKey {
    /// A name that describes the key's purpose. Two active keys may share a name, for rotation.
    pub name: String,
    /// Scope of the key. Defaults to `search`.
    #[serde(default)]
    pub scope: Option<Scope>,
    /// Globs that restrict the key to matching repositories. Empty for no restriction.
    #[serde(default)]
    pub repositories: Vec<String>,
    /// First day on which the key is rejected, such as `2027-06-30`. Defaults to 90 days from now.
    #[serde(default)]
    pub expires: Option<String>,
    /// Whether to create a service key, which has no owner. Requires the `admin` scope.
    #[serde(default)]
    pub service: bool,
}

/// An API key, without its secret.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct KeyBody {
    /// Id of the key, which is not secret.
    pub id: String,
    /// A name that describes the key's purpose.
    pub name: String,
    /// Name of the user who owns the key. Empty for a service key.
    pub owner: String,
    /// Name of the caller that created the key.
    pub made_by: String,
    /// Scope of the key: `search`, `ingest`, `operator` or `admin`.
    pub scope: String,
    /// Globs that restrict the key to matching repositories. Empty for no restriction.
    pub repositories: Vec<String>,
    /// State of the key: `active`, `expired` or `revoked`.
    pub state: String,
    /// Creation time, in Unix milliseconds.
    pub created_at_ms: i64,
    /// Time of expiry or revocation, in Unix milliseconds.
    pub expires_at_ms: i64,
    /// Time of last use in Unix milliseconds, accurate to an hour. Zero if never used.
    pub used_at_ms: i64,
}

/// A newly created API key, including its secret.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct CreatedKey {
    /// The full key, to send as a bearer token. It cannot be retrieved again.
    pub secret: String,
    /// The key's metadata.
    pub key: KeyBody,
}

/// The API keys that the caller may view.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct KeysBody {
    /// The keys, sorted by owner and name.
    pub keys: Vec<KeyBody>,
}

impl From<&Person> for PersonBody {
    fn from(person: &Person) -> Self {
        let Person { id, name, subject, email, groups, seen_at_ms, .. } = person.clone();
        Self { id, name, subject, email, groups, seen_at_ms }
    }
}
