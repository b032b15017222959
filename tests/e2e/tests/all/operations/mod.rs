//! Operations on a serving cluster: snapshots, restores, new generations, drains and rollouts.

mod cluster;
mod open_loop;
mod rollout;
mod standalone;

use crate::support::CONSISTENT_WITHIN as WITHIN;
use ax_e2e::{Api, Documents};
use ax_harness::eventually;
use std::io::Write as _;

/// Runs a command whose arguments contain no spaces, and returns its exit status and output.
async fn try_ax(api: &Api, command: &str) -> (i32, String) {
    let words: Vec<_> = command.split(' ').collect();
    let run = async || {
        let ran = api.command(&words).await?;
        // On a busy machine the coordinator may have lost its lease for a moment. Then no job is written.
        anyhow::ensure!(
            !String::from_utf8_lossy(&ran.stderr).contains("no coordinator is running")
        );
        Ok(ran)
    };
    let ran = eventually(2 * WITHIN, command, run).await.unwrap();
    (ran.status.code().unwrap(), String::from_utf8([ran.stdout, ran.stderr].concat()).unwrap())
}

async fn ax(api: &Api, command: &str) -> String {
    let (status, said) = try_ax(api, command).await;
    assert_eq!(status, 0, "ax {command}: {said}");
    said
}

async fn refused(api: &Api, command: &str, why: &str) {
    let (status, said) = try_ax(api, command).await;
    assert!(status == 2 && said.contains(why), "ax {command}: {said}");
}

/// Waits until a command prints `text`.
async fn says(api: &Api, command: &str, text: &str) {
    let look = async || {
        let (_, said) = try_ax(api, command).await;
        anyhow::ensure!(said.contains(text), "{said}");
        Ok(())
    };
    eventually(WITHIN, text, look).await.unwrap();
}

/// Waits until a generation answers, completely, with these documents.
async fn shows(api: &Api, generation: u32, wanted: &Documents) {
    let look = async || {
        anyhow::ensure!(api.status().await?["generation"] == generation, "another is served");
        wanted.expect("by the API", &api.documents().await?)
    };
    eventually(WITHIN, &format!("generation {generation} has the documents"), look).await.unwrap();
}

/// Prints a measurement, bypassing the test's output capture.
fn report(text: impl std::fmt::Display) {
    writeln!(std::io::stderr(), "{text}").unwrap();
}
