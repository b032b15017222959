//! Leader discovery. A client subscribes to every member's status, and a new leader announces
//! itself. A call that is stuck on a paused or partitioned leader therefore fails over immediately,
//! without needing its own timeout.

use super::ClientConfig;
use crate::{
    CoordinationError,
    embedded::quorum::{
        Access,
        access::{Connection, next, reason},
        proto::Description,
    },
};
use std::{
    collections::{BTreeMap, BTreeSet},
    convert::Infallible,
    time::Duration,
};
use tokio::{
    sync::{mpsc, watch},
    time::sleep,
};
use tokio_util::task::AbortOnDropHandle;
use tonic::{Code, Status};

/// Delay before reconnecting to an unresponsive member.
const PAUSE: Duration = Duration::from_millis(200);

type Report = Result<(Description, Connection), Status>;

/// The latest report from each address.
#[derive(Default)]
pub(super) struct Reports {
    by_address: BTreeMap<String, Report>,
    num_asked: usize,
}

/// A member that reports itself as leader.
pub(super) struct Leader {
    pub(super) address: String,
    pub(super) connection: Connection,
    pub(super) quorum: u64,
    pub(super) term: u64,
    pub(super) num_requests: u64,
}

impl Reports {
    /// Returns the leader with the highest term. Prefers its advertised address, because any other
    /// may be a load balancer.
    pub(super) fn leader(&self) -> Option<Leader> {
        let answers = self
            .by_address
            .iter()
            .filter_map(|(address, report)| Some((address, report.as_ref().ok()?)));
        let leaders = answers.filter(|(_, (said, _))| said.serves);
        let (address, (said, connection)) =
            leaders.max_by_key(|(address, (said, _))| (said.term, said.address == **address))?;
        let Description { quorum, term, num_requests, .. } = *said;
        Some(Leader {
            address: address.clone(),
            connection: connection.clone(),
            quorum,
            term,
            num_requests,
        })
    }

    /// Checks whether every address rejects this client's credentials, so that waiting is
    /// pointless.
    pub(super) fn all_refuse(&self) -> bool {
        let failures = self.by_address.values().filter_map(|report| report.as_ref().err());
        self.num_asked > 0
            && failures.filter(|status| status.code() == Code::Unauthenticated).count()
                == self.num_asked
    }

    /// Returns an error that explains why no leader is available.
    pub(super) fn error(&self) -> CoordinationError {
        let reasons = self.by_address.iter().map(|(address, report)| match report {
            Ok((said, _)) if said.waits_for.is_empty() => format!("; {address} is up"),
            Ok((said, _)) => format!("; {address} is waiting for {}", said.waits_for),
            Err(status) => format!("; {address}: {}", reason(status)),
        });
        let reasons: String = reasons.collect();
        match self.all_refuse() {
            true => CoordinationError::Broken(format!("the quorum rejected this client{reasons}")),
            false => {
                CoordinationError::Unavailable(format!("no quorum leader is responding{reasons}"))
            }
        }
    }
}

/// Subscribes to the endpoints and the members that they list. Only a leader's report can remove a
/// member from that set.
pub(super) async fn run(config: ClientConfig, reports: watch::Sender<Reports>) {
    let (sender, mut news) = mpsc::channel(1); // this task never blocks a listener for long
    let mut wanted: BTreeSet<String> = config.endpoints.iter().cloned().collect();
    let mut listeners = BTreeMap::new();
    loop {
        listeners.retain(|address, _| wanted.contains(address));
        for address in &wanted {
            let listen = || listen(config.access.clone(), address.clone(), sender.clone());
            listeners
                .entry(address.clone())
                .or_insert_with(|| AbortOnDropHandle::new(tokio::spawn(listen())));
        }
        let Some((address, report)) = news.recv().await else { return };
        if let Ok((said, _)) = &report
            && reports.borrow().leader().is_none_or(|known| said.serves && said.term >= known.term)
        {
            if said.serves {
                wanted = config.endpoints.iter().cloned().collect();
            }
            wanted.extend(said.members.iter().map(|member| member.address.clone()));
        }
        reports.send_modify(|reports| {
            reports.by_address.insert(address, report);
            reports.by_address.retain(|address, _| wanted.contains(address));
            reports.num_asked = wanted.len();
        });
    }
}

async fn listen(access: Access, address: String, news: mpsc::Sender<(String, Report)>) {
    loop {
        let Err(status) = listen_once(&access, &address, &news).await;
        let _ = news.send((address.clone(), Err(status))).await;
        sleep(PAUSE).await;
    }
}

async fn listen_once(
    access: &Access,
    address: &str,
    news: &mpsc::Sender<(String, Report)>,
) -> Result<Infallible, Status> {
    let connection = access.connect(address)?;
    let mut descriptions = access.descriptions(connection.clone()).await?;
    loop {
        let said = next(&mut descriptions).await?;
        let _ = news.send((address.to_owned(), Ok((said, connection.clone())))).await;
    }
}
