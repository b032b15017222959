//! Authentication for query nodes: OpenID Connect and proxy sign-in, sessions, API keys, access
//! tokens for MCP, linked code host accounts, rate limits and the audit log.
//!
//! The entry point is `Gate`, which turns the credentials of a request into a `Caller` with a scope
//! and a set of readable repositories.
//!
//! This crate defines no routes and runs no searches. It leaves the following to other crates:
//!
//! - `ax-access` evaluates grants and defines the key format.
//! - `ax-cluster` stores and watches the records of users, sessions, keys and grants.
//! - `ax-hosts` lists the repositories that a code host account can read.
//! - `libs/http-api` and `libs/web` provide the middleware, routes and pages that call `Gate`.
//! - `libs/search` restricts searches to the caller's readable repositories.
//!
//! See `docs/guides/sign-in.md` for the user documentation.

mod account_sync;
mod accounts;
mod admin_token;
mod admission;
mod audit;
mod authenticate;
mod caller;
mod claims;
mod config_error;
mod cookies;
mod jwt;
mod key_cache;
mod keys;
mod large_accounts;
mod mcp;
mod model_audit;
mod oauth;
mod oidc;
mod owners;
mod people;
mod permissions;
mod proxy;
mod rate;
mod settings;

pub use admin_token::{AdminToken, bearer_token};
pub use proxy::ProxySection;
pub use settings::{AccessSection, AccessSettings, CodeHostSection, OidcSection};

pub use audit::{AuditEntry, AuditLog, Audited};
pub(crate) use ax_search::encryption::Encryptor;
pub use caller::{Caller, Credential};
pub use oauth::Flow;
pub use rate::Rates;

use ax_cluster::{Cluster, Record, Stored, access::AccessWatch, standby::StandbyWatch};
use ax_model::{Code, CodedError};
use ax_search::cluster_view::ClusterView;
use reqwest::{Certificate, Url};
use std::{collections::BTreeMap, sync::Arc, time::Duration};

/// Maximum interval between the heartbeats that confirm that the access records are up to date.
const MAX_PULSE: Duration = Duration::from_secs(30);

/// A node's authentication service, which tracks users, sessions, keys and permissions.
pub struct Gate {
    settings: AccessSettings,
    /// The parsed `access.url`.
    url: Option<Url>,
    admin_token: AdminToken,
    sealer: Encryptor,
    /// The access records. `None` if there is no admin token or no coordination store.
    records: Option<Records>,
    permissions: permissions::Permissions,
    proxy: Option<proxy::Proxy>,
    provider: Option<oidc::Provider>,
    code_hosts: BTreeMap<String, accounts::CodeHost>,
    large_accounts: large_accounts::LargeAccounts,
    /// Recently started background writes, so that a burst of requests causes only one write.
    begun: quick_cache::sync::Cache<blake3::Hash, ()>,
    /// Whether this cluster is a standby region, whose permissions are a copy.
    pub standby: StandbyWatch,
    /// The rate limiters.
    pub rates: rate::Rates,
    /// The audit log.
    pub audit: audit::AuditLog,
}

struct Records {
    cluster: Cluster,
    watch: AccessWatch,
}

impl Gate {
    /// Validates the settings and starts watching the access records. Does not contact the identity
    /// provider.
    pub fn new(
        settings: &AccessSettings,
        admin_token: AdminToken,
        backends: Option<(&ClusterView, &ax_store::Store)>,
    ) -> Result<Arc<Self>, CodedError> {
        settings.check()?;
        let view = backends.map(|(view, _)| view);
        let backends = backends.map(|(view, store)| (store.clone(), view.members.clone()));
        let standby = view.map(|view| view.standby.clone()).unwrap_or_default();
        let (access, view) = (&settings.access, view.filter(|_| admin_token.is_set()));
        if settings.is_required() && view.is_none() {
            return Err(config_error::bad(
                "cluster.admin_token",
                "sign-in requires both an admin token and a coordination store",
            ));
        }
        let pulse = MAX_PULSE.min(Duration::from_secs(access.max_age_seconds.into()) / 4);
        let records = view.map(|ClusterView { cluster, .. }| Records {
            cluster: cluster.clone(),
            watch: AccessWatch::follow(cluster, Some(pulse)),
        });
        let (url, authorities) = (settings::secure_url(&access.url), authorities(&access.ca_file)?);
        let base = url.as_ref().map_or("", |url| url.as_str().trim_end_matches('/'));
        let code_host = |(name, section): (&String, _)| {
            Ok((name.clone(), accounts::CodeHost::new(name, section, base, &authorities)?))
        };
        Ok(Arc::new(Self {
            sealer: Encryptor::new(admin_token.derive("sealed")),
            permissions: permissions::Permissions::new(
                settings,
                view.filter(|_| settings.is_required()),
            )?,
            proxy: proxy::Proxy::new(&settings.proxy)?,
            provider: oidc::Provider::new(&settings.oidc, base, &authorities)?,
            code_hosts: settings
                .code_hosts
                .iter()
                .map(code_host)
                .collect::<Result<_, CodedError>>()?,
            large_accounts: large_accounts::LargeAccounts::new(backends),
            begun: quick_cache::sync::Cache::new(10_000),
            rates: rate::Rates::new(if settings.is_required() {
                access.requests_per_minute
            } else {
                0
            }),
            audit: audit::AuditLog::open(&access.audit_log, admin_token.is_set())?,
            settings: settings.clone(),
            url,
            admin_token,
            records,
            standby,
        }))
    }

