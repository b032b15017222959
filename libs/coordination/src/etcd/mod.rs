//! The etcd back end. The main type is [`EtcdStore`]. Every call has a timeout, and every key is
//! namespaced.

mod call;
mod history;
mod read;
mod upkeep;
mod watch;
mod write;

use crate::{
    CasOutcome, Coordination, CoordinationError, Entry, LeaseId, Listing, Revision, Usage, Watch,
    Write,
};
use async_trait::async_trait;
use etcd_client::{Certificate, Client, ConnectOptions, Error, Identity, LeaseClient, TlsOptions};
use std::{fmt, time::Duration};

/// Maximum size of a message from etcd, in bytes.
const MAX_MESSAGE_BYTES: usize = 64 << 20;

/// The shortest lease that etcd grants with its default heartbeat and election timeouts.
const MIN_LEASE_SECONDS: u64 = 2;

/// Connection settings and timeouts for etcd.
///
/// Keep `connect_timeout < request_timeout`, so that a request can try the next endpoint after
/// failing to connect. A watch detects a dead connection within `keep_alive + keep_alive_timeout`.
#[derive(Debug, Clone)]
pub struct EtcdConfig {
    /// The URL of each member, as `http://host:port` or `https://host:port`.
    pub endpoints: Vec<String>,
    /// TLS settings for `https` endpoints.
    pub tls: EtcdTls,
    /// Prefix for every key. Usually ends with `/`.
    pub namespace: String,
    /// User name and password, if etcd requires authentication.
    pub user: Option<(String, String)>,
    /// Calls that take longer fail with [`CoordinationError::Unavailable`].
    pub request_timeout: Duration,
    /// Timeout for one connection attempt.
    pub connect_timeout: Duration,
    /// Interval between pings on an active connection. etcd disconnects clients that ping more
    /// often than every 5 s.
    pub keep_alive: Duration,
    /// How long to wait for a ping response.
    pub keep_alive_timeout: Duration,
}

/// Trusted CAs and the client identity, in PEM format.
#[derive(Clone, Default)]
pub struct EtcdTls {
    /// CA certificates, or `None` to use the system's.
    pub authorities: Option<String>,
    /// The client certificate and key, if etcd requires them.
    pub identity: Option<(String, String)>,
}

impl fmt::Debug for EtcdTls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EtcdTls").finish_non_exhaustive()
    }
}

impl EtcdTls {
    fn options(&self) -> TlsOptions {
        let options = match &self.authorities {
            Some(pem) => TlsOptions::new().ca_certificate(Certificate::from_pem(pem)),
            None => TlsOptions::new().with_native_roots(),
        };
        match &self.identity {
            Some((certificate, key)) => options.identity(Identity::from_pem(certificate, key)),
            None => options,
        }
    }
}

impl Default for EtcdConfig {
    fn default() -> Self {
        Self {
            endpoints: vec!["http://127.0.0.1:2379".to_owned()],
            tls: EtcdTls::default(),
            namespace: "ax/".to_owned(),
            user: None,
            request_timeout: Duration::from_secs(3),
            connect_timeout: Duration::from_secs(1),
            keep_alive: Duration::from_secs(6),
            keep_alive_timeout: Duration::from_secs(2),
        }
    }
}

impl EtcdConfig {
    fn options(&self) -> ConnectOptions {
        let mut options = ConnectOptions::new()
            .with_connect_timeout(self.connect_timeout)
            .with_keep_alive(self.keep_alive, self.keep_alive_timeout)
            // etcd treats pings on an idle connection as abuse.
            .with_keep_alive_while_idle(false)
            // Make a member that has no leader close our streams, instead of leaving them open and
            // silent.
            .with_require_leader(true)
            .with_auto_token_refresh(true);
        // The client library rejects TLS options for plaintext endpoints.
        if self.endpoints.iter().any(|endpoint| endpoint.starts_with("https://")) {
            options = options.with_tls(self.tls.options());
        }
        if let Some((user, password)) = &self.user {
            options = options.with_user(user, password);
        }
        options
    }
}

