//! The quick tutorials work as their pages say, and `ax tutorial run` is safe to use.

use ax_e2e::ax;
use nix::{
    sys::signal::{Signal, kill},
    unistd::Pid,
};
use serde_json::Value;
use std::{fs, path::Path, process::Stdio};
use tempfile::TempDir;
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader},
    process::{Child, Command},
};

/// A user with a home directory of their own, and settings that no tutorial may see.
struct Reader {
    home: TempDir,
}

impl Reader {
    fn new() -> Self {
        Self { home: tempfile::tempdir().unwrap() }
    }

    /// Writes a tutorial and returns its path.
    fn page(&self, metadata: &str, body: &str) -> String {
        let path = self.home.path().join("page.md");
        let header = format!("# Page\n<!-- tutorial\nminutes: 1\ncheck: quick\n{metadata}\n-->");
        fs::write(&path, format!("{header}\n{body}\n")).unwrap();
        path.display().to_string()
    }

    async fn spawn(&self, args: &[&str]) -> Child {
        let mut command = Command::new(ax::binary().await.unwrap());
        command.arg("tutorial").args(args).current_dir(env!("CARGO_MANIFEST_DIR"));
        command.env("XDG_STATE_HOME", self.home.path()).env("AX_TOKEN", "not-for-tutorials");
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command.kill_on_drop(true).spawn().unwrap()
    }

    /// Runs `ax tutorial`, and returns its exit status and all of its output.
    async fn run(&self, args: &[&str], input: &str) -> (Option<i32>, String) {
        let mut child = self.spawn(args).await;
        child.stdin.take().unwrap().write_all(input.as_bytes()).await.unwrap();
        let output = child.wait_with_output().await.unwrap();
        (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    }

    async fn check(&self, metadata: &str, body: &str) -> (Option<i32>, String) {
        self.run(&["run", "--check", &self.page(metadata, body)], "").await
    }
}

fn console(lines: &str) -> String {
    format!("```console\n{lines}\n```\n")
}

/// A process that has exited but has not been reaped has an empty command line.
fn is_running(pid: &str) -> bool {
    fs::read(format!("/proc/{pid}/cmdline")).is_ok_and(|command| !command.is_empty())
}

#[tokio::test]
async fn quick_tutorials_pass() {
    let reader = Reader::new();
    let (status, list) = reader.run(&["list", "--json"], "").await;
    assert_eq!(status, Some(0), "{list}");
    let list: Vec<Value> = serde_json::from_str(&list).unwrap();
    let quick: Vec<&Value> = list.iter().filter(|tutorial| tutorial["check"] == "quick").collect();
    assert!(quick.len() >= 6, "{list:?}");
    let mut failures = Vec::new();
    for name in quick.iter().map(|tutorial| tutorial["name"].as_str().unwrap()) {
        let (status, output) = reader.run(&["run", "--check", name], "").await;
        if status != Some(0) {
            failures.push(format!("== {name}: exit status {status:?}\n{output}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[tokio::test]
async fn steps_share_one_isolated_shell() {
    let body = [
        console("$ mkdir a && cd a && word=kept"),
        "<!-- file: b/c.txt -->\n```text\nit's $word\n```\n".to_owned(),
        console("$ echo $word; cat ../a/b/c.txt\nkept\nit's $word"),
        console("$ echo ${AX_TOKEN-unset} $HOME\nunset …ax-tutorial-…/home"),
        console("$ echo $AX_SERVER; test ${AX_SERVER##*:} != $((7000 + 80))\n127.0.0.1:7080"),
        "<!-- step: retry -->\n".to_owned(),
        console("$ echo >>tries; grep -c '' tries\n3"),
    ];
    let (status, output) = Reader::new().check("", &body.concat()).await;
    assert_eq!(status, Some(0), "{output}");
}

#[tokio::test]
async fn failed_step_is_explained_and_ends_the_run() {
    for (block, explanation) in [
        (console("$ echo one\ntwo"), "The output lacks this line: two"),
        (console("$ echo one; false\none"), "The exit status is 1, but should be 0."),
        (console("$ echo crashed &\nready"), "The output lacks this line: ready"),
        (format!("<!-- step: timeout=1 -->\n{}", console("$ sleep 600")), "within 1 s"),
    ] {
        let (status, output) = Reader::new().check("", &(block + &console("$ echo later"))).await;
        assert_eq!(status, Some(1), "{output}");
        assert!(output.contains("Step 1 of 2 failed (page.md, line "), "{output}");
        assert!(output.contains(explanation) && !output.contains("later"), "{output}");
    }
}

#[tokio::test]
async fn missing_requirement_is_not_a_pass() {
    let (status, output) = Reader::new().check("requires: no-such-tool", &console("$ true")).await;
    assert_eq!(status, Some(3), "{output}");
    assert!(output.starts_with("skipped: ") && output.contains("no-such-tool"), "{output}");
}

#[tokio::test]
async fn stopped_tutorial_resumes_with_its_state() {
    let reader = Reader::new();
    let (first, second) = (console("$ word=kept"), console("$ echo $word\nkept"));
    let page = reader.page("", &format!("First text.\n{first}Second text.\n{second}"));
    let (status, output) = reader.run(&["run", &page], "\nq\n").await;
    assert_eq!(status, Some(130), "{output}");
    assert!(output.contains("First text."), "{output}");
    let (status, output) = reader.run(&["run", &page], "\n\n").await;
    assert_eq!(status, Some(0), "{output}");
    assert!(!output.contains("First text.") && output.contains("Second text."), "{output}");
}

#[tokio::test]
async fn interrupt_stops_all_processes_and_cleans_up() {
    let reader = Reader::new();
    let home = reader.home.path().display();
    let commands = format!(
        "$ sleep 600 &\n$ job=$!\n$ setsid sleep 600 &\n$ echo $job $! $PWD >{home}/started\n\
         $ sleep 601"
    );
    let page = reader.page(&format!("cleanup: touch {home}/cleaned"), &console(&commands));
    let mut child = reader.spawn(&["run", "--check", &page]).await;
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    while lines.next_line().await.unwrap().expect("the last step starts") != "$ sleep 601" {}
    let started = fs::read_to_string(reader.home.path().join("started")).unwrap();
    let started: Vec<&str> = started.split_whitespace().collect();
    let (job, daemon, directory) = (started[0], started[1], Path::new(started[2]));
    assert!(directory.exists());

    kill(Pid::from_raw(child.id().unwrap().try_into().unwrap()), Signal::SIGINT).unwrap();
    assert_eq!(child.wait().await.unwrap().code(), Some(130));
    assert!(!is_running(job) && !is_running(daemon));
    assert!(!directory.exists() && reader.home.path().join("cleaned").exists());
}
