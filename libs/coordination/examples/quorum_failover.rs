//! Measures how long a quorum takes to serve again: `make bench-quorum FAULTS=200`.
//!
//! Three members run as processes on this machine, with mutual TLS and the default timeouts. In turn the leader is
//! killed, paused, and cut off from members and clients. The time runs from just before the fault until a client that
//! was connected has a new write acknowledged. Another writer and a watch run throughout; in the end each acknowledged
//! write must have happened, and have been seen, exactly once.

#![allow(clippy::print_stdout)] // the table is what it is for

use anyhow::{Context as _, Result, ensure};
use ax_coordination::{
    CasOutcome, Coordination, Expect, Revision,
    embedded::quorum::{Access, ClientConfig, Member, MemberConfig, QuorumClient},
};
use ax_harness::{Authority, Fault, Process, Proxy, Spec, eventually, free_port};
use ax_tls::{COORDINATOR_NAME, CertificateFiles, PeerCertificates, Port};
use std::{
    collections::BTreeMap,
    path::Path,
    time::{Duration, Instant},
};
use tokio::{
    net::TcpListener,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

const KINDS: [&str; 3] = ["kill", "pause", "partition"];
const NUM_MEMBERS: usize = 3;
const LONG: Duration = Duration::from_secs(60);
/// Time between two faults. Elections that follow one another more closely lengthen the timeouts.
const CALM: Duration = Duration::from_millis(1_200);

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    match std::env::args().skip(1).collect::<Vec<_>>().as_slice() {
        [] => measure(200).await,
        [num_faults] => measure(num_faults.parse().context("the number of faults")?).await,
        [folder, address, routes @ ..] => member(Path::new(folder), address, routes).await,
    }
}

async fn measure(num_faults: usize) -> Result<()> {
    let authority = Authority::new()?;
    let certificate = authority.sign("node", &[COORDINATOR_NAME])?.certificate;
    let mut quorum = Quorum::start(certificate.parent().context("a folder")?).await?;
    let stop = CancellationToken::new();
    let writer = tokio::spawn(write_until(quorum.client.clone(), stop.clone()));
    let watcher = tokio::spawn(watch_to_end(quorum.client.clone()));
    let mut times: BTreeMap<&str, Vec<Duration>> = BTreeMap::new();
    for kind in KINDS.into_iter().cycle().take(num_faults) {
        let time = quorum.fail_over(kind).await?;
        times.entry(kind).or_default().push(time);
        times.entry("all").or_default().push(time);
    }
    stop.cancel();
    let num_writes = writer.await?? + num_faults as u64 + 1;
    quorum.client.put("end", "".into(), Expect::Absent, None).await?;
    let num_seen = timeout(LONG, watcher).await???;
    ensure!(num_seen == num_writes, "{num_writes} writes, and {num_seen} changes");
    println!("| fault | number | median | p99 | longest |\n|---|---|---|---|---|");
    for (kind, mut times) in times {
        times.sort();
        let at = |percent: usize| times[(times.len() * percent).div_ceil(100) - 1].as_millis();
        println!("| {kind} | {} | {} ms | {} ms | {} ms |", times.len(), at(50), at(99), at(100));
    }
    println!(
        "{num_writes} writes, each applied and watched once; {} terms",
        quorum.client.status().await.term
    );
    Ok(())
}

struct Quorum {
    addresses: Vec<String>,
    processes: Vec<Process>,
    /// By who connects to whom. The client comes after the members.
    proxies: Vec<([usize; 2], Proxy)>,
    client: QuorumClient,
}

