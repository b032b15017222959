//! The `ax serve` command, which runs all roles in one process. It uses the same libraries as a
//! cluster, with an embedded change stream, coordination store and object store in one directory.

mod banner;
mod compaction;
mod demo;
mod progress;
pub mod repos;

use crate::roles::{
    self, admin, backends,
    process::{self, Started},
};
use ax_changes::{ChangeLog, embedded::EmbeddedLog};
use ax_cluster::{Cluster, Registration, Role, Shape, replication::Replicator};
use ax_config::{Config, address};
use ax_coordinator::OpenLog;
use ax_indexer::{Indexer, IndexerConfig, IndexerDeps};
use ax_ingest::IngestHandle;
use ax_model::{Code, CodedError, without_secrets};
use ax_plugins::{Plugins, World};
use ax_store::Store;
use ax_terminal::out::refuse;
use clap::Args;
use std::{io::IsTerminal, path::PathBuf, process::ExitCode, sync::Arc};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

/// Arguments of `ax serve`.
#[derive(Debug, Args)]
pub struct ServeArgs {
    /// Repository to index: a path or a URL, optionally prefixed with NAME= to name it. Can be
    /// repeated.
    #[arg(long = "repo", value_name = "[NAME=]PATH|URL")]
    pub repos: Vec<String>,
    /// Also index the sample repositories that the tutorials use. They are written to `demo` in the
    /// data directory on the first start, and need no network.
    #[arg(long)]
    pub demo: bool,
    /// Data directory.
    #[arg(long, value_name = "DIR")]
    pub data: Option<PathBuf>,
    /// Listen address for the web UI and the API: HOST:PORT, :PORT for all interfaces, or PORT for
    /// this machine only.
    #[arg(long, value_name = "ADDRESS")]
    pub listen: Option<String>,
    /// Path to the configuration file.
    #[arg(long, env = "AX_CONFIG", value_name = "FILE")]
    pub config: Option<PathBuf>,
}

/// Upper limit on a standalone server's default shard count. More shards than cores only waste
/// memory.
const MAX_SHARDS: usize = 4;
/// The flag that sets the listen address.
const LISTEN: &str = "--listen";

/// Runs `ax serve` until shutdown.
pub fn run(args: ServeArgs) -> ExitCode {
    match load_config(&args) {
        Ok(config) => process::run(config, "serve", |started| serve(started, args)),
        Err(fault) => refuse(&fault),
    }
}

/// Loads the configuration. In increasing order of precedence, the sources are the standalone
/// defaults, the file, environment variables and flags.
fn load_config(args: &ServeArgs) -> Result<Config, CodedError> {
    let mut defaults = Config::default();
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    defaults.cluster.shards = u32::try_from(cores.clamp(1, MAX_SHARDS)).unwrap_or(1);
    if std::io::stderr().is_terminal() {
        "warn".clone_into(&mut defaults.telemetry.log_filter); // progress bars replace info logs
    }
    let mut config =
        ax_config::load_with_defaults(&defaults, args.config.as_deref(), ax_config::variables())?;
    if let Some(data) = &args.data {
        config.cluster.data.clone_from(data);
    }
    if let Some(listen) = &args.listen {
        config.query.listen = address::resolve(LISTEN, listen)?.to_string();
    }
    roles::resolve_config(config, "serve")
}

/// The backends that all roles in the process share.
struct SharedBackends {
    cluster: Cluster,
    shape: Shape,
    store: Store,
    log: Arc<dyn ChangeLog>,
    /// The same log as `log` if it is embedded, in which case this process must compact it.
    embedded: Option<Arc<EmbeddedLog>>,
}

