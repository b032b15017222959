//! Sends notices over HTTP and SMTP.

use crate::{MonitorSettings, Notice, signature::sign};
use ax_cluster::monitors::{Target, TargetKind};
use lettre::{
    Message, SmtpTransport, Transport, message::header::ContentType,
    transport::smtp::authentication::Credentials,
};
use reqwest::{Client, RequestBuilder, header::CONTENT_TYPE, redirect::Policy};
use std::{error::Error, time::Duration};
use tokio::sync::OnceCell;

/// The time that a target has to accept a notice.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(10);

type Failure = Box<dyn Error + Send + Sync>;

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
    pub async fn send(&self, target: &Target, notice: &Notice) -> Result<(), String> {
        self.settings.check(target).map_err(|fault| fault.message)?;
        let sent = match target.kind() {
            TargetKind::Email => self.email(&target.address, notice).await,
            _ => self.webhook(target, notice).await,
        };
        sent.map_err(|error| {
            let causes =
                std::iter::successors(Some(&*error as &dyn Error), |&error| error.source());
            causes.last().map(ToString::to_string).unwrap_or_default()
        })
    }

    async fn webhook(&self, target: &Target, notice: &Notice) -> Result<(), Failure> {
        // A redirect could lead to a host that is not allowed.
        let client = Client::builder()
            .user_agent(concat!("AutomatosX/", env!("CARGO_PKG_VERSION")))
            .redirect(Policy::none());
        let client = self.http.get_or_try_init(|| async { client.build() }).await?;
        let request = client.post(&target.address).header(CONTENT_TYPE, "application/json");
        let request = if target.kind() == TargetKind::Slack {
            request.body(notice.slack_body())
        } else {
            signed(request, notice)?
        };
        let status = request.send().await.map_err(reqwest::Error::without_url)?.status();
        if status.is_success() { Ok(()) } else { Err(format!("HTTP {status}").into()) }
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
            if !smtp_user.is_empty() {
                transport = transport.credentials(Credentials::new(smtp_user, smtp_password));
            }
            transport.build().send(&message)?;
            Ok(())
        })
        .await
    }
}

fn signed(request: RequestBuilder, notice: &Notice) -> Result<RequestBuilder, Failure> {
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
