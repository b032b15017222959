//! Steps through a tutorial: shows each step, runs it and checks the result.

use crate::{
    Error, RunArgs, catalogue, check,
    page::{Action, Command, Rules, Step, Tutorial},
    progress::Progress,
    scratch::{self, Scratch},
    shell::{Shell, quote},
};
use ax_terminal::{
    out::visible,
    style::{Styles, paint},
};
use std::{
    io::{self, Write as _},
    process::ExitCode,
    time::Duration,
};
use tokio::{
    signal::unix::{SignalKind, signal},
    sync::oneshot,
    time::{Instant, sleep},
};

/// The pause before a command is repeated, or before its output is read again.
const RETRY_PAUSE: Duration = Duration::from_millis(200);
/// Of longer output, only the end is shown.
const MAX_OUTPUT_LINES: usize = 60;
/// The exit status if a requirement is missing. `tests/release_check.sh` uses the same status.
const SKIPPED: u8 = 3;

/// How a run has ended. The value is the exit status.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Finished = 0,
    Failed = 1,
    Stopped = 130,
}

/// The result of a step, which has passed if there are no problems.
struct Report {
    output: String,
    problems: Vec<String>,
}

struct Runner<'a> {
    tutorial: &'a Tutorial,
    args: &'a RunArgs,
    scratch: &'a Scratch,
    shell: Shell,
}

/// Runs `ax tutorial run`.
pub async fn run(args: &RunArgs) -> Result<ExitCode, Error> {
    let tutorial = catalogue::load(&args.tutorial)?;
    let missing = scratch::missing_requirements(&tutorial.metadata);
    if !missing.is_empty() {
        say(&format!("skipped: the tutorial {} needs {}", tutorial.name, missing.join(" and ")));
        return Ok(ExitCode::from(SKIPPED));
    }
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hangup = signal(SignalKind::hangup())?;
    let scratch = Scratch::create(&tutorial.metadata)?;
    let shell = Shell::start(&scratch).await?;
    let mut runner = Runner { tutorial: &tutorial, args, scratch: &scratch, shell };
    let outcome = tokio::select! {
        outcome = runner.run_steps() => outcome,
        _ = interrupt.recv() => Outcome::Stopped,
        _ = terminate.recv() => Outcome::Stopped,
        _ = hangup.recv() => Outcome::Stopped,
    };
    runner.clean_up().await;
    if outcome == Outcome::Finished {
        say(&format!("All steps of {} have passed.", tutorial.name));
    } else if !args.check {
        say(&format!("\nTo continue from this step, run `ax tutorial run {}`.", args.tutorial));
    }
    Ok(ExitCode::from(outcome as u8))
}

