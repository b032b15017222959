//! The crashes happen in a child process, which runs the same test with [`FATE`] set.

use std::hint::black_box;
use std::os::unix::process::ExitStatusExt as _;
use std::process::{Command, ExitStatus, abort};
use std::{env, thread};

use nix::sys::resource::{Resource, setrlimit};
use nix::sys::signal::{Signal, raise};

use super::*;
use crate::{Budget, StructuralPattern, find_language, highlight, outline, syntax_tree};

const FATE: &str = "QUARANTINE_TEST_FATE";
const FILE: &str = "crashes";
const TEXT: &[u8] = b"def quarantined(): report(1)\n";

#[test]
fn only_a_crash_of_the_parsing_thread_quarantines_its_text() {
    if let Some(fate) = env::var_os(FATE) {
        return parse_and_die(&fate.to_string_lossy());
    }
    for (fate, is_blamed) in
        [("abort", true), ("overflow", true), ("kill", false), ("other thread", false)]
    {
        let directory = tempfile::tempdir().unwrap();
        assert!(run_child(fate, directory.path()).signal().is_some(), "{fate}");
        let recorded = fs::read_to_string(directory.path().join(FILE)).ok();
        assert_eq!(recorded, is_blamed.then(|| format!("{}\n", Fingerprint::new(TEXT))), "{fate}");
        assert_eq!(run_child(fate, directory.path()).success(), is_blamed, "{fate}");
    }
}

#[test]
fn every_parser_refuses_a_quarantined_text() {
    add(Fingerprint::new(TEXT));
    let (python, budget) = (find_language("Python").unwrap(), Budget::default());
    let pattern = StructuralPattern::new("report($A)", |it| it == python);
    let errors = [
        outline(python, TEXT, &budget).err(),
        syntax_tree(python, TEXT, &budget).err(),
        pattern.find(python, TEXT, &|| false).err(),
        pattern.error_lines(python, str::from_utf8(TEXT).unwrap(), &|| false).err(),
    ];
    assert_eq!(errors, [Some(OutlineError::ParseFailed); 4]);
    assert_eq!(highlight(python, TEXT, &budget), []);
    assert!(!contains(&TEXT.to_ascii_uppercase()));
}

#[test]
fn stored_form_is_stable_and_applies_to_one_rules_version() {
    let read = |version| Fingerprint::parse(&format!("{version}-1-af63dc4c8601ec8c"));
    assert_eq!(read(RULES_VERSION), Some(Fingerprint::new(b"a")));
    assert_eq!(read(RULES_VERSION - 1), None);
}

fn run_child(fate: &str, directory: &Path) -> ExitStatus {
    let mut child = Command::new(env::current_exe().unwrap());
    child.arg("only_a_crash_of_the_parsing_thread").env(FATE, fate).current_dir(directory);
    child.output().unwrap().status
}

fn parse_and_die(fate: &str) {
    setrlimit(Resource::RLIMIT_CORE, 0, 0).unwrap();
    install(Path::new(FILE)).unwrap();
    guard(b"an earlier text", || ()).unwrap();
    let die = || match fate {
        "abort" => abort(),
        "overflow" => recurse(),
        "kill" => raise(Signal::SIGKILL).unwrap(),
        _ => thread::spawn(|| abort()).join().unwrap(),
    };
    assert_eq!(guard(TEXT, || guard(b"a derived text", die)), Err(OutlineError::ParseFailed));
}

fn recurse() {
    black_box(recurse as fn())();
    black_box(0);
}
