//! One turn of the history index: plans the passes, emits a slice, and saves the checkpoint.

use super::{
    Backlog, Failure, Scope,
    slice::{Slice, delete_commits, parsed},
};
use crate::{
    Control, Deps, IngestConfig, IngestError, Progress, checkpoint,
    emit::{Appender, RecordMaker},
    ports::StoredCheckpoint,
    sync::{history::open, takeover::Takeover},
    watermarks::Watermarks,
};
use ax_content::ContentReader;
use ax_git::SourceError;
use ax_git_service::unlimited_graph;
use ax_model::{CodedError, ContentHash, RepoName, VersionToken, now_ms};
use ax_proto::cluster::{HistoryCheckpoint, HistoryPass, IngestCheckpoint, Registration};
use ax_telemetry::{Priority, blocking, in_background};
use futures::FutureExt as _;
use prost::Message as _;

/// Maximum number of unfinished passes. Beyond this, the history is imported again.
const MAX_PASSES: usize = 32;

pub(super) struct Turn<'a> {
    deps: &'a Deps,
    config: &'a IngestConfig,
    control: &'a Control,
    registration: &'a Registration,
    takeover: Takeover,
    records: RecordMaker,
    pub stored: StoredCheckpoint,
    pub backlog: Backlog,
    /// Whether the repository is a shallow clone. It is known once the turn has run.
    pub is_shallow: bool,
}

/// The state of the settings and of git at the start of a turn.
struct Inspection {
    stamp: u64,
    /// Whether git still has all earlier heads.
    has_old_heads: bool,
    is_shallow: bool,
}

