//! Apart from times, every response must equal that of a cluster without the forbidden
//! repositories, byte for byte. `AX_CASES` sets the number of cases, and `AX_SEED` selects
//! different cases.

use super::{
    ADMIN, Site, Who, ask, ready, size,
    world::{Dice, HOST, Past, Reader, Repo, World, site_of},
};
use crate::support::{eventually, text};
use ax_auth::CodeHostSection;
use ax_cluster::Member;
use ax_proto::access::{ApiKey, HostAccount, Person};
use ax_query_node::{Deps, QueryNode};
use ax_search::hedge::HedgeRule;
use rand::SeedableRng as _;
use regex::Regex;
use serde_json::{Value, json};
use std::{
    sync::{Arc, LazyLock},
    time::{Duration, Instant},
};

const PEOPLE: usize = 3;
/// Maximum number of cases for one user.
const CASES: usize = 2000;
/// Advice and suggestions have time budgets, so a slower response may omit some.
const LEAST_BUDGET: Duration = Duration::from_millis(90);
/// How long a pair of requests is repeated while the responses differ and were too slow for those budgets.
const RETRY_FOR: Duration = Duration::from_secs(120);

/// Matches times, and version tokens, which are encrypted differently in each response.
static TIMES: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#""elapsed_us":[0-9]+|"seen_at_ms":[0-9]+|"version":"s[.][0-9A-Za-z_-]+|[0-9.,]+ (ms|s)</"#).unwrap()
});

/// A cluster. With two nodes, each has half of the shards, and requests go to the first.
struct Side {
    node: QueryNode,
    other: Option<QueryNode>,
    site: Site,
}

impl Side {
    async fn start(world: &World, repos: &[&Repo], has_two_nodes: bool) -> Self {
        let site = site_of(repos).await;
        let start = async |id| {
            let history = Arc::new(Past(repos.iter().map(|repo| repo.name.clone()).collect()));
            let mut config = site.config(id, &world.grants);
            config.poll = Duration::from_secs(60);
            config.grpc = has_two_nodes.then(|| "127.0.0.1:0".parse().unwrap());
            config.placement.replicas = 1;
            config.hedge = HedgeRule::fixed(Duration::from_secs(60));
            let host = CodeHostSection {
                kind: "gitea".into(),
                url: format!("https://{HOST}"),
                client_id: "ax".into(),
                client_secret: "unused".into(),
                ..Default::default()
            };
            config.access.code_hosts.insert("work".into(), host);
            let deps = Deps { history: Some(history), ..site.deps() };
            ready(QueryNode::start(config, deps).await.unwrap()).await
        };
        let other = if has_two_nodes { Some(start("b").await) } else { None };
        let node = start("a").await;
        let members = site.cluster.table::<Member>();
        let are_warm = || async {
            let warm =
                members.rows().values().filter(|member| !member.generations.is_empty()).count();
            !has_two_nodes || warm == 2
        };
        eventually("both nodes have their shards", are_warm).await;
        let is_placed = || async {
            let answer = ask(&node, ADMIN, "/api/v1/search?q=lock", &Value::Null).await.text;
            let of = |node| answer.matches(&format!("\"node\":\"{node}\"")).count();
            [of("a"), of("b")] == if has_two_nodes { [2, 2] } else { [4, 0] }
        };
        eventually("all nodes answer", is_placed).await;
        for upload in site.corpus.store.scip().uploads().await.unwrap().into_values().flatten() {
            let line = format!("/api/v1/scip/uploads?repo={}", upload.repo);
            let is_listed =
                || async { ask(&node, ADMIN, &line, &Value::Null).await.text.contains(&upload.id) };
            eventually("the SCIP upload is loaded", is_listed).await;
        }
        Self { node, other, site }
    }

    async fn stop(self) {
        for node in [self.node].into_iter().chain(self.other) {
            node.shutdown().await;
        }
        self.site.embedded.close().await;
    }
}

