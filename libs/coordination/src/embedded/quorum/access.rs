//! Connections to members, and their authentication and authorisation.

use super::{
    MAX_MESSAGE_BYTES, SILENCE,
    proto::{Description, Empty, quorum_client::QuorumClient},
};
use ax_tls::{COORDINATOR_NAME, PeerCertificates};
use hyper_util::rt::TokioIo;
use std::{collections::BTreeMap, error::Error, io};
use tokio::{net::TcpStream, time::timeout};
use tonic::{
    Request, Status, Streaming,
    metadata::MetadataValue,
    transport::{Channel, Endpoint},
};

const PASSWORD: &str = "ax-password-bin";
const ADMIN_TOKEN: &str = "ax-admin-token-bin";

/// The credentials that a process presents to members, and that a member requires from others.
#[derive(Clone, Default)]
pub struct Access {
    /// Certificates for mutual TLS, loaded for [`ax_tls::Port::Quorum`].
    pub certificates: Option<PeerCertificates>,
    /// Required for every request, unless empty. Without TLS, an eavesdropper can gain access.
    pub password: String,
    /// Required for membership changes, unless empty.
    pub admin_token: String,
    /// Address overrides, for example to connect through a tunnel or a fault-injecting proxy.
    pub routes: BTreeMap<String, String>,
}

/// A connection to a member. Connects lazily and reconnects after a failure. Cheap to clone.
pub(super) type Connection = QuorumClient<Channel>;

impl Access {
    pub(super) fn connect(&self, address: &str) -> Result<Connection, Status> {
        let address = self.routes.get(address).map_or(address, String::as_str).to_owned();
        let endpoint = Endpoint::from_shared(format!("http://{address}"))
            .map_err(|error| Status::invalid_argument(format!("`{address}`: {error}")))?
            .connect_timeout(SILENCE)
            .http2_keep_alive_interval(SILENCE / 3)
            .keep_alive_timeout(SILENCE)
            .keep_alive_while_idle(true);
        let channel = match self.certificates.clone() {
            None => endpoint.connect_lazy(),
            Some(certificates) => {
                endpoint.connect_with_connector_lazy(tower::service_fn(move |_| {
                    connect_securely(certificates.clone(), address.clone())
                }))
            }
        };
        Ok(QuorumClient::new(channel).max_decoding_message_size(MAX_MESSAGE_BYTES))
    }

    /// Builds a request that carries the password.
    pub(super) fn request<T>(&self, message: T) -> Request<T> {
        show(Request::new(message), PASSWORD, &self.password)
    }

    /// Builds a request that carries the password and the admin token.
    pub(super) fn admin_request<T>(&self, message: T) -> Request<T> {
        show(self.request(message), ADMIN_TOKEN, self.admin_token.trim())
    }

    pub(super) fn admit<T>(&self, request: &Request<T>) -> Result<(), Status> {
        require(
            shows(request, PASSWORD, &self.password),
            "`coordination.password` is missing or incorrect",
        )
    }

    pub(super) fn admit_admin<T>(&self, request: &Request<T>) -> Result<(), Status> {
        require(
            shows(request, ADMIN_TOKEN, self.admin_token.trim()),
            "the admin token is missing or incorrect",
        )
    }

    /// Checks that the peer may take part in Raft. With TLS, only coordinators may.
    pub(super) fn admit_member<T>(&self, request: &Request<T>) -> Result<(), Status> {
        let chain = request.peer_certs().unwrap_or_default();
        let is_coordinator =
            chain.first().is_some_and(|own| ax_tls::has_name(own, COORDINATOR_NAME));
        require(
            self.certificates.is_none() || is_coordinator,
            "the certificate is not a coordinator certificate",
        )
    }

    /// Fetches the current status of the process at `address`.
    pub(super) async fn describe(&self, address: &str) -> Result<Description, Status> {
        next(&mut self.descriptions(self.connect(address)?).await?).await
    }

    pub(super) async fn descriptions(
        &self,
        mut connection: Connection,
    ) -> Result<Streaming<Description>, Status> {
        let answer = timeout(SILENCE, connection.describe(self.request(Empty {}))).await;
        Ok(answer.map_err(|_| silent())??.into_inner())
    }
}

pub(super) async fn next(descriptions: &mut Streaming<Description>) -> Result<Description, Status> {
    let next = timeout(SILENCE, descriptions.message()).await.map_err(|_| silent())??;
    next.ok_or_else(|| Status::unavailable("the member has stopped"))
}

/// Returns the root cause of a failure. The outer errors only read "transport error".
pub(super) fn reason(status: &Status) -> String {
    let causes = std::iter::successors(status.source(), |&error| error.source());
    causes.last().map_or_else(|| status.message().to_owned(), ToString::to_string)
}

fn silent() -> Status {
    Status::unavailable(format!("no response within {SILENCE:?}"))
}

async fn connect_securely(
    certificates: PeerCertificates,
    address: String,
) -> io::Result<TokioIo<ax_tls::TlsStream<TcpStream>>> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    certificates.connect(stream).await.map(TokioIo::new)
}

/// Attaches a hash of the secret, which cannot be used anywhere else that the secret is valid.
fn show<T>(mut request: Request<T>, header: &'static str, secret: &str) -> Request<T> {
    if !secret.is_empty() {
        let hash = blake3::derive_key(header, secret.as_bytes());
        request.metadata_mut().insert_bin(header, MetadataValue::from_bytes(&hash));
    }
    request
}

/// Checks whether the request carries the secret's hash. Compares in constant time.
fn shows<T>(request: &Request<T>, header: &'static str, secret: &str) -> bool {
    let shown = request.metadata().get_bin(header).and_then(|value| value.to_bytes().ok());
    let expected = || blake3::Hash::from(blake3::derive_key(header, secret.as_bytes()));
    secret.is_empty() || shown.is_some_and(|shown| expected() == shown[..])
}

fn require(is_admitted: bool, otherwise: &str) -> Result<(), Status> {
    if is_admitted {
        return Ok(());
    }
    metrics::counter!("ax_quorum_refused_total").increment(1);
    Err(Status::unauthenticated(otherwise))
}
