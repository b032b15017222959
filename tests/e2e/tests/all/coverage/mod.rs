//! Crosses every read with every condition. A response must have the right answer, or report a gap.

mod checks;
mod reader;
mod revisions;
mod rows;
mod world;

use reader::{Claim, Reader};
use rows::{RECORD_READS, ROWS, Request, WRITES};
use serde_json::json;
use std::collections::BTreeSet;
use world::{ADMIN_TOKEN, INDEXERS, World, commit_settings};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_read_is_right_or_reports_a_gap_under_every_condition() {
    let (mut world, mut table) = (World::start().await, Table::default());
    crate::plugins::install_lister(&world.admin, ADMIN_TOKEN).await;
    let key = world.key(&["pay", "shop", "till"]).await;
    let reader = world.reader("query-1", &key).await;
    check_that_every_operation_has_a_row(&reader).await;

    imports(&mut world, &reader, &mut table).await;
    table.check("one forbidden repository", &reader, Expect::Complete).await;
    let outsider = world.reader("query-1", &world.key(&["elsewhere"]).await).await;
    table.check("no permission", &outsider, Expect::Nothing).await;
    limits(&mut world, &key, &mut table).await;
    withheld_content(&world, &reader, &mut table).await;
    shallow_clone(&world, &reader, &mut table).await;
    world.cluster.kill9("ingest").unwrap();
    table.check("ingest down", &reader, Expect::Gaps("AX-A026")).await;
    missing_shards(&mut world, &key, &mut table).await;
    assert!(table.failures.is_empty(), "{}", table.failures.join("\n"));
}

/// Returns the paths of the API operations that read code, and the names of the MCP tools.
pub async fn read_routes(api: &ax_e2e::Api) -> BTreeSet<String> {
    let operations = reader::operations(api).await;
    let route = |(request, _): &(Request, &str)| match request {
        Request::Api(id, _) => Some(operations[*id].0.clone()),
        Request::Tool(name, _) => Some((*name).to_owned()),
        Request::Page(_) => None,
    };
    ROWS.iter().filter_map(route).collect()
}

async fn check_that_every_operation_has_a_row(reader: &Reader) {
    let tools = reader.mcp("tools/list", json!({})).await;
    let tools =
        tools["tools"].as_array().unwrap().iter().map(|tool| tool["name"].as_str().unwrap());
    let served: BTreeSet<_> = reader.operations.keys().map(String::as_str).chain(tools).collect();
    let rows = ROWS.iter().filter_map(|(request, _)| match request {
        Request::Api(name, _) | Request::Tool(name, _) => Some(*name),
        Request::Page(_) => None,
    });
    let listed = rows.chain(RECORD_READS.split(' ')).chain(WRITES.split(' ')).collect();
    let differing: Vec<_> = served.symmetric_difference(&listed).collect();
    assert!(differing.is_empty(), "update rows.rs for {differing:?}");
}

/// Holds back the import of all repositories, and then that of the library's users.
async fn imports(world: &mut World, reader: &Reader, table: &mut Table) {
    for names in [&["pay", "shop", "till", "vault"][..], &["till", "vault"]] {
        for name in names.iter().filter(|_| names.len() == 2) {
            world.ax(&format!("repos remove {name} --wait")).await;
        }
        INDEXERS.iter().for_each(|name| world.cluster.pause(name).unwrap());
        for name in names {
            world.ax(&format!("repos add $REPOS/{name} --history all")).await;
            world.emitted(name).await;
        }
        table.check(&format!("import of {names:?}"), reader, Expect::Gaps("AX-R011")).await;
        INDEXERS.iter().for_each(|name| world.cluster.resume(name).unwrap());
        world.settled("markTill", 1).await;
    }
}

async fn limits(world: &mut World, key: &str, table: &mut Table) {
    let program = ax_e2e::ax::binary().await.unwrap();
    world.cluster.set_variable("AX_QUERY__LOCAL_ONLY", "true");
    world.cluster.set_variable("AX_QUERY__WORK_LIMIT", "1");
    world.cluster.start_anew("query-3", program).await.unwrap();
    table.check("limits of 1", &world.reader("query-3", key).await, Expect::Gaps("AX-Q014")).await;

    world.cluster.set_variable("AX_QUERY__WORK_LIMIT", "0");
    world.cluster.set_variable("AX_QUERY__TIMEOUT_MS", "1");
    world.cluster.start_anew("query-3", program).await.unwrap();
    let reader = Reader { timeout: Some("1ms"), ..world.reader("query-3", key).await };
    table.check("expired deadline", &reader, Expect::Gaps("AX-Q006")).await;

    world.cluster.set_variable("AX_QUERY__TIMEOUT_MS", "60000");
    world.cluster.start_anew("query-3", program).await.unwrap();
    world.cluster.process("query-3").unwrap().kill9().unwrap();
}

