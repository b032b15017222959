//! Takes over a repository from its existing mirror, without a fetch.

use super::{
    control::Control,
    deps::Deps,
    local_mirror::LocalMirror,
    worker::{Scan, Worker},
};
use crate::{
    IngestConfig, IngestError, checkpoint,
    plan::{self, Step},
};
use ax_git::source::Mirror;
use ax_model::now_ms;

impl Worker {
    /// Checks whether the last step made no request to the code host, because it has resumed.
    pub(crate) fn has_resumed(&self) -> bool {
        self.has_resumed
    }

    /// Scans the mirror as it is. Returns `None` unless the result is the state in the checkpoint,
    /// because emitting an outdated mirror would undo pushes.
    pub(super) async fn resume(
        &self,
        deps: &Deps,
        config: &IngestConfig,
        control: &Control,
    ) -> Result<Option<Scan>, IngestError> {
        let registration = self.registration();
        if !control.may_resume
            || Mirror::is_fresh(&config.data_dir, self.name(), &registration.source)
        {
            return Ok(None);
        }
        // A fetch may repair a mirror that cannot be scanned.
        let Ok(scan) = Box::pin(self.scan(deps, config, control, true)).await else {
            return Ok(None);
        };
        let stored = deps.records.load(self.name()).await?.map(|stored| stored.value);
        let known = checkpoint::read(stored.as_ref(), &deps.log.log_id().await?);
        if plan::plan(&known, &scan.snapshot.target, now_ms()) != Step::Nothing {
            return Ok(None);
        }
        // The checkpoint omits the tags and the branches that are not indexed.
        let is_current = match LocalMirror::of(deps, config, registration) {
            Some(mirror) => mirror.adopt().await?,
            None => true,
        };
        Ok(is_current.then_some(scan))
    }
}
