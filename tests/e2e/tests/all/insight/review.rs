//! `ax review`.

use super::{
    ax, column,
    model::{Model, says},
    repository, serve,
};
use serde_json::{Value, json};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn review_reports_callers_tests_secrets_monitors_and_reviewers() {
    let (folder, model) = (tempfile::tempdir().unwrap(), Model::start().await);
    let before = "def charge(card):\n    pass\n\ndef refund(card):\n    pass\n\ndef total(a, b):\n    return a\n";
    let pay = repository(
        folder.path(),
        "pay",
        &[
            ("pay/__init__.py", ""),
            ("pay/api.py", before),
            ("CODEOWNERS", "* @all\n/pay/ @acme/billing\n"),
        ],
    )
    .await;
    let shop = repository(
        folder.path(),
        "shop",
        &[
            ("cart.py", "from pay.api import charge, refund, total\n\ncharge(1)\n"),
            ("loose.py", "def run(api):\n    api.charge(1)\n"),
            ("own.py", "def refund():\n    pass\n\nrefund()\n"),
        ],
    )
    .await;
    let token = format!("ghp_{}", "a1".repeat(18));
    pay.git(&["checkout", "-qb", "topic"]).await.unwrap();
    pay.write(
        "pay/api.py",
        "def charge(card, currency):\n    pass\n\ndef total(\n    a, b,\n):\n    return eval(a)\n",
    )
    .unwrap();
    pay.write("tests/test_api.py", format!("# total is missing\ncharge(1, 2)\nKEY = '{token}'\n"))
        .unwrap();
    pay.git(&["add", "--all"]).await.unwrap();
    pay.git(&["commit", "-qm", "Change", "--author=Bo <bo@two.test>"]).await.unwrap();
    let range = format!("main..{}", pay.git(&["rev-parse", "HEAD"]).await.unwrap().trim());
    pay.checkout("main").await.unwrap();
    let settings = [
        ("AX_MODELS__CHAT_URL", &*model.url),
        ("AX_MODELS__CHAT_MODEL", "m"),
        ("AX_MODELS__EXCLUDE", "shop"),
    ];
    let server = serve(folder.path(), &[&pay, &shop], &settings).await;
    for query in ["eval", "pickle"] {
        let request = server.api().request(reqwest::Method::POST, "/api/v1/monitors");
        assert_eq!(
            request.json(&json!({"name": query, "query": query})).send().await.unwrap().status(),
            200
        );
    }

    model.script([says("Adds a currency.")]);
    let (status, text) =
        ax(&server, &["review", &range, "--repo", "pay", "--json", "--check"]).await;
    assert!(status == 1 && !text.contains(&token), "{text}");
    let report: Value = serde_json::from_str(&text).unwrap();
    assert_eq!(
        [&report["gaps"], &report["monitors"], &report["summary"]],
        [&json!([]), &json!(["eval"]), &json!("Adds a currency.")]
    );
    for (items, field, expected) in [
        ("/interface_changes", "name", "refund charge"),
        ("/interface_changes", "change", "removed changed"),
        ("/interface_changes/0/callers", "path", "cart.py"),
        ("/interface_changes/1/callers", "line", "1 3"),
        ("/interface_changes/1/name_matches", "path", "loose.py"),
        ("/changed_code", "name", "charge total"),
        ("/changed_code/0/tests", "path", "tests/test_api.py"),
        ("/changed_code/1/tests", "path", ""),
        ("/secrets", "line", "3"),
        ("/reviewers", "num_lines", "0 0 8"),
    ] {
        assert_eq!(column(report.pointer(items).unwrap(), field), expected, "{items} in {report}");
    }
    assert!(column(&report["reviewers"], "name").starts_with("@acme/billing @all "));
    let sent = json!(model.requests()).to_string();
    assert!(
        sent.contains("currency")
            && !sent.contains("cart.py")
            && !sent.contains("loose.py")
            && !sent.contains(&token),
        "{sent}"
    );

    let sarif = ax(&server, &["review", &range, "--repo", "pay", "--format", "sarif"]).await.1;
    let sarif: Value = serde_json::from_str(&sarif).unwrap();
    assert_eq!(
        column(&sarif["runs"][0]["results"], "ruleId"),
        "used-elsewhere used-elsewhere secret no-test"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn review_follows_re_exports_and_omits_unused_private_names() {
    let folder = tempfile::tempdir().unwrap();
    let define = |names: &str| {
        names.split(' ').map(|name| format!("def {name}():\n    pass\n")).collect::<String>()
    };
    let files = [
        ("pay/__init__.py", "from .api import charge, kept\n"),
        ("pay/api.py", &define("charge kept moved _used _unused")),
        ("pay/test.py", &define("fake_card test_card")),
        ("pay/tests/cards.py", &define("expired setup")),
    ];
    let pay = repository(folder.path(), "pay", &files).await;
    let imports = "from pay import charge\nfrom pay.api import kept, moved, _used\nfrom pay.test import fake_card\nfrom pay.tests.cards import expired\n";
    let shop = repository(
        folder.path(),
        "shop",
        &[("cart.py", imports), ("app.py", "import pay\n\ndef run(app):\n    app.setup()\n")],
    )
    .await;
    pay.git(&["checkout", "-qb", "topic"]).await.unwrap();
    pay.write("pay/__init__.py", "from .core import kept\n").unwrap();
    pay.write("pay/api.py", format!("from .core import kept\n{}", define("charge"))).unwrap();
    pay.write("pay/core.py", define("kept moved")).unwrap();
    pay.write("pay/test.py", "import os\n").unwrap();
    pay.write("pay/tests/cards.py", "import sys\n").unwrap();
    pay.commit("Reorganise").await.unwrap();
    pay.checkout("main").await.unwrap();
    let server = serve(folder.path(), &[&pay, &shop], &[]).await;
    let text = ax(&server, &["review", "main..topic", "--repo", "pay", "--json"]).await.1;
    let changes = &serde_json::from_str::<Value>(&text).expect(&text)["interface_changes"];
    assert_eq!(column(changes, "name"), "charge moved _used fake_card expired", "{text}");
    assert_eq!(
        column(changes, "old_path"),
        "pay/__init__.py pay/api.py pay/api.py pay/test.py pay/tests/cards.py"
    );
    assert_eq!(column(&changes[0]["callers"], "line"), "1", "{text}");
}
