//! Connections to mock code hosts on loopback.

mod accounts;
mod cluster;
mod commands;
mod double;
mod hosts;
mod leaks;
mod lifecycle;
mod polling;

use anyhow::ensure;
use ax_e2e::{Api, standalone::Standalone};
use ax_harness::{eventually, free_port};
use double::{Double, TOKEN, WORD};
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde_json::json;
use std::{collections::BTreeSet, time::Duration};

const WITHIN: Duration = Duration::from_secs(120);
const SECRET: &str = "secret-of-webhooks";

const ADMIN_TOKEN: &str = "the-admin-token-of-these-tests";

/// Returns the configuration for authentication by a local proxy, with additional `[access]`
/// settings.
fn with_sign_in(more: &str) -> String {
    format!(
        "[cluster]\nadmin_token = '{ADMIN_TOKEN}'\n[proxy]\npeers = ['127.0.0.1']\ngroups_header = 'X-Forwarded-Groups'\n\
         [access]\nurl = 'http://localhost'\nrequests_per_minute = 0\n{more}\n"
    )
}

/// `[connections.acme]` for a host, with more keys.
fn declared(host: &Double, more: &str) -> String {
    let (url, file) = (&host.url, host.token_file());
    format!(
        "[connections.acme]\nkind = 'github'\nurl = '{url}'\norgs = ['acme']\ntoken_file = '{file}'\n{more}\n"
    )
}

/// Starts a server that trusts `hosts`, in the folder of the first. Returns the address of its webhooks, too.
async fn serve(hosts: &[&Double], config: &str) -> (Standalone, String) {
    let [file, authorities, data] =
        ["ax.toml", "ca.pem", "data"].map(|name| hosts[0].folder.path().join(name));
    let pems: String =
        hosts.iter().map(|host| std::fs::read_to_string(&host.ca_file).unwrap()).collect();
    std::fs::write(&authorities, pems).unwrap();
    std::fs::write(&file, config).unwrap();
    let listen = format!("127.0.0.1:{}", free_port().unwrap());
    let variables = [
        ("AX_CONFIG", file.to_str().unwrap()),
        ("AX_INGEST__CA_FILE", authorities.to_str().unwrap()),
        ("AX_INGEST__LISTEN", &listen),
        ("AX_INGEST__WEBHOOK_SECRET", SECRET),
        ("AX_TELEMETRY__LOG_FILTER", "info,ax_ingest=debug"),
    ];
    let mut server = Standalone::spawn(&data, &[], &variables).await.unwrap();
    server.ready().await.unwrap();
    (server, format!("http://{listen}"))
}

/// Runs `ax connections`, which must print `expected`. It must fail if and only if `expected` is an
/// error code.
async fn says(api: &Api, arguments: &str, expected: &str) -> String {
    let words: Vec<_> = ["connections"].into_iter().chain(arguments.split(' ')).collect();
    let run = async || {
        let output = api.command(&words).await?;
        // On a busy machine ingest may have lost its lease for a moment.
        ensure!(!String::from_utf8_lossy(&output.stderr).contains("no ingest process is running"));
        Ok(output)
    };
    let output = eventually(WITHIN, arguments, run).await.unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    println!("$ ax connections {arguments}\n{text}");
    assert!(text.contains(expected) && !text.contains(TOKEN), "expected {expected}");
    assert_eq!(output.status.success(), !expected.starts_with("AX-"));
    text
}

/// The repositories that a search finds.
async fn found(api: &Api) -> anyhow::Result<BTreeSet<String>> {
    let answer = api.search_all(WORD).await?;
    Ok(answer["files"]
        .as_array()
        .unwrap()
        .iter()
        .map(|file| file["repo"].as_str().unwrap().to_owned())
        .collect())
}

/// Waits until the last listing of `acme` failed with a code.
async fn fails_with(api: &Api, code: &str) {
    let check = async || {
        let shown = api.get_ok("/api/v1/connections/acme", &[]).await?;
        ensure!(shown["state"]["failure"].as_str().unwrap().starts_with(code), "{shown}");
        Ok(())
    };
    eventually(WITHIN, code, check).await.unwrap();
}

/// Sends a webhook as GitHub does.
async fn webhook(ingest: &str, host: &Double, action: &str, id: usize) {
    let repository = json!({"id": id, "private": action == "privatized", "html_url": format!("{}/acme/r{id}", host.url)});
    deliver(ingest, "repository", &json!({"action": action, "repository": repository})).await;
}

async fn deliver(ingest: &str, event: &str, body: &serde_json::Value) {
    let body = body.to_string();
    let mac = Hmac::<sha2::Sha256>::new_from_slice(SECRET.as_bytes()).unwrap().chain_update(&body);
    let request = reqwest::Client::new()
        .post(format!("{ingest}/webhooks/github"))
        .header("x-github-event", event)
        .header(
            "x-hub-signature-256",
            format!("sha256={}", hex::encode(mac.finalize().into_bytes())),
        );
    assert_eq!(request.body(body).send().await.unwrap().status(), 202);
}
