//! The `http` capability: GET requests to hosts listed in the manifest. A bare host name allows
//! HTTPS on port 443. A host with an explicit port also allows plain HTTP.

use crate::interface::Response;
use ax_outgoing::{read_body, reason};
use reqwest::{Client, Url};
use std::{sync::OnceLock, time::Instant};

/// Checks whether `text` is a host in the normalised form that [`allowed`] compares.
pub(crate) fn is_host(text: &str) -> bool {
    let url = |scheme: &str| allowed(&format!("{scheme}://{text}/"), &[text.to_owned()]);
    url("https").is_ok() && !text.contains('*')
}

/// Parses `url`, and checks that it points to one of `hosts`.
pub(crate) fn allowed(url: &str, hosts: &[String]) -> Result<Url, String> {
    let url =
        Url::parse(url).map_err(|error| format!("the plugin requested an invalid URL: {error}"))?;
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
            "the plugin requested {}://{name}:{port}, which is not in its `hosts` list",
            url.scheme()
        )),
    }
}

/// Sends a GET request. Redirects are not followed, because they could lead to any host.
pub(crate) async fn get(url: &str, max_bytes: u64, deadline: Instant) -> Result<Response, String> {
    static CLIENT: OnceLock<Option<Client>> = OnceLock::new();
    let client = CLIENT.get_or_init(|| ax_outgoing::client(|builder| builder).ok());
    let request = client.as_ref().ok_or("the HTTP client could not be created")?.get(url);
    let response = request.timeout(deadline.saturating_duration_since(Instant::now())).send().await;
    let mut response = response.map_err(|error| reason(&error))?;
    let status = response.status().as_u16();
    let body =
        read_body(&mut response, max_bytes as usize).await.map_err(|error| error.to_string())?;
    Ok(Response { status, body: String::from_utf8_lossy(&body).into_owned() })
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
        assert!(hosts.iter().all(|host| is_host(host)));
        assert!(
            !["", "*.example", "A.example", "https://a.example", "a.example/x"]
                .into_iter()
                .any(is_host)
        );
    }
}
