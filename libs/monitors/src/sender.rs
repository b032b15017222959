//! Sends notices over HTTP and SMTP.

use crate::{MonitorSettings, Notice, signature::sign};
use ax_cluster::monitors::{Target, TargetKind};
use ax_outgoing::{reason, retry_after, root_cause};
use lettre::{
    Message, SmtpTransport, Transport,
    message::header::ContentType,
    transport::smtp::{
        authentication::Credentials,
        client::{Certificate, Tls, TlsParameters},
    },
};
use reqwest::{Client, RequestBuilder, Url, header::CONTENT_TYPE};
use std::{error::Error, time::Duration};
use tokio::sync::OnceCell;

/// The time that a target has to accept a notice.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(10);

type Failure = Box<dyn Error + Send + Sync>;

/// A failed attempt to send a notice.
#[derive(Debug)]
pub struct SendError {
    /// The reason, for the monitor's log.
    pub message: String,
    /// The pause that the target requested.
    pub retry_after: Option<Duration>,
}

impl From<String> for SendError {
    fn from(message: String) -> Self {
        Self { message, retry_after: None }
    }
}

/// Sends notices to the targets that the settings allow.
pub struct Sender {
    settings: MonitorSettings,
    /// Created on first use, because it reads the system's CA certificates.
    http: OnceCell<Client>,
}

impl Sender {
    /// Creates a sender.
    pub fn new(settings: MonitorSettings) -> Self {
        Self { settings, http: OnceCell::new() }
    }

    /// Makes one attempt. The error is for the owner's log, and has no URL or response body.
    pub async fn send(&self, target: &Target, notice: &Notice) -> Result<(), SendError> {
        self.settings.check(target).map_err(|fault| fault.message)?;
        if target.kind() != TargetKind::Email {
            return self.webhook(target, notice).await;
        }
        self.email(&target.address, notice).await.map_err(|error| root_cause(&*error).into())
    }

    async fn webhook(&self, target: &Target, notice: &Notice) -> Result<(), SendError> {
        let build = || async { ax_outgoing::client(|builder| builder) };
        let client = self.http.get_or_try_init(build).await.map_err(|error| reason(&error))?;
        let request = client.post(&target.address).header(CONTENT_TYPE, "application/json");
        let request = if target.kind() == TargetKind::Slack {
            request.body(notice.slack_body())
        } else {
            signed(request, notice)?
        };
        let response = request.send().await.map_err(|error| reason(&error))?;
        if response.status().is_success() {
            return Ok(());
        }
        let message = format!("HTTP {}", response.status());
        Err(SendError { message, retry_after: retry_after(response.headers()) })
    }

    async fn email(&self, address: &str, notice: &Notice) -> Result<(), Failure> {
        let MonitorSettings { smtp_url, smtp_user, smtp_password, email_from, .. } =
            self.settings.clone();
        let from: lettre::message::Mailbox = email_from.parse()?;
        let message = Message::builder()
            .message_id(Some(format!("<{}@{}>", notice.event.id, from.email.domain())))
            .from(from)
            .to(address.parse()?)
            .subject(notice.email_subject())
            .header(ContentType::TEXT_PLAIN)
            .body(notice.email_body())?;
        ax_telemetry::try_blocking(move || {
            let mut transport = SmtpTransport::from_url(&smtp_url)?.timeout(Some(TIMEOUT));
            if let Some(pem) = ax_outgoing::shared_pem() {
                transport = transport.tls(mail_tls(&smtp_url.parse()?, pem)?);
            }
            if !smtp_user.is_empty() {
                transport = transport.credentials(Credentials::new(smtp_user, smtp_password));
            }
            transport.build().send(&message)?;
            Ok(())
        })
        .await
    }
}

/// Returns the TLS mode that `url` selects, with the additional CAs in `pem`. The mail library
/// cannot add CAs to a transport that it has built from a URL.
fn mail_tls(url: &Url, pem: &[u8]) -> Result<Tls, Failure> {
    let parameters = TlsParameters::builder(url.host_str().unwrap_or_default().to_owned());
    let parameters = parameters.add_root_certificate(Certificate::from_pem(pem)?).build()?;
    Ok(match url.query_pairs().find(|(name, _)| name == "tls") {
        _ if url.scheme() == "smtps" => Tls::Wrapper(parameters),
        Some((_, mode)) if mode == "opportunistic" => Tls::Opportunistic(parameters),
        Some(_) => Tls::Required(parameters),
        None => Tls::None,
    })
}

fn signed(request: RequestBuilder, notice: &Notice) -> Result<RequestBuilder, String> {
    let (id, timestamp, body) =
        (&notice.event.id, ax_model::now_ms() / 1000, notice.webhook_body());
    let signature = sign(&notice.monitor.secret, id, timestamp, &body)
        .ok_or("the monitor has no secret; save it again")?;
    Ok(request
        .header("webhook-id", id)
        .header("webhook-timestamp", timestamp)
        .header("webhook-signature", signature)
        .body(body))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn private_ca_does_not_change_the_tls_mode_of_mail() {
        let pem = rcgen::generate_simple_self_signed([]).unwrap().cert.pem();
        let tls = |url: &str| mail_tls(&url.parse().unwrap(), pem.as_bytes()).unwrap();
        assert!(matches!(tls("smtps://mail.test"), Tls::Wrapper(_)));
        assert!(matches!(tls("smtp://mail.test?tls=required"), Tls::Required(_)));
        assert!(matches!(tls("smtp://mail.test?tls=opportunistic"), Tls::Opportunistic(_)));
        assert!(matches!(tls("smtp://mail.test"), Tls::None));
    }
}
