//! A proxy in front of an HTTP server that harms the answers to chosen requests. The requests always reach the
//! server, so that what they ask for happens.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::Context as _;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;

use crate::free_port;

const CHUNK_BYTES: usize = 64 << 10;

/// What becomes of an answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Harm {
    /// It is delayed by this time.
    Late(Duration),
    /// It is dropped, and the connection ends.
    Lost,
}

/// Which answers are harmed: the next `times` to requests that contain `request`.
#[derive(Debug)]
struct Rule {
    request: &'static str,
    times: u32,
    harm: Harm,
}

/// A proxy from a loopback port of its own to one server; it ends when dropped.
#[derive(Debug)]
pub struct AnswerProxy {
    address: SocketAddr,
    rules: Arc<Mutex<Vec<Rule>>>,
    accepting: JoinHandle<()>,
}

impl AnswerProxy {
    /// Listens on a free port and passes everything on to `target`, as in `127.0.0.1:9000`.
    pub async fn start(target: impl Into<String>) -> anyhow::Result<Self> {
        let target = target.into();
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, free_port()?));
        let listener = TcpListener::bind(address).await.context("bind the proxy's port")?;
        let rules = Arc::<Mutex<Vec<Rule>>>::default();
        let shared = rules.clone();
        let accepting = tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(serve(client, target.clone(), shared.clone()));
            }
        });
        Ok(Self { address, rules, accepting })
    }

    /// Where clients connect to.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Harms the answers to the next `times` requests that contain `request`, as in `POST /`.
    pub fn harm(&self, request: &'static str, times: u32, harm: Harm) {
        lock(&self.rules).push(Rule { request, times, harm });
    }

    /// Harms no more answers, and returns how many were left.
    pub fn heal(&self) -> u32 {
        lock(&self.rules).drain(..).map(|rule| rule.times).sum()
    }

    /// How many answers are still to be harmed.
    pub fn left(&self) -> u32 {
        lock(&self.rules).iter().map(|rule| rule.times).sum()
    }
}

impl Drop for AnswerProxy {
    fn drop(&mut self) {
        self.accepting.abort();
    }
}

/// Serves one connection, until either side, an error or a lost answer ends it.
async fn serve(mut client: TcpStream, target: String, rules: Arc<Mutex<Vec<Rule>>>) -> Option<()> {
    let mut server = TcpStream::connect(target).await.ok()?;
    // Or small messages would wait 40 ms for one another.
    client.set_nodelay(true).and(server.set_nodelay(true)).ok()?;
    let (mut request, mut answer) = (vec![0; CHUNK_BYTES], vec![0; CHUNK_BYTES]);
    let mut harm = None;
    loop {
        tokio::select! {
            num_bytes = client.read(&mut request) => {
                let bytes = &request[..num_bytes.ok().filter(|n| *n > 0)?];
                harm = harm.or_else(|| take(&rules, bytes));
                server.write_all(bytes).await.ok()?;
            }
            num_bytes = server.read(&mut answer) => {
                let bytes = &answer[..num_bytes.ok().filter(|n| *n > 0)?];
                match harm.take() {
                    Some(Harm::Lost) => return None,
                    // tidy: sleep: being late is what it is for
                    Some(Harm::Late(delay)) => tokio::time::sleep(delay).await,
                    None => {}
                }
                client.write_all(bytes).await.ok()?;
            }
        }
    }
}

/// The harm for the request that begins with `bytes`.
fn take(rules: &Mutex<Vec<Rule>>, bytes: &[u8]) -> Option<Harm> {
    let mut rules = lock(rules);
    let says = |text: &str| bytes.windows(text.len()).any(|window| window == text.as_bytes());
    let rule = rules.iter_mut().find(|rule| rule.times > 0 && says(rule.request))?;
    rule.times -= 1;
    Some(rule.harm)
}

fn lock(rules: &Mutex<Vec<Rule>>) -> std::sync::MutexGuard<'_, Vec<Rule>> {
    rules.lock().unwrap_or_else(PoisonError::into_inner)
}
