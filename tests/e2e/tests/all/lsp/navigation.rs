//! The features of the language server.

use super::{
    CHARGE, Company, MAIN,
    editor::{describe, path},
};
use serde_json::json;
use std::{fs, os::unix::fs::PermissionsExt};

const CHARGE_CARD: [&str; 1] = ["billing/charge é.go:3:5-15"];
const NOTHING: [&str; 0] = [];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_results_outside_the_checkout_are_reported() {
    let company = Company::start().await;
    let mut editor = company.editor(company.shop.path(), &[]).await;
    let main = company.shop.path().join("app/main.go");
    editor.open(&main, MAIN).await;

    assert_eq!(describe(&editor.at("definition", &main, 5, 25).await), CHARGE_CARD);
    assert_eq!(describe(&editor.at("references", &main, 5, 25).await), ["kiosk/main.go:5:9-19"]);
    let greet = editor.at("definition", &main, 6, 1).await;
    assert_eq!(describe(&greet), NOTHING, "the Greet of kiosk is only a namesake");
    assert_eq!(editor.at("definition", &main, 1, 0).await, json!(null));
    assert_eq!(editor.at("definition", &main, u32::MAX, u32::MAX).await, json!(null));

    let symbols = editor.symbols("GREE").await;
    assert_eq!(describe(&symbols), ["kiosk/main.go:8:5-10"]);
    let labels = ["name", "kind", "containerName"].map(|field| symbols[0][field].clone());
    assert_eq!(labels, [json!("Greet"), json!(12), json!("kiosk")]);
    for query in ["", "\"", "a\\", "repo:shop", "/(/", "a or b", "-x", "é😀"] {
        assert_eq!(describe(&editor.symbols(query).await), NOTHING, "{query}");
    }
    assert!(!editor.warnings.iter().any(|text| text.contains("AX-")), "{:?}", editor.warnings);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hover_and_implementations_come_from_other_repositories() {
    let company = Company::start().await;
    let mut editor = company.editor(company.shop.path(), &[]).await;
    let main = company.shop.path().join("app/main.go");

    let hover = editor.at("hover", &main, 5, 30).await;
    let text = hover["contents"]["value"].as_str().unwrap_or_default();
    for part in ["func ChargeCard()", "ChargeCard takes a payment.", "billing:charge é.go:4 ("] {
        assert!(text.contains(part), "{hover} {:?}", editor.warnings);
    }
    assert_eq!(hover["contents"]["kind"], "plaintext");
    assert_eq!(hover["range"]["start"], json!({"line": 5, "character": 25}));
    assert_eq!(editor.at("hover", &main, 6, 1).await, json!(null), "Greet is in the checkout");

    let gateway = company.shop.path().join("com/shop/Gateway.java");
    let found = editor.at("implementation", &gateway, 2, 17).await;
    assert_eq!(describe(&found), ["kiosk/Cash.java:4:6-10"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn navigation_continues_from_a_private_copy_in_each_encoding() {
    let company = Company::start().await;
    let main = company.shop.path().join("app/main.go");
    // `é😀` has 3 units in UTF-16, 6 in UTF-8, and 2 in UTF-32.
    for (offered, chosen, width) in [
        (json!(null), "utf-16", 3),
        (json!(["utf-8"]), "utf-8", 6),
        (json!(["utf-32"]), "utf-32", 2),
    ] {
        let mut editor = company.home.editor(company.server.api().base(), &[]).await;
        let capabilities = json!({"general": {"positionEncodings": offered}});
        let capabilities = editor.initialize(company.shop.path(), capabilities).await;
        assert_eq!(capabilities["positionEncoding"], chosen);
        let copy = path(&editor.at("definition", &main, 5, 22 + width).await[0]);
        assert_eq!(fs::read_to_string(&copy).unwrap(), CHARGE);

        let cache = company.home.path.join(".cache/automatosx/lsp");
        assert!(copy.starts_with(&cache), "{copy:?}");
        let modes =
            [&cache, &copy].map(|path| path.metadata().unwrap().permissions().mode() & 0o777);
        assert_eq!(modes, [0o700, 0o400]);

        // Another editor may prune a copy that is open in this one.
        editor.open(&copy, CHARGE).await;
        editor.symbols("").await;
        fs::remove_dir_all(&cache).unwrap();
        let audit = editor.at("definition", &copy, 3, 33 + width).await;
        assert_eq!(describe(&audit), [format!("billing/audit.go:1:{}-{}", 12 + width, 17 + width)]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unsaved_changes_and_new_files_are_mapped_to_the_index() {
    let company = Company::start().await;
    let mut editor = company.editor(company.shop.path(), &[]).await;
    let main = company.shop.path().join("app/main.go");
    editor.open(&main, MAIN).await;
    let edited = MAIN.replace("\tGreet()", "\tGreet()\n\tbilling.ChargeCard()\n\tbilling.Audit()");
    editor.change(&main, &format!("// One.\n// Two.\n{edited}")).await;
    let audit = ["billing/audit.go:1:15-20"];
    assert_eq!(describe(&editor.at("definition", &main, 7, 25).await), CHARGE_CARD, "moved");
    assert_eq!(describe(&editor.at("definition", &main, 9, 9).await), CHARGE_CARD, "repeated");
    assert_eq!(describe(&editor.at("definition", &main, 10, 9).await), audit, "new name");
    assert!(editor.warnings.iter().any(|text| text.contains("match only by name")));

    let new_file = company.shop.path().join("new/new.go");
    editor.open(&new_file, "Audit(Greet, Cash)").await;
    assert_eq!(describe(&editor.at("definition", &new_file, 0, 0).await), audit);
    assert_eq!(
        describe(&editor.at("references", &new_file, 0, 0).await),
        ["billing/charge é.go:3:36-41"]
    );
    assert_eq!(
        describe(&editor.at("definition", &new_file, 0, 6).await),
        NOTHING,
        "in the checkout"
    );
    assert_eq!(describe(&editor.at("definition", &new_file, 0, 13).await), NOTHING, "in Java");

    let mut strict = company.editor(company.shop.path(), &["--certainty", "resolved"]).await;
    strict.open(&new_file, "Audit()").await;
    assert_eq!(describe(&strict.at("definition", &new_file, 0, 0).await), NOTHING);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn include_checkout_reports_positions_in_the_edited_files_of_a_clone() {
    let company = Company::start().await;
    let (clone, link) = (company.home.path.join("my clone"), company.home.path.join("link"));
    company.shop.git(&["clone", "--quiet", ".", clone.to_str().unwrap()]).await.unwrap();
    std::os::unix::fs::symlink(&clone, &link).unwrap();
    let (main, greet) = (link.join("app/main.go"), link.join("app/greet.go"));
    let mut editor = company.editor(&link, &["--include-checkout"]).await;

    fs::write(&greet, "\u{feff}package main\n\n// Saved.\nfunc Greet() {}\n").unwrap();
    let found = editor.at("definition", &main, 6, 1).await;
    assert_eq!((path(&found[0]), &found[0]["range"]["start"]["line"]), (greet.clone(), &json!(3)));

    editor.open(&greet, "package main\n\n// Not\n// saved.\n  func Greet(a int) {}\n").await;
    assert_eq!(
        describe(&editor.symbols("greet").await),
        ["app/greet.go:4:7-12", "kiosk/main.go:8:5-10"]
    );
    editor.change(&greet, "package main\n").await;
    assert_eq!(describe(&editor.symbols("greet").await), ["kiosk/main.go:8:5-10"]);
}
