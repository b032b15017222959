//! The Bash process that runs all commands of a tutorial.
//!
//! The shell reads commands from a pipe, and prints only their exit statuses. The output of each
//! command goes to a file of its own, because a background command would keep a pipe open.

use crate::scratch::{MARKER, Scratch};
use nix::{
    sys::signal::{Signal, kill, killpg},
    unistd::Pid,
};
use std::{
    fs, io,
    os::unix::ffi::OsStrExt as _,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines},
    process::{Child, ChildStdin, ChildStdout, Command},
    time::{Instant, sleep, timeout},
};

/// How long processes get to exit after each signal.
const EXIT_WITHIN: Duration = Duration::from_secs(10);

/// A running shell, which leads its own process group.
#[derive(Debug)]
pub struct Shell {
    child: Child,
    commands: ChildStdin,
    statuses: Lines<BufReader<ChildStdout>>,
    root: PathBuf,
    num_commands: usize,
}

/// The result of a command.
#[derive(Debug)]
pub struct Execution {
    /// The exit status, or a sentence that explains why there is none. In that case, the shell
    /// cannot run further commands.
    pub status: Result<u8, String>,
    output_file: PathBuf,
}

impl Execution {
    /// Returns the standard output and standard error so far.
    pub fn output(&self) -> String {
        String::from_utf8_lossy(&fs::read(&self.output_file).unwrap_or_default()).into_owned()
    }
}

impl Shell {
    /// Starts a shell in the scratch directory.
    pub async fn start(scratch: &Scratch) -> io::Result<Self> {
        let mut bash = Command::new("bash");
        bash.args(["--noprofile", "--norc"]).env_clear().envs(&scratch.variables);
        bash.current_dir(scratch.root().join("scratch")).process_group(0);
        let mut child =
            bash.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
        let (Some(mut commands), Some(statuses)) = (child.stdin.take(), child.stdout.take()) else {
            return Err(io::Error::other("cannot connect to the shell"));
        };
        // If the runner is killed, the shell sees the end of its input and stops its process group.
        commands.write_all(b"trap 'kill 0' EXIT\n").await?;
        let (statuses, root) = (BufReader::new(statuses).lines(), scratch.root().to_owned());
        Ok(Self { child, commands, statuses, root, num_commands: 0 })
    }

    /// Runs a command, and waits for at most `limit`.
    pub async fn run(&mut self, command: &str, limit: Duration) -> Execution {
        self.num_commands += 1;
        let name = format!("steps/{}-{}", self.child.id().unwrap_or(0), self.num_commands);
        let output_file = self.root.join(name);
        let output = quote(&output_file.to_string_lossy());
        let script = format!("eval {} >{output} 2>&1 </dev/null; echo $?\n", quote(command));
        let status = match timeout(limit, self.exchange(&script)).await {
            Ok(status) => status.ok_or_else(|| "The shell has exited.".to_owned()),
            Err(_) => Err(format!("The command did not finish within {} s.", limit.as_secs())),
        };
        Execution { status, output_file }
    }

    async fn exchange(&mut self, script: &str) -> Option<u8> {
        self.commands.write_all(script.as_bytes()).await.ok()?;
        self.statuses.next_line().await.ok()??.parse().ok()
    }

    /// Stops the shell and every process that the tutorial has started.
    pub async fn stop(mut self) {
        // The shell is reaped last, so that its ID cannot be reused for another process group.
        let group = self.child.id().and_then(|id| i32::try_from(id).ok()).map(Pid::from_raw);
        for signal in [Signal::SIGTERM, Signal::SIGKILL] {
            // Errors are ignored, because a process may have exited already.
            if let Some(group) = group {
                let _ = killpg(group, signal);
            }
            for process in marked_processes(&self.root) {
                let _ = kill(process, signal);
            }
            let deadline = Instant::now() + EXIT_WITHIN;
            while !marked_processes(&self.root).is_empty() && Instant::now() < deadline {
                sleep(Duration::from_millis(50)).await;
            }
        }
        let _ = self.child.wait().await;
    }
}

/// Quotes `text` as one word for the shell.
pub fn quote(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// Finds the processes that have inherited this run's marker variable. They include daemons that
/// have left the shell's process group. Finds nothing on systems without `/proc`.
fn marked_processes(root: &Path) -> Vec<Pid> {
    let marker = [MARKER.as_bytes(), b"=".as_slice(), root.as_os_str().as_bytes()].concat();
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let marked = entries.filter_map(|entry| {
        let pid = Pid::from_raw(entry.file_name().to_str()?.parse().ok()?);
        let environment = fs::read(entry.path().join("environ")).ok()?;
        environment.split(|byte| *byte == 0).any(|variable| variable == marker).then_some(pid)
    });
    marked.collect()
}
