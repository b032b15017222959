//! Who gets in, and to what. The `Gate` turns the credentials of a request into a `Caller` with the repositories that
//! it may read; `ax-access` has the rules for that. `docs/access.md` describes it for users.

mod accounts;
mod admin_token;
mod audit;
mod authenticate;
mod caller;
mod cookies;
mod keys;
mod oauth;
mod oidc;
mod people;
mod permissions;
mod proxy;
mod rate;
mod settings;

pub use admin_token::{AdminToken, bearer_token};
pub use settings::{AccessSection, AccessSettings, CodeHostSection, OidcSection, ProxySection};

pub use audit::{AuditEntry, AuditLog, Audited};
pub(crate) use ax_query_node_search::seal::Encryptor;
pub use caller::{Caller, Credential};
pub use oauth::Flow;
pub use rate::Rates;

use ax_cluster::{Cluster, Record, Stored, access::AccessWatch};
use ax_model::{Code, Fault};
use ax_query_node_search::cluster_view::ClusterView;
use reqwest::{Certificate, Url};
use std::{collections::BTreeMap, sync::Arc, time::Duration};

/// Longest time between two proofs that the records are current.
const MAX_PULSE: Duration = Duration::from_secs(30);

/// What a node knows of people, keys and permissions.
pub struct Gate {
    settings: AccessSettings,
    /// `access.url`
    url: Option<Url>,
    admin_token: AdminToken,
    sealer: Encryptor,
    /// `None` without an admin token, or without coordination.
    records: Option<Records>,
    permissions: permissions::Permissions,
    proxy: Option<proxy::Proxy>,
    provider: Option<oidc::Provider>,
    code_hosts: BTreeMap<String, accounts::CodeHost>,
    /// Writes in the background that have begun, so that a burst of requests causes one.
    begun: quick_cache::sync::Cache<blake3::Hash, ()>,
    pub rates: rate::Rates,
    pub audit: audit::AuditLog,
}

struct Records {
    cluster: Cluster,
    watch: AccessWatch,
}

impl Gate {
    /// Begins to follow the records of access. Asks no provider yet.
    pub fn new(
        settings: &AccessSettings,
        admin_token: AdminToken,
        view: Option<&ClusterView>,
    ) -> Result<Arc<Self>, Fault> {
        settings.check()?;
        let (access, view) = (&settings.access, view.filter(|_| admin_token.is_set()));
        if settings.is_required() && view.is_none() {
            return Err(settings::bad("cluster.admin_token", "sign-in needs it, and coordination"));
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
            code_hosts: settings.code_hosts.iter().map(code_host).collect::<Result<_, Fault>>()?,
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
        }))
    }

    /// Whether every caller has to say who it is.
    pub fn is_required(&self) -> bool {
        self.settings.is_required()
    }

    /// The address of a page, as people have it.
    pub fn address(&self, path: &str) -> String {
        format!("{}{path}", self.url.as_ref().map_or("", |url| url.as_str().trim_end_matches('/')))
    }

    /// Whether people reach the pages over TLS.
    pub fn is_secure(&self) -> bool {
        self.url.as_ref().is_some_and(|url| url.scheme() == "https")
    }

    /// What a root shows to leaves, who then believe what it says of its caller.
    pub fn peer_token(&self) -> Option<String> {
        self.admin_token
            .is_set()
            .then(|| blake3::Hash::from(self.admin_token.derive("leaves")).to_string())
    }

    /// Refuses a call to a leaf that is not of a query node.
    pub fn check_peer(&self, shown: &[u8]) -> Result<(), Fault> {
        let is_ours = || {
            blake3::Hash::from_hex(shown).is_ok_and(|it| it == self.admin_token.derive("leaves"))
        };
        if !self.is_required() || is_ours() {
            return Ok(());
        }
        metrics::counter!("ax_query_peers_refused_total").increment(1);
        Err(Fault::new(
            Code::TokenNeeded,
            "a leaf answers only query nodes that have its `cluster.admin_token`",
        ))
    }

    /// The grants of the configuration.
    pub fn declared_grants(&self) -> &BTreeMap<String, ax_proto::access::Grant> {
        &self.settings.grants
    }

    /// The live copy of the records; `None` where there can be none.
    pub fn watch(&self) -> Option<&AccessWatch> {
        self.records.as_ref().map(|it| &it.watch)
    }

    /// Changes a record, and waits until this node's next request would see that.
    pub async fn update<R: Record>(
        &self,
        id: &str,
        change: impl Fn(Option<R>) -> Result<Option<R>, Fault>,
    ) -> Result<Option<R>, Fault> {
        let Records { cluster, watch } = self.records()?;
        let Some(Stored { value, revision }) = cluster.update(id, change).await? else {
            return Ok(None);
        };
        watch.catch_up(revision).await;
        Ok(Some(value))
    }

    async fn delete<R: Record>(&self, id: &str) -> Result<(), Fault> {
        let Records { cluster, watch } = self.records()?;
        // A key that is not there leaves the revision as it is, and that may be of any record.
        let Some(_) = cluster.get::<R>(id).await? else { return Ok(()) };
        if let ax_cluster::PutOutcome::Done(revision) =
            cluster.delete::<R>(id, ax_cluster::access::Expect::Any).await?
        {
            watch.catch_up(revision).await;
        }
        Ok(())
    }

    fn records(&self) -> Result<&Records, Fault> {
        self.records.as_ref().ok_or_else(|| {
            Fault::new(
                Code::AccessConflict,
                "without `cluster.admin_token` everybody may do everything",
            )
            .hint("docs/access.md says how to begin")
        })
    }

    /// Starts work that nobody waits for, unless that was done for `what` within this minute.
    fn once_a_minute(
        &self,
        what: &str,
        work: impl Future<Output = Result<(), Fault>> + Send + 'static,
    ) {
        let key = blake3::hash(format!("{} {what}", ax_model::now_ms() / 60_000).as_bytes());
        let _ = self.begun.get_or_insert_with(&key, || {
            tokio::spawn(async {
                work.await.inspect_err(|fault| tracing::debug!(%fault, "a record is not written"))
            });
            Ok::<_, ()>(())
        });
    }
}

fn authorities(file: &str) -> Result<Vec<Certificate>, Fault> {
    if file.is_empty() {
        return Ok(Vec::new());
    }
    let bad = |why: String| settings::bad("access.ca_file", format!("{file}: {why}"));
    let bytes = std::fs::read(file).map_err(|error| bad(error.to_string()))?;
    let text = ax_model::decode_saved_text(bytes).map_err(|error| bad(error.to_string()))?;
    let all = Certificate::from_pem_bundle(text.as_bytes()).ok().filter(|all| !all.is_empty());
    all.ok_or_else(|| bad("it has no certificate in PEM".to_owned()))
}
