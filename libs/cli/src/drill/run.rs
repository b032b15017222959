//! Runs the steps of a drill: check preconditions, inject the fault, wait for the takeover, hold,
//! heal, and wait for recovery. An abort skips to the heal step.

use super::{
    RunArgs,
    catalogue::{choose, node_name},
    load::Load,
    probe::Probe,
    report::{Report, Verdict},
    signals::Signals,
};
use crate::drain;
use ax_api::{endpoints::GET_STATUS, status::StatusBody};
use ax_client::{ApiError, Client};
use nix::{
    sys::signal::{Signal, killpg},
    unistd::Pid,
};
use std::{
    cell::{Cell, RefCell},
    convert::Infallible,
    io,
    process::Stdio,
    time::Duration,
};
use tokio::{
    process::Command,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

const STATUS_EVERY: Duration = Duration::from_millis(500);

struct Run<'a> {
    api: &'a Client,
    args: &'a RunArgs,
    member: String,
    /// Number of members with the target's role before the fault.
    num_members: usize,
    report: RefCell<Report>,
    /// Cancelled when a check fails or a signal arrives.
    aborted: CancellationToken,
    /// Cancelled by a signal after an abort, to stop waiting for the process to recover.
    hurried: CancellationToken,
}

/// Runs a drill and returns its report. If it returns an error, nothing was changed.
pub async fn run(server: &str, args: &RunArgs) -> Result<Report, ApiError> {
    let refused = |why: String| ApiError::Aborted(format!("cannot start the drill: {why}"));
    let api = &Client::new(server)?;
    let status = api.call(GET_STATUS, []).send().await?;
    let member = choose(&status, args).map_err(refused)?;
    let mut report = Report::new(args.name.description(), &member);
    let mut probe = Probe::new(api, &args.load.query, &status);
    report.searches_before = probe.search_before().await.map_err(refused)?;
    let load = Load::prepare(server, &args.load).await?;
    let num_members = args.name.members(&status).len();
    let processes = ax_common::plural(num_members, "process");
    report.note(&format!("the cluster is healthy, with {processes} in this role"));
    if args.dry_run {
        report.reads = load.into_tally();
        return Ok(report);
    }
    let (aborted, hurried) = Default::default();
    let run = Run { api, args, member, num_members, report: report.into(), aborted, hurried };
    let signals = run.watch_signals().map_err(|error| refused(error.to_string()))?;
    let done = CancellationToken::new();
    let steps = async { run.steps().await.map(|()| done.cancel()) };
    let requests = async {
        // Only the first problem goes into the timeline. The tables have the others.
        let has_failed = Cell::new(false);
        let fail = |why: &str| {
            if !has_failed.replace(true) {
                run.fail(why);
            }
        };
        Ok(futures::join!(probe.search_until(&done, &fail), load.run(&done, &fail)).0)
    };
    let ((), searches) = tokio::select! {
        ended = futures::future::try_join(steps, requests) => ended?,
        never = signals => match never {},
    };
    let mut report = run.report.into_inner();
    (report.searches_during, report.reads) = (searches, load.into_tally());
    report.decide(Verdict::Passed, "");
    Ok(report)
}

