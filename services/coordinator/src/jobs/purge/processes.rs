//! Sends the other processes their part of a purge as a [`PurgeOrder`], and collects their
//! receipts.

use super::{Run, waiter::Waiter};
use ax_cluster::{Member, PurgeOrder, PurgeReceipt, Role};
use ax_coordination::Expect;
use ax_model::{CodedError, now_ms};

/// Maximum number of segments per order, which must fit in one coordination store value. Indexers
/// get the rest in later rounds.
const MAX_SEGMENTS: usize = 5000;

impl Run<'_> {
    /// Orders the indexers to rewrite these segments without their deleted documents.
    pub(super) async fn order_rewrites(&self, segments: Vec<String>) -> Result<(), CodedError> {
        self.update_order(|order| PurgeOrder { segments, ..order }).await
    }

    /// Orders every process to clean its disk, and waits for all running ones. `segments` lists the
    /// erased segments.
    pub(super) async fn clean_disks(
        &mut self,
        mut segments: Vec<String>,
    ) -> Result<(), CodedError> {
        let cluster = self.jobs.cluster();
        let earlier = cluster.list::<PurgeOrder>().await?.into_iter().map(|it| it.value.number);
        let number = earlier.map(|it| it + 1).fold(now_ms().cast_unsigned(), u64::max);
        segments.sort_by(|a, b| b.cmp(a)); // Names sort by age; scratch directories hold only recent segments.
        let (paths, blobs) = (self.wanted.paths.clone(), Vec::from_iter(self.target.blobs.clone()));
        self.update_order(|order| PurgeOrder {
            segments,
            number,
            wants_receipts: true,
            paths,
            blobs,
            ..order
        })
        .await?;
        let mut waiter = Waiter::new(self.progress);
        let receipts = loop {
            let mut receipts = cluster.list::<PurgeReceipt>().await?;
            receipts.retain(|receipt| receipt.value.number == number);
            let failure_of = |member: &Member| {
                let receipt = receipts.iter().find(|receipt| receipt.value.member == member.id);
                receipt.map(|receipt| receipt.value.failure.clone())
            };
            let mut members = self.members().await?;
            members.retain(|member| member.role() != Role::Coordinator);
            let Some(late) = members.iter().find(|it| failure_of(it) != Some(String::new())) else {
                break receipts;
            };
            let what = format!("{} to clean its disk", late.id);
            waiter.wait(&what, &failure_of(late).unwrap_or_default()).await?;
        };
        let mut count = 0;
        for PurgeReceipt { member, failure, remaining, .. } in
            receipts.into_iter().map(|it| it.value)
        {
            remaining.into_iter().for_each(|message| self.report.remains(message));
            match failure.is_empty() {
                true => count += 1,
                false => self.report.remains(format!(
                    "{member} left before its disk was cleaned ({failure}). Restart it, or wipe \
                     its disk."
                )),
            }
        }
        let detail = "running roles cleaned their mirrors, scratch directories and segment caches";
        self.report.place("disks", count, detail);
        Ok(())
    }

    /// Notifies the processes that the purge is over. If this fails, they merely write receipts
    /// that are never read.
    pub(super) async fn close_order(&self) {
        let cluster = self.jobs.cluster();
        let closing = async {
            let closed = |PurgeOrder { repository, number, .. }| PurgeOrder {
                repository,
                number,
                ..PurgeOrder::default()
            };
            self.update_order(closed).await?;
            for member in cluster.ids::<PurgeReceipt>().await? {
                cluster.delete::<PurgeReceipt>(&member, Expect::Any).await?;
            }
            Ok::<(), CodedError>(())
        };
        if let Err(fault) = closing.await {
            tracing::warn!(%fault, "cannot close the purge order");
        }
    }

    pub(super) async fn is_running(&self, role: Role) -> Result<bool, CodedError> {
        Ok(self.members().await?.iter().any(|member| member.role() == role))
    }

    async fn members(&self) -> Result<Vec<Member>, CodedError> {
        Ok(self.jobs.cluster().list::<Member>().await?.into_iter().map(|it| it.value).collect())
    }

    async fn update_order(
        &self,
        change: impl FnOnce(PurgeOrder) -> PurgeOrder,
    ) -> Result<(), CodedError> {
        let (cluster, repository) = (self.jobs.cluster(), self.wanted.repository.clone());
        let stored = cluster.get::<PurgeOrder>(&repository).await?.map(|stored| stored.value);
        let before = stored.unwrap_or(PurgeOrder { repository, ..PurgeOrder::default() });
        let mut after = change(before.clone());
        after.segments.truncate(MAX_SEGMENTS);
        if after != before {
            cluster.put_guarded(&after, Expect::Any, self.jobs.guard.clone()).await?;
        }
        Ok(())
    }
}