/// Gives a reader the same key and linked account on both sides, and returns the key.
async fn enrol(sides: [&Side; 2], reader: &Reader, who: Who<'_>) -> String {
    let wanted = json!({"name": "k", "repositories": reader.key.clone().unwrap_or_default()});
    let made = ask(&sides[0].node, who, "POST /api/v1/keys", &wanted).await.json();
    let records = &sides[0].site.cluster;
    let key = records.get::<ApiKey>(text(&made["key"]["id"])).await.unwrap().unwrap().value;
    let person = records.get::<Person>(&key.owner).await.unwrap().unwrap().value;
    let account = reader.at_host.as_ref().map(|ids| HostAccount {
        person: person.id.clone(),
        host: "work".into(),
        server: HOST.into(),
        login: reader.name.clone(),
        repositories: ids.iter().map(|id| format!("{id} ")).collect::<String>().into(),
        listed_at_ms: ax_model::now_ms(),
        ..Default::default()
    });
    let secret = text(&made["secret"]);
    for Side { node, site, .. } in sides {
        site.put(&key).await;
        site.put(&person).await;
        if let Some(account) = &account {
            site.put(account).await;
        }
        let is_known = || async {
            let me = ask(node, Who::Bearer(secret), "/api/v1/me", &Value::Null).await;
            me.status == 200 && (account.is_none() || me.json()["accounts"][0]["login"] != "")
        };
        eventually("the records have arrived", is_known).await;
        let is_used = || async {
            ask(node, who, "/api/v1/keys", &Value::Null).await.json()["keys"][0]["used_at_ms"] != 0
        };
        eventually("the use is noted", is_used).await;
    }
    secret.to_owned()
}

/// Status, headers and body of both answers, and whether both came within all budgets.
async fn answers(
    nodes: [&QueryNode; 2],
    who: Who<'_>,
    (line, body): &(String, Value),
) -> ([String; 2], bool) {
    let began = Instant::now();
    let both = tokio::join!(ask(nodes[0], who, line, body), ask(nodes[1], who, line, body));
    let is_timely = began.elapsed() < LEAST_BUDGET;
    let whole = [both.0, both.1].map(|mut got| {
        got.headers.remove("content-length");
        format!("{} {:?}\n{}", got.status, got.headers, TIMES.replace_all(&got.text, "TIME"))
    });
    (whole, is_timely)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reader_cannot_tell_whether_there_are_other_repositories() {
    let (wanted, began) = (size("AX_CASES", ax_harness::quick_or_full(600, 1800)), Instant::now());
    let (mut done, mut answered, mut late, mut controls, mut seen_by_admins) = (0, 0, 0, 0, 0);
    for (round, seed) in (size("AX_SEED", 1)..).enumerate() {
        let mut dice = Dice(rand_chacha::ChaCha8Rng::seed_from_u64(seed as u64));
        let world = dice.world();
        let has_two_nodes = round % 4 == 1;
        let whole = Side::start(&world, &Vec::from_iter(&world.repos), has_two_nodes).await;
        for person in 0..PEOPLE {
            let reader = dice.reader(person);
            let twin = Side::start(&world, &world.readable(&reader), has_two_nodes).await;
            let by_proxy = Who::Person(&reader.name, &reader.groups.join(","));
            let key = enrol([&whole, &twin], &reader, by_proxy).await;
            let who = if reader.key.is_some() { Who::Bearer(&key) } else { by_proxy };
            let nodes = [&whole.node, &twin.node];
            for case in 0..CASES.min(wanted / PEOPLE / 2) {
                let question = dice.question(&world);
                let mut both = answers(nodes, who, &question).await;
                let deadline = Instant::now() + RETRY_FOR;
                while let ([ours, theirs], false) = &both
                    && ours != theirs
                    && Instant::now() < deadline
                {
                    (both, late) = (answers(nodes, who, &question).await, late + 1);
                }
                let [ours, theirs] = both.0;
                let same = ours.bytes().zip(theirs.bytes()).take_while(|(a, b)| a == b).count();
                let around = |text: &str| {
                    format!("{:.400}", &text[text.floor_char_boundary(same.saturating_sub(200))..])
                };
                assert!(
                    ours == theirs,
                    "seed {seed}, {reader:?}, {question:?}:\n{}\n\n{}",
                    around(&ours),
                    around(&theirs)
                );
                (done, answered) = (done + 1, answered + usize::from(ours.starts_with("200")));
                if case % 20 == 0 && question.0.starts_with("/api/v1/search?") {
                    let [ours, theirs] =
                        nodes.map(|node| ask(node, ADMIN, &question.0, &question.1));
                    seen_by_admins +=
                        usize::from(ours.await.json()["files"] != theirs.await.json()["files"]);
                    controls += 1;
                }
            }
            twin.stop().await;
        }
        whole.stop().await;
        println!("seed {seed}: {done} of {wanted} cases after {:.0?}", began.elapsed());
        if done >= wanted {
            break;
        }
    }
    println!(
        "{done} cases in {:.0?}, 0 differences; {answered} with status 200; {late} were asked again after a budget of time; \
         an admin finds other files in {seen_by_admins} of {controls} searches",
        began.elapsed()
    );
    assert!(answered > done / 2 && seen_by_admins > 0);
}