    /// Checks whether every caller must authenticate.
    pub fn is_required(&self) -> bool {
        self.settings.is_required()
    }

    /// Returns the public URL of `path`, based on `access.url`.
    pub fn address(&self, path: &str) -> String {
        format!("{}{path}", self.url.as_ref().map_or("", |url| url.as_str().trim_end_matches('/')))
    }

    /// Returns the path of `access.url` without a final slash, such as `/code`. It is empty unless
    /// the server is below a sub-path.
    pub fn base_path(&self) -> &str {
        self.url.as_ref().map_or("", |url| url.path().trim_end_matches('/'))
    }

    /// Checks whether the public URL uses HTTPS.
    pub fn is_secure(&self) -> bool {
        self.url.as_ref().is_some_and(|url| url.scheme() == "https")
    }

    /// Returns the token that a root sends to leaves, so that they trust the permissions that it
    /// forwards. Returns `None` if there is no admin token.
    pub fn peer_token(&self) -> Option<String> {
        self.admin_token
            .is_set()
            .then(|| blake3::Hash::from(self.admin_token.derive("leaves")).to_string())
    }

    /// Checks that a call to a leaf has the peer token. Always succeeds if sign-in is disabled.
    pub fn check_peer(&self, shown: &[u8]) -> Result<(), CodedError> {
        let is_ours = || {
            blake3::Hash::from_hex(shown)
                .is_ok_and(|hash| hash == self.admin_token.derive("leaves"))
        };
        if !self.is_required() || is_ours() {
            return Ok(());
        }
        metrics::counter!("ax_query_peers_refused_total").increment(1);
        Err(CodedError::new(
            Code::TokenNeeded,
            "a leaf accepts requests only from query nodes with the same `cluster.admin_token`",
        ))
    }

    /// Returns the grants declared in the configuration.
    pub fn declared_grants(&self) -> &BTreeMap<String, ax_proto::access::Grant> {
        &self.settings.grants
    }

    /// Returns the live copy of the access records, or `None` if there is no admin token or no
    /// coordination store.
    pub fn watch(&self) -> Option<&AccessWatch> {
        self.records.as_ref().map(|records| &records.watch)
    }

    /// Updates a record, and waits until the change is visible to requests on this node.
    pub async fn update<R: Record>(
        &self,
        id: &str,
        change: impl Fn(Option<R>) -> Result<Option<R>, CodedError>,
    ) -> Result<Option<R>, CodedError> {
        let Records { cluster, watch } = self.records()?;
        let Some(Stored { value, revision }) = cluster.update(id, change).await? else {
            return Ok(None);
        };
        watch.catch_up(revision).await;
        Ok(Some(value))
    }

    async fn delete<R: Record>(&self, id: &str) -> Result<(), CodedError> {
        let Records { cluster, watch } = self.records()?;
        // Deleting a missing key does not advance the revision. The current revision may belong to
        // an unrelated record, so the watch might never reach it.
        let Some(_) = cluster.get::<R>(id).await? else { return Ok(()) };
        if let ax_cluster::PutOutcome::Done(revision) =
            cluster.delete::<R>(id, ax_cluster::access::Expect::Any).await?
        {
            watch.catch_up(revision).await;
        }
        Ok(())
    }

    fn records(&self) -> Result<&Records, CodedError> {
        self.records.as_ref().ok_or_else(|| {
            CodedError::new(
                Code::AccessConflict,
                "access control is disabled because `cluster.admin_token` is not set",
            )
            .hint("see docs/guides/sign-in.md for how to enable it")
        })
    }

    /// Runs `work` in the background, unless work for `what` has already started in this minute.
    fn once_a_minute(
        &self,
        what: &str,
        work: impl Future<Output = Result<(), CodedError>> + Send + 'static,
    ) {
        let key = blake3::hash(format!("{} {what}", ax_model::now_ms() / 60_000).as_bytes());
        let _ = self.begun.get_or_insert_with(&key, || {
            tokio::spawn(async {
                work.await
                    .inspect_err(|fault| tracing::debug!(%fault, "cannot write an access record"))
            });
            Ok::<_, ()>(())
        });
    }
}

fn authorities(file: &str) -> Result<Vec<Certificate>, CodedError> {
    if file.is_empty() {
        return Ok(Vec::new());
    }
    ax_outgoing::read_authorities(file.as_ref())
        .map_err(|error| config_error::bad("access.ca_file", error.to_string()))
}
