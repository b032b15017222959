//! Parses and resolves listen addresses.

use ax_model::{Code, CodedError};
use std::net::{SocketAddr, ToSocketAddrs};

const HINT: &str = "use `127.0.0.1:7080`, `localhost:7080`, `:7080` for all interfaces, or \
                    `7080` for this machine only";

/// Expands an address to `host:port` without resolving host names. A bare port means loopback, and
/// `:port` means all interfaces. Fails with AX-F002 for any other form.
pub fn normalize(key: &str, text: &str) -> Result<String, CodedError> {
    let text = text.trim();
    if text.parse::<SocketAddr>().is_ok() {
        return Ok(text.to_owned());
    }
    let (host, port) = text.rsplit_once(':').unwrap_or(("127.0.0.1", text));
    let host = if host.is_empty() { "0.0.0.0" } else { host };
    let is_name = host.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c));
    match port.parse::<u16>() {
        Ok(port) if is_name => Ok(format!("{host}:{port}")),
        _ => Err(bad(key, format!("`{text}` is not a valid address and port")).hint(HINT)),
    }
}

/// Resolves an address, which may block on DNS. If the host has several addresses, prefers the
/// first IPv4 address, because all clients try IPv4.
pub fn resolve(key: &str, text: &str) -> Result<SocketAddr, CodedError> {
    let spelt = normalize(key, text)?;
    let found = spelt
        .to_socket_addrs()
        .map_err(|error| bad(key, format!("cannot resolve `{spelt}`: {error}")).hint(HINT))?;
    let mut found: Vec<SocketAddr> = found.collect();
    found.sort_by_key(SocketAddr::is_ipv6);
    let none = || bad(key, format!("`{spelt}` does not resolve to any address")).hint(HINT);
    found.first().copied().ok_or_else(none)
}

fn bad(key: &str, message: String) -> CodedError {
    CodedError::new(Code::ConfigBadValue, format!("{key}: {message}")).in_field(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_forms_are_normalised() {
        for (text, spelt) in [
            ("127.0.0.1:7080", "127.0.0.1:7080"),
            ("[::1]:7080", "[::1]:7080"),
            ("localhost:7998", "localhost:7998"),
            (":7998", "0.0.0.0:7998"),
            ("7998", "127.0.0.1:7998"),
            (" 0.0.0.0:0 ", "0.0.0.0:0"),
        ] {
            assert_eq!(normalize("k", text).unwrap(), spelt);
        }
        assert!(resolve("k", "localhost:7998").unwrap().ip().is_loopback());
    }

    #[test]
    fn invalid_address_is_rejected_with_examples() {
        for text in ["", "localhost", ":", "a:b", "1.2.3.4:65536", "::1:80", "http://x:80", "a b:1"]
        {
            let fault = normalize("query.listen", text).unwrap_err();
            assert_eq!(fault.code, Code::ConfigBadValue, "{text}");
            assert!(fault.hint.contains("localhost:7080"), "{fault:?}");
        }
        assert_eq!(resolve("k", "no.such.host.invalid:1").unwrap_err().code, Code::ConfigBadValue);
    }
}