impl<'a> Turn<'a> {
    /// Reads the checkpoint. Returns `None` if the files must be brought up to date first.
    pub async fn begin(
        (deps, config, control): (&'a Deps, &'a IngestConfig, &'a Control),
        registration: &'a Registration,
        mut backlog: Backlog,
    ) -> Result<Option<Self>, IngestError> {
        config.filter.require_ready().map_err(IngestError::Filter)?;
        let repo = RepoName::new(&registration.name)
            .map_err(|error| SourceError::BadRegistration(error.to_string()))?;
        let Some(stored) = deps.records.load(&repo).await? else { return Ok(None) };
        let (checkpoint, limits) = (&stored.value, stored.value.limits.unwrap_or_default());
        let purged_at_ms = registration.purged.as_ref().map_or(0, |purged| purged.at_ms);
        if checkpoint.lost
            || !checkpoint.pending.is_empty()
            || checkpoint.removed_at_ms > 0
            || (limits.filters, limits.purged_at_ms) != (config.filter.stamp(), purged_at_ms)
            || checkpoint.log_id != deps.log.log_id().await?
        {
            return Ok(None);
        }
        let state = checkpoint.history.clone().unwrap_or_default();
        if backlog.state != state {
            backlog = Backlog { commits: vec![None; state.passes.len()], state, slow: None };
        }
        let takeover = Takeover::of(deps.records.holder(), Some(checkpoint), now_ms());
        let records = RecordMaker {
            repo,
            router: deps.router,
            spread: checkpoint.spread,
            old_spreads: Default::default(),
            committed_at_ms: 0,
            emitted_at_ms: now_ms(),
            takeover: takeover.number,
            traceparents: control.traceparents(),
        };
        Ok(Some(Self {
            deps,
            config,
            control,
            registration,
            takeover,
            records,
            stored,
            backlog,
            is_shallow: false,
        }))
    }

    pub async fn run(&mut self, scope: Scope) -> Result<(), Failure> {
        let (config, registration, checkpoint) =
            (self.config.clone(), self.registration.clone(), self.stored.value.clone());
        let Inspection { stamp, has_old_heads, is_shallow } =
            blocking(move || inspect(&config, &registration, &checkpoint))
                .await?
                .map_err(Failure::History)?;
        self.is_shallow = is_shallow;
        let state = &self.backlog.state;
        if stamp != state.stamp || !has_old_heads || state.passes.len() >= MAX_PASSES {
            self.start_over(stamp).await?;
        }
        let (Backlog { state, commits, .. }, heads) =
            (&mut self.backlog, checkpoint::heads(&self.stored.value));
        let has_moved = self.registration.history_depth > 0 && heads != state.heads;
        if has_moved {
            let earlier = std::mem::replace(&mut state.heads, heads);
            // Nothing is emitted before the depth has been applied, so one pass is enough until then.
            if state.since.is_some() || state.passes.is_empty() {
                state.passes.push(HistoryPass { heads: earlier, ..HistoryPass::default() });
                commits.push(None);
            }
        }
        let emits = match scope {
            Scope::Push => has_moved && state.since.is_some(),
            Scope::Backlog => !state.passes.is_empty(),
        };
        if has_moved || emits && self.takeover.is_new {
            self.save(None).await?;
        }
        if emits { self.emit(scope).await } else { Ok(()) }
    }

    /// Deletes the indexed commits. The intent is saved first, in case the old settings return.
    async fn start_over(&mut self, stamp: u64) -> Result<(), Failure> {
        if self.stored.value.history.is_none() {
            self.deps.records.require_history().await.map_err(Failure::History)?;
        }
        self.backlog.state.stamp = 0;
        self.save(None).await?;
        let mut appender = self.appender();
        appender.append(self.records.wipe_history()).await?;
        delete_commits(
            self.config,
            self.registration,
            &self.backlog.state,
            &self.records,
            &mut appender,
        )
        .await?;
        let (old, depth) = (&self.backlog.state, self.registration.history_depth);
        let earlier_since = old.since.or(old.earlier_since).filter(|_| old.depth == depth);
        self.backlog = Backlog {
            state: HistoryCheckpoint { stamp, depth, earlier_since, ..Default::default() },
            ..Backlog::default()
        };
        Ok(self.save(Some(&appender)).await?)
    }

    async fn emit(&mut self, scope: Scope) -> Result<(), Failure> {
        let share = self.control.capacity.share(0, scope == Scope::Backlog);
        let mut appender = self.appender().with_backpressure(share.backpressure);
        let blobs = self.deps.blobs.for_emission().unwrap_or_else(|| self.deps.blobs.clone());
        let (out, outgoing) = tokio::sync::mpsc::channel(1024);
        let slice = Slice {
            config: self.config.clone(),
            registration: self.registration.clone(),
            records: self.records.clone(),
            as_of: self.stored.value.num_additions,
            blobs: blobs.clone(),
            memory: share.memory.clone(),
            scope,
            is_awaited: self.control.is_awaited.clone(),
            permits: self.control.capacity.slow_commits.clone(),
            out,
        };
        let mut backlog = std::mem::take(&mut self.backlog);
        let work = move || slice.run(&mut backlog).map(|()| backlog);
        let reading = match scope {
            Scope::Push => ax_telemetry::try_blocking(work).boxed(),
            Scope::Backlog => in_background("ax-history", Priority::Reduced, work).boxed(),
        };
        // The step's own progress counts files.
        let progress = Progress::new(self.records.repo.clone(), now_ms());
        let (read, appended) = futures::join!(reading, appender.drain(outgoing, &progress));
        appended?;
        self.backlog = read?;
        blobs.confirm().await?;
        Ok(self.save(Some(&appender)).await?)
    }

    fn appender(&self) -> Appender {
        Appender::new(
            self.deps.log.clone(),
            self.control.holds_claim.clone(),
            self.deps.generation,
            self.config,
        )
    }

    /// Saves the state, with the stream positions that `appended` has reached.
    async fn save(&mut self, appended: Option<&Appender>) -> Result<(), IngestError> {
        let mut value = self.takeover.sign(self.stored.value.clone());
        value.history = Some(self.backlog.state.clone());
        if let Some(appended) = appended {
            let (mut watermarks, mut token) =
                (Watermarks::from_proto(&value.marks), appended.token());
            watermarks.merge(appended.watermarks());
            token.merge(&value.version.parse::<VersionToken>().unwrap_or_default());
            value.marks = watermarks.confirmed(&*self.deps.log).await?.to_proto();
            value.version = token.to_string();
        }
        let revision = self.deps.records.save(value.clone(), Some(self.stored.revision)).await?;
        self.stored = StoredCheckpoint { value, revision };
        Ok(())
    }
}

/// Computes the stamp of the current settings, and checks the repository. Blocking.
fn inspect(
    config: &IngestConfig,
    registration: &Registration,
    checkpoint: &IngestCheckpoint,
) -> Result<Inspection, CodedError> {
    // The files are rewritten whenever the stream may have lost records, which also affects commits.
    let mut settings =
        [checkpoint.rewritten, registration.history_depth].map(u32::to_le_bytes).concat();
    if registration.history_depth == 0 {
        let stamp = ContentHash::of(&settings).stamp();
        return Ok(Inspection { stamp, has_old_heads: true, is_shallow: false });
    }
    let repo = open(config, registration)?;
    let (graph, head) =
        (unlimited_graph(&repo), parsed(&checkpoint::heads(checkpoint)).first().map(|(_, id)| *id));
    let reader = ContentReader::new((&repo, &graph), registration, &config.filter);
    let selection = head.map(|head| reader.selection(None, head)).transpose()?;
    let ignore_files = selection.iter().flat_map(|selection| selection.ignore_file_ids());
    let shallow = repo.shallow_commits().ok().flatten();
    let ids = shallow.iter().flat_map(|ids| ids.iter()).chain(ignore_files);
    settings.extend(ids.flat_map(|id| id.as_slice()));
    settings.extend(checkpoint.spread.to_le_bytes());
    settings.extend(checkpoint.limits.unwrap_or_default().encode_to_vec());
    settings.extend(registration.paths.clone().unwrap_or_default().encode_to_vec());
    // Older releases indexed these repositories by other rules, so their stamps must differ.
    let is_shallow = graph.is_shallow();
    settings.extend((is_shallow || registration.purged.is_some()).then_some(1));
    let state = checkpoint.history.clone().unwrap_or_default();
    let mut heads =
        state.passes.iter().flat_map(|pass| parsed(&pass.heads)).chain(parsed(&state.heads));
    let has_old_heads = heads.all(|(_, id)| repo.has_object(id));
    Ok(Inspection { stamp: ContentHash::of(&settings).stamp(), has_old_heads, is_shallow })
}
