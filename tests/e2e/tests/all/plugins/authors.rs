//! The commands for plugin authors.

use super::{WITHIN, guests, shop};
use ax_harness::eventually;
use nix::{
    sys::signal::{Signal, kill},
    unistd::Pid,
};
use serde_json::{Value, json};
use std::fs;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn plugin_is_created_tested_and_profiled() {
    let (_shop, ann) = shop(&[("a", "")], &[]).await;
    for (template, language, source) in [
        ("secrets", "rust", "src/lib.rs"),
        ("count-by", "python", "app.py"),
        ("ticket-links", "js", "plugin.js"),
    ] {
        ann.ax(&format!("plugin new My_{language} --template {template} --lang {language}")).await;
        let folder = ann.home.path().join(format!("My_{language}"));
        assert!(
            fs::read_to_string(folder.join("plugin.toml"))
                .unwrap()
                .starts_with(&format!("name = \"my-{language}\""))
        );
        assert!(
            [source, "wit/host.wit", "tests/example.json"]
                .iter()
                .all(|file| folder.join(file).is_file())
        );
    }
    ann.is_refused("plugin new My_rust", "is not empty").await;
    ann.is_refused("plugin build", "to create a plugin, run `ax plugin new`").await;

    // Save the files as a Windows editor would.
    let (mut tagger, saved) =
        (guests::tagger("one"), |text: &str| format!("\u{feff}{}", text.replace('\n', "\r\n")));
    tagger.manifest = saved(&tagger.manifest);
    let fixture = ann.write(&tagger).join("tests/two.json");
    fs::write(
        &fixture,
        saved(&format!("{:#}", json!({"input": {"analyse": [{"path": "a"}, {"path": "b"}]}}))),
    )
    .unwrap();
    assert!(ann.try_to("plugin test --in plugin").await.1.contains("has no expected output"));
    ann.ax("plugin test --in plugin --update").await;
    let outcome: Value =
        serde_json::from_str(&ann.ax("plugin test --in plugin --json").await).unwrap();
    assert!(
        ["fuel", "seconds", "memory_bytes"]
            .iter()
            .all(|field| outcome["fixtures"][0][field].as_f64() > Some(0.0)),
        "{outcome}"
    );
    assert!(ann.ax("plugin profile --in plugin").await.contains("%  main"));
    assert!(
        fs::read_to_string(ann.home.path().join("plugin/target/profile.svg"))
            .unwrap()
            .contains("fuel")
    );
    ann.write(&guests::tagger("other"));
    let (status, printed) = ann.try_to("plugin test --in plugin").await;
    assert!(
        status == 1
            && printed
                .contains(r#"expected.findings[0].tags[0] is "one", but the output is "other""#),
        "{printed}"
    );

    // The length of this plugin's tag is the number of files in the call.
    let mut moody = guests::tagger("one");
    moody.text = moody.text.replacen(
        "(block $done",
        "(i32.store (i32.const 104) (local.get $num)) (block $done",
        1,
    );
    ann.write(&moody);
    let (status, printed) = ann.try_to("plugin test --in plugin --update").await;
    assert!(
        status == 1
            && printed.contains("file 1 produces different output when it is the only file"),
        "{printed}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_save_is_swapped_in_and_its_calls_can_be_replayed() {
    let (shop, ann) = shop(&[("a", "needle\n")], &[]).await;
    ann.finds("needle", "a").await;
    let prints = async |expected: &str| {
        let is_live = async || {
            let (_, printed) = ann.try_to("x guest needle").await;
            anyhow::ensure!(printed.trim().contains(expected), "{printed}");
            Ok(())
        };
        eventually(WITHIN, expected, is_live).await.unwrap();
    };
    ann.write(&guests::echo());
    let mut dev = ann.command("plugin dev --in plugin").await.spawn().unwrap();
    prints("default").await;
    for save in 0..50 {
        let mut echo = guests::echo();
        echo.manifest = if save == 20 {
            "broken".into()
        } else {
            echo.manifest.replace("default", &format!("save-{save}"))
        };
        ann.write(&echo);
        ann.ax("x guest").await;
    }
    prints("save-49").await;
    ann.write(&guests::lister());
    prints("shop").await;
    let replayed = ann.ax("plugin debug --in plugin --live").await;
    assert!(
        ["logged \"needle\"", "search {", "\"printed\": \"shop\"", "as expected"]
            .map(|text| replayed.find(text).unwrap())
            .is_sorted(),
        "{replayed}"
    );
    ann.sees("guest", |plugin| plugin["state"] == "on-trial").await;
    let kept = fs::read_dir(shop.server.data().join("compiled")).unwrap().flatten();
    assert_eq!(
        kept.filter(|entry| entry.file_name().to_string_lossy().starts_with("functions-guest"))
            .count(),
        1
    );

    kill(Pid::from_raw(dev.id().unwrap() as i32), Signal::SIGINT).unwrap();
    assert!(dev.wait().await.unwrap().success());
    ann.is_refused("x guest", "unknown command").await;
    // Simulate closing the terminal, both before and after another user has removed the trial.
    for is_removed in [false, true] {
        let mut dev = ann.command("plugin dev --in plugin").await.spawn().unwrap();
        prints("shop").await;
        if is_removed {
            ann.ax("plugin remove guest").await;
        }
        kill(Pid::from_raw(dev.id().unwrap() as i32), Signal::SIGHUP).unwrap();
        assert!(dev.wait().await.unwrap().success());
        ann.is_refused("x guest", "unknown command").await;
    }
    shop.server.no_panics().unwrap();
    drop(shop);
    ann.ax("plugin test --in plugin plugin/target/calls/01.json").await;
}
