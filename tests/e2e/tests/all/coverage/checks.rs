//! A review passes only on complete evidence, and files that cannot be parsed are gaps.

use crate::insight::{ax, repository, serve};
use serde_json::json;

const API: &str = "def charge(card):\n    pass\n";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn review_is_blocked_by_exactly_the_changes_that_can_matter() {
    let (folder, token) = (tempfile::tempdir().unwrap(), format!("ghp_{}", "a1".repeat(18)));
    let files = [
        ("pay/__init__.py", ""),
        ("pay/api.py", API),
        ("pay/api_spec.py", "def load():\n    pass\n"),
        ("go.mod", "module example.org/pay\n"),
        ("Card.java", "package pay;\npublic class Card {}\n"),
    ];
    let pay = repository(folder.path(), "pay", &files).await;
    let shop = repository(
        folder.path(),
        "shop",
        &[("a.py", "from pay.api import charge\nfrom pay.api_spec import load\n")],
    )
    .await;
    let output = json!({"output_type": "stream", "name": "stdout", "text": [token]});
    let notebook = json!({"nbformat": 4, "metadata": {}, "cells": [{"cell_type": "code", "source": ["x"], "outputs": [output]}]});
    let cases = [
        (None, "k.ipynb", notebook.to_string(), 1),
        (None, "k.py", format!("\0\nkey = '{token}'\n"), 1),
        (None, "pay/api.py", "\0".to_owned(), 2),
        (None, "pay/api_spec.py", String::new(), 1),
        (Some("pay/api.py"), "tests/api.py", API.to_owned(), 1),
        (Some("pay/api.py"), "pay/api.txt", API.to_owned(), 1),
        (None, "go.mod", "module example.org/payments\n".to_owned(), 2),
        (None, "Card.java", "package payments;\npublic class Card {}\n".to_owned(), 2),
        (None, "Card.java", "package pay; // Cards\npublic class Card {}\n".to_owned(), 0),
        (None, "large.zip", "\0".repeat(5 << 20), 0),
        (None, "deep.py", deep_python(), 0),
    ];
    for (number, (removed, path, text, _)) in cases.iter().enumerate() {
        pay.branch(&format!("case{number}")).await.unwrap();
        removed.iter().for_each(|path| pay.remove(path).unwrap());
        pay.write(path, text).unwrap();
        pay.commit("Change").await.unwrap();
        pay.checkout("main").await.unwrap();
    }
    let server = serve(folder.path(), &[&pay, &shop], &[]).await;
    for (number, (_, path, _, expected)) in cases.iter().enumerate() {
        let (status, text) =
            ax(&server, &["review", "--repo", "pay", &format!("main..case{number}"), "--check"])
                .await;
        assert!(status == *expected && !text.contains(&token), "{path}: {status} {text}");
    }
    for (command, query, expected) in [
        ("search", "sym:/^deep_one$/", 2),
        ("symbols", "deep_one", 2),
        ("symbols", "deep_two", 1),
        ("search", "sym:deep_one repo:shop", 1),
    ] {
        let (status, text) = ax(&server, &[command, query]).await;
        assert_eq!(
            (status, text.contains("pay:deep.py")),
            (expected, expected == 2),
            "{query}: {text}"
        );
    }
}

fn deep_python() -> String {
    let levels: String = (1..600).map(|depth| format!("{:depth$}if x:\n", "")).collect();
    format!("def deep_one():\n{levels}{:600}y = 'text'\n", "")
}