async fn serve(started: Started, mut args: ServeArgs) -> Result<(), CodedError> {
    let Started { config, telemetry, shutdown } = started;
    // Check the port first, so that a conflict is reported before any backend is opened.
    let listen_key = if args.listen.is_some() { LISTEN } else { "query.listen" };
    drop(roles::ops::bind(listen_key, &config.query.listen).await?);
    let shared = open_backends(&config).await?;
    let samples = if args.demo { demo::prepare(&config.cluster.data)? } else { Vec::new() };
    args.repos.extend(samples.iter().cloned());
    let mut work = JoinSet::new();
    start_coordinator(&config, &shared, &mut work, &shutdown)?;
    roles::parser_crashes::share(&shared.cluster);
    let plugins = roles::plugins::start(&config, &shared.store, &shared.cluster, &World::ALL);
    start_indexer(&config, &shared, &plugins, &mut work, &shutdown);
    let SharedBackends { cluster, shape, store, log, embedded } = &shared;
    if let Some(embedded) = embedded {
        work.spawn(compaction::run(
            embedded.clone(),
            cluster.clone(),
            store.clone(),
            shutdown.clone(),
        ));
    }
    let standby = roles::standby::watch(&config, cluster, store).await;
    let is_standby = standby.is_standby();
    if !is_standby {
        start_ingest(&config, (&shared, &plugins), &args.repos, &mut work, &shutdown).await?;
    }
    let query = roles::query::start_local(
        &config,
        &telemetry,
        (cluster, store, &plugins),
        log,
        shape,
        &shutdown,
    )
    .await?;
    // The samples may be queued behind other repositories, which can take much longer.
    if args.demo && args.repos == samples && !is_standby {
        shutdown.run_until_cancelled(demo::wait_until_indexed(cluster, &query, &samples)).await;
    }
    let program = std::env::args_os().next().unwrap_or_else(|| "ax".into());
    eprintln!("{}", banner::text(&config, &program.to_string_lossy()));
    let shown = tokio::spawn(progress::show(shared.cluster.clone(), shutdown.clone()));
    if is_standby && roles::standby::wait_for_promotion(&standby, &shutdown).await {
        start_ingest(&config, (&shared, &plugins), &args.repos, &mut work, &shutdown).await?;
    }
    shutdown.cancelled().await;
    query.shutdown().await;
    while work.join_next().await.is_some() {}
    shown.abort();
    Ok(())
}

/// Starts ingest, and registers the `--repo` arguments.
async fn start_ingest(
    config: &Config,
    (shared, plugins): (&SharedBackends, &Plugins),
    repos: &[String],
    work: &mut JoinSet<()>,
    shutdown: &CancellationToken,
) -> Result<(), CodedError> {
    let SharedBackends { cluster, store, log, .. } = shared;
    let (listens, backends) = (takes_pushes(config), (cluster, store, plugins));
    let (pushes, _) =
        roles::ingest::start(config, (listens, None), backends, log, work, shutdown).await?;
    register(cluster, store, repos).await?;
    take_pushes(config, pushes, work, shutdown).await
}

/// Checks whether the server listens on `ingest.listen`, which it needs only for webhooks.
fn takes_pushes(config: &Config) -> bool {
    !config.ingest.webhook_secret.is_empty()
}

/// Listens for push webhooks if a webhook secret is configured.
async fn take_pushes(
    config: &Config,
    handle: IngestHandle,
    work: &mut JoinSet<()>,
    shutdown: &CancellationToken,
) -> Result<(), CodedError> {
    if !takes_pushes(config) {
        return Ok(());
    }
    let listener = roles::ops::bind("ingest.listen", &config.ingest.listen).await?;
    let router = roles::ingest::webhook_routes(config, handle);
    work.spawn(roles::ops::serve(listener, router, shutdown.clone()));
    Ok(())
}

