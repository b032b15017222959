//! HAProxy in front of query nodes.

use anyhow::ensure;
use ax_harness::{Process, Spec};
use std::{fmt::Write as _, fs, path::Path, time::Duration};

const INSTALL_WITHIN: Duration = Duration::from_secs(300);

/// How the load balancer handles failed nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Care {
    /// HAProxy's defaults: a health check every two seconds, removal after three failures, and no
    /// retries.
    Plain,
    /// As in `tests/cluster/cluster.sh`: a node that refuses a connection is removed immediately,
    /// and unanswered requests are retried on another node.
    Eager,
}

/// Starts HAProxy on `port` in front of `servers`, with its configuration in `folder`. Installs it
/// if necessary.
pub async fn start(
    care: Care,
    port: u16,
    servers: &[(&str, u16)],
    folder: &Path,
) -> anyhow::Result<Process> {
    install().await?;
    let (file, logs) = (folder.join("haproxy.cfg"), folder.join("logs"));
    fs::write(&file, config(care, port, servers))?;
    fs::create_dir_all(&logs)?;
    let spec = Spec::new("haproxy", "haproxy").arg("-db").arg("-f").arg(&file);
    Process::spawn(spec.log(logs.join("haproxy.log")))
}

fn config(care: Care, port: u16, servers: &[(&str, u16)]) -> String {
    let (again, check) = match care {
        Care::Plain => ("", ""),
        Care::Eager => (
            "  retries 3
  option redispatch 1
  retry-on conn-failure empty-response response-timeout 502 503
",
            " inter 500ms fall 2 rise 1 observe layer4 error-limit 1 on-error mark-down",
        ),
    };
    let mut text = format!(
        "global
  maxconn 2000
defaults
  mode http
  timeout connect 5s
  timeout client 60s
  timeout server 60s
  timeout check 10s
{again}listen automatosx
  bind 127.0.0.1:{port}
  balance leastconn
  option httpchk GET /readyz
  default-server check{check}
"
    );
    for (name, port) in servers {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "  server {name} 127.0.0.1:{port}");
    }
    text
}

async fn install() -> anyhow::Result<()> {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../servers/install.sh");
    let mut installer = Process::spawn(Spec::new("install.sh haproxy", script).arg("haproxy"))?;
    let status = installer.wait_exit(INSTALL_WITHIN).await?;
    ensure!(status.success(), "installing haproxy ended with {status}; {}", installer.log_tail());
    Ok(())
}
