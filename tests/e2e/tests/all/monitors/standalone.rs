//! Which pushes cause events, and what each kind of target receives.

use super::*;
use ax_e2e::standalone::Standalone;
use ax_harness::{Process, Spec, free_port};
use base64::{Engine, engine::general_purpose::STANDARD};
use hmac::{Hmac, KeyInit, Mac};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_target_gets_the_match_as_text() {
    let (folder, receiver) = (tempfile::tempdir().unwrap(), Receiver::start().await);
    let (host, smtp) = (&receiver.host, format!("127.0.0.1:{}", free_port().unwrap()));
    let mail = Process::spawn(
        Spec::new("aiosmtpd", "/usr/bin/python3").args(["-u", "-m", "aiosmtpd", "-n", "-l", &smtp]),
    )
    .unwrap();
    let variables = [
        ("AX_MONITORS__ALLOWED_HOSTS", host.as_str()),
        ("AX_MONITORS__ALLOWED_EMAIL_DOMAINS", "corp.test"),
        ("AX_MONITORS__SMTP_URL", &format!("smtp://{smtp}")),
        ("AX_MONITORS__EMAIL_FROM", "ax@corp.test"),
    ];
    let mut server = Standalone::spawn(&folder.path().join("data"), &[], &variables).await.unwrap();
    server.ready().await.unwrap();
    let api = server.api();
    let refused = api
        .command(&["monitors", "add", "a", "x", "--webhook", &format!("http://{smtp}")])
        .await
        .unwrap();
    assert!(
        String::from_utf8_lossy(&refused.stderr).contains("monitors.allowed_hosts"),
        "{refused:?}"
    );
    let monitor = ax(api, &format!("monitors add old legacy_call --webhook http://{host}/hook --slack http://{host}/slack --email team@corp.test")).await;
    let repo = import(api, folder.path(), "shop").await;
    assert_eq!(ax(api, "monitors preview legacy_call").await["num_matches"], 1);

    receiver.is_down.store(true, Ordering::SeqCst);
    let line = "legacy_call(\"<!channel> ``` & <b>\")";
    let commit = push(&repo, "cart.py", &format!("pass\n{line}\n")).await;
    let failed = receiver.wait_for("/hook", &commit).await;
    receiver.is_down.store(false, Ordering::SeqCst);
    let hook = receiver.wait_for("/hook", &commit).await;
    assert_eq!(hook.json()["event"], failed.json()["event"]);
    assert_eq!(hook.json()["matches"]["files"][0]["lines"][0]["text"], line);
    let [id, time, signature] = ["id", "timestamp", "signature"]
        .map(|it| hook.headers[format!("webhook-{it}")].to_str().unwrap());
    let key = STANDARD.decode(&monitor["secret"].as_str().unwrap()["whsec_".len()..]).unwrap();
    let mac = Hmac::<sha2::Sha256>::new_from_slice(&key)
        .unwrap()
        .chain_update(format!("{id}.{time}.{}", hook.body));
    mac.verify_slice(&STANDARD.decode(&signature["v1,".len()..]).unwrap()).unwrap();

    let slack = receiver.wait_for("/slack", id).await.body;
    assert!(slack.contains("&lt;!channel&gt;") && slack.matches("```").count() == 2, "{slack}");
    let is_logged = async || {
        Some(ax(api, "monitors show old").await["events"].take())
            .filter(|it| it[0]["state"] == "delivered")
            .context("pending")
    };
    let events = eventually(WITHIN, "all targets have it", is_logged).await.unwrap();
    assert_eq!(events.as_array().unwrap().len(), 1, "the import causes no event");
    assert_eq!(events[0]["deliveries"][0]["failure"], "HTTP 503 Service Unavailable");
    let email = mail.log().unwrap();
    assert!(
        email.contains(line)
            && email.contains("text/plain")
            && email.matches(&format!("<{id}@")).count() == 1,
        "{email}"
    );
    let url = format!("{}{}", api.base(), monitor["feed"].as_str().unwrap());
    let feed = reqwest::get(&url).await.unwrap().text().await.unwrap();
    assert!(feed.contains(id) && feed.contains("&amp; &lt;b&gt;"), "{feed}");
    assert_eq!(reqwest::get(url + "0").await.unwrap().status(), 404);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_commit_fires_once_when_it_first_matches() {
    let (folder, receiver) = (tempfile::tempdir().unwrap(), Receiver::start().await);
    let variables = [("AX_MONITORS__ALLOWED_HOSTS", receiver.host.as_str())];
    let mut server = Standalone::spawn(&folder.path().join("data"), &[], &variables).await.unwrap();
    server.ready().await.unwrap();
    let (api, host) = (server.api(), &receiver.host);
    let repo = &import(api, folder.path(), "shop").await;
    ax(api, &format!("monitors add any legacy_call --webhook http://{host}/any")).await;
    ax(api, &format!("monitors add main legacy_call branch:main --webhook http://{host}/main"))
        .await;

    repo.git(&["worktree", "add", "../topic"]).await.unwrap();
    let topic = GitRepo::init(folder.path().join("topic"), "topic").await.unwrap();
    let added = push(&topic, "new.py", "legacy_call(1)\n").await;
    receiver.wait_for("/any", &added).await;
    push(repo, "other.py", "pass\n").await;
    let removed = push(repo, "first.py", "pass\n").await;
    assert_eq!(receiver.wait_for("/main", &removed).await.json()["event"]["num_removed"], 1);
    assert_eq!(receiver.all("/main").len(), 1);

    // The merge brings one match, and adds another of its own.
    repo.git(&["merge", "--no-commit", "topic"]).await.unwrap();
    let merge = push(repo, "new.py", "legacy_call(1)\nlegacy_call(2)\n").await;
    receiver.wait_for("/main", &added).await;
    assert_eq!(receiver.wait_for("/any", &merge).await.json()["event"]["num_added"], 1);

    ax(api, "shards rebuild --all").await;
    ax(api, &format!("repos add {} --history all --wait", repo.path().display())).await;
    let last = push(repo, "last.py", "legacy_call(3)\n").await;
    receiver.wait_for("/any", &last).await;
    repo.git(&["reset", "--hard", "HEAD~"]).await.unwrap();
    let dropped = receiver.wait_for("/any", r#""dropped":true"#).await.json();
    assert!(
        dropped["event"]["commit"] == last && dropped["event"]["num_removed"] == 1,
        "{dropped}"
    );
    assert_eq!(ax(api, "monitors show any").await["events"].as_array().unwrap().len(), 5);

    let file = folder.path().join("monitors.toml");
    for (text, num) in
        [("\u{feff}[[monitors]]\r\nname = 'a'\r\nquery = 'x'\r\n", 3), ("monitors = []", 2)]
    {
        std::fs::write(&file, text).unwrap();
        ax(api, &format!("monitors apply {}", file.display())).await;
        assert_eq!(ax(api, "monitors list").await["monitors"].as_array().unwrap().len(), num);
    }
    server.no_panics().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dormant_branches_rewrites_and_discarding_merges_fire_the_right_events() {
    let (folder, receiver) = (tempfile::tempdir().unwrap(), Receiver::start().await);
    let variables =
        [("AX_MONITORS__ALLOWED_HOSTS", receiver.host.as_str()), ("AX_INGEST__MAX_BRANCHES", "2")];
    let mut server = Standalone::spawn(&folder.path().join("data"), &[], &variables).await.unwrap();
    server.ready().await.unwrap();
    let api = &server.api().clone();
    let repo = &GitRepo::init(folder.path().join("shop"), "shop").await.unwrap();
    let git = async |command: &str| repo.git(&Vec::from_iter(command.split(' '))).await.unwrap();
    push(repo, "README", "text\n").await;
    git("worktree add ../dormant").await;
    let dormant = &GitRepo::init(folder.path().join("dormant"), "dormant").await.unwrap();
    push(dormant, "old.py", "legacy_call(0)\n").await;
    push(repo, "README", "more text\n").await;
    git("branch active").await;
    ax(api, &format!("repos add {} --wait", repo.path().display())).await;
    assert_eq!(api.count("legacy_call").await.unwrap(), 0, "the branch is over the limit");
    ax(api, &format!("monitors add any legacy_call --webhook http://{}/", receiver.host)).await;
    let newest_of = async |num| {
        let listed = async || {
            let events = ax(api, "monitors show any").await["events"].take();
            anyhow::ensure!(events.as_array().unwrap().len() == num, "{events}");
            Ok(events[0].clone())
        };
        eventually(WITHIN, "the number of events", listed).await.unwrap()
    };

    git("branch -D active").await;
    let revived = push(dormant, "new.py", "legacy_call(1)\n").await;
    assert_eq!(newest_of(1).await["commit"], revived);
    git("merge -s ours -m Discard dormant").await;
    assert_eq!(newest_of(2).await["num_removed"], 2);

    let commit = push(repo, "last.py", "legacy_call(2)\n").await;
    newest_of(3).await;
    git("reset --hard HEAD~").await;
    assert_eq!(newest_of(4).await["dropped"], true);
    git(&format!("reset --hard {commit}")).await;
    assert_eq!(newest_of(5).await["num_added"], 1);

    ax(api, &format!("repos add {} --wait", repo.path().display())).await;
    server.process().kill9().unwrap();
    for command in ["reset --hard HEAD~", "reflog expire --expire=now --all", "gc --prune=now"] {
        git(command).await;
    }
    server.kill_and_restart().await.unwrap();
    receiver.wait_for("/", "git no longer has").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn monitor_of_a_branch_fires_for_commits_from_the_default_branch() {
    let folder = tempfile::tempdir().unwrap();
    let server = Standalone::start(&folder.path().join("data"), &[]).await.unwrap();
    let api = server.api();
    for (query, is_valid) in [("watched branch:release", true), ("watched rev:main~0", false)] {
        assert_eq!(
            api.command(&["monitors", "add", &is_valid.to_string(), query])
                .await
                .unwrap()
                .status
                .success(),
            is_valid
        );
    }
    let repo = import(api, folder.path(), "shop").await;
    repo.git(&["branch", "release"]).await.unwrap();
    let commit = push(&repo, "new.py", "watched\n").await;
    let is_indexed =
        async || (api.count("watched").await? == 1).then_some(()).context("not indexed");
    eventually(WITHIN, "the push is indexed", is_indexed).await.unwrap();
    repo.git(&["branch", "-f", "release", "main"]).await.unwrap();
    let events = async || {
        Some(ax(api, "monitors show true").await["events"].to_string())
            .filter(|it| it.contains(&commit))
            .context("no event")
    };
    assert!(eventually(WITHIN, "the monitor fires", events).await.unwrap().contains("release"));
}
