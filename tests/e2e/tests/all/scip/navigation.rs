//! Precise results, and their fallback when files change.

use super::*;
use ax_scip::sample;

const REFERENCES: [&str; 3] = [DEFINITION, "shop:src/cart.ts:1:10", "shop:src/cart.ts:9:33"];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn uploads_give_precise_results_across_repositories() {
    let world = World::start().await;
    let server = &world.server;
    let found = async |route: &str, query: &str| precise(server, route, query).await.unwrap();
    assert!(found("definitions", CALL).await.is_empty());
    assert!(world.upload(&world.shop).await.contains("files: 2"));
    assert!(found("definitions", CALL).await.is_empty());
    world.upload(&world.money).await;

    let in_library = |at: &str| format!("repo=money&path=src/price.ts&{at}");
    assert_eq!(found("definitions", CALL).await, [DEFINITION]);
    assert_eq!(found("references", CALL).await, REFERENCES);
    assert_eq!(found("references", &in_library("line=6&col=17")).await, REFERENCES);
    let all = get(server, "references", CALL).await.unwrap().to_string();
    assert!(!all.contains("date.ts"), "a namesake is listed: {all}");
    let (interface, method) = (in_library("line=1&col=18"), in_library("line=2&col=3"));
    assert_eq!(found("implementations", &interface).await, ["shop:src/cart.ts:3:14"]);
    assert_eq!(found("implementations", &method).await, ["shop:src/cart.ts:4:3"]);
    let calls = ["money:src/price.ts:2:3", "shop:src/cart.ts:4:3", "shop:src/cart.ts:9:51"];
    assert_eq!(found("references", &method).await, calls);
    let builtin = get(server, "definitions", &in_library("line=7&col=24")).await.unwrap();
    assert_eq!(builtin["external"], "typescript");

    // The source does not state the return type.
    let hover = get(server, "hover", CALL).await.unwrap();
    assert_eq!(hover["signature"], "function format(cents: number): string");
    assert_eq!(hover["documentation"], "Formats an amount in cents.");
    assert_eq!(hover["certainty"], "precise");
    world.ax(world.folder.path(), "plugin install secrets", 0).await;
    let quotes_indexed_text = async || {
        let hover = get(server, "hover", CALL).await?;
        let signature = hover["signature"].to_string();
        anyhow::ensure!(signature.contains("format") && !signature.contains("string"), "{hover}");
        Ok(())
    };
    eventually(WITHIN, "hovers respect the filter", quotes_indexed_text).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unchanged_files_stay_precise_and_changed_files_fall_back() {
    let world = World::with_uploads().await;
    let (server, money, shop) = (&world.server, &world.money, &world.shop);
    shop.branch("next").await.unwrap();
    shop.write("src/date.ts", [b"\n", &recorded("shop", "src/date.ts")[..]].concat()).unwrap();
    shop.commit("another file changes").await.unwrap();
    until_precise(server, "definitions", &format!("{CALL}&branch=next"), &[DEFINITION]).await;
    let parameter = |at: &str| format!("repo=shop&path=src/date.ts&col=10&{at}");
    until_precise(server, "definitions", &parameter("line=3&branch=next"), &[]).await;
    let on_main = ["shop:src/date.ts:1:24"];
    until_precise(server, "definitions", &parameter("line=2&branch=main"), &on_main).await;

    // Another function takes the old position of the definition.
    let original = String::from_utf8(recorded("money", "src/price.ts")).unwrap();
    let moved = original.replace("export function", "export function amount() {}\nexport function");
    money.write("src/price.ts", &moved).unwrap();
    money.commit("the target moves").await.unwrap();
    until_precise(server, "definitions", CALL, &[]).await;
    let fallback = get(server, "definitions", CALL).await.unwrap();
    let mut definitions = fallback["definitions"].as_array().unwrap().iter();
    assert_eq!(definitions.find(|it| it["repo"] == "money").unwrap()["line"], 7, "{fallback}");
    assert_eq!(precise(server, "references", CALL).await.unwrap(), REFERENCES[1..]);

    // The index was made from other content than HEAD has, so it must not be tied to HEAD.
    assert!(world.ax(money.path(), "scip upload", 2).await.contains("AX-A025"));
    money.write("src/price.ts", &original).unwrap();
    let refusal = world.ax(money.path(), "scip upload --commit HEAD", 2).await;
    assert!(refusal.contains("leaving out") && refusal.contains("AX-A025"), "{refusal}");
    world.ax(money.path(), "scip upload --commit HEAD~", 0).await;
    assert!(precise(server, "definitions", CALL).await.unwrap().is_empty());
    money.commit("revert").await.unwrap();
    until_precise(server, "definitions", CALL, &[DEFINITION]).await;

    // The second upload of the first commit has replaced the first.
    let listed = get(server, "scip/uploads", "repo=money").await.unwrap();
    let [upload] = &listed["uploads"].as_array().unwrap()[..] else { panic!("{listed}") };
    let id = upload["id"].as_str().unwrap();
    assert!(world.ax(money.path(), "scip list", 0).await.contains(id));
    world.ax(money.path(), &format!("scip remove {id}"), 0).await;
    assert!(precise(server, "definitions", CALL).await.unwrap().is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn newer_uploads_for_another_branch_do_not_hide_the_default_branch() {
    let world = World::with_uploads().await;
    let (money, original) = (&world.money, recorded("money", "src/price.ts"));
    money.branch("release").await.unwrap();
    for number in 0..4 {
        let comment = format!("// {number}\n");
        money.write("src/price.ts", [comment.as_bytes(), &original[..]].concat()).unwrap();
        money.commit("a fix").await.unwrap();
        world.upload(money).await;
    }
    money.checkout("main").await.unwrap();
    until_precise(&world.server, "definitions", CALL, &[DEFINITION]).await;
    until_precise(&world.server, "references", CALL, &REFERENCES).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn index_that_lacks_the_dependency_does_not_hide_resolved_references() {
    let world = World::start().await;
    world.upload(&world.money).await;
    let index = sample::encode("sample", [sample::SampleFile::new("src/cart.ts", "")]);
    world.shop.write("index.scip", index).unwrap();
    world.ax(world.shop.path(), "scip upload", 0).await;
    let definition = "repo=money&path=src/price.ts&line=6&col=17";
    let found = get(&world.server, "references", definition).await.unwrap();
    assert_eq!(found["files"][1]["path"], "src/cart.ts", "{found}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn index_of_a_subfolder_is_uploaded_with_its_root() {
    let world = World::start().await;
    let shop = &world.shop;
    shop.write("wéb app/src/date.ts", recorded("shop", "src/date.ts")).unwrap();
    shop.commit("a second project").await.unwrap();
    shop.write("wéb app/index.scip", recorded("shop", "index.scip")).unwrap();
    assert!(world.ax(&shop.path().join("wéb app"), "scip upload", 0).await.contains("files: 1"));
    let query = "repo=shop&path=wéb app/src/date.ts&line=2&col=10";
    until_precise(&world.server, "definitions", query, &["shop:wéb app/src/date.ts:1:24"]).await;
}
