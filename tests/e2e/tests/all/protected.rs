//! With HTTPS and an admin token, anyone can search, but changes require the token. Also tests how
//! a server authenticates to a collector and a bucket.

use anyhow::{Context as _, ensure};
use ax_e2e::{GitRepo, ax, otlp::Collector, standalone::Standalone};
use ax_harness::{Authority, Process, Spec, eventually, free_port};
use std::{path::Path, process::Output, time::Duration};
use tokio::process::Command;

const TOKEN: &str = "s3cret token";
const WITHIN: Duration = Duration::from_secs(180);

/// A client that trusts the test CA, with an optional token.
struct Client {
    url: String,
    ca: String,
}

impl Client {
    async fn run(&self, token: &str, args: &[&str]) -> anyhow::Result<Output> {
        let mut command = Command::new(ax::binary().await?);
        command.args(args).args(["--server", &self.url]).env("SSL_CERT_FILE", &self.ca);
        Ok(command.env("AX_TOKEN", token).kill_on_drop(true).output().await?)
    }

    /// Returns the names of the repositories that are not being removed.
    async fn repositories(&self) -> anyhow::Result<Vec<String>> {
        let listed = self.run("", &["repos", "--json"]).await?;
        ensure!(listed.status.success(), "{listed:?}");
        let listed = String::from_utf8(listed.stdout)?;
        let listed = listed.lines().map(serde_json::from_str::<serde_json::Value>);
        let listed = listed.collect::<Result<Vec<_>, _>>()?;
        let staying = listed.iter().filter(|repo| repo["state"] != "removing");
        Ok(staying.filter_map(|repo| repo["name"].as_str().map(str::to_owned)).collect())
    }
}