/// A namespace in an etcd cluster. Reconnects automatically.
#[derive(Clone)]
pub struct EtcdStore {
    client: Client,
    namespace: String,
    request_timeout: Duration,
}

impl EtcdStore {
    /// Connects and checks that etcd responds. Fails with [`CoordinationError::Unavailable`] if it
    /// does not respond within `request_timeout`. Retrying is up to the caller.
    pub async fn connect(config: EtcdConfig) -> Result<Self, CoordinationError> {
        let connect = Client::connect(&config.endpoints, Some(config.options()));
        let client = call::bounded(config.request_timeout, async {
            connect.await.map_err(call::into_error)
        });
        let store = Self {
            client: client.await?,
            namespace: config.namespace,
            request_timeout: config.request_timeout,
        };
        store.get("connected").await?; // any key will do
        Ok(store)
    }

    fn key(&self, key: &str) -> String {
        format!("{}{key}", self.namespace)
    }
}

#[async_trait]
impl Coordination for EtcdStore {
    async fn get(&self, key: &str) -> Result<Option<Entry>, CoordinationError> {
        read::get(self, key).await
    }

    async fn list(&self, prefix: &str) -> Result<Listing, CoordinationError> {
        read::list(self, prefix).await
    }

    async fn write(&self, write: Write) -> Result<CasOutcome, CoordinationError> {
        write::write(self, write).await
    }

    async fn grant(&self, ttl: Duration) -> Result<LeaseId, CoordinationError> {
        let seconds = ttl.as_secs() + u64::from(ttl.subsec_nanos() > 0);
        let seconds = i64::try_from(seconds.max(MIN_LEASE_SECONDS)).unwrap_or(i64::MAX);
        let granted = call::once(self.request_timeout, || {
            let mut client = self.client.lease_client();
            async move { client.grant(seconds, None).await }
        });
        Ok(LeaseId(granted.await?.id()))
    }

    /// Opens a new stream for each renewal. A long-lived stream would save one round trip every
    /// third of a TTL, but would need supervision.
    async fn renew(&self, lease: LeaseId) -> Result<Duration, CoordinationError> {
        let renewed = call::idempotent(self.request_timeout, || {
            renew_once(self.client.lease_client(), lease)
        });
        match renewed.await {
            Ok(seconds @ 1..) => Ok(Duration::from_secs(seconds.unsigned_abs())),
            Ok(_) => Err(CoordinationError::LeaseGone(lease)),
            Err(Error::LeaseKeepAliveError(_)) => Err(CoordinationError::LeaseGone(lease)),
            Err(error) => Err(call::into_error(error)),
        }
    }

    async fn revoke(&self, lease: LeaseId) -> Result<(), CoordinationError> {
        let revoked = call::idempotent(self.request_timeout, || {
            let mut client = self.client.lease_client();
            async move { client.revoke(lease.0).await }
        });
        match revoked.await {
            Err(error) if !call::is_lease_not_found(&error) => Err(call::into_error(error)),
            _ => Ok(()),
        }
    }

    async fn watch(
        &self,
        prefix: &str,
        from: Revision,
    ) -> Result<Box<dyn Watch>, CoordinationError> {
        Ok(Box::new(watch::EtcdWatch::new(self, prefix, from)))
    }

    async fn usage(&self) -> Result<Option<Usage>, CoordinationError> {
        upkeep::usage(self).await.map(Some)
    }

    async fn compact(&self, revision: Revision) -> Result<(), CoordinationError> {
        upkeep::compact(self, revision).await
    }
}

/// Renews a lease once, and returns the seconds remaining.
async fn renew_once(mut client: LeaseClient, lease: LeaseId) -> Result<i64, Error> {
    let (mut keeper, mut answers) = client.keep_alive(lease.0).await?;
    // The client library discards the first response, so send another request to get the remaining
    // time.
    keeper.keep_alive().await?;
    let answer = answers.message().await?;
    let ended = || Error::WatchError("the stream ended".to_owned());
    Ok(answer.ok_or_else(ended)?.ttl())
}
