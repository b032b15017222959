//! Queries each node directly, because a load balancer or retries would hide a faulty node's
//! responses.

use super::{
    Run,
    checker::{Answer, files},
    every,
    pusher::WORD,
    tally::Outcome,
    testbed::{NODES, Node},
};
use anyhow::{Context as _, Result};
use ax_changes::ChangeLog as _;
use ax_invariants::{Files, check, check_pushed, violation};
use ax_model::{ShardId, VersionToken};
use std::time::Duration;

const ASK_EVERY: Duration = Duration::from_millis(200);
/// Longer than a pause, so that the responses of a resumed node are checked too.
const ANSWER_WITHIN: Duration = Duration::from_secs(6);

/// Searches without a token, with the last response's token, and with a token for all writes.
/// Returns only on an error.
pub async fn search(run: &Run, node: &Node) -> Result<()> {
    let (mut pace, mut last) = (every(ASK_EVERY), None);
    for turn in (0..4).cycle() {
        pace.tick().await;
        let token = match turn {
            1 => last.clone(),
            3 => Some(run.checker.written()),
            _ => None,
        };
        let Some(answer) = ask(node, token.as_ref()).await? else {
            run.tally.note_answer(Outcome::Failed);
            continue;
        };
        let checked = run.checker.check(&answer, token.as_ref()).await;
        checked.with_context(|| format!("{} answers with {:?}", node.name, answer.summary))?;
        run.tally.note_answer(if answer.summary.partial {
            Outcome::Partial
        } else {
            Outcome::Complete
        });
        last = answer.summary.token();
    }
    Ok(())
}

/// `None` when the node gives no answer, or an error.
pub async fn ask(node: &Node, token: Option<&VersionToken>) -> Result<Option<Answer>> {
    let token = token.map(ToString::to_string).unwrap_or_default();
    let options = [("q", WORD), ("all", "true"), ("timeout", "500ms"), ("wait_for", &token)];
    match tokio::time::timeout(ANSWER_WITHIN, node.api.get_text("/api/v1/search", &options)).await {
        Ok(Ok((200, body))) => serde_json::from_str(&body).map(Some).context(body),
        _ => Ok(None),
    }
}

/// Fails unless every query node returns exactly `pushed`, and reports a healthy cluster.
pub async fn check_settled(run: &Run, pushed: &Files) -> Result<()> {
    for node in run.testbed.query_nodes() {
        let name = node.name;
        let answer = ask(node, None).await?.context(violation!(I14, "{name} does not answer"))?;
        check!(!answer.summary.partial, I14, "{name} lacks {:?}", answer.summary.missing);
        check_pushed(name, &files(&answer.files)?, pushed)?;
        for part in &answer.summary.shards {
            let end = run.testbed.stream.bounds(ShardId(part.shard)).await?.end;
            ax_invariants::check_caught_up(part, Some(ax_model::Offset(part.position)), end)?;
        }
        let (_, metrics) = node.api.get_text("/metrics", &[]).await?;
        for counter in
            metrics.lines().filter(|line| line.starts_with("ax_invariant_violations_total"))
        {
            anyhow::ensure!(counter.ends_with(" 0"), "{name} has counted {counter}");
        }
        let members = node.api.status().await?["members"].take();
        check!(
            members.as_array().map(Vec::len) == Some(NODES.len()),
            I14,
            "{name} knows {members}"
        );
        let status = ax_e2e::ax::client(node.api.base(), &["status"]).await?;
        check!(status.status.success(), I14, "{name}: {}", String::from_utf8_lossy(&status.stdout));
    }
    Ok(())
}

/// Fails unless the log of each repository starts with its newest commit, on every query node.
pub async fn check_history(run: &Run, heads: &[(&str, String)]) -> Result<()> {
    for node in run.testbed.query_nodes() {
        for (repo, head) in heads {
            let log = node.api.get_ok("/api/v1/commits", &[("repo", repo), ("limit", "1")]).await?;
            let name = node.name;
            check!(log["commits"][0]["id"] == *head, I14, "{name} lacks {head} of {repo}: {log}");
        }
    }
    Ok(())
}
