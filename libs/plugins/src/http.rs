//! The capability `http`: a GET of a host that the manifest names. A name alone stands for HTTPS on its usual port; with a
//! port, plain HTTP will do.

use crate::interface::Response;
use reqwest::{Client, Url, redirect};
use std::{sync::OnceLock, time::Instant};

/// Whether the text names a host as [`allowed`] compares them.
pub(crate) fn is_host(text: &str) -> bool {
    let url = |scheme: &str| allowed(&format!("{scheme}://{text}/"), &[text.to_owned()]);
    url("https").is_ok() && !text.contains('*')
}

/// The address, if it is of one of the hosts.
pub(crate) fn allowed(url: &str, hosts: &[String]) -> Result<Url, String> {
    let url = Url::parse(url)
        .map_err(|error| format!("it asked `http` for what is no address: {error}"))?;
    let (name, port) =
        (url.host_str().unwrap_or_default(), url.port_or_known_default().unwrap_or(0));
    let is_named = |host: &String| match url.scheme() {
        "https" if port == 443 && host == name => true,
        "https" | "http" => *host == format!("{name}:{port}"),
        _ => false,
    };
    match hosts.iter().any(is_named) {
        true => Ok(url),
        false => Err(format!(
            "it asked `http` for {}://{name}:{port}, which is none of its hosts",
            url.scheme()
        )),
    }
}

/// Follows no redirect, which could lead anywhere.
pub(crate) async fn get(url: &str, max_bytes: u64, deadline: Instant) -> Result<Response, String> {
    static CLIENT: OnceLock<Option<Client>> = OnceLock::new();
    let client =
        CLIENT.get_or_init(|| client(|| Client::builder().redirect(redirect::Policy::none())).ok());
    let request = client.as_ref().ok_or("there is no client for HTTP")?.get(url);
    let response = request.timeout(deadline.saturating_duration_since(Instant::now())).send().await;
    let response = response.map_err(reason)?;
    let status = response.status().as_u16();
    let body = body_of(response, max_bytes as usize).await?;
    Ok(Response { status, body: String::from_utf8_lossy(&body).into_owned() })
}

/// Where a system has no authorities to trust, plain HTTP still works.
pub(crate) fn client(builder: impl Fn() -> reqwest::ClientBuilder) -> Result<Client, String> {
    builder().build().or_else(|_| builder().tls_certs_only([]).build()).map_err(reason)
}

pub(crate) async fn body_of(
    mut response: reqwest::Response,
    max_bytes: usize,
) -> Result<Vec<u8>, String> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(reason)? {
        if body.len() + chunk.len() > max_bytes {
            return Err(format!("the answer is over {max_bytes} bytes"));
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body)
}

/// The innermost error says what happened; the outer ones repeat the address.
pub(crate) fn reason(error: reqwest::Error) -> String {
    let error = error.without_url();
    let chain = std::iter::successors(Some(&error as &dyn std::error::Error), |it| it.source());
    chain.last().map(ToString::to_string).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_named_hosts_are_allowed() {
        let hosts = ["a.example".to_owned(), "b.example:80".to_owned()];
        for url in [
            "https://a.example/x",
            "https://A.example:443",
            "http://b.example/",
            "https://u@a.example",
        ] {
            assert!(allowed(url, &hosts).is_ok(), "{url}");
        }
        for url in [
            "http://a.example/",
            "https://a.example:8443",
            "https://b.example",
            "https://a.example@c.example",
            "https://c.example\\@a.example",
            "https://a.example.c.example",
            "ftp://b.example:80",
            "a.example",
        ] {
            assert!(allowed(url, &hosts).is_err(), "{url}");
        }
        assert!(hosts.iter().all(|it| is_host(it)));
        assert!(
            !["", "*.example", "A.example", "https://a.example", "a.example/x"]
                .into_iter()
                .any(is_host)
        );
    }
}
