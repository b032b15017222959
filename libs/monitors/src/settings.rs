//! The `[monitors]` section of the configuration, which limits where events may go.

use ax_cluster::monitors::{Target, TargetKind};
use ax_model::{Code, CodedError};
use lettre::{Address, message::Mailbox};
use reqwest::Url;
use serde::{Deserialize, Serialize};

const MAX_ADDRESS_BYTES: usize = 1024;

/// The targets that monitors may use. By default there are none, and only feeds work.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct MonitorSettings {
    /// The hosts of webhooks: `NAME`, `*.DOMAIN`, or either with `:PORT`.
    pub allowed_hosts: Vec<String>,
    /// The domains of email addresses: `DOMAIN` or `*.DOMAIN`.
    pub allowed_email_domains: Vec<String>,
    /// The mail server: `smtps://HOST`, `smtp://HOST:587?tls=required`, or `smtp://HOST` without TLS.
    pub smtp_url: String,
    /// The user name for the mail server.
    pub smtp_user: String,
    /// The password for the mail server.
    pub smtp_password: String,
    /// A file that contains the password.
    pub smtp_password_file: String,
    /// The sender of emails.
    pub email_from: String,
}

impl MonitorSettings {
    /// Validates the section. The error names the invalid key.
    pub fn validate(&self) -> Result<(), CodedError> {
        let bad = |key: &str, reason: String| {
            Err(CodedError::new(Code::ConfigBadValue, format!("`monitors.{key}` {reason}"))
                .in_field(format!("monitors.{key}")))
        };
        for (key, patterns) in [
            ("allowed_hosts", &self.allowed_hosts),
            ("allowed_email_domains", &self.allowed_email_domains),
        ] {
            if let Some(pattern) = patterns.iter().find(|pattern| !is_pattern(pattern)) {
                return bad(
                    key,
                    format!(
                        "must have names such as example.com or *.example.com, not `{pattern}`"
                    ),
                );
            }
        }
        if self.smtp_url.is_empty() {
            return Ok(());
        }
        if let Err(error) = lettre::SmtpTransport::from_url(&self.smtp_url) {
            return bad("smtp_url", format!("is invalid: {error}"));
        }
        self.email_from
            .parse::<Mailbox>()
            .map(drop)
            .or_else(|_| bad("email_from", "must be an email address".to_owned()))
    }

    /// Fails if a target is malformed or not allowed.
    pub fn check(&self, target: &Target) -> Result<(), CodedError> {
        let (field, checked) = match target.kind() {
            TargetKind::Webhook => ("webhooks", self.check_url(&target.address)),
            TargetKind::Slack => ("slack", self.check_url(&target.address)),
            TargetKind::Email => ("emails", self.check_email(&target.address)),
        };
        checked.map_err(|fault| fault.in_field(field))
    }

    fn check_url(&self, address: &str) -> Result<(), CodedError> {
        let url = Url::parse(address).ok().filter(|url| {
            matches!(url.scheme(), "http" | "https") && address.len() <= MAX_ADDRESS_BYTES
        });
        let url = url.ok_or_else(|| {
            refusal(format!(
                "a webhook must be an http or https URL of at most {MAX_ADDRESS_BYTES} bytes"
            ))
        })?;
        let name = url.host_str().unwrap_or_default();
        let with_port = format!("{name}:{}", url.port_or_known_default().unwrap_or_default());
        let host = if url.port().is_some() { &with_port } else { name };
        if [host, &with_port].iter().any(|host| is_allowed(&self.allowed_hosts, host)) {
            return Ok(());
        }
        Err(refusal(format!("monitors may not send to the host {host}"))
            .hint("ask an operator to add it to `monitors.allowed_hosts`"))
    }

    fn check_email(&self, address: &str) -> Result<(), CodedError> {
        // Some mail servers forward an address with these characters to another domain.
        let parsed =
            address.parse::<Address>().ok().filter(|it| !it.user().contains(['%', '!', '@', '"']));
        let parsed = parsed
            .ok_or_else(|| refusal(format!("`{address:.100}` is not a plain email address")))?;
        if self.smtp_url.is_empty() {
            return Err(refusal("this server cannot send email".to_owned())
                .hint("ask an operator to set `monitors.smtp_url`"));
        }
        if is_allowed(&self.allowed_email_domains, parsed.domain()) {
            return Ok(());
        }
        Err(refusal(format!("monitors may not send email to {}", parsed.domain()))
            .hint("ask an operator to add it to `monitors.allowed_email_domains`"))
    }
}

/// Returns a target's email address, or only the origin of its URL, whose path is often a secret.
pub fn redacted_address(target: &Target) -> String {
    match target.kind() {
        TargetKind::Email => target.address.clone(),
        _ => Url::parse(&target.address)
            .map(|url| url.origin().ascii_serialization())
            .unwrap_or_default(),
    }
}

fn is_pattern(pattern: &str) -> bool {
    let name = pattern.trim().trim_start_matches("*.");
    !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_.:[]".contains(c))
}

fn is_allowed(patterns: &[String], host: &str) -> bool {
    let host = host.to_ascii_lowercase();
    patterns.iter().map(|pattern| pattern.trim().to_ascii_lowercase()).any(|pattern| {
        pattern.strip_prefix('*').map_or(pattern == host, |domain| host.ends_with(domain))
    })
}

fn refusal(message: String) -> CodedError {
    CodedError::new(Code::BadRequest, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_listed_hosts_and_domains_are_allowed() {
        let settings = MonitorSettings {
            allowed_hosts: ["Hooks.test", "*.corp.test", "ci.test:8443"].map(String::from).into(),
            allowed_email_domains: vec!["corp.test".into()],
            smtp_url: "smtp://mail.test".into(),
            ..Default::default()
        };
        for url in [
            "https://hooks.test/a",
            "http://HOOKS.test:80",
            "https://a.b.corp.test",
            "https://ci.test:8443",
        ] {
            assert_eq!(settings.check_url(url), Ok(()), "{url}");
        }
        for url in [
            "https://hooks.test:22",
            "https://hooks.test@other.test",
            "https://hooks.test.other.test",
            "https://notcorp.test",
            "https://ci.test",
            "ftp://hooks.test",
            "hooks.test",
        ] {
            assert!(settings.check_url(url).is_err(), "{url}");
        }
        assert_eq!(settings.check_email("a+b@Corp.test"), Ok(()));
        for address in
            ["a@other.test", "a%other.test@corp.test", "a@corp.test\r\nBcc: b@other.test", "a"]
        {
            assert!(settings.check_email(address).is_err(), "{address}");
        }
    }

    #[test]
    fn urls_and_bare_wildcards_are_not_hosts() {
        for host in ["https://hooks.test", "*", "*corp.test", ""] {
            let settings =
                MonitorSettings { allowed_hosts: vec![host.into()], ..Default::default() };
            assert_eq!(settings.validate().unwrap_err().field, "monitors.allowed_hosts");
        }
    }
}
