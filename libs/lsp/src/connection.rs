//! The connection to the server, with a circuit breaker.
//!
//! Editors wait for all their language servers before they show a result. If each request waited
//! for an unreachable server, `ax` would slow down the editor's own language server too.

use crate::{LspArgs, protocol::outbox::Outbox};
use ax_api::endpoints::GET_CALLER;
use ax_client::{ApiError, Client};
use ax_common::Backoff;
use ax_model::Code;
use parking_lot::Mutex;
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

const PROBE_BACKOFF: Backoff = Backoff::new(Duration::from_millis(250), Duration::from_secs(5));

/// Provides the HTTP client, and reports failures to the user.
pub struct Connection {
    server: String,
    timeout: Duration,
    /// Created on first use, because loading certificates takes time.
    client: Mutex<Option<Arc<Client>>>,
    is_down: AtomicBool,
    outbox: Arc<Outbox>,
}

impl Connection {
    /// Creates a connection. It does not contact the server.
    pub fn new(args: &LspArgs, outbox: Arc<Outbox>) -> Self {
        Self {
            server: args.server.server.clone(),
            timeout: args.timeout,
            client: Mutex::default(),
            is_down: AtomicBool::default(),
            outbox,
        }
    }

    /// Checks whether the server is known to be unreachable.
    pub fn is_down(&self) -> bool {
        self.is_down.load(Ordering::Relaxed)
    }

    /// Returns the HTTP client.
    pub fn client(&self) -> Result<Arc<Client>, ApiError> {
        let mut client = self.client.lock();
        Ok(match &*client {
            Some(existing) => existing.clone(),
            None => client.insert(Client::with_timeout(&self.server, self.timeout)?.into()).clone(),
        })
    }

    /// Shows an error once per outage, or once per session if the server is reachable.
    pub fn report(self: &Arc<Self>, error: &ApiError) {
        let text = error.to_string();
        if is_outage(error) {
            if !self.is_down.swap(true, Ordering::Relaxed) {
                self.outbox.warn(&text);
                tokio::spawn(self.clone().wait_for_recovery());
            }
            return;
        }
        if error.is(Code::TokenNeeded) {
            // The next client reads the saved key again, so `ax login` needs no restart.
            *self.client.lock() = None;
        }
        let cause = if let ApiError::Refused(refusal) = error { &refusal.code } else { &text };
        self.outbox.warn_once(cause, &text);
    }

    async fn wait_for_recovery(self: Arc<Self>) {
        let mut backoff = PROBE_BACKOFF;
        while let Ok(client) = self.client() {
            tokio::time::sleep(backoff.next_delay()).await;
            if !client.call(GET_CALLER, []).send().await.is_err_and(|error| is_outage(&error)) {
                break;
            }
        }
        self.is_down.store(false, Ordering::Relaxed);
    }
}

fn is_outage(error: &ApiError) -> bool {
    matches!(error, ApiError::Unreachable { .. } | ApiError::ReadTimeout { .. })
}
