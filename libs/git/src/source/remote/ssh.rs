//! Runs `git-upload-pack` over ssh.
//!
//! We spawn ssh ourselves for three reasons. gix waits forever on a stalled server. It sends ssh's
//! messages to our standard error instead of including them in its error. It also leaves child
//! processes running if the command starts more than one.

use super::{Access, idle_timeout::IdleTimeout};
use gix::{
    bstr::{BString, ByteSlice},
    protocol::transport::{
        Protocol,
        client::git::{ConnectMode, blocking_io::Connection},
    },
    url::ArgumentSafety,
};
use nix::{
    sys::signal::{Signal, killpg},
    unistd::Pid,
};
use parking_lot::Mutex;
use std::{
    ffi::{OsStr, OsString},
    io::{self, Read},
    os::unix::{ffi::OsStrExt, process::CommandExt},
    process::{Child, ChildStderr, ChildStdin, ChildStdout, Command, Stdio},
    sync::{Arc, atomic::AtomicBool, mpsc},
    time::Duration,
};

/// Options that disable prompts and set connection timeouts. They come after the command's own
/// options, which take precedence because ssh uses the first value given.
const OPTIONS: [&str; 8] = [
    "-o",
    "SendEnv=GIT_PROTOCOL",
    "-o",
    "BatchMode=yes",
    "-o",
    "ConnectTimeout=20",
    "-o",
    "ServerAliveInterval=20",
];
/// Maximum number of bytes captured from ssh's standard error. A server can make it write more.
const MAX_STDERR_BYTES: u64 = 4096;
/// How long to wait for ssh's standard error to close.
const STDERR_WITHIN: Duration = Duration::from_secs(1);

/// A connection through an ssh process.
pub type Ssh = Connection<Output, IdleTimeout<ChildStdin>>;

/// Spawns ssh and captures its standard error.
pub fn connect(
    repo: &gix::Repository,
    url: &gix::Url,
    version: Protocol,
    access: &Access,
    stop: &Arc<AtomicBool>,
) -> io::Result<(Ssh, Stderr)> {
    let mut command = command(repo, url, version, access)?;
    let mut child = command.spawn().map_err(|error| {
        let reason =
            format!("cannot start /bin/sh and ssh, which are required for ssh remotes: {error}");
        io::Error::new(error.kind(), reason)
    })?;
    let (stdin, stdout, stderr) = (child.stdin.take(), child.stdout.take(), child.stderr.take());
    let program = Program(child);
    let (Some(stdin), Some(stdout), Some(stderr)) = (stdin, stdout, stderr) else {
        return Err(io::Error::other("cannot open pipes to ssh")); // all three were requested
    };
    let stdout = IdleTimeout::new(stdout, access.idle_timeout, stop.clone());
    let output = Output { stdout, _program: program };
    let input = IdleTimeout::new(stdin, access.idle_timeout, stop.clone());
    let mode = ConnectMode::Process;
    let nobody = None::<(String, Option<u16>)>;
    let ssh = Connection::new(output, input, version, url.path.clone(), nobody, mode, false)
        .custom_url(Some(url.to_bstring()));
    Ok((ssh, Stderr::collect(stderr)))
}

fn command(
    repo: &gix::Repository,
    url: &gix::Url,
    version: Protocol,
    access: &Access,
) -> io::Result<Command> {
    // As in git, the command is a shell command line, and the arguments are appended to it.
    let mut line = match access.ssh_command.as_str() {
        "" => configured(repo)?,
        own => OsString::from(own),
    };
    line.push(" \"$@\"");
    let mut command = Command::new("/bin/sh");
    command.arg("-c").arg(line).arg("ssh").args(OPTIONS);
    if let Some(port) = url.port {
        command.arg(format!("-p{port}"));
    }
    command.arg(destination(url)?).arg(upload_pack(url)?);
    command.env("GIT_PROTOCOL", format!("version={}", version as usize)).env("LC_ALL", "C");
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command.process_group(0); // so a signal reaches every process that the command starts
    Ok(command)
}

/// Returns the ssh command configured in git: `core.sshCommand`, its environment variable, or a
/// program path.
fn configured(repo: &gix::Repository) -> io::Result<OsString> {
    let options = repo.ssh_connect_options().map_err(io::Error::other)?;
    let command = options.ssh_command();
    Ok(match options.disallow_shell {
        true => OsStr::from_bytes(&gix::quote::single(command.as_bytes().as_bstr())).to_owned(),
        false => command.to_owned(),
    })
}

/// Returns `user@host`. Fails if ssh would interpret either part as an option.
fn destination(url: &gix::Url) -> io::Result<String> {
    use ArgumentSafety::{Absent, Usable};
    match (url.user_as_argument(), url.host_as_argument()) {
        (Usable(user), Usable(host)) => Ok(format!("{user}@{host}")),
        (Absent, Usable(host)) => Ok(host.to_owned()),
        _ => Err(io::Error::other("the host or user name would be interpreted as an ssh option")),
    }
}

/// Builds the remote command, quoted for the remote shell.
fn upload_pack(url: &gix::Url) -> io::Result<OsString> {
    let path: BString = gix::url::expand_path::for_shell(url.path.clone());
    if path.trim_start().starts_with(b"-") {
        return Err(io::Error::other("the path would be interpreted as a git option"));
    }
    let mut command = BString::from("git-upload-pack ");
    command.extend_from_slice(&gix::quote::single(path.as_ref()));
    Ok(OsStr::from_bytes(&command).to_owned())
}

/// Standard output of the ssh process. Dropping it kills the process.
pub struct Output {
    stdout: IdleTimeout<ChildStdout>,
    _program: Program,
}

impl Read for Output {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        self.stdout.read(buf)
    }
}

/// Kills the process group and reaps the process on drop.
struct Program(Child);

impl Drop for Program {
    fn drop(&mut self) {
        if let Ok(group) = i32::try_from(self.0.id()) {
            // This fails if all the processes have already exited.
            let _ = killpg(Pid::from_raw(group), Signal::SIGKILL);
        }
        let _ = self.0.wait();
    }
}

/// Captured standard error of the ssh process.
pub struct Stderr {
    text: Arc<Mutex<Vec<u8>>>,
    ended: mpsc::Receiver<()>,
}

impl Stderr {
    fn collect(stderr: ChildStderr) -> Self {
        let text = Arc::<Mutex<Vec<u8>>>::default();
        let (end, ended) = mpsc::channel();
        std::thread::spawn({
            let text = text.clone();
            move || {
                let mut stderr = stderr;
                let mut kept = Vec::new();
                // Read as much as possible, and treat an error as end of file.
                let _ = stderr.by_ref().take(MAX_STDERR_BYTES).read_to_end(&mut kept);
                *text.lock() = kept;
                let _ = end.send(()); // there is no receiver after a successful fetch
                let _ = io::copy(&mut stderr, &mut io::sink()); // drain, or ssh would block
            }
        });
        Self { text, ended }
    }

    /// Returns the last few lines once ssh has exited. If one of its children is still running,
    /// returns the lines captured so far.
    pub fn last_lines(&self) -> String {
        let _ = self.ended.recv_timeout(STDERR_WITHIN);
        let text = self.text.lock();
        let text = text.to_str_lossy();
        let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
        let lines: Vec<&str> = lines.collect();
        lines[lines.len().saturating_sub(4)..].join("; ")
    }
}