impl Run<'_> {
    async fn steps(&self) -> Result<(), ApiError> {
        let (drill, member) = (self.args.name, &self.member);
        // Never cancel this step: the heal command must not run before the fault is injected.
        self.inject().await?;
        let outage = async {
            self.expect("the cluster is healthy without the process", |it| {
                drill.check_taken_over(it, member)
            })
            .await;
            sleep(self.args.hold).await;
        };
        self.aborted.run_until_cancelled(outage).await;
        // A drain cannot be undone, and a restart command has no effect until the process exits.
        if self.aborted.is_cancelled() && self.args.inject.is_none() {
            let gone =
                self.expect("the process has exited", |status| drill.check_gone(status, member));
            self.hurried.run_until_cancelled(gone).await;
        }
        let is_back = |status: &StatusBody| drill.check_back(status, self.num_members);
        let is_expected_back = match &self.args.heal {
            Some(heal) => self.shell("--heal", heal).await,
            None => true,
        };
        if is_expected_back {
            self.hurried
                .run_until_cancelled(self.expect("all processes are running again", is_back))
                .await;
        }
        let left_over = self.look(is_back).await.err();
        self.report.borrow_mut().left_over = left_over.unwrap_or_default();
        Ok(())
    }

    async fn inject(&self) -> Result<(), ApiError> {
        if let Some(command) = &self.args.inject {
            self.shell("--inject", command).await;
            return Ok(());
        }
        match drain::request(self.api, &self.member, false).await {
            Ok(_) => self.note(&format!("requested a drain of {}", self.member)),
            Err(error) if drain::REFUSALS.iter().any(|code| error.is(*code)) => return Err(error),
            Err(error) => {
                self.fail(&format!("the drain request may not have reached the server: {error}"))
            }
        }
        Ok(())
    }

    /// Runs the shell command given for `option` and returns whether it succeeded. The report omits
    /// the command, which may contain a secret.
    async fn shell(&self, option: &str, command: &str) -> bool {
        self.note(&format!("running {option} for {}", self.member));
        let mut shell = Command::new("sh");
        shell
            .args(["-c", command])
            .env("DRILL_MEMBER", &self.member)
            .env("DRILL_NODE", node_name(&self.member));
        // Use a separate process group, so that Ctrl-C does not interrupt the command.
        shell.stdin(Stdio::null()).stdout(io::stderr()).process_group(0);
        let ended = run_within(shell, self.args.within).await;
        ended.inspect_err(|error| self.fail(&format!("{option} failed: {error}"))).is_ok()
    }

    /// Waits until the status passes `check`, and fails the drill on timeout.
    async fn expect(&self, what: &str, check: impl Fn(&StatusBody) -> Result<(), String>) {
        let mut last = "the server is not responding".to_owned();
        let reached = timeout(self.args.within, async {
            while let Err(why) = self.look(&check).await {
                last = why;
                sleep(STATUS_EVERY).await;
            }
        });
        match reached.await {
            Ok(()) => self.note(what),
            Err(_) => self.fail(&format!("after {:?}, {last}", self.args.within)),
        }
    }

    async fn look(&self, check: impl Fn(&StatusBody) -> Result<(), String>) -> Result<(), String> {
        check(&self.api.call(GET_STATUS, []).send().await.map_err(|error| error.to_string())?.body)
    }

    /// Makes a signal abort the drill instead of killing the process.
    fn watch_signals(&self) -> io::Result<impl Future<Output = Infallible>> {
        let mut signals = Signals::install()?;
        Ok(async move {
            loop {
                signals.next().await;
                if self.aborted.is_cancelled() {
                    self.hurried.cancel();
                }
                self.abort(Verdict::Aborted, "interrupted by a signal");
            }
        })
    }

    fn fail(&self, reason: &str) {
        self.abort(Verdict::Failed, reason);
    }

    fn abort(&self, verdict: Verdict, reason: &str) {
        self.note(&format!("abort: {reason}"));
        self.report.borrow_mut().decide(verdict, reason);
        self.aborted.cancel();
    }

    fn note(&self, text: &str) {
        self.report.borrow_mut().note(text);
    }
}

/// Runs a command with a timeout. On timeout, kills its whole process group, so that no part of the
/// fault can take effect after the heal step.
async fn run_within(mut command: Command, within: Duration) -> io::Result<()> {
    let mut child = command.spawn()?;
    let Ok(status) = timeout(within, child.wait()).await else {
        if let Some(group) = child.id() {
            killpg(Pid::from_raw(group.cast_signed()), Signal::SIGKILL)?;
        }
        return Err(io::Error::other(format!("timed out after {within:?}")));
    };
    let status = status?;
    if status.success() { Ok(()) } else { Err(io::Error::other(status.to_string())) }
}
