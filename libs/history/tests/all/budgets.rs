//! The work of diffs and rename detection is bounded, and their fallbacks lose no lines.

use crate::support::{Repo, numbered};
use ax_history::{Graph, HistoryError, added_lines, changed_lines_in_time, changes, hunks};
use rand::{Rng as _, SeedableRng as _, rngs::StdRng, seq::SliceRandom as _};
use std::time::Instant;

#[test]
fn moved_files_cost_one_comparison_each_and_later_pages_none() {
    const NUM_FILES: usize = 60;
    // Files that keep their names are cheap even if they all have the same lines.
    for (name, header) in [("F", numbered("licence", 20)), ("G", String::new())] {
        let repo = Repo::new();
        let [old, new] = ["old/F".to_owned(), format!("new/{name}")].map(|prefix| {
            repo.git("rm -rq --ignore-unmatch .");
            for file in 0..NUM_FILES {
                let body = numbered(&file.to_string(), 20);
                repo.write(format!("{prefix}{file}"), format!("{prefix}\n{header}{body}"));
            }
            repo.commit()
        });
        for expected in [41 * NUM_FILES, 0] {
            let (found, num_steps) = repo.read(|graph| {
                (changes(graph, Some(old), new, b"").unwrap(), graph.num_rename_steps())
            });
            assert_eq!((found.len(), num_steps), (NUM_FILES, expected));
            assert!(found.iter().all(|it| it.old.as_ref().unwrap().path[5..] == it.path()[5..]));
        }
    }
}

#[test]
fn diff_over_the_budget_still_turns_the_old_text_into_the_new() {
    let mut rng = StdRng::seed_from_u64(1);
    for num_distinct in [50, 5_000, u32::MAX] {
        let old: Vec<_> =
            (0..8_000).map(|_| format!("{}\n", rng.random_range(0..num_distinct))).collect();
        let mut new = old.clone();
        new[1_000..7_000].shuffle(&mut rng);
        new.insert(4_000, "added\n".into());
        new.remove(7_500);
        let mut patched = old.clone();
        for hunk in hunks(&old.concat(), &new.concat()).iter().rev() {
            let without = |sign| {
                hunk.lines
                    .iter()
                    .filter(move |it| !it.starts_with(sign))
                    .map(|it| format!("{}\n", &it[1..]))
            };
            let start = hunk.old_start as usize - 1;
            assert!(
                patched
                    .splice(start..start + hunk.old_lines as usize, without('-'))
                    .eq(without('+'))
            );
        }
        assert!(patched == new, "{num_distinct}");
    }
}

#[test]
fn only_an_expensive_diff_is_coarse() {
    let mut rng = StdRng::seed_from_u64(2);
    let old: Vec<_> = (0..20_000).map(|_| format!("{}\n", rng.random_range(0..50))).collect();
    let num_added =
        |new: &[String]| added_lines(old.concat().as_bytes(), new.concat().as_bytes()).count();
    let mut new = old.clone();
    (0..100).for_each(|step| new.insert(step * 200, "7\n".into()));
    assert_eq!(num_added(&new), 100);
    new.shuffle(&mut rng);
    assert!(num_added(&new) > 20_000, "no line is unique, so there is one hunk");
}

#[test]
fn line_diff_stops_at_the_deadline() {
    let repo = Repo::new();
    let repo = gix::open_opts(repo.dir.path(), gix::open::Options::isolated()).unwrap();
    assert_eq!(
        changed_lines_in_time(&Graph::new(&repo, Instant::now()), b"a", b"b"),
        Err(HistoryError::Timeout)
    );
}
