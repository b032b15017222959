//! Waits until a cluster is idle and matches git. On a timeout, reports the state of each
//! component.

use super::{Cluster, GENERATION};
use crate::{Documents, fold};
use anyhow::{Context as _, ensure};
use ax_changes::ChangeLog as _;
use ax_harness::eventually;
use ax_model::ShardId;
use std::{
    fmt::{Display, Write as _},
    fs,
    time::Duration,
};

/// The deadline for each diagnostic request, which could hang for the same reason as the cluster.
const ASKED_WITHIN: Duration = Duration::from_secs(5);

impl Cluster {
    /// Waits until git (`wanted`), the change stream, the segments and the responses of all `nodes`
    /// agree. Also checks every shard's manifest chain.
    ///
    /// # Errors
    /// One that says where each part of the cluster stands.
    pub async fn wait_until_consistent(
        &self,
        wanted: &Documents,
        nodes: &[&str],
        within: Duration,
    ) -> anyhow::Result<()> {
        match self.check_each_part(wanted, nodes, within).await {
            Ok(()) => Ok(()),
            Err(error) => Err(error.context(self.standing(wanted, nodes).await)),
        }
    }

    async fn check_each_part(
        &self,
        wanted: &Documents,
        nodes: &[&str],
        within: Duration,
    ) -> anyhow::Result<()> {
        for name in nodes {
            let what = format!("{name} shows what git holds");
            eventually(within, &what, async || self.shows(name, wanted).await).await?;
        }
        eventually(within, "the change stream says what git holds", async || {
            wanted.expect("by the fold of the stream", &fold::stream(self.log().await?).await?)
        })
        .await?;
        eventually(within, "no shard lags", async || self.no_lag().await).await?;
        eventually(within, "the segments hold what git holds", async || {
            wanted.expect("by the segments", &self.indexed().await?)
        })
        .await?;
        // Check again, because a stale record may have arrived last.
        for name in nodes {
            eventually(within, "it stays so", async || self.shows(name, wanted).await).await?;
        }
        Ok(())
    }

    async fn shows(&self, node: &str, wanted: &Documents) -> anyhow::Result<()> {
        wanted.expect("by the API", &self.api(node)?.documents().await?)
    }

    async fn indexed(&self) -> anyhow::Result<Documents> {
        let cache = self.folder.join("segments");
        fs::create_dir_all(&cache)?;
        fold::index(&self.store()?, GENERATION, self.settings.shards, &cache).await
    }

    async fn no_lag(&self) -> anyhow::Result<()> {
        for shard in 0..self.settings.shards {
            let end = self.log().await?.bounds(ShardId(shard)).await?.end;
            let head = self.shard(shard)?.head().await?;
            let position = head.map(|link| link.manifest.position()).unwrap_or_default();
            ensure!(position == end, "shard {shard} is at {position} of {end}");
        }
        Ok(())
    }

    /// Describes whether the stream, the segments and the nodes match git, each shard's position
    /// and last writer, and the cluster's status.
    async fn standing(&self, wanted: &Documents, nodes: &[&str]) -> String {
        let mut text = String::from("where it stands:\n");
        let streamed = ask(async {
            wanted.expect("differs", &fold::stream(self.log().await?).await?)?;
            Ok("as wanted")
        });
        say(&mut text, "the change stream", streamed.await);
        let indexed = ask(async {
            wanted.expect("differ", &self.indexed().await?)?;
            Ok("as wanted")
        });
        say(&mut text, "the segments", indexed.await);
        for shard in 0..self.settings.shards {
            say(&mut text, &format!("shard {shard}"), ask(self.position_of(shard)).await);
        }
        for name in nodes {
            let shown = ask(async { self.shows(name, wanted).await.map(|()| "as wanted") });
            say(&mut text, name, shown.await);
            let status = ask(async { self.api(name)?.status().await });
            say(&mut text, &format!("the status by {name}"), status.await);
        }
        text
    }

    async fn position_of(&self, shard: u32) -> anyhow::Result<String> {
        let end = self.log().await?.bounds(ShardId(shard)).await?.end;
        let head = self.shard(shard)?.head().await?.context("nothing is published")?;
        let manifest = &head.manifest;
        let (version, position) = (manifest.version, manifest.position());
        let (epoch, writer) = (manifest.epoch, &manifest.writer);
        Ok(format!("version {version} at {position} of {end}, epoch {epoch} by {writer}"))
    }
}

async fn ask<T>(at: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
    tokio::time::timeout(ASKED_WITHIN, at).await.context("no answer in time").flatten()
}

fn say<T: Display>(text: &mut String, what: &str, seen: anyhow::Result<T>) {
    let seen = seen.map_or_else(|error| format!("{error:#}"), |seen| seen.to_string());
    let _ = writeln!(text, "- {what}: {seen}"); // a string takes all
}
