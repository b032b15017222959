//! Answers history requests from this process's repositories and mirrors, if they are current.

use super::{lacks, lanes::Lanes, unavailable};
use crate::roles::{ingest_settings::settings, plugins::current_filter};
use async_trait::async_trait;
use ax_cluster::{Cluster, ClusterError, IngestCheckpoint, Registration, Row, Table};
use ax_config::Config;
use ax_content::UsedFilters;
use ax_ingest::replicas::MirrorGate;
use ax_model::CodedError;
use ax_plugins::Plugins;
use ax_proto::search::{HistoryRequest, HistoryResponse};
use ax_search::root::History;
use ax_telemetry::blocking;
use bytes::Bytes;
use std::path::PathBuf;

pub(super) struct Local {
    cluster: Cluster,
    plugins: Plugins,
    data_dir: PathBuf,
    lanes: Lanes,
    tables: Option<Tables>,
}

/// The records that requests need, which remain readable without the coordination store.
struct Tables {
    registrations: Table<Registration>,
    filters: Table<CheckpointFilters>,
    gate: MirrorGate,
}

#[derive(Clone, PartialEq)]
struct CheckpointFilters(UsedFilters);

impl Row for CheckpointFilters {
    const KEY_PREFIX: &'static str = IngestCheckpoint::KEY_PREFIX;

    fn parse(key: &str, value: &Bytes) -> Result<Self, ClusterError> {
        Ok(Self(UsedFilters::of([&IngestCheckpoint::parse(key, value)?])))
    }
}

impl Local {
    /// Reads the records for each request, which suits a standalone server.
    pub fn new(config: &Config, cluster: &Cluster, plugins: &Plugins) -> Self {
        Self {
            cluster: cluster.clone(),
            plugins: plugins.clone(),
            data_dir: settings(config).data_dir,
            lanes: Lanes::new(),
            tables: None,
        }
    }

    /// Watches the records instead, and reads only those that the watches have not delivered yet.
    pub fn watching(self) -> Self {
        let cluster = &self.cluster;
        Self {
            tables: Some(Tables {
                registrations: cluster.table(),
                filters: cluster.view(),
                gate: MirrorGate::new(cluster, self.data_dir.clone()),
            }),
            ..self
        }
    }

    async fn registration(&self, request: &HistoryRequest) -> Result<Registration, CodedError> {
        let cached = self
            .tables
            .as_ref()
            .and_then(|tables| tables.registrations.rows().get(&request.repo).cloned());
        let found = match cached {
            Some(cached) if cached.number >= request.registration_number => Some(cached),
            _ => self
                .cluster
                .get::<Registration>(&request.repo)
                .await
                .map_err(unavailable)?
                .map(|found| found.value),
        };
        found
            .filter(|found| !found.removed)
            .ok_or_else(|| lacks("the repository is not registered"))
    }

    async fn used_filters(&self, repo: &str) -> Result<UsedFilters, CodedError> {
        if let Some(cached) =
            self.tables.as_ref().and_then(|tables| tables.filters.rows().get(repo).cloned())
        {
            return Ok(cached.0);
        }
        let checkpoint = self.cluster.get::<IngestCheckpoint>(repo).await.map_err(unavailable)?;
        let checkpoint =
            checkpoint.ok_or_else(|| unavailable("the repository has not been imported yet"))?;
        Ok(UsedFilters::of([&checkpoint.value]))
    }

    async fn read(
        &self,
        registration: Registration,
        request: HistoryRequest,
    ) -> Result<HistoryResponse, CodedError> {
        let used = self.used_filters(&request.repo).await?;
        let turn = self.lanes.enter(request.part()).await?;
        let state = self
            .plugins
            .now()
            .ok_or_else(|| unavailable("the filter plugins have not been loaded yet"))?;
        let (data_dir, filter) = (self.data_dir.clone(), current_filter(&state));
        filter.require_none_lost(&used).map_err(|fault| unavailable(fault.message))?;
        blocking(move || {
            let _turn = turn;
            ax_git_service::read(&data_dir, &registration, &request, &filter)
        })
        .await?
    }
}

#[async_trait]
impl History for Local {
    async fn ask(&self, request: HistoryRequest) -> Result<HistoryResponse, CodedError> {
        let (registration, version) = (self.registration(&request).await?, request.mirror_version);
        let reading = self.read(registration.clone(), request);
        match &self.tables {
            Some(tables) => tables.gate.read(&registration, version, reading).await,
            None => reading.await,
        }
    }
}
