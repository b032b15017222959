//! Searches on a server that has fifty hostile plugins installed.

use super::{Person, Shop, guests, paths, shop};
use ax_e2e::{Api, probe::Probe};
use ax_plugins::World;
use reqwest::Method;
use serde_json::json;

/// The first calls no plugin; the second goes through the rankers.
const QUERIES: [&str; 2] = ["needle sort:path", "needle"];

/// Calls each command once, and checks that it fails.
async fn run_each(api: &Api, commands: &[&str], statuses: &[u16]) {
    for name in commands {
        let request = api.request(Method::POST, &format!("/api/v1/x/{name}"));
        let status = request.json(&json!({"arguments": ["word"]})).send().await.unwrap().status();
        assert!(statuses.contains(&status.as_u16()), "{name}: {status}");
    }
}

/// Runs `searches` while another client calls commands without a pause.
async fn during_commands<T>(
    api: &Api,
    commands: &[&str],
    statuses: &[u16],
    searches: impl Future<Output = T>,
) -> T {
    let run_all = async {
        loop {
            run_each(api, commands, statuses).await
        }
    };
    tokio::select! { result = searches => result, () = run_all => unreachable!() }
}

/// Installs every plugin that the server accepts, and returns the names of the command plugins.
async fn install_all(ann: &Person) -> Vec<&'static str> {
    let mut commands = Vec::new();
    for (name, guest, causes) in guests::hostile() {
        // Filters fail closed, so restrict them to a separate file.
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
    ann.sees("scores-infinity", |plugin| plugin["state"] != "loading").await;
    commands
}

async fn shop_with_300_files() -> (Shop, Person) {
    let files: Vec<_> = (0..300)
        .map(|number| (format!("{number}.txt"), format!("needle {number}\n").repeat(20)))
        .collect();
    let files: Vec<_> =
        files.iter().map(|(path, text)| (&**path, &**text)).chain([("victim", "text")]).collect();
    let (shop, ann) =
        shop(&files, &[("AX_PLUGINS__CALL_MS", "100"), ("AX_PLUGINS__RANKER_MS", "5")]).await;
    ann.api.wait_for_count("needle", 300, super::WITHIN).await.unwrap();
    (shop, ann)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fifty_hostile_plugins_fail_no_search() {
    let (shop, ann) = shop_with_300_files().await;
    let search = async |query| ann.api.search(query, &[("cache", "false")]).await.unwrap();
    let before = search(QUERIES[0]).await;
    run_each(&ann.api, &["none"], &[404]).await;
    let probe = Probe::start(&ann.api, "needle", 300);
    let commands = install_all(&ann).await;
    run_each(&ann.api, &commands, &[502, 503]).await;
    ann.finds("content:text", "").await;
    probe.check().unwrap();
    drop(probe);

    during_commands(&ann.api, &commands, &[502, 503], async {
        for _ in 0..20 {
            let (sorted, ranked) = (search(QUERIES[0]).await, search(QUERIES[1]).await);
            assert_eq!(paths(&sorted), paths(&before));
            for response in [sorted, ranked] {
                assert_eq!(paths(&response).len(), 50);
                assert_eq!(response["summary"]["partial"], false, "{}", response["summary"]);
            }
        }
    })
    .await;
    // Without these failures, the searches above would not have been exposed to a hostile plugin.
    let (_, metrics) = ann.api.get_text("/metrics", &[]).await.unwrap();
    for name in commands.iter().chain(&["loops-in-a-ranker"]) {
        let series = format!("ax_plugin_failures_total{{plugin=\"{name}\"");
        let has_failed = |line: &str| line.starts_with(&series) && !line.ends_with(" 0");
        assert!(metrics.lines().any(has_failed), "no failure of {name}:\n{metrics}");
    }
    shop.server.no_panics().unwrap();
    let log = shop.server.log().unwrap();
    assert!(log.lines().filter(|line| line.contains("floods-the-log")).count() < 1000);
}
