//! Who has sent a request.

use ax_access::{Rights, Scope};
use ax_model::{Code, Fault};
use ax_proto::access::Person;
use ax_query_node_search::root::Visibility;

/// A caller whose credentials were checked.
#[derive(Clone)]
pub struct Caller {
    /// What pages and the audit log call it.
    pub name: String,
    pub credential: Credential,
    /// `None` for a service.
    pub person: Option<Person>,
    pub rights: Rights,
    /// What its searches see.
    pub visibility: Visibility,
}

/// What a caller has shown.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Credential {
    /// Nothing that counts, to a node without sign-in; with why that is not enough for changes, if it is not.
    None(Option<Fault>),
    AdminToken,
    /// A key of the configuration, by its name.
    Declared(String),
    /// A key of the API, by its id.
    Key(String),
    /// The session of `ax login`, by its id.
    Login(String),
    /// The session of a browser, by its id.
    Cookie(String),
    /// The headers of a proxy.
    Proxy,
}

impl Credential {
    /// Its kind, and which one it is.
    pub fn describe(&self) -> (&'static str, &str) {
        match self {
            Self::None(_) => ("none", ""),
            Self::AdminToken => ("admin token", ""),
            Self::Declared(name) => ("declared key", name),
            Self::Key(id) => ("key", id),
            Self::Login(id) => ("login", id),
            Self::Cookie(id) => ("session", id),
            Self::Proxy => ("proxy", ""),
        }
    }

    /// A browser sends it by itself, also when another site makes it.
    pub fn is_browser_credential(&self) -> bool {
        matches!(self, Self::Cookie(_) | Self::Proxy)
    }
}

impl Caller {
    /// Refuses a caller that has not shown that it may do what needs this scope.
    pub fn require(&self, needed: Scope) -> Result<(), Fault> {
        let scope = self.rights.scope;
        let message = match &self.credential {
            Credential::None(Some(fault)) => return Err(fault.clone()),
            _ if scope >= needed => return Ok(()),
            Credential::Cookie(_) | Credential::Proxy => {
                format!(
                    "this needs the role `{}`; {} has `{}`",
                    needed.max(Scope::Operator),
                    self.name,
                    scope.role()
                )
            }
            Credential::Declared(name) => {
                format!("this needs the scope `{needed}`; the key `{name}` has `{scope}`")
            }
            _ if self.person.is_none() => {
                format!("this needs the scope `{needed}`; the key has only `{scope}`")
            }
            _ => {
                format!("this needs the scope `{needed}`; the key or its owner has only `{scope}`")
            }
        };
        Err(Fault::new(Code::OutOfScope, message)
            .in_field("authorization")
            .hint("`ax whoami` shows what you may do"))
    }

    /// The id of the person; empty for a service.
    pub fn person_id(&self) -> &str {
        self.person.as_ref().map_or("", |it| &it.id)
    }

    /// What its requests are counted under: each key for itself, and all sessions of a person together.
    pub fn bucket(&self) -> Option<String> {
        match &self.credential {
            Credential::None(_) | Credential::AdminToken => None,
            Credential::Declared(name) => Some(format!("declared {name}")),
            Credential::Key(id) => Some(format!("key {id}")),
            _ => Some(self.person_id().to_owned()),
        }
    }
}
