//! Who gets in, and what happens when certificates change.
#![allow(clippy::unwrap_used, reason = "its helpers fail as a test does")]

use ax_harness::{Authority, Identity, eventually};
use ax_tls::{CertificateFiles, PEER_NAME, PeerCertificates, ServerCertificates, expiry_time};
use std::{
    io,
    path::Path,
    time::{Duration, Instant},
};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::{TcpListener, TcpStream},
};
use tokio_stream::StreamExt as _;

fn files(identity: &Identity) -> CertificateFiles {
    CertificateFiles { certificate: identity.certificate.clone(), key: identity.key.clone() }
}

fn peer(authority: &Authority, identity: &Identity) -> PeerCertificates {
    PeerCertificates::open(authority.file(), files(identity)).unwrap()
}

/// Sends a word from one node to the other.
async fn greet(from: &PeerCertificates, to: &PeerCertificates) -> io::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    let mut incoming = Box::pin(to.incoming(listener));
    let received = async {
        let mut word = String::new();
        let mut stream = incoming.next().await.expect("the listener goes on")?;
        stream.read_to_string(&mut word).await?;
        Ok(word)
    };
    let sent = async {
        let mut stream = from.connect(TcpStream::connect(address).await?).await?;
        stream.write_all(b"hello").await?;
        stream.shutdown().await?;
        // With TLS 1.3 the client is done first, and reads here that it is refused.
        stream.read_to_end(&mut Vec::new()).await?;
        Ok::<_, io::Error>(())
    };
    tokio::select! {
        word = received => word,
        refused = async { sent.await.err() } => match refused {
            Some(error) => Err(error),
            None => std::future::pending().await,
        },
    }
}

#[tokio::test]
async fn only_query_nodes_of_one_authority_speak_with_one_another() {
    let (ours, theirs) = (Authority::new().unwrap(), Authority::new().unwrap());
    let node = peer(&ours, &ours.sign("node", &["node-1", PEER_NAME]).unwrap());
    let other = peer(&ours, &ours.sign("other", &[PEER_NAME]).unwrap());
    assert_eq!(greet(&node, &other).await.unwrap(), "hello");
    for (why, stranger) in [
        ("another role", peer(&ours, &ours.sign("indexer", &["indexer.automatosx"]).unwrap())),
        ("expired", peer(&ours, &ours.sign_expired("old", &[PEER_NAME]).unwrap())),
        ("unknown authority", peer(&ours, &theirs.sign("stranger", &[PEER_NAME]).unwrap())),
    ] {
        assert!(greet(&stranger, &node).await.is_err(), "it gets in: {why}");
        assert!(greet(&node, &stranger).await.is_err(), "it is asked: {why}");
    }
}

#[tokio::test]
async fn new_certificates_are_taken_and_damaged_ones_are_not() {
    let authority = Authority::new().unwrap();
    let identity = authority.sign("node", &["indexer.automatosx"]).unwrap();
    let (node, other) = (
        peer(&authority, &identity),
        peer(&authority, &authority.sign("b", &[PEER_NAME]).unwrap()),
    );
    assert!(greet(&other, &node).await.is_err(), "it has no name of a node yet");
    authority.sign("node", &[PEER_NAME]).unwrap();
    let within = Duration::from_secs(60);
    eventually(within, "the new certificate", async || Ok(greet(&other, &node).await?))
        .await
        .unwrap();
    std::fs::write(&identity.certificate, "-----BEGIN CERTIFICATE-----\nhalf").unwrap();
    let later = Instant::now() + Duration::from_millis(1500);
    // At least one handshake starts after the reload interval, even if the process stalls.
    let mut is_last = false;
    while !is_last {
        is_last = Instant::now() >= later;
        assert_eq!(greet(&other, &node).await.unwrap(), "hello", "the last good one stays");
    }
}

/// An expired CA in a bundle must not trigger the expiry alert while other CAs in it are valid.
#[test]
fn a_chain_ends_with_its_first_certificate_and_authorities_with_their_last() {
    let (new, old) = (Authority::new().unwrap(), Authority::new_expired().unwrap());
    let leaf = new.sign_expired("leaf", &["localhost"]).unwrap().certificate;
    let both = new.file().with_extension("both");
    for (first, expected) in [(old.file(), new.file()), (leaf.clone(), leaf)] {
        let text = [first, new.file()].map(|file| std::fs::read_to_string(file).unwrap()).concat();
        std::fs::write(&both, text).unwrap();
        assert_eq!(expiry_time(&both).unwrap(), expiry_time(&expected).unwrap(), "{expected:?}");
    }
    assert!(expiry_time(&old.file()).unwrap() < expiry_time(&new.file()).unwrap());
}

#[test]
fn files_that_cannot_be_used_are_named() {
    let authority = Authority::new().unwrap();
    let identity = authority.sign("node", &["localhost"]).unwrap();
    let open = |certificate: &Path, key: &Path| {
        let files = CertificateFiles { certificate: certificate.into(), key: key.into() };
        ServerCertificates::open(files).map(drop).map_err(|error| error.to_string())
    };
    assert_eq!(open(&identity.certificate, &identity.key), Ok(()));
    let saved = std::fs::read_to_string(&identity.certificate).unwrap().replace('\n', "\r\n");
    std::fs::write(&identity.certificate, format!("\u{feff}{saved}")).unwrap();
    assert_eq!(open(&identity.certificate, &identity.key), Ok(()), "as an editor saves it");
    let other = authority.sign("other", &["localhost"]).unwrap();
    assert!(open(&identity.certificate, &other.key).unwrap_err().contains("node.pem"));
    assert!(open(&identity.key, &identity.key).unwrap_err().contains("no PEM certificate"));
    assert!(
        open(&identity.certificate, &identity.certificate)
            .unwrap_err()
            .contains("no PEM private key")
    );
}
