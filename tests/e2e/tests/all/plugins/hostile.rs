//! Fifty hostile plugins in a server, while others search. With `AX_SEARCHES=2000 … --nocapture` it measures what that
//! costs these.

use super::{Person, guests, shop};
use ax_e2e::{Api, probe::Probe};
use ax_plugins::World;
use reqwest::Method;
use serde_json::json;
use std::time::{Duration, Instant};

/// The first calls no plugin; the second goes through the rankers.
const QUERIES: [&str; 2] = ["needle sort:path", "needle"];

/// For each query, the time that 99 % of so many searches stay within.
async fn p99(api: &Api, num: usize) -> [Duration; 2] {
    let mut times = [Vec::new(), Vec::new()];
    for turn in (0..2).cycle().take(2 * num) {
        let began = Instant::now();
        let answer = api.search(QUERIES[turn], &[("cache", "false")]).await.unwrap();
        times[turn].push(began.elapsed());
        assert_eq!(answer["files"].as_array().unwrap().len(), 50);
    }
    times.map(|mut times| *times.select_nth_unstable(num * 99 / 100).1)
}

/// Calls each command once, and checks that it fails.
async fn run_each(api: &Api, commands: &[&str], statuses: &[u16]) {
    for name in commands {
        let request = api.request(Method::POST, &format!("/api/v1/x/{name}"));
        let status = request.json(&json!({"arguments": ["word"]})).send().await.unwrap().status();
        assert!(statuses.contains(&status.as_u16()), "{name}: {status}");
    }
}

/// [`p99`] while another client calls commands without a pause.
async fn p99_beside(api: &Api, num: usize, commands: &[&str], statuses: &[u16]) -> [Duration; 2] {
    let run_all = async {
        loop {
            run_each(api, commands, statuses).await
        }
    };
    tokio::select! { times = p99(api, num) => times, () = run_all => unreachable!() }
}

/// Installs all that a server takes, and returns the names of the commands among them.
async fn install_all(ann: &Person) -> Vec<&'static str> {
    let mut commands = Vec::new();
    for (name, guest, causes) in guests::hostile() {
        // Filters fail closed, so that these are given a file of their own.
        let (world, guest) =
            (guest.package().unwrap().manifest.world, guest.named(&format!("{name}@1.0.0")));
        ann.write(&if world == World::Filter { guest.with("files = ['victim']") } else { guest });
        if causes == "refused" {
            ann.is_refused("plugin publish --in plugin", "AX-W001").await;
            continue;
        }
        ann.ax("plugin publish --in plugin").await;
        ann.ax(&format!("plugin install {name} --grant log,config,search --no-wait")).await;
        commands.extend((world == World::Command).then_some(name));
    }
    ann.sees("scores-infinity", |it| it["state"] != "loading").await;
    commands
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fifty_hostile_plugins_fail_no_search() {
    let num =
        std::env::var_os("AX_SEARCHES").map_or(20, |it| it.to_str().unwrap().parse().unwrap());
    let files: Vec<_> =
        (0..300).map(|it| (format!("{it}.txt"), format!("needle {it}\n").repeat(20))).collect();
    let files: Vec<_> =
        files.iter().map(|(path, text)| (&**path, &**text)).chain([("victim", "text")]).collect();
    let (shop, ann) =
        shop(&files, &[("AX_PLUGINS__CALL_MS", "100"), ("AX_PLUGINS__RANKER_MS", "5")]).await;
    ann.api.wait_for_count("needle", 300, super::WITHIN).await.unwrap();
    let alone = p99(&ann.api, num).await;
    let without = p99_beside(&ann.api, num, &["none"], &[404]).await;
    let probe = Probe::start(&ann.api, "needle", 300);
    let commands = install_all(&ann).await;
    run_each(&ann.api, &commands, &[502, 503]).await;
    ann.finds("content:text", "").await;
    probe.check().unwrap();
    drop(probe);
    let first = p99_beside(&ann.api, num, &commands, &[502, 503]).await;
    let then = p99_beside(&ann.api, num, &commands, &[502, 503]).await;
    for (turn, query) in QUERIES.iter().enumerate() {
        let [alone, without, first, then] = [alone, without, first, then].map(|it| it[turn]);
        println!(
            "p99 of `{query}`: {alone:.2?} alone; beside a client that calls commands {without:.2?} without \
             plugins, {first:.2?} with them, then {then:.2?}"
        );
    }
    shop.server.no_panics().unwrap();
    assert!(
        shop.server.log().unwrap().lines().filter(|it| it.contains("floods-the-log")).count()
            < 1000
    );
}
