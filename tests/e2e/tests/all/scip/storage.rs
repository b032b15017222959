//! Failed uploads, snapshots, purges and removed repositories.

use super::*;
use ax_scip::sample::{self, SampleFile};
use futures::{StreamExt as _, stream};
use reqwest::Body;

/// Returns the start of an upload that is large enough for the server to store a part of it.
fn large_upload() -> Vec<u8> {
    let blob = "1".repeat(40);
    let paths: Vec<_> = (0..300).map(|number| format!("{number}.ts")).collect();
    let file = |path: &String| {
        let file = SampleFile::new(path, "a").defines(1, "a", "local 1");
        file.describes("local 1", "a", &"text ".repeat(1500))
    };
    let files: Vec<_> = paths.iter().map(|path| (path.as_str(), blob.as_str())).collect();
    sample::body(&files, &sample::encode("sample", paths.iter().map(file)))
}

fn post(server: &Standalone, body: impl Into<Body>) -> reqwest::RequestBuilder {
    let (base, commit) = (server.api().base(), "a".repeat(40));
    let url = format!("{base}/api/v1/scip/uploads?repo=money&commit={commit}");
    let client = reqwest::Client::builder().no_proxy().build().unwrap();
    client.post(url).header("content-type", "application/octet-stream").body(body)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refused_and_interrupted_uploads_change_nothing() {
    let mut world = World::with_uploads().await;
    let (store, top) = (world.server.data().join("store"), world.money.path().to_owned());
    let (before, visible) = (objects(&store, "scip"), objects(&store, "scip/uploads"));
    let index = recorded("money", "index.scip");
    world.money.write("cut.scip", &index[..index.len() - 9]).unwrap();
    let huge = std::fs::File::create(top.join("huge.scip")).unwrap();
    huge.set_len(ax_scip::MAX_INDEX_BYTES + 1).unwrap();
    for (arguments, reason) in [
        ("cut.scip", "truncated"),
        ("package.json --commit HEAD", "AX-A025"),
        ("huge.scip", "AX-A006"),
        ("missing.scip", "cannot read"),
        ("--root src", "src/src/price.ts"),
        ("--root ../other", "`root`"),
        ("--repo mony", "AX-A002"),
        ("--commit nothing", "git rev-parse"),
    ] {
        let output = world.ax(&top, &format!("scip upload {arguments}"), 2).await;
        assert!(output.contains(reason), "{arguments}: {output}");
    }
    let mut as_form = post(&world.server, "").build().unwrap();
    as_form.headers_mut().insert("content-type", "text/plain".parse().unwrap());
    let client = reqwest::Client::builder().no_proxy().build().unwrap();
    let refusal = client.execute(as_form).await.unwrap().text().await.unwrap();
    assert!(refusal.contains("application/octet-stream"), "{refusal}");
    let refused = post(&world.server, [&large_upload()[..], b"\x12\x05"].concat()).send();
    assert!(refused.await.unwrap().text().await.unwrap().contains("truncated"));
    assert_eq!(objects(&store, "scip"), before);

    let endless = stream::iter([Ok::<_, std::io::Error>(large_upload())]).chain(stream::pending());
    let sending = tokio::spawn(post(&world.server, Body::wrap_stream(endless)).send());
    let has_part = async || {
        anyhow::ensure!(objects(&store, "scip").len() > before.len());
        Ok(())
    };
    eventually(WITHIN, "a part is stored", has_part).await.unwrap();
    world.server.kill_and_restart().await.unwrap();
    sending.abort();
    until_precise(&world.server, "definitions", CALL, &[DEFINITION]).await;
    assert_eq!(objects(&store, "scip/uploads"), visible);

    // Damage costs only the precision.
    objects(&store, "scip/parts").iter().for_each(|part| std::fs::write(part, "damaged").unwrap());
    world.server.kill_and_restart().await.unwrap();
    let has_noticed = async || {
        let found = get(&world.server, "definitions", CALL).await?;
        anyhow::ensure!(found["definitions"][0]["name"] == "format", "{found}");
        anyhow::ensure!(world.server.log()?.contains("ignoring a damaged SCIP upload"));
        Ok(())
    };
    eventually(WITHIN, "navigation falls back", has_noticed).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_object_of_an_old_upload_does_not_affect_a_newer_upload() {
    let world = World::start().await;
    world.upload(&world.money).await;
    for part in objects(&world.server.data().join("store"), "scip/parts") {
        std::fs::remove_file(part).unwrap();
    }
    world.money.write("README.md", "Prices.\n").unwrap();
    world.money.commit("a later commit").await.unwrap();
    world.upload(&world.money).await;
    world.upload(&world.shop).await;
    until_precise(&world.server, "definitions", CALL, &[DEFINITION]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn large_upload_without_a_credential_reports_the_refusal() {
    let world = World::start().await;
    let variables = [("AX_CLUSTER__ADMIN_TOKEN", "a-token-that-the-upload-lacks")];
    let data = world.folder.path().join("guarded");
    let mut guarded = Standalone::spawn(&data, &[], &variables).await.unwrap();
    guarded.ready().await.unwrap();
    world.money.write("index.scip", vec![0; 32 << 20]).unwrap();
    let arguments = format!("scip upload --repo money --server {}", guarded.api().base());
    let output = world.ax(world.money.path(), &arguments, 2).await;
    assert!(output.contains("AX-A014"), "{output}");
}

async fn take_snapshot(world: &World, arguments: &str) {
    let arguments: Vec<_> =
        ["snapshot", "create"].into_iter().chain(arguments.split(' ')).collect();
    let taken = async || {
        let output = world.server.client(&arguments).await?;
        anyhow::ensure!(output.status.success(), "{output:?}");
        Ok(())
    };
    eventually(WITHIN, "every shard has a manifest", taken).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshots_restore_uploads_in_place_and_from_a_backup() {
    let world = World::with_uploads().await;
    let (server, folder) = (&world.server, world.folder.path());
    let backup = folder.join("backup");
    take_snapshot(&world, &format!("first --to {}", backup.display())).await;
    world.ax(folder, "snapshot verify first --store backup", 0).await;

    world.ax(folder, "repos remove money", 0).await;
    assert_eq!(objects(&server.data().join("store"), "scip/uploads").len(), 1);
    until_precise(server, "definitions", CALL, &[]).await;
    world.ax(folder, "restore first", 0).await;
    until_precise(server, "definitions", CALL, &[DEFINITION]).await;

    world.ax(folder, "restore first --from backup --into new/store", 0).await;
    let restored = serve(&folder.join("new"), &[]).await;
    until_precise(&restored, "definitions", CALL, &[DEFINITION]).await;

    std::fs::remove_file(&objects(&backup, "scip/parts")[0]).unwrap();
    assert!(world.ax(folder, "snapshot verify first --store backup", 2).await.contains("SCIP"));
    let output = world.ax(folder, "restore first --from backup --into other/store", 0).await;
    assert!(output.contains("were not restored: 1"), "{output}");
    world.ax(folder, "snapshot delete first --store backup", 0).await;
    assert!(objects(&backup, "scip").is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn purge_erases_the_uploads_that_describe_the_content() {
    let world = World::with_uploads().await;
    let (server, folder) = (&world.server, world.folder.path());
    let num_objects = || objects(&server.data().join("store"), "scip").len();
    let num_per_upload = num_objects() / 2;
    // The exit status is 1, because the source still has the content.
    world.ax(folder, "purge shop --path .gitignore --yes", 1).await;
    take_snapshot(&world, "first").await;
    let planned = world.ax(folder, "purge shop --path src/date.ts --dry-run", 0).await;
    assert!(planned.contains("SCIP uploads"), "{planned}");
    assert_eq!(num_objects(), 2 * num_per_upload);

    let kept = world.ax(folder, "purge shop --path src/date.ts --yes --keep-snapshots", 1).await;
    assert!(kept.contains("still contain SCIP uploads"), "{kept}");
    until_precise(server, "definitions", CALL, &[]).await;
    world.ax(folder, "snapshot verify first", 0).await;
    world.ax(folder, "purge shop --path src/date.ts --yes", 1).await;
    assert_eq!(num_objects(), num_per_upload);

    // A later upload does not store the purged file again.
    assert!(world.upload(&world.shop).await.contains("files: 1,"));
    world.ax(folder, "purge money --all --yes", 0).await;
    assert_eq!(num_objects(), num_per_upload);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_removes_old_uploads_and_those_of_unregistered_repositories() {
    let world = World::with_uploads().await;
    let store = world.server.data().join("store");
    let scip = ax_store::Store::open(&ax_store::StoreConfig::directory(&store)).unwrap().scip();
    let uploads = async || Vec::from_iter(scip.uploads().await.unwrap().into_values().flatten());
    let of_head = (*uploads().await.remove(0)).clone();
    for number in 1..=12 {
        let mut newer = of_head.clone();
        (newer.id, newer.commit) = (number.to_string(), number.to_string());
        newer.at_ms += number;
        if number == 12 {
            newer.repo = "gone".into();
        }
        scip.publish(&newer).await.unwrap();
    }
    let is_collected = async || {
        let ids: Vec<_> = uploads().await.iter().map(|it| it.id.clone()).collect();
        anyhow::ensure!(!ids.iter().any(|id| id == "1" || id == "12"), "{ids:?}");
        Ok(ids)
    };
    let ids = eventually(WITHIN, "two uploads are removed", is_collected).await.unwrap();
    assert!(ids.len() == 12 && ids.contains(&of_head.id), "{ids:?}");
}
