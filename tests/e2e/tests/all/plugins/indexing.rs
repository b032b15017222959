//! Analysers.

use super::{guests, shop};
use serde_json::json;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn analyser_is_installed_upgraded_and_removed_without_a_restart() {
    let files = [
        ("a.py", "# alpha bravo\n"),
        ("b.py", "bravo = 1\n"),
        ("c.txt", "! bravo\n"),
        ("d.md", "bravo\n"),
    ];
    let (mut shop, ann) = shop(&files, &[]).await;
    ann.finds("bravo", "a.py b.py c.txt d.md").await;
    let nothing = ann.api.search("tag:v1.0", &[]).await.unwrap();
    assert!(nothing["summary"]["advice"].to_string().contains("none is installed"), "{nothing}");
    let uses = async || {
        ann.api.get_ok("/api/v1/references", &[("symbol", "bravo")]).await.unwrap().to_string()
    };
    ann.finds("sym:bravo", "b.py").await;
    assert!(!uses().await.contains("a.py"), "it stands in a comment");

    ann.install(guests::tagger("one").with("files = ['*.py', '*.txt']"), "tagger@1.0.0").await;
    ann.finds("tag:one", "a.py b.py").await;
    ann.finds("field.plugin-failed:tagger bravo", "c.txt").await;
    ann.finds("sym:alpha symkind:function", "a.py").await;
    assert!(uses().await.contains("a.py"));
    let file = &ann.api.search("field.path:B.*", &[]).await.unwrap()["files"][0];
    assert_eq!((&file["tags"], &file["fields"]), (&json!(["one"]), &json!({"path": ["b.py"]})));
    let groups = ann.ax("search bravo select:tag").await;
    assert!(groups.contains("tag:one") && groups.contains("field.path:a.py"), "{groups}");
    for page in ["/", "/part/facets"] {
        let (_, html) = ann.api.get_text(page, &[("q", "bravo")]).await.unwrap();
        assert!(html.contains("<h2>Tags</h2>") && html.contains("q=bravo%20tag%3Aone"), "{html}");
    }
    shop.repo.write("e.py", "new\n").unwrap();
    shop.repo.commit("more").await.unwrap();
    ann.finds("tag:one", "a.py b.py e.py").await;

    shop.server.kill_and_restart().await.unwrap();
    ann.finds("tag:one", "a.py b.py e.py").await;
    ann.publish(guests::tagger("<two>").with("files = ['d.*']"), "tagger@2.0.0").await;
    assert!(ann.ax("plugin upgrade tagger").await.contains("tagger@2.0.0 is running"));
    let at_once = ann.api.search("tag:<two>", &[]).await.unwrap()["summary"].clone();
    assert!(at_once["num_files"] == 1 || at_once["missing"][0]["code"] == "AX-W007", "{at_once}");
    ann.finds("tag:* or field.plugin-failed:*", "d.md").await;
    ann.finds("sym:alpha", "").await;
    let (_, html) = ann.api.get_text("/", &[("q", "bravo")]).await.unwrap();
    assert!(html.contains("&lt;two&gt;") && !html.contains("<two>"));
    let used = ann.sees("tagger", |plugin| plugin["calls"] != 0 && plugin["searches"] != 0).await;
    assert_eq!((&used["calls"], &used["installs"]), (&json!(1), &json!(2)), "it has seen one file");

    assert!(ann.ax("plugin disable tagger").await.contains("is disabled"));
    ann.finds("tag:*", "").await;
    ann.ax("plugin enable tagger").await;
    ann.finds("tag:*", "d.md").await;
    assert!(ann.ax("plugin remove tagger").await.contains("tagger has been removed"));
    ann.finds("bravo -tag:*", "a.py b.py c.txt d.md").await;
    shop.server.no_panics().unwrap();
}
