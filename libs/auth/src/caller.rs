//! The sender of a request, and its credential.

use ax_access::{Rights, Scope};
use ax_model::{Code, CodedError};
use ax_proto::access::Person;
use ax_search::root::Visibility;

/// A caller whose credentials have been checked.
#[derive(Clone)]
pub struct Caller {
    /// Display name in the web UI and the audit log.
    pub name: String,
    /// The credential that the caller presented.
    pub credential: Credential,
    /// The user, or `None` for a service.
    pub person: Option<Person>,
    /// The caller's scope and repository permissions.
    pub rights: Rights,
    /// The repositories that the caller's searches can read.
    pub visibility: Visibility,
}

/// The credential that a caller presented.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Credential {
    /// No valid credential, on a node with sign-in disabled. Contains the error to return for write
    /// requests, or `None` if they are allowed.
    None(Option<CodedError>),
    /// The cluster's admin token.
    AdminToken,
    /// A key declared in the configuration, identified by name.
    Declared(String),
    /// A key created through the API, identified by id.
    Key(String),
    /// An `ax login` session, identified by id.
    Login(String),
    /// A browser session, identified by id.
    Cookie(String),
    /// Headers set by an authenticating proxy.
    Proxy,
    /// An access token from the identity provider, identified by its OAuth client.
    AccessToken(String),
}

impl Credential {
    /// Returns the credential's type, and its name or id if it has one.
    pub fn describe(&self) -> (&'static str, &str) {
        match self {
            Self::None(_) => ("none", ""),
            Self::AdminToken => ("admin token", ""),
            Self::Declared(name) => ("declared key", name),
            Self::Key(id) => ("key", id),
            Self::Login(id) => ("login", id),
            Self::Cookie(id) => ("session", id),
            Self::Proxy => ("proxy", ""),
            Self::AccessToken(client) => ("access token", client),
        }
    }

    /// Checks whether browsers send this credential automatically, even with cross-site requests.
    pub fn is_browser_credential(&self) -> bool {
        matches!(self, Self::Cookie(_) | Self::Proxy)
    }
}

impl Caller {
    /// Checks that the caller has at least the scope `needed`.
    pub fn require(&self, needed: Scope) -> Result<(), CodedError> {
        let scope = self.rights.scope;
        let message = match &self.credential {
            Credential::None(Some(fault)) => return Err(fault.clone()),
            _ if scope >= needed => return Ok(()),
            Credential::Cookie(_) | Credential::Proxy => {
                format!(
                    "this requires the role `{}`, but {} has `{}`",
                    needed.max(Scope::Operator),
                    self.name,
                    scope.role()
                )
            }
            Credential::Declared(name) => {
                format!("this requires the scope `{needed}`, but the key `{name}` has `{scope}`")
            }
            _ if self.person.is_none() => {
                format!("this requires the scope `{needed}`, but the key has only `{scope}`")
            }
            _ => {
                format!(
                    "this requires the scope `{needed}`, but the key or its owner has only \
                     `{scope}`"
                )
            }
        };
        Err(CodedError::new(Code::OutOfScope, message)
            .in_field("authorization")
            .hint("run `ax whoami` to see your permissions"))
    }

    /// Returns the user's id, or an empty string for a service.
    pub fn person_id(&self) -> &str {
        self.person.as_ref().map_or("", |person| &person.id)
    }

    /// Returns the caller's rate limit bucket, or `None` if it is exempt. Each key has its own
    /// bucket, and all sessions of a user share one.
    pub fn bucket(&self) -> Option<String> {
        match &self.credential {
            Credential::None(_) | Credential::AdminToken => None,
            Credential::Declared(name) => Some(format!("declared {name}")),
            Credential::Key(id) => Some(format!("key {id}")),
            _ => Some(self.person_id().to_owned()),
        }
    }
}