/// Opens the backends, which are in the data directory by default. Fails if another process is
/// using the directory.
async fn open_backends(config: &Config) -> Result<SharedBackends, CodedError> {
    let coordination = backends::coordination(config).await.map_err(|error| error.fault)?;
    let cluster = Cluster::new(coordination);
    let store = backends::store(config).await.map_err(|error| error.fault)?;
    backends::restore_shape(&cluster, &store).await.map_err(|error| error.fault)?;
    let known = cluster.shape().await.map_err(|e| CodedError::new(e.code(), e.to_string()))?;
    // An existing data directory keeps its original shard count, even on a different machine.
    let shards = known.map_or(config.cluster.shards, |shape| shape.shards);
    let shape =
        backends::initialise_cluster(&cluster, shards).await.map_err(|error| error.fault)?;
    if config.changes.backend == "kafka" {
        let log = backends::changes(config, shape.shards).await.map_err(|error| error.fault)?;
        return Ok(SharedBackends { cluster, shape, store, log, embedded: None });
    }
    let log =
        backends::embedded_changes(config, shape.shards).await.map_err(|error| error.fault)?;
    Ok(SharedBackends { cluster, shape, store, log: log.clone(), embedded: Some(log) })
}

fn start_coordinator(
    config: &Config,
    shared: &SharedBackends,
    work: &mut JoinSet<()>,
    shutdown: &CancellationToken,
) -> Result<(), CodedError> {
    let member = roles::member(config, Role::Coordinator, "coordinator", String::new());
    let (cluster, store) = (shared.cluster.clone(), shared.store.clone());
    let log = shared.log.clone();
    let open: OpenLog = Arc::new(move || Box::pin(std::future::ready(Ok(log.clone()))));
    roles::shutdown::on_drain(&cluster, &member.id, shutdown);
    let coordinator = roles::coordinator::coordinator(
        config,
        (cluster, store),
        shared.shape.shards,
        member,
        open,
    )?;
    let shutdown = shutdown.clone();
    work.spawn(async move {
        if let Err(error) = coordinator.run(shutdown).await {
            tracing::error!(%error, "the coordinator failed");
        }
    });
    Ok(())
}

fn start_indexer(
    config: &Config,
    shared: &SharedBackends,
    plugins: &Plugins,
    work: &mut JoinSet<()>,
    shutdown: &CancellationToken,
) {
    let deps = IndexerDeps {
        cluster: shared.cluster.clone(),
        log: shared.log.clone(),
        store: shared.store.clone(),
    };
    let member = roles::member(config, Role::Indexer, "indexer", String::new());
    roles::shutdown::on_drain(&shared.cluster, &member.id, shutdown);
    let analysers = roles::plugins::analysers(plugins);
    let purged_segments = roles::purge::start_for_indexer(config, &shared.cluster, &member.id);
    let settings = IndexerConfig { analysers, purged_segments, ..roles::indexer::settings(config) };
    let indexer = Indexer::new(deps, settings, member);
    let shutdown = shutdown.clone();
    work.spawn(async move {
        if let Err(error) = indexer.run(shutdown).await {
            tracing::error!(%error, "the indexer failed");
        }
    });
}

/// Registers the `--repo` arguments, keeping existing registrations of the same source. Prints each
/// name that differs from the default name for its source.
async fn register(
    cluster: &Cluster,
    store: &Store,
    arguments: &[String],
) -> Result<(), CodedError> {
    let keeper = Replicator::new(cluster.clone(), store.clone());
    let known = cluster.list::<Registration>().await;
    let known = known.map_err(|error| CodedError::new(error.code(), error.to_string()))?;
    let known = known.into_iter().map(|known| (known.value.name, known.value.source)).collect();
    for wanted in repos::name_repositories(arguments, &known)? {
        let expected = admin::name_from_source(&wanted.source).ok();
        let unexpected = wanted.name.as_ref().filter(|name| Some(*name) != expected.as_ref());
        if let Some(name) = unexpected {
            eprintln!("repository   {name}  {}", without_secrets(&wanted.source));
        }
        admin::register(&keeper, wanted).await.map_err(|fault| match fault.code {
            Code::RepositoryExists => {
                fault.hint("give the repository a unique name with --repo NAME=PATH")
            }
            _ => fault,
        })?;
    }
    Ok(())
}
