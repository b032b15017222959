//! Searches with large permission sets, and a benchmark of the time that permissions add to a search. Run the
//! benchmark with `--ignored --nocapture`, and set its size with `AX_REPOSITORIES`.

use super::*;
use crate::support::*;
use futures::StreamExt as _;
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use std::time::{Duration, Instant};

/// A user who may read 99 % of the repositories.
const MOST: Who<'static> = Who::Person("ann", "most");
/// A user who may read 1 % of the repositories.
const FEW: Who<'static> = Who::Person("bob", "few");

/// Each with the words for `A` and `B` with which it is repeated.
const QUERIES: [(&str, [u32; 2]); 10] = [
    ("A", [7, 0]),
    ("B", [0, 700]),
    ("A_B", [3, 5]),
    ("A+B", [20, 300]),
    ("%22let+A%22", [40, 0]),
    ("/A_w[0-9]%2bx/", [9, 0]),
    ("sym:A", [50, 0]),
    ("A+lang:rust", [11, 0]),
    ("A+select:repo", [90, 0]),
    ("A+file:f1", [1234, 0]),
];

/// The number of a word, as frequent as Zipf's law says.
fn word(dice: &mut ChaCha8Rng) -> u32 {
    5000f64.powf(dice.random()) as u32
}

/// A node over the repositories of these numbers. Each hundredth belongs to the group `few`, the others to `most`.
async fn node_of(numbers: impl Iterator<Item = usize>) -> (QueryNode, Site) {
    let name = |at| format!("git.example/{}/r{at}", if at % 100 == 0 { "few" } else { "most" });
    let (names, site) = (Vec::from_iter(numbers.map(|at| (at, name(at)))), Site::new().await);
    for shard in 0..SHARDS {
        let fill = |builder: &mut ax_engine::SegmentBuilder| {
            for (at, name) in &names {
                let mut dice = ChaCha8Rng::seed_from_u64(*at as u64 * 4 + u64::from(shard));
                let mut function = || {
                    let [a, b, c, d, e] = [(); 5].map(|()| word(&mut dice));
                    format!("fn w{a}x_w{b}x() {{\n    let w{c}x = w{d}x(w{e}x);\n}}\n")
                };
                let text: String = (0..10).map(|_| function()).collect();
                builder.put(&key(name, &format!("src/f{shard}.rs")), vec![doc(Ok(&text))]).unwrap();
            }
        };
        site.corpus.write_with(shard, names.len() as u64, fill).await;
    }
    let register = async |(_, name): &(usize, String)| site.register_imported(name).await;
    futures::stream::iter(&names).for_each_concurrent(256, register).await;
    let grants = ["few", "most"].map(|group| grant(group, &format!("git.example/{group}/*")));
    (site.start(site.config("solo", &grants)).await, site)
}

async fn timed((node, who): (&QueryNode, Who<'_>), query: &str) -> (Duration, String) {
    let began = Instant::now();
    let got = ask(node, who, &format!("/api/v1/search?cache=false&q={query}"), &Value::Null).await;
    assert!(got.status == 200 && got.text.contains("\"partial\":false"), "{}", got.text);
    (began.elapsed(), got.text)
}

/// Prints the median times of both sides, taken in turn. With `dice`, each round has other words.
async fn compare(sides: [(&QueryNode, Who<'_>); 2], rounds: usize, mut dice: Option<ChaCha8Rng>) {
    let mut sums = [Duration::ZERO; 2];
    for (form, words) in QUERIES {
        let mut times = [Vec::new(), Vec::new()];
        for round in 0..rounds {
            let [a, b] = dice.as_mut().map_or(words, |dice| [word(dice), word(dice)]);
            let query = form.replace('A', &format!("w{a}x")).replace('B', &format!("w{b}x"));
            for side in [round % 2, 1 - round % 2] {
                times[side].push(timed(sides[side], &query).await.0);
            }
        }
        let [base, other] = times.map(|mut times| *times.select_nth_unstable(rounds / 2).1);
        println!("{form:20} {base:9.2?} {other:9.2?} {:.3}", other.div_duration_f64(base));
        sums = [sums[0] + base, sums[1] + other];
    }
    println!(
        "{:20} {:9.2?} {:9.2?} {:.3}",
        "all",
        sums[0],
        sums[1],
        sums[1].div_duration_f64(sums[0])
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reader_of_nearly_everything_finds_nearly_everything() {
    let (whole, _site) = node_of(0..200).await;
    check_file_counts(&whole, 200).await;
}

/// Checks the number of files that each kind of user finds in a node with `count` repositories.
async fn check_file_counts(node: &QueryNode, count: usize) {
    let num_few = count.div_ceil(100);
    for (who, num) in [(ADMIN, count), (MOST, count - num_few), (FEW, num_few)] {
        let found = timed((node, who), "repo:.&count").await.1;
        assert!(found.contains(&format!("\"num_files\":{},", 4 * num)), "{who:?}: {found}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "benchmark: prints timing ratios"]
async fn benchmark_permission_overhead() {
    let count = size("AX_REPOSITORIES", 200);
    let (whole, _site) = node_of(0..count).await;
    let (small, _site) = node_of((0..count).step_by(100)).await;
    timed((&whole, ADMIN), "w2x").await;
    println!("a reader's first search: {:.1?}", timed((&whole, MOST), "w2x").await.0);
    check_file_counts(&whole, count).await;
    let (rounds, dice) = ((count / 500).max(1), || Some(ChaCha8Rng::seed_from_u64(u64::MAX)));
    println!("without a set and with one, the same words again and again");
    compare([(&whole, ADMIN), (&whole, MOST)], rounds, None).await;
    println!("without a set and with one, words drawn anew");
    compare([(&whole, ADMIN), (&whole, MOST)], rounds, dice()).await;
    println!("a reader of a hundredth, where the others are not and where they are hidden");
    compare([(&small, FEW), (&whole, FEW)], rounds, dice()).await;
}