impl Quorum {
    async fn start(folder: &Path) -> Result<Self> {
        let addresses = (0..NUM_MEMBERS).map(|_| Ok(format!("127.0.0.1:{}", free_port()?)));
        let addresses: Vec<String> = addresses.collect::<Result<_>>()?;
        let (mut processes, mut proxies, mut routes) = (Vec::new(), Vec::new(), Vec::new());
        for from in 0..=NUM_MEMBERS {
            routes.clear();
            for (to, address) in addresses.iter().enumerate() {
                let proxy = Proxy::start(address).await?;
                routes.push(format!("{address}={}", proxy.address()));
                proxies.push(([from, to], proxy));
            }
            if let Some(address) = addresses.get(from) {
                let spec = Spec::new("member", std::env::current_exe()?);
                processes.push(Process::spawn(spec.arg(folder).arg(address).args(&routes))?);
            }
        }
        let config = ClientConfig {
            endpoints: addresses.clone(),
            access: access(folder, &routes)?,
            timeout: LONG,
        };
        Ok(Self { addresses, processes, proxies, client: QuorumClient::connect(config).await? })
    }

    async fn fail_over(&mut self, kind: &str) -> Result<Duration> {
        self.leader().await?;
        sleep(CALM).await;
        let leader = self.leader().await?;
        let began = Instant::now();
        match kind {
            "kill" => self.processes[leader].kill9()?,
            "pause" => self.processes[leader].pause()?,
            _ => self.set(leader, Fault::Blackhole),
        }
        self.client.put("probe", "".into(), Expect::Any, None).await?;
        let time = began.elapsed();
        match kind {
            "kill" => self.processes[leader].start()?,
            "pause" => self.processes[leader].resume()?,
            _ => self.set(leader, Fault::None),
        }
        Ok(time)
    }

    fn set(&self, member: usize, fault: Fault) {
        let around = self.proxies.iter().filter(|(ends, _)| ends.contains(&member));
        around.for_each(|(_, proxy)| proxy.set(fault));
    }

    async fn leader(&self) -> Result<usize> {
        eventually(LONG, "all members are well", async || {
            let status = self.client.status().await;
            ensure!(status.is_healthy(), "{status:?}");
            let leader = status.leader().context("a leader")?;
            self.addresses
                .iter()
                .position(|address| *address == leader.address)
                .context("one of ours")
        })
        .await
    }
}

/// A chain of conditional writes: one that is lost, or answered wrongly when repeated, breaks it.
async fn write_until(client: QuorumClient, stop: CancellationToken) -> Result<u64> {
    let (mut num_writes, mut at) = (0, Revision(0));
    while !stop.is_cancelled() {
        match client.put("chain", "".into(), Expect::At(at), None).await? {
            CasOutcome::Done(next) => (num_writes, at) = (num_writes + 1, next),
            conflict => anyhow::bail!("after {at:?}: {conflict:?}"),
        }
        sleep(Duration::from_millis(50)).await;
    }
    Ok(num_writes)
}

async fn watch_to_end(client: QuorumClient) -> Result<u64> {
    let (mut watch, mut num_seen) = (client.watch("", Revision(1)).await?, 0);
    loop {
        for event in watch.next().await? {
            num_seen += 1;
            ensure!(event.revision() == Revision(num_seen), "change {num_seen} is {event:?}");
            if event.key() == "end" {
                return Ok(num_seen);
            }
        }
    }
}

async fn member(folder: &Path, address: &str, routes: &[String]) -> Result<()> {
    let access = access(folder, routes)?;
    let endpoints = access.routes.keys().cloned().collect();
    let config = MemberConfig::new(
        folder.join(address),
        address.to_owned(),
        endpoints,
        MemberConfig::ELECTION_TIMEOUT,
    );
    let member =
        Member::start(MemberConfig { access, ..config }, TcpListener::bind(address).await?).await?;
    Err(member.ended().await.into())
}

fn access(folder: &Path, routes: &[String]) -> Result<Access> {
    let files =
        CertificateFiles { certificate: folder.join("node.pem"), key: folder.join("node.key") };
    let certificates =
        Some(PeerCertificates::open_for(Port::Quorum, folder.join("ca.pem"), files)?);
    let routes = routes.iter().filter_map(|route| route.split_once('='));
    let routes = routes.map(|(address, proxy)| (address.to_owned(), proxy.to_owned())).collect();
    Ok(Access { certificates, routes, ..Access::default() })
}
