//! Connects to a remote and fetches its branches and objects into the mirror.

use super::{
    Access, credentials,
    guard::FetchGuard,
    https,
    idle_timeout::IdleTimeout,
    ssh::{self, Stderr},
    unpack::unpack,
};
use gix::{
    ObjectId,
    bstr::ByteSlice,
    protocol::{
        handshake::Ref,
        transport::{
            Protocol,
            client::{
                blocking_io::Transport,
                git::{ConnectMode, blocking_io::Connection},
            },
        },
    },
    remote::{
        Direction,
        fetch::{Status, Tags},
    },
    url::Scheme,
};
use parking_lot::Mutex;
use std::{
    io,
    net::{TcpStream, ToSocketAddrs},
    sync::{Arc, atomic::AtomicBool},
    time::Duration,
};

/// Connection timeout for `git://` servers.
const CONNECT_WITHIN: Duration = Duration::from_secs(20);
/// Default port of the git protocol.
const GIT_PORT: u16 = 9418;

/// Maximum number of consecutive redirects to follow.
const MAX_MOVES: u32 = 5;

/// Options for a fetch: any extra commit to request, and where the URL came from.
#[derive(Debug, Clone, Copy, Default)]
pub struct Wanted {
    /// An extra commit to fetch, which may not be on any branch.
    pub commit: Option<ObjectId>,
    /// Whether the URL is on a different server from the registration, as a submodule's can be.
    /// Headers that git configures for all servers are not sent to such URLs.
    pub is_foreign: bool,
    /// Whether the URL is the registered source itself.
    pub is_registered: bool,
}

/// The result of a fetch.
pub enum Received {
    /// The refs advertised by the remote. Their objects are now in the mirror.
    Refs {
        refs: Vec<Ref>,
        /// Whether any objects were downloaded.
        has_received: bool,
    },
    /// Nothing was fetched, because the remote uses this hash algorithm and the mirror does not.
    OtherNames(gix::hash::Kind),
    /// Nothing was fetched, because the code host did not confirm the registration. Contains the
    /// reason.
    Held(String),
    /// Nothing was fetched, because the server limits requests. Contains its `Retry-After` value.
    Limited(Option<String>),
}

/// A failed fetch.
pub struct Failure {
    /// Description of the failure.
    pub reason: String,
    /// Whether the server rejected the credentials, or required some when none were sent.
    pub is_refusal: bool,
    /// New URL of the repository, if the transport did not follow a redirect.
    moved_to: Option<Box<gix::Url>>,
}

impl From<gix::Error> for Failure {
    fn from(error: gix::Error) -> Self {
        let is_refusal = error.is_unauthenticated() || error.is_permission_denied();
        Self { reason: crate::error::explain(&error), is_refusal, moved_to: None }
    }
}

/// Fetches all branches of `url` into `repo`, and the tags of a registered source.
pub fn receive(
    repo: &gix::Repository,
    url: &gix::Url,
    access: &Access,
    wanted: Wanted,
    stop: &Arc<AtomicBool>,
) -> Result<Received, Failure> {
    let (mut url, mut wanted) = (url.clone(), wanted);
    for _ in 0..MAX_MOVES {
        let mut received = receive_from(repo, &url, access, wanted, stop);
        let moved = received.as_mut().err().and_then(|failure| failure.moved_to.take());
        let Some(mut moved) = moved else { return received };
        match credentials::is_same_server(&moved, &url) {
            true => {
                moved.set_user(url.user().map(str::to_owned));
                moved.set_password(url.password().map(str::to_owned));
            }
            false => wanted.is_foreign = true,
        }
        url = *moved;
    }
    Err(Failure { reason: "too many redirects".to_owned(), is_refusal: false, moved_to: None })
}