/// An administrator chose to withhold this content, so the responses lack it and are still complete.
async fn withheld_content(world: &World, reader: &Reader, table: &mut Table) {
    world.ax("plugin install secrets").await;
    world.settled("markFiltered", 0).await;
    world.settled("markPurged", 1).await;
    table.replaced.push(("markFiltered", ""));
    table.check("filter", reader, Expect::Complete).await;

    world.ax("repos add $REPOS/pay --exclude-path generated.py --wait").await;
    world.settled("markExcluded", 0).await;
    table.replaced.push(("markExcluded", ""));
    table.check("exclusion", reader, Expect::Complete).await;

    for command in [
        "tag -d v3",
        "reset -q --hard HEAD~",
        "reflog expire --expire=now --all",
        "gc -q --prune=now",
    ] {
        world.pay.git(&command.split(' ').collect::<Vec<_>>()).await.unwrap();
    }
    world.ax("purge pay --path settings.py --yes").await;
    let second = ax_model::now_ms() / 1000;
    let is_later = async || {
        anyhow::ensure!(ax_model::now_ms() / 1000 > second);
        Ok(())
    };
    ax_harness::eventually(world::WITHIN, "git dates a commit after the purge", is_later)
        .await
        .unwrap();
    commit_settings(&world.pay, "markClean").await;
    world.settled("markClean", 1).await;
    table.replaced.push(("markPurged", "markClean"));
    table.check("purge", reader, Expect::Complete).await;
}

async fn shallow_clone(world: &World, reader: &Reader, table: &mut Table) {
    let replace_with = async |folder: &str| {
        world.ax("repos remove pay --wait").await;
        world.ax(&format!("repos add $REPOS/{folder} --name pay --history all --exclude-path generated.py --wait")).await;
        world.admin.wait_for_count("sym:nothing", 0, world::WITHIN).await.unwrap();
    };
    let source = format!("file://{}", world.pay.path().display());
    world
        .pay
        .git(&["clone", "--bare", "--depth=2", "--no-single-branch", &source, "../shallow"])
        .await
        .unwrap();
    replace_with("shallow").await;
    table.check("shallow clone", reader, Expect::Gaps("shallow_clone")).await;
    replace_with("pay").await;
    world.settled("markClean", 1).await;
}

/// Starts a node with an empty disk while the store lacks the segments of one shard.
async fn missing_shards(world: &mut World, key: &str, table: &mut Table) {
    world.cluster.restart("ingest").await.unwrap();
    for name in INDEXERS.into_iter().chain(["query-1", "query-2"]) {
        world.cluster.kill9(name).unwrap();
    }
    for shard in 0..world.cluster.shards() {
        let segments = world.cluster.objects().join(format!("g1/s{shard:05}/segments"));
        let hidden = world.cluster.objects().join("hidden");
        std::fs::rename(&segments, &hidden).unwrap();
        std::fs::remove_dir_all(world.cluster.data_of("query-3")).unwrap();
        world.cluster.spawn_again("query-3").unwrap();
        table
            .check(
                &format!("shard {shard} missing"),
                &world.reader("query-3", key).await,
                Expect::Gaps("part of the index"),
            )
            .await;
        world.cluster.kill9("query-3").unwrap();
        std::fs::rename(&hidden, &segments).unwrap();
    }
}

#[derive(Clone, Copy)]
enum Expect {
    /// Every answer is right, and has no gap.
    Complete,
    /// Every answer is right or has a gap, and at least one gap has this text.
    Gaps(&'static str),
    /// No answer has content or a gap.
    Nothing,
}

#[derive(Default)]
struct Table {
    /// The words that must no longer appear, and the words that take their place.
    replaced: Vec<(&'static str, &'static str)>,
    failures: Vec<String>,
}

impl Table {
    async fn check(&mut self, condition: &str, reader: &Reader, expect: Expect) {
        let (marks, mut gaps) = (regex::Regex::new("mark[A-Z][a-z]+").unwrap(), Vec::new());
        for (request, words) in ROWS {
            let (claim, text) = reader.read(*request).await;
            let words = self
                .replaced
                .iter()
                .fold((*words).to_owned(), |words, (old, new)| words.replace(old, new));
            let absent: Vec<_> =
                words.split_whitespace().filter(|word| !text.contains(word)).collect();
            let extra: BTreeSet<_> = marks
                .find_iter(&text)
                .map(|found| found.as_str())
                .filter(|word| !words.contains(word))
                .collect();
            let is_right = claim == Claim::Complete && absent.is_empty() && extra.is_empty();
            let is_expected = match expect {
                Expect::Complete => is_right,
                Expect::Gaps(_) => is_right || claim == Claim::Gap,
                Expect::Nothing => claim != Claim::Gap && !marks.is_match(&text),
            };
            if !is_expected || self.reveals(&text) {
                let failure = format!(
                    "{condition}: {request:?} is {claim:?}, lacks {absent:?} and has {extra:?}"
                );
                println!("{failure}:\n{text:.2000}");
                self.failures.push(failure);
            }
            gaps.extend((claim == Claim::Gap).then_some(text));
        }
        for id in RECORD_READS.split(' ') {
            let (_, text) = reader.operation(id, "").await;
            self.failures.extend(self.reveals(&text).then(|| format!("{condition}: {id}: {text}")));
        }
        println!("{condition}: {} of {} responses have gaps", gaps.len(), ROWS.len());
        if let Expect::Gaps(cause) = expect
            && !gaps.iter().any(|text| text.contains(cause))
        {
            self.failures.push(format!("{condition}: no response reports {cause}"));
        }
    }

    /// An exclusion is not access control, so a diff may show an excluded file.
    fn reveals(&self, text: &str) -> bool {
        self.replaced
            .iter()
            .map(|(old, _)| *old)
            .filter(|word| *word != "markExcluded")
            .chain(["vault", "Vault"])
            .any(|word| text.contains(word))
    }
}