async fn start(
    folder: &Path,
    authority: &Authority,
    config: &str,
) -> anyhow::Result<(Process, Client)> {
    let port = free_port()?;
    let identity = authority.sign("server", &["127.0.0.1"])?;
    // Most editors add a trailing newline.
    std::fs::write(folder.join("token"), format!("{TOKEN}\n"))?;
    std::fs::write(folder.join("ax.toml"), config)?;
    let server = Spec::new("ax serve", ax::binary().await?)
        .args(["serve", "--listen", &format!("127.0.0.1:{port}"), "--data"])
        .arg(folder.join("data"))
        .arg("--config")
        .arg(folder.join("ax.toml"))
        .env("AX_QUERY__GRPC_LISTEN", "127.0.0.1:0")
        .env("AX_CLUSTER__ADMIN_TOKEN_FILE", folder.join("token"))
        .env("AX_QUERY__CERTIFICATE_FILE", identity.certificate)
        .env("AX_QUERY__KEY_FILE", identity.key);
    let url = format!("https://127.0.0.1:{port}");
    let ca = authority.file().display().to_string();
    Ok((Process::spawn(server)?, Client { url, ca }))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn changes_require_the_admin_token() {
    let (folder, authority) = (tempfile::tempdir().unwrap(), Authority::new().unwrap());
    let (server, client) = start(folder.path(), &authority, "").await.unwrap();
    drill(folder.path(), &client).await.with_context(|| server.log_tail()).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn declared_key_works_within_its_scope_until_it_is_removed() {
    let (folder, authority) = (tempfile::tempdir().unwrap(), Authority::new().unwrap());
    let ([ingest, of_ingest], [admin, of_admin]) =
        (generate("ingest").await.unwrap(), generate("admin").await.unwrap());
    let add_remote = format!("repos add http://127.0.0.1:{}/a.git --name a", free_port().unwrap());
    let [add_folder, add_file] =
        ["", "file://"].map(|scheme| format!("repos add {scheme}{}", folder.path().display()));
    let with_both = vec![
        (&ingest, add_remote.as_str(), ""),
        (&ingest, &add_folder, "AX-A017"), // it has the admin token
        (&ingest, &add_file, "AX-A017"),
        (&ingest, "shards rebuild 0", "AX-A017"),
        (&ingest, "repos remove a", ""),
        (&admin, "shards rebuild 0", ""),
    ];
    let with_one =
        vec![(&ingest, add_remote.as_str(), "not declared"), (&admin, "shards rebuild 0", "")];
    for (config, cases) in [(format!("{of_ingest}\n{of_admin}"), with_both), (of_admin, with_one)] {
        let (server, client) = start(folder.path(), &authority, &config).await.unwrap();
        eventually(WITHIN, "it answers", async || client.repositories().await).await.unwrap();
        for (key, command, refusal) in cases {
            let ran = client.run(key, &command.split(' ').collect::<Vec<_>>()).await.unwrap();
            let said = String::from_utf8_lossy(&ran.stderr);
            assert!(
                ran.status.success() == refusal.is_empty() && said.contains(refusal),
                "{command}: {said}"
            );
        }
        assert!(!server.log_tail().contains("axk_"));
    }
}

/// Generates a key and its declaration.
async fn generate(scope: &str) -> anyhow::Result<[String; 2]> {
    let printed = Command::new(ax::binary().await?)
        .args(["keys", "generate", scope, "--scope", scope])
        .output()
        .await?;
    let printed = String::from_utf8(printed.stdout)?;
    Ok(["axk_", "[keys."].map(|start| {
        printed.split("\n\n").filter(|paragraph| paragraph.starts_with(start)).collect()
    }))
}

async fn drill(folder: &Path, client: &Client) -> anyhow::Result<()> {
    let mut sources = Vec::new();
    for name in ["by-hand", "first", "second"] {
        let repo = GitRepo::init(folder.join(name), name).await?;
        repo.write("a.txt", format!("needle {name}\n"))?;
        repo.commit("first").await?;
        sources.push(repo.path().display().to_string());
    }
    eventually(WITHIN, "it answers over HTTPS", async || client.repositories().await).await?;
    for (token, code) in [("", Some(2)), ("s3cret", Some(2)), (TOKEN, Some(0))] {
        let added = client.run(token, &["repos", "add", &sources[0], "--wait"]).await?;
        ensure!(added.status.code() == code, "{token}: {added:?}");
        let says = String::from_utf8_lossy(&added.stderr).contains("AX-A014");
        ensure!(says == (code == Some(2)), "{token}: {added:?}");
    }
    let found = client.run("", &["search", "needle"]).await?;
    ensure!(found.status.success(), "searches need no token: {found:?}");

    // Repositories are removed when the file no longer declares them. Manually added repositories
    // are kept.
    let file = folder.join("repositories.toml");
    for (declared, expected) in [
        (&sources[1..], ["by-hand", "first", "second"].as_slice()),
        (&sources[2..], &["by-hand", "second"]),
        (&[], &["by-hand"]),
    ] {
        let tables =
            declared.iter().map(|source| format!("[[repositories]]\nsource = '{source}'\n"));
        let text = if declared.is_empty() { "repositories = []" } else { "" };
        std::fs::write(&file, text.to_owned() + &tables.collect::<String>())?;
        let path = file.display().to_string();
        let applied = client.run(TOKEN, &["repos", "apply", &path]).await?;
        ensure!(applied.status.success(), "{applied:?}");
        eventually(WITHIN, "the list is as declared", async || {
            let found = client.repositories().await?;
            ensure!(found == expected, "{found:?}");
            Ok(())
        })
        .await?;
    }
    let refused = client.run("", &["repos", "apply", &file.display().to_string()]).await?;
    ensure!(refused.status.success(), "nothing declared, and nothing to take out: {refused:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn spans_go_over_mutual_tls() -> anyhow::Result<()> {
    let (folder, authority) = (tempfile::tempdir()?, Authority::new()?);
    let collector = Collector::start_secure(&authority).await?;
    let own = authority.sign("ax", &["ax"])?;
    let [ca, certificate, key] =
        [authority.file(), own.certificate, own.key].map(|file| file.display().to_string());
    let variables = [
        ("AX_TELEMETRY__OTLP_ENDPOINT", collector.address()),
        ("AX_TELEMETRY__CA_FILE", &ca),
        ("OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE", &certificate),
        ("OTEL_EXPORTER_OTLP_CLIENT_KEY", &key),
    ];
    let mut server = Standalone::spawn(&folder.path().join("data"), &[], &variables).await?;
    server.ready().await?;
    eventually(WITHIN, "a span arrives", async || {
        server.api().search("needle", &[]).await?;
        ensure!(!collector.spans().is_empty(), "{}", server.log()?);
        Ok(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn s3_writes_use_each_credential_source_and_the_kms_key() -> anyhow::Result<()> {
    let (folder, authority) = (tempfile::tempdir()?, Authority::new()?);
    let (aws, plain, secure) = start_aws(&authority).await?;
    let token = folder.path().join("token").display().to_string();
    std::fs::write(&token, "workload")?;
    let (sts, pod) = (format!("{secure}/sts"), format!("{plain}/pod"));
    let ca = authority.file().display().to_string();
    let always: [(&str, &str); 8] = [
        ("AWS_METADATA_ENDPOINT", &plain),
        ("AWS_ENDPOINT_URL_STS", &sts),
        ("AWS_CONTAINER_CREDENTIALS_FULL_URI", &pod),
        ("AX_STORE__ENDPOINT", &secure),
        ("AX_STORE__URL", "s3://bucket"),
        ("AX_STORE__KMS_KEY", "alias/search"),
        ("AX_QUERY__GRPC_LISTEN", "127.0.0.1:0"),
        ("SSL_CERT_FILE", &ca),
    ];
    let given = [
        ("AWS_ACCESS_KEY_ID", "given-key"),
        ("AWS_SECRET_ACCESS_KEY", "secret"),
        ("AWS_SESSION_TOKEN", "given-token"),
    ];
    // This value is appended to the fixed address of the ECS agent. The `@` turns that address into
    // a user name, so the request goes to the mock.
    let task = format!("{}/task", plain.replace("http://", "@"));
    let sources: [(&str, &[(&str, &str)]); 5] = [
        ("given", &given),
        ("web", &[("AWS_WEB_IDENTITY_TOKEN_FILE", &token), ("AWS_ROLE_ARN", "role")]),
        ("pod", &[("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", &token)]),
        ("task", &[("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", &task)]),
        ("instance", &[]),
    ];
    for (source, variables) in sources {
        // Without the variables of this machine, which may name real credentials and addresses.
        let server = Spec::new("ax serve", "env")
            .arg("--ignore-environment")
            .args(always.iter().chain(variables).map(|(name, value)| format!("{name}={value}")))
            .arg(ax::binary().await?)
            .args(["serve", "--listen", "127.0.0.1:0", "--data"])
            .arg(folder.path().join(source));
        let server = Process::spawn(server)?;
        let expected = format!("written with {source}-key {source}-token aws:kms alias/search");
        prints(&aws, &expected).await.with_context(|| server.log_tail())?;
    }
    Ok(())
}

/// Starts a mock of AWS, and returns its HTTP and HTTPS addresses.
async fn start_aws(authority: &Authority) -> anyhow::Result<(Process, String, String)> {
    let (plain, secure) = (free_port()?, free_port()?);
    let identity = authority.sign("aws", &["127.0.0.1"])?;
    let aws = Spec::new("aws", "python3")
        .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/../servers/aws.py"))
        .args([plain.to_string(), secure.to_string()])
        .args([identity.certificate, identity.key]);
    let aws = Process::spawn(aws)?;
    prints(&aws, "listening").await?;
    Ok((aws, format!("http://127.0.0.1:{plain}"), format!("https://127.0.0.1:{secure}")))
}

async fn prints(process: &Process, text: &str) -> anyhow::Result<()> {
    eventually(WITHIN, text, async || {
        ensure!(process.log()?.contains(text), "{}", process.log_tail());
        Ok(())
    })
    .await
}