impl Runner<'_> {
    async fn run_steps(&mut self) -> Outcome {
        let tutorial = self.tutorial;
        let progress = Progress::new(tutorial);
        let saved = if self.args.check || self.args.restart { 0 } else { progress.load() };
        let resume_at = if saved < tutorial.steps.len() { saved } else { 0 };
        if !self.args.check {
            self.print_introduction(resume_at);
        }
        for (index, step) in tutorial.steps.iter().enumerate() {
            // The servers of the previous run are gone, so its steps are repeated without prompts.
            let is_guided = !self.args.check && index >= resume_at;
            self.print_step(step, is_guided);
            let count = format!("Step {} of {}", index + 1, tutorial.steps.len());
            if is_guided
                && !confirm(&format!("{count}. Press Enter to run it, or q to quit.")).await
            {
                return Outcome::Stopped;
            }
            let report = self.perform(&step.action).await;
            if !report.problems.is_empty() {
                print_output(&report.output);
                say(&format!("\n{count} failed ({}.md, line {}).", tutorial.name, step.line));
                say(&report.problems.join("\n"));
                return Outcome::Failed;
            }
            if is_guided {
                print_output(&report.output);
                if let Err(error) = progress.save(index + 1) {
                    say(&format!("Cannot save your progress: {error}"));
                }
            }
        }
        if !self.args.check {
            say(&format!("\n{}\n", self.scratch.ports.to_real(&tutorial.epilogue)));
            confirm("Press Enter to stop the tutorial's processes and delete its files.").await;
        }
        Outcome::Finished
    }

    async fn perform(&mut self, action: &Action) -> Report {
        match action {
            Action::Run(command) => self.run_command(command).await,
            Action::Write { path, text } => {
                // The shell writes the file, because only the shell knows its current directory.
                let (path, text) = (quote(path), quote(text));
                let text =
                    format!("mkdir -p -- \"$(dirname -- {path})\" && printf %s {text} >{path}");
                let command = Command { text, expected: Vec::new(), rules: Rules::default() };
                self.run_command(&command).await
            }
        }
    }

    async fn run_command(&mut self, command: &Command) -> Report {
        let ports = &self.scratch.ports;
        let (text, limit) = (ports.to_real(&command.text), command.rules.timeout);
        let deadline = Instant::now() + limit;
        let mut execution = self.shell.run(&text, limit).await;
        let mut may_change = command.is_background() || command.is_retried();
        loop {
            let mut output = execution.output();
            let problems = match &execution.status {
                Ok(status) => check::differences(command, *status, &ports.to_page(&output)),
                Err(problem) => return Report { output, problems: vec![problem.clone()] },
            };
            if problems.is_empty() && command.is_background() {
                // Hide the server's log.
                let is_shown = |line: &&str| check::is_expected(command, &ports.to_page(line));
                output = output.lines().filter(is_shown).collect::<Vec<_>>().join("\n");
            }
            if problems.is_empty() || !may_change || Instant::now() >= deadline {
                return Report { output, problems };
            }
            sleep(RETRY_PAUSE).await;
            if command.is_background() {
                may_change = self.shell.run("kill -0 $!", limit).await.status == Ok(0);
            } else {
                execution = self.shell.run(&text, limit).await;
            }
        }
    }

    async fn clean_up(self) {
        // The cleanup command gets a new shell, because the first shell may be busy or gone.
        if let Some(command) = &self.tutorial.metadata.cleanup
            && let Ok(mut shell) = Shell::start(self.scratch).await
        {
            let command = self.scratch.ports.to_real(command);
            let execution = shell.run(&command, Rules::default().timeout).await;
            if execution.status != Ok(0) {
                say(&format!("The cleanup command `{command}` failed:"));
                print_output(&execution.output());
            }
            shell.stop().await;
        }
        self.shell.stop().await;
    }

    fn print_introduction(&self, resume_at: usize) {
        let directory = self.scratch.root().join("scratch");
        let port = self.scratch.ports.to_real("7080");
        say(&format!(
            "This tutorial runs in {}, with port {port} instead of 7080.",
            directory.display()
        ));
        if resume_at > 0 {
            let next = resume_at + 1;
            say(&format!("Repeating the steps before step {next}. Use --restart to start over."));
        }
    }

    /// Prints a step with the real ports, so that the reader can open its links.
    fn print_step(&self, step: &Step, is_guided: bool) {
        let ports = &self.scratch.ports;
        if is_guided && !step.prose.is_empty() {
            say(&format!("\n{}\n", ports.to_real(&step.prose)));
        }
        let text = match &step.action {
            Action::Run(command) => format!("$ {}", command.text),
            Action::Write { path, text } if is_guided => format!("Write {path}:\n{text}"),
            Action::Write { path, .. } => format!("Write {path}"),
        };
        for line in ports.to_real(&text).lines() {
            write_line(&paint(Styles::for_stdout().number, &visible(line)));
        }
    }
}

/// Shows a prompt and waits for a line. Returns false for `q` or `quit`, and at the end of the input.
async fn confirm(prompt: &str) -> bool {
    write_line(&paint(Styles::for_stdout().faint, prompt));
    let (sender, receiver) = oneshot::channel();
    // After Ctrl-C, the runtime would wait for a blocking task, but it does not wait for a thread.
    std::thread::spawn(move || {
        let mut line = String::new();
        let has_line = io::stdin().read_line(&mut line).is_ok_and(|num_bytes| num_bytes > 0);
        let wants_to_quit = line.trim_start().starts_with(['q', 'Q']);
        let _ = sender.send(has_line && !wants_to_quit); // the run may have been stopped
    });
    receiver.await.unwrap_or(false)
}

fn print_output(output: &str) {
    let num_hidden = output.lines().count().saturating_sub(MAX_OUTPUT_LINES);
    if num_hidden > 0 {
        say("(earlier output is not shown)");
    }
    output.lines().skip(num_hidden).for_each(say);
}

/// Prints text, and escapes its control characters other than newlines.
fn say(text: &str) {
    text.split('\n').for_each(|line| write_line(&visible(line)));
}

/// Ignores write errors. `ax_terminal::out::line` would exit, and leave the servers running.
fn write_line(line: &str) {
    let _ = writeln!(io::stdout(), "{line}");
}
