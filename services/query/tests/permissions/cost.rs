//! What permissions add to the time of a search. `AX_REPOSITORIES=100000` makes a measurement of it.

use crate::{support::*, *};
use futures::StreamExt as _;
use rand::{Rng as _, SeedableRng as _};
use std::time::{Duration, Instant};

const QUERIES: [&str; 10] = [
    "w7x",
    "w700x",
    "w3x_w5x",
    "w20x+w300x",
    "%22let+w40x%22",
    "/w9x_w[0-9]%2Bx/",
    "sym:w50x",
    "w11x+lang:rust",
    "w90x+select:repo",
    "w1234x+file:f1",
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reader_of_nearly_everything_finds_nearly_everything() {
    let (count, site) = (size("AX_REPOSITORIES", 200), Site::new().await);
    let names: Vec<_> = (0..count)
        .map(|at| format!("git.example/{}/r{at}", if at % 100 == 0 { "hidden" } else { "open" }))
        .collect();
    let mut dice = rand_chacha::ChaCha8Rng::seed_from_u64(1);
    let mut word = || format!("w{}x", 5000f64.powf(dice.random()) as u32); // as frequent as Zipf's law says
    for shard in 0..SHARDS {
        let fill = |builder: &mut ax_engine::SegmentBuilder| {
            for name in &names {
                let mut function = || {
                    format!(
                        "fn {}_{}() {{\n    let {} = {}({});\n}}\n",
                        word(),
                        word(),
                        word(),
                        word(),
                        word()
                    )
                };
                let text: String = (0..10).map(|_| function()).collect();
                builder.put(&key(name, &format!("src/f{shard}.rs")), vec![doc(Ok(&text))]).unwrap();
            }
        };
        site.corpus.write_with(shard, count as u64, fill).await;
    }
    let register = async |name: &String| {
        site.put(&Registration { name: name.clone(), ..Default::default() }).await
    };
    futures::stream::iter(&names).for_each_concurrent(256, register).await;
    let node = site.start(site.config("solo", &[grant("open", "git.example/open/*")])).await;
    let reader = Who::Person("ann", "open");
    let timed = async |who, query: &str| {
        let began = Instant::now();
        let got =
            ask(&node, who, &format!("/api/v1/search?cache=false&q={query}"), &Value::Null).await;
        assert!(got.status == 200 && got.text.contains("\"partial\":false"), "{}", got.text);
        (began.elapsed(), got.text)
    };
    timed(ADMIN, "w2x").await;
    println!("a reader's first search: {:.1?}", timed(reader, "w2x").await.0);
    let everything = "repo:.&count";
    for (who, num) in [(ADMIN, count), (reader, count - count.div_ceil(100))] {
        assert!(timed(who, everything).await.1.contains(&format!("\"num_files\":{},", 4 * num)));
    }
    let mut sums = [Duration::ZERO; 2];
    for query in QUERIES {
        let mut times = [Vec::new(), Vec::new()];
        for round in 0..(count / 500).max(1) {
            for side in [round % 2, 1 - round % 2] {
                times[side].push(timed([ADMIN, reader][side], query).await.0);
            }
        }
        let [all, set] =
            times.map(|mut times| *times.select_nth_unstable((count / 500).max(1) / 2).1);
        println!("{query:20} {all:9.2?} {set:9.2?} {:.3}", set.div_duration_f64(all));
        sums = [sums[0] + all, sums[1] + set];
    }
    println!(
        "sum of the medians, with a set against without: {:.3}",
        sums[1].div_duration_f64(sums[0])
    );
}
