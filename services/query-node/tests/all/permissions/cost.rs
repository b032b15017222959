//! Searches with large permission sets.

use super::*;
use crate::support::*;
use futures::StreamExt as _;
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

/// A user who may read 99 % of the repositories.
const MOST: Who<'static> = Who::Person("ann", "most");
/// A user who may read 1 % of the repositories.
const FEW: Who<'static> = Who::Person("bob", "few");

/// Samples a word's number from a Zipf distribution.
fn word(dice: &mut ChaCha8Rng) -> u32 {
    5000f64.powf(dice.random()) as u32
}

/// Starts a node with the numbered repositories. Every hundredth belongs to the group `few`, and
/// the rest to `most`.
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reader_of_nearly_everything_finds_nearly_everything() {
    let (node, _site) = node_of(0..200).await;
    for (who, num) in [(ADMIN, 200), (MOST, 198), (FEW, 2)] {
        let got = ask(&node, who, "/api/v1/search?cache=false&q=repo:.&count", &Value::Null).await;
        let found = got.text;
        assert!(got.status == 200 && found.contains("\"partial\":false"), "{found}");
        assert!(found.contains(&format!("\"num_files\":{},", 4 * num)), "{who:?}: {found}");
    }
}
