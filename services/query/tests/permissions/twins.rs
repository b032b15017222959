//! Every answer is byte for byte that of a cluster without the forbidden repositories, apart from times.
//! `AX_CASES=1000000` makes a measurement of it, and `AX_SEED` draws other cases.

use crate::{
    ADMIN, Site, Who, ask, ready, size,
    world::{Dice, GROUPS, Past, Repo, World, site_of},
};
use ax_query_node::{Deps, QueryNode};
use rand::SeedableRng as _;
use regex::Regex;
use serde_json::Value;
use std::{
    sync::{Arc, LazyLock},
    time::{Duration, Instant},
};

const PEOPLE: usize = 3;
/// Most cases of one person.
const CASES: usize = 2000;
/// Advice and suggestions have budgets of time, so that an answer which took longer may lack some.
const LEAST_BUDGET: Duration = Duration::from_millis(90);

/// Times. A version token is one, too; it is encrypted anew for each answer.
static TIMES: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#""elapsed_us":[0-9]+|"seen_at_ms":[0-9]+|"version":"s[.][0-9A-Za-z_-]+|[0-9.,]+ (ms|s)</"#).unwrap()
});

async fn node_of(world: &World, repos: &[&Repo]) -> (QueryNode, Site) {
    let site = site_of(repos).await;
    let history = Arc::new(Past(repos.iter().map(|it| it.name.clone()).collect()));
    let (mut config, deps) =
        (site.config("solo", &world.grants), Deps { history: Some(history), ..site.deps() });
    config.poll = Duration::from_secs(60);
    (ready(QueryNode::start(config, deps).await.unwrap()).await, site)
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
    let (wanted, began) = (size("AX_CASES", 1800), Instant::now());
    let (mut done, mut answered, mut late, mut controls, mut seen_by_admins) = (0, 0, 0, 0, 0);
    for seed in size("AX_SEED", 1).. {
        let mut dice = Dice(rand_chacha::ChaCha8Rng::seed_from_u64(seed as u64));
        let world = dice.world();
        let (whole, _site) = node_of(&world, &world.repos.iter().collect::<Vec<_>>()).await;
        for person in 0..PEOPLE {
            let (name, groups) =
                (format!("p{person}"), Vec::from_iter(GROUPS.into_iter().filter(|_| dice.is(0.5))));
            let (twin, _site) = node_of(&world, &world.readable(&name, &groups)).await;
            let (nodes, who) = ([&whole, &twin], Who::Person(&name, &groups.join(",")));
            for case in 0..CASES.min(wanted / PEOPLE / 2) {
                let question = dice.question(&world);
                let mut both = answers(nodes, who, &question).await;
                for _ in 0..20 {
                    if let ([ours, theirs], false) = &both
                        && ours != theirs
                    {
                        (both, late) = (answers(nodes, who, &question).await, late + 1);
                    }
                }
                let [ours, theirs] = both.0;
                let same = ours.bytes().zip(theirs.bytes()).take_while(|(a, b)| a == b).count();
                let around = |text: &str| {
                    format!("{:.400}", &text[text.floor_char_boundary(same.saturating_sub(200))..])
                };
                assert!(
                    ours == theirs,
                    "seed {seed}, {who:?}, {question:?}:\n{}\n\n{}",
                    around(&ours),
                    around(&theirs)
                );
                (done, answered) = (done + 1, answered + usize::from(ours.starts_with("200")));
                if case % 50 == 0 && question.0.starts_with("/api/v1/search?") {
                    let [ours, theirs] =
                        nodes.map(|node| ask(node, ADMIN, &question.0, &question.1));
                    seen_by_admins +=
                        usize::from(ours.await.json()["files"] != theirs.await.json()["files"]);
                    controls += 1;
                }
            }
        }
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
