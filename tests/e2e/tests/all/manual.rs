//! The commands that print the embedded manual. They need no server and no checkout.

use std::process::Output;
use tokio::process::Command;

async fn ax(args: &[&str]) -> Output {
    let mut command = Command::new(ax_e2e::ax::binary().await.unwrap());
    command.args(args).current_dir("/").kill_on_drop(true).output().await.unwrap()
}

async fn stdout(args: &[&str]) -> String {
    let output = ax(args).await;
    assert!(output.status.success(), "{args:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test]
async fn every_page_that_the_help_names_can_be_printed() {
    let help = stdout(&["--help"]).await;
    assert!(help.contains("The manual is built in") && help.contains("7080/docs"), "{help}");
    let words = help.split(|c: char| c.is_whitespace() || c == '`');
    let pages: Vec<&str> = words.filter(|word| word.starts_with("docs/")).collect();
    assert!(!pages.is_empty());
    for page in pages {
        assert!(stdout(&["docs", page]).await.starts_with("# "), "{page}");
    }
    assert!(stdout(&["docs"]).await.contains("reference/query.md"));
    assert_eq!(ax(&["docs", "missing"]).await.status.code(), Some(2));
}

#[tokio::test]
async fn explain_prints_the_cause_and_the_remedy() {
    let text = stdout(&["explain", "s004"]).await;
    assert!(text.starts_with("AX-S004") && text.contains("Cause: ") && text.contains("Remedy: "));
    let unknown = ax(&["explain", "s999"]).await;
    assert_eq!((unknown.status.code(), unknown.stdout.len()), (Some(2), 0));
}
