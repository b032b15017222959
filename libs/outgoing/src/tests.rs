use super::*;
use std::sync::Arc;
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    net::TcpListener,
};
use tokio_rustls::{TlsAcceptor, rustls::ServerConfig};

/// Responds with `head`, and with the request as the body.
async fn echo(mut stream: impl AsyncRead + AsyncWrite + Unpin, head: &str) {
    let mut response = format!("HTTP/1.0 {head}\r\n\r\n>").into_bytes();
    while !response.ends_with(b"\r\n\r\n") {
        response.push(stream.read_u8().await.unwrap());
    }
    stream.write_all(&response).await.unwrap();
    stream.shutdown().await.unwrap();
}

/// Starts a server that sends each of `heads` once, and returns its address.
async fn serve(heads: Vec<&'static str>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        for head in heads {
            echo(listener.accept().await.unwrap().0, head).await;
        }
    });
    address
}

#[tokio::test]
async fn only_short_rate_limits_are_retried() {
    let (http, short) = (client(|builder| builder).unwrap(), "429 Wait\r\nRetry-After: 0");
    for (mut heads, expected) in [
        (vec![short; 3], 200),
        (vec![short; 4], 429),
        (vec!["429 Wait\r\nRetry-After: 60"], 429),
        (vec!["429 Wait"], 429),
        (vec!["500 Error\r\nRetry-After: 0"], 500),
        (vec!["302 Found\r\nLocation: /other"], 302),
    ] {
        heads.push("200 OK");
        let request = http.get(format!("http://{}", serve(heads.clone()).await));
        assert_eq!(Retry::RATE_LIMITS.send(request).await.unwrap().status(), expected, "{heads:?}");
    }
}

#[test]
fn retry_after_accepts_seconds_and_dates_up_to_a_limit() {
    let values = ["60", "Thu, 01 Jan 1970 00:00:00 GMT", "Fri, 31 Dec 9999 00:00:00 GMT", "-1"];
    let seconds = values.map(|value| Some(parse_retry_after(value)?.as_secs()));
    assert_eq!(seconds, [Some(60), Some(1), Some(7200), None]);
}

#[tokio::test]
async fn proxy_is_used_except_for_loopback_and_listed_hosts() {
    let proxy = serve(vec!["200 OK"]).await;
    let rules = ProxyRules::new(|name| match name {
        "http_proxy" => Some(format!("http://a:b@{proxy}")),
        "NO_PROXY" => Some(".corp.test".to_owned()),
        _ => None,
    });
    let note = |url: &str| rules.note(&url.parse().unwrap());
    for host in ["127.0.0.1:7080", "localhost", "[::1]", "git.corp.test"] {
        assert_eq!(note(&format!("http://{host}")), "", "{host}");
    }
    assert_eq!(note("https://ax.test"), "");
    assert!(note("http://ax.test").contains(&format!("the proxy {proxy};")));

    let http = Client::builder().proxy(rules.into_proxy()).build().unwrap();
    let seen = http.get("http://ax.test").send().await.unwrap().text().await.unwrap();
    assert!(seen.contains("proxy-authorization: Basic YTpi"), "{seen}");
}

#[tokio::test]
async fn private_ca_is_trusted_once_it_is_installed() {
    let issued = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let (chain, key) = (vec![issued.cert.der().clone()], issued.signing_key.into());
    let config = ServerConfig::builder().with_no_client_auth().with_single_cert(chain, key);
    let acceptor = TlsAcceptor::from(Arc::new(config.unwrap()));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}/secret", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            if let Ok(stream) = acceptor.accept(stream).await {
                echo(stream, "200 OK").await;
            }
        }
    });
    let get = || client(|builder| builder).unwrap().get(&url).send();
    assert_eq!(reason(&get().await.unwrap_err()), "invalid peer certificate: UnknownIssuer");

    let file = tempfile::NamedTempFile::new().unwrap();
    let settings = OutgoingSettings { ca_file: file.path().display().to_string() };
    assert_eq!(settings.install().unwrap_err().field, "outgoing.ca_file");
    std::fs::write(&file, issued.cert.pem()).unwrap();
    settings.install().unwrap();
    let body = read_body(&mut get().await.unwrap(), 5).await;
    assert!(matches!(body, Err(BodyError::TooLarge(5))), "{body:?}");
}