/// Fetches from a single URL.
fn receive_from(
    repo: &gix::Repository,
    url: &gix::Url,
    access: &Access,
    wanted: Wanted,
    stop: &Arc<AtomicBool>,
) -> Result<Received, Failure> {
    let mut url = url.clone();
    let account = match (credentials::take_from(&mut url), &access.connection) {
        (None, Some(connection)) => connection.get(&url).map_err(|reason| Failure {
            reason,
            is_refusal: true,
            moved_to: None,
        })?,
        (own, _) => own,
    };
    // Searches and history accept any tag as a revision, but not the tags of a submodule.
    let tags = wanted.is_registered.then_some("+refs/tags/*:refs/tags/*");
    let remote = repo
        .remote_at(url.clone())?
        .with_fetch_tags(Tags::None)
        .with_refspecs(["+refs/heads/*:refs/heads/*"].into_iter().chain(tags), Direction::Fetch)?;
    // The git configuration can rewrite the URL, including its scheme.
    let (real, version) = remote.sanitized_url_and_version(Direction::Fetch)?;
    let connection =
        access.connection.as_deref().filter(|it| wanted.is_registered && it.has_host_id());
    let guard = connection.map(|connection| FetchGuard::new(connection, repo));
    let wanted_and_guard = (wanted, guard.as_ref());
    match real.scheme {
        Scheme::Ssh => {
            let (ssh, stderr) =
                ssh::connect(repo, &real, version, access, stop).map_err(gix::Error::from_error)?;
            let received =
                fetch(repo, remote.to_connection_with_transport(ssh), wanted_and_guard, stop);
            received.map_err(|error| with_stderr(error, &stderr))
        }
        Scheme::Git => {
            let daemon = daemon(&real, version, access, stop).map_err(gix::Error::from_error)?;
            Ok(fetch(repo, remote.to_connection_with_transport(daemon), wanted_and_guard, stop)?)
        }
        Scheme::Http | Scheme::Https => {
            let options = https::options(repo, &real, access, wanted.is_foreign)?;
            let is_anonymous = account.is_none() && options.extra_headers.is_empty();
            let guard = guard.map(|guard| guard.anonymous(is_anonymous));
            let connection =
                remote.connect(Direction::Fetch)?.with_transport_options(Box::new(options.clone()));
            let mut helpers = connection.configured_credentials_for_current_url();
            let used = Mutex::new(None);
            let connection = connection.with_credentials(|action| {
                guard.iter().for_each(FetchGuard::note_challenge);
                let own = account.as_ref().map(|account| (&url, account));
                let file = access.credentials_file.as_deref();
                // After a redirect, the credentials are another server's, and must not be reused.
                let is_reusable = credentials::is_for_server(&action, &real);
                let answer = credentials::answer(action, own, file, &mut helpers)?;
                if is_reusable && let Some(answer) = &answer {
                    *used.lock() = Some(answer.identity.clone());
                }
                Ok(answer)
            });
            fetch(repo, connection, (wanted, guard.as_ref()), stop).or_else(|error| {
                if let Some(Err(reason)) = guard.as_ref().map(FetchGuard::check_failed) {
                    return Ok(Received::Held(reason));
                }
                let is_limited = https::has_status(&error, 429);
                if is_limited || https::has_status(&error, 503) {
                    let retry_after = https::retry_after(&real, &options, used.lock().take());
                    if is_limited || retry_after.is_some() {
                        return Ok(Received::Limited(retry_after));
                    }
                    return Err(Failure::from(error));
                }
                let has_headers = !options.extra_headers.is_empty();
                let moved_to =
                    has_headers.then(|| https::moved(&real, &options, used.lock().take()));
                Err(Failure { moved_to: moved_to.flatten().map(Box::new), ..Failure::from(error) })
            })
        }
        _ => Ok(fetch(repo, remote.connect(Direction::Fetch)?, wanted_and_guard, stop)?),
    }
}

fn fetch<T: Transport>(
    repo: &gix::Repository,
    connection: gix::remote::Connection<'_, '_, '_, T>,
    (wanted, guard): (Wanted, Option<&FetchGuard<'_>>),
    stop: &AtomicBool,
) -> gix::Result<Received> {
    let also = ["HEAD".to_owned()].into_iter(); // only to find the remote's default branch
    let also = also.chain(wanted.commit.map(|commit| commit.to_string()));
    let spec = |name: String| {
        let spec = gix::refspec::parse(name.as_str().into(), gix::refspec::parse::Operation::Fetch);
        spec.map(|spec| spec.to_owned()).ok()
    };
    let options = gix::remote::ref_map::Options {
        extra_refspecs: also.filter_map(spec).collect(),
        ..Default::default()
    };
    let fetch = connection.prepare_fetch(gix::progress::Discard, options)?;
    if let Some(Err(reason)) = guard.map(|guard| guard.check(repo, &fetch.ref_map().remote_refs)) {
        return Ok(Received::Held(reason));
    }
    let hash = fetch.ref_map().object_hash;
    if hash != repo.object_hash() {
        return Ok(Received::OtherNames(hash));
    }
    let outcome = fetch.with_write_packed_refs_only(true).receive(gix::progress::Discard, stop)?;
    if let Status::Change { write_pack_bundle, .. } = &outcome.status {
        unpack(repo, write_pack_bundle)?;
    }
    let has_received = matches!(outcome.status, Status::Change { .. });
    Ok(Received::Refs { refs: outcome.ref_map.remote_refs, has_received })
}

/// Adds ssh's standard error output to the failure. gix only sees that the connection closed.
fn with_stderr(error: gix::Error, stderr: &Stderr) -> Failure {
    let failure = Failure::from(error);
    let text = stderr.last_lines();
    if text.is_empty() {
        return failure;
    }
    let is_refusal = failure.is_refusal || text.contains("Permission denied");
    Failure { reason: format!("{}: {text}", failure.reason), is_refusal, ..failure }
}

/// Opens a connection that uses the `git://` protocol.
fn daemon(
    url: &gix::Url,
    version: Protocol,
    access: &Access,
    stop: &Arc<AtomicBool>,
) -> io::Result<Connection<IdleTimeout<TcpStream>, IdleTimeout<TcpStream>>> {
    let host = url.host().ok_or_else(|| io::Error::other("the URL has no host"))?;
    let addresses = (host, url.port.unwrap_or(GIT_PORT)).to_socket_addrs()?;
    let mut failed = io::Error::other("the host name did not resolve to any address");
    for address in addresses {
        match TcpStream::connect_timeout(&address, CONNECT_WITHIN) {
            Ok(stream) => {
                let limit = |stream| IdleTimeout::new(stream, access.idle_timeout, stop.clone());
                let (read, write) = (limit(stream.try_clone()?), limit(stream));
                let (path, host) = (url.path.as_bstr().to_owned(), Some((host, url.port)));
                let mode = ConnectMode::Daemon;
                return Ok(Connection::new(read, write, version, path, host, mode, false));
            }
            Err(error) => failed = error,
        }
    }
    Err(failed)
}
