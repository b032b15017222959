//! The shared setup of the failure tests: a cluster with three changing repositories, a static
//! repository that is queried continuously, and a repository for timed pushes.

use anyhow::{Context as _, ensure};
use ax_e2e::{
    Api, Cluster, Documents, GitRepo,
    churn::{self, Churn},
    cluster::{Settings, Shape},
    probe::Probe,
};
use std::{io::Write as _, time::Duration};

/// A generous deadline for the cluster to become consistent.
pub const CONSISTENT_WITHIN: Duration = Duration::from_secs(180);

/// The number of files in the static repository, across all shards.
pub const EVERGREEN_FILES: u64 = 40;
/// A word in every file of the static repository.
pub const EVERGREEN: &str = "evergreen_token";
/// Files per pushed marker: enough that each of the few shards gets some.
const MARKER_FILES: u64 = 16;

/// A cluster with repositories.
pub struct Rehearsal {
    /// Continuously queries the static repository.
    pub probe: Probe,
    /// The balancer.
    pub front: Api,
    /// The cluster.
    pub cluster: Cluster,
    state: Option<churn::State>,
    steady: GitRepo,
    markers: GitRepo,
    num_markers: u32,
}

/// Pushed files that all contain one new word.
pub struct Marker {
    /// The word, as a query.
    pub query: String,
    /// How many files contain it.
    pub num_files: u64,
}

impl Marker {
    /// Waits until all of them are found.
    pub async fn wait(&self, api: &Api, within: Duration) -> anyhow::Result<()> {
        api.wait_for_count(&self.query, self.num_files, within).await
    }
}

impl Rehearsal {
    /// Starts the cluster, registers the repositories and waits until all is searchable.
    pub async fn start(name: &str, settings: Settings) -> anyhow::Result<Self> {
        let cluster = Cluster::start(name, settings).await?;
        let front = cluster.front()?;
        let repo = async |name: &str| GitRepo::init(cluster.repos().join(name), name).await;
        let steady = repo("steady").await?;
        for n in 0..EVERGREEN_FILES {
            steady.write(&format!("src/file{n}.txt"), format!("{EVERGREEN} number {n}\n"))?;
        }
        steady.commit("all there is").await?;
        let markers = repo("markers").await?;
        markers.write("README", "pushes that are waited for\n")?;
        markers.commit("first").await?;
        let moving = vec![repo("alpha").await?, repo("beta").await?, repo("gamma").await?];
        // A URL makes ingest keep mirrors. The other repositories are local, and so polled faster.
        let scheme = if cluster.shape() == Shape::Production { "file://" } else { "" };
        front.register(&format!("{scheme}{}", steady.path().display()), steady.name()).await?;
        for repo in moving.iter().chain([&markers]) {
            let source = repo.path().to_str().context("a test's folder has a plain name")?;
            front.register(source, repo.name()).await?;
        }
        let state = Some(churn::State::new(moving, 20).await?);
        let wanted = documents([&steady, &markers], state.as_ref()).await?;
        cluster
            .wait_until_consistent(&wanted, &cluster.shape().query_nodes(), CONSISTENT_WITHIN)
            .await?;
        let probe = Probe::start(&front, EVERGREEN, EVERGREEN_FILES);
        Ok(Self { probe, front, cluster, state, steady, markers, num_markers: 0 })
    }

    /// Commits files with a new word, enough for every shard.
    pub async fn push_marker(&mut self) -> anyhow::Result<Marker> {
        self.num_markers += 1;
        let query = format!("marker_word_{}", self.num_markers);
        for n in 0..MARKER_FILES {
            let path = format!("push{}/file{n}.txt", self.num_markers);
            self.markers.write(&path, format!("{query}\nfile {n}\n"))?;
        }
        self.markers.commit(&query).await?;
        Ok(Marker { query: format!("{query} file:.txt"), num_files: MARKER_FILES })
    }

    /// The repository of the markers.
    pub fn marker_repo(&self) -> &GitRepo {
        &self.markers
    }

    /// Takes the state of the changing repositories. Return it with [`Rehearsal::keep_state`].
    pub fn take_state(&mut self) -> anyhow::Result<churn::State> {
        self.state.take().context("the repositories are in use")
    }

    /// Gives the changing repositories back.
    pub fn keep_state(&mut self, state: churn::State) {
        self.state = Some(state);
    }

    /// Lets changes flow until `num` more queries are answered.
    pub async fn churn_for(&mut self, num: u64) -> anyhow::Result<()> {
        let churn = Churn::start(self.take_state()?);
        self.probe.answers_more(num).await?;
        self.state = Some(churn.stop().await?);
        Ok(())
    }

    /// Returns the documents that an index of all repositories must contain.
    pub async fn wanted(&self) -> anyhow::Result<Documents> {
        documents([&self.steady, &self.markers], self.state.as_ref()).await
    }

    /// Waits until the cluster is idle and matches git.
    pub async fn wait_until_consistent(&self) -> anyhow::Result<()> {
        self.cluster
            .wait_until_consistent(
                &self.wanted().await?,
                &self.cluster.shape().query_nodes(),
                CONSISTENT_WITHIN,
            )
            .await
    }

    /// Waits until the static repository has its standby mirror.
    pub async fn wait_for_standby(&self) {
        crate::mirrors::wait_for_standbys(&self.cluster, 1).await;
    }

    /// Requests a blame of the static repository once, without retries.
    pub async fn check_history(&self) -> anyhow::Result<()> {
        let file = [("repo", "steady"), ("path", "src/file0.txt")];
        let blame = self.front.get_ok("/api/v1/blame", &file).await?;
        ensure!(blame["ranges"][0]["commit"]["subject"] == "all there is", "{blame}");
        Ok(())
    }

    /// Checks that no process panicked or logged an error, because the injected failures are
    /// routine.
    pub fn no_alarms(&self) -> anyhow::Result<()> {
        for alarm in ["panicked", " ERROR "] {
            let lines = self.cluster.logged(alarm)?;
            ensure!(lines.is_empty(), "{}", lines.join("\n"));
        }
        Ok(())
    }
}

async fn documents(
    repos: [&GitRepo; 2],
    changing: Option<&churn::State>,
) -> anyhow::Result<Documents> {
    let mut all = Documents::default();
    for repo in repos {
        all.merge(repo.documents().await?)?;
    }
    if let Some(state) = changing {
        all.merge(state.documents().await?)?;
    }
    Ok(all)
}

/// The recovery times after a kill.
pub struct Drill {
    /// The killed process.
    pub name: &'static str,
    /// From the kill until a file pushed right after it was searchable.
    pub fresh_after: Duration,
    /// The time from the kill until the cluster was consistent.
    pub settled_after: Duration,
}

/// Prints the times, bypassing the output capture so that they also appear when the test passes.
pub fn print(drills: &[Drill], slowest: Duration, num_queries: u64) {
    let mut table = String::from("\nkilled                     fresh after   settled after\n");
    for drill in drills {
        let (fresh, settled) = (drill.fresh_after.as_secs_f64(), drill.settled_after.as_secs_f64());
        table += &format!("{:<26} {fresh:>9.2} s   {settled:>11.2} s\n", drill.name);
    }
    table +=
        &format!("{num_queries} queries meanwhile, none failed; the slowest took {slowest:?}\n");
    // There is nowhere to report a closed standard output.
    let _ = std::io::stdout().write_all(table.as_bytes());
}
