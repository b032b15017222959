//! Finds the leader. A client listens to every member, and a new leader announces itself. So a call that hangs on a
//! leader that is paused or cut off moves on at once, without a timeout of its own.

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

/// Pause before a member is asked again that does not answer.
const PAUSE: Duration = Duration::from_millis(200);

type Report = Result<(Description, Connection), Status>;

/// The last word from each address.
#[derive(Default)]
pub(super) struct Reports {
    by_address: BTreeMap<String, Report>,
    num_asked: usize,
}

/// A member that says that it leads.
pub(super) struct Leader {
    pub(super) address: String,
    pub(super) connection: Connection,
    pub(super) quorum: u64,
    pub(super) term: u64,
    pub(super) num_requests: u64,
}

impl Reports {
    /// The one with the latest term; at its own address if it answers there, since another may be a load balancer's.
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

    /// Whether all refuse this client, so that waiting cannot help.
    pub(super) fn all_refuse(&self) -> bool {
        let failures = self.by_address.values().filter_map(|report| report.as_ref().err());
        self.num_asked > 0
            && failures.filter(|status| status.code() == Code::Unauthenticated).count()
                == self.num_asked
    }

    /// Why there is no leader to ask.
    pub(super) fn error(&self) -> CoordinationError {
        let reasons = self.by_address.iter().map(|(address, report)| match report {
            Ok((said, _)) if said.waits_for.is_empty() => format!("; {address} is up"),
            Ok((said, _)) => format!("; {address} waits for {}", said.waits_for),
            Err(status) => format!("; {address}: {}", reason(status)),
        });
        let reasons: String = reasons.collect();
        match self.all_refuse() {
            true => CoordinationError::Broken(format!("the quorum refuses us{reasons}")),
            false => {
                CoordinationError::Unavailable(format!("no leader of the quorum answers{reasons}"))
            }
        }
    }
}

/// Listens to the endpoints and to the members that they name. Only a leader's word drops a member.
pub(super) async fn run(config: ClientConfig, reports: watch::Sender<Reports>) {
    let (sender, mut news) = mpsc::channel(1); // this task never keeps a listener waiting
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
