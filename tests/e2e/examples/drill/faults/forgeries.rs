//! Shows at the start of each run that the checker can fail: it has to refuse forged copies of a real answer.

use super::{
    Run,
    checker::{Answer, File},
    clients,
};
use anyhow::{Context as _, Result, ensure};
use ax_harness::eventually;
use ax_invariants::{Invariant, Violation};

type Forgery = (&'static str, Invariant, fn(&mut Answer));

const FORGERIES: [Forgery; 8] = [
    ("a file is missing", Invariant::I1, |it| drop(it.files.pop())),
    ("a file is too many", Invariant::I2, |it| {
        it.files.push(File { path: "gone".into(), ..it.files[0].clone() })
    }),
    ("a shard is behind the token", Invariant::I6, |it| {
        it.summary.shards.iter_mut().for_each(|it| it.position /= 2)
    }),
    ("a file is there twice", Invariant::I7, |it| it.files.push(it.files[0].clone())),
    ("files have another version", Invariant::I7, |it| {
        let File { blob, lines, .. } = it.files[0].clone();
        it.files.iter_mut().for_each(|it| (it.blob, it.lines) = (blob.clone(), lines.clone()));
    }),
    ("a manifest was never published", Invariant::I7, |it| {
        it.summary.shards[0].manifest_version += 1_000
    }),
    ("a shard is left out", Invariant::I8, |it| it.summary.shards.truncate(1)),
    ("a text is damaged", Invariant::I15, |it| it.files[0].lines[0].text.push('!')),
];

pub async fn are_caught(run: &Run) -> Result<()> {
    let node = run.testbed.node("query-1")?;
    let real = eventually(super::SETTLED_WITHIN, "a complete answer", async || {
        clients::ask(node, None).await?.filter(|it| !it.summary.partial).context("none came")
    })
    .await?;
    let token = real.summary.token();
    run.checker.check(&real, token.as_ref()).await?;
    for (what, expected, forge) in FORGERIES {
        let mut forged = real.clone();
        forge(&mut forged);
        let error = run.checker.check(&forged, token.as_ref()).await.err();
        let found =
            error.as_ref().and_then(|it| it.downcast_ref::<Violation>()).map(|it| it.invariant);
        ensure!(found == Some(expected), "{what}, and the checker says {error:?}");
    }
    eprintln!("the checker has refused {} forged answers", FORGERIES.len());
    Ok(())
}
