//! Symbols, definitions and references over HTTP, across repositories, shards and nodes.

use crate::support::*;
use ax_query_node::QueryNode;
use ax_search::peers::Peer;
use http::StatusCode;
use serde_json::{Value, json};

const STORE: &str = "pub struct Store;\nimpl Store {\n    pub fn load(&self) {}\n}\n";
const MAIN: &str = "use crate::store;\n// load it\nfn main() {\n    é.load(\"load\");\n}\n";

async fn three_repositories() -> (Corpus, QueryNode) {
    let corpus = Corpus::new();
    corpus
        .write(0, &[("acme/api", "src/main.rs", MAIN), ("acme/api", "notes.txt", "to load\n")])
        .await;
    corpus.write(1, &[("acme/api", "src/store.rs", STORE)]).await;
    corpus
        .write(
            2,
            &[
                ("acme/web", "lib/load.js", "export function load() {}\nfunction reload() {}\n"),
                ("acme/old", "src/load.rs", "fn load() {}\nfn loadAll() {}\nfn preload() {}\n"),
            ],
        )
        .await;
    let node = corpus.node().await;
    (corpus, node)
}

/// `repo:path:line kind name` of each definition.
fn told(symbols: &Value) -> Vec<String> {
    let one = |symbol: &Value| {
        let [repo, path, kind, name] =
            ["repo", "path", "kind", "name"].map(|key| text(&symbol[key]));
        format!("{repo}:{path}:{} {kind} {name}", symbol["line"])
    };
    symbols.as_array().unwrap().iter().map(one).collect()
}

const CALL: &str = "repo=acme/api&path=src/main.rs&line=4&col=7";

#[tokio::test]
async fn symbols_are_found_by_name_in_every_repository() {
    let (_corpus, node) = three_repositories().await;
    let ask = async |query: &str| {
        let got = get(&node, &format!("/api/v1/symbols?{query}")).await;
        assert_eq!(got.status, StatusCode::OK, "{}", got.text);
        got.json()
    };
    let all = [
        "acme/api:src/store.rs:3 method load",
        "acme/old:src/load.rs:1 function load",
        "acme/web:lib/load.js:1 function load",
        "acme/old:src/load.rs:2 function loadAll",
        "acme/web:lib/load.js:2 function reload",
        "acme/old:src/load.rs:3 function preload",
    ];
    let answer = ask("q=load").await;
    assert_eq!(told(&answer["symbols"]), all);
    let matches: Vec<_> =
        answer["symbols"].as_array().unwrap().iter().map(|symbol| text(&symbol["match"])).collect();
    assert_eq!(matches, ["exact", "exact", "exact", "prefix", "within", "within"]);
    let first = &answer["symbols"][0];
    assert_eq!((&first["container"], &first["end_line"]), (&json!("Store"), &json!(3)));
    assert_eq!((&first["col"], &first["branches"]), (&json!(12), &json!(["main"])));
    assert_eq!(first["signature"], "pub fn load(&self) {}");
    let summary = &answer["summary"];
    assert_eq!((&summary["partial"], &summary["more"]), (&json!(false), &json!(false)));
    assert_eq!(summary["version"], "g1.0:2,1:1,2:2,3:0");
    for (query, expected) in [
        ("q=load&repo=acme/old", vec![all[1], all[3], all[5]]),
        ("q=^load$&lang=rust", vec![all[0], all[1]]),
        ("q=load&kind=method,struct", vec![all[0]]),
        ("q=/^re/", vec![all[4]]),
        ("q=load+file:store", vec![all[0]]),
        ("q=nothing", vec![]),
        ("q=not", vec![]),
        ("q=And", vec![]),
        ("q=%22no+such%22", vec![]),
    ] {
        assert_eq!(told(&ask(query).await["symbols"]), expected, "{query}");
    }
    let cut = ask("q=load&limit=2").await;
    assert_eq!(
        (told(&cut["symbols"]), &cut["summary"]["more"]),
        (all[..2].iter().map(|s| (*s).to_owned()).collect(), &json!(true))
    );
}

#[tokio::test]
async fn position_leads_to_its_definition_in_another_shard() {
    let (_corpus, node) = three_repositories().await;
    let answer = get(&node, &format!("/api/v1/definitions?{CALL}")).await.json();
    assert_eq!(answer["name"], "load");
    let place = &answer["place"];
    assert_eq!(
        (&place["col"], &place["end_col"], &place["line"]),
        (&json!(7), &json!(11), &json!(4))
    );
    let expected = [
        "acme/api:src/store.rs:3 method load",
        "acme/old:src/load.rs:1 function load",
        "acme/web:lib/load.js:1 function load",
    ];
    assert_eq!(told(&answer["definitions"]), expected[..2], "JavaScript is unrelated to Rust");
    assert_eq!(answer["definitions"][1]["certainty"], "name");
    let by_blob = format!("/api/v1/definitions?{CALL}&blob={}", text(&place["blob"]));
    assert_eq!(told(&get(&node, &by_blob).await.json()["definitions"]), expected[..2]);
    let in_script = get(&node, &format!("/api/v1/definitions?{CALL}&lang=js")).await.json();
    assert_eq!(told(&in_script["definitions"]), expected[2..]);
}

#[tokio::test]
async fn references_skip_comments_and_strings_or_report_that_they_cannot() {
    let (_corpus, node) = three_repositories().await;
    let answer = get(&node, "/api/v1/references?symbol=load").await.json();
    let files: Vec<_> = answer["files"]
        .as_array()
        .unwrap()
        .iter()
        .map(|file| {
            format!(
                "{} {} {}",
                text(&file["path"]),
                text(&file["precision"]),
                file["num_occurrences"]
            )
        })
        .collect();
    let expected = [
        "notes.txt text 1",
        "src/main.rs syntax 1",
        "src/store.rs syntax 1",
        "src/load.rs syntax 1",
        "lib/load.js syntax 1",
    ];
    assert_eq!(files, expected);
    let answer = get(&node, &format!("/api/v1/references?{CALL}")).await.json();
    assert_eq!(
        answer["files"][0]["occurrences"],
        json!([{"line": 4, "col": 7, "end_col": 11, "text": "é.load(\"load\");", "definition": false, "certainty": "name"}])
    );
    assert_eq!(answer["files"][1]["occurrences"][0]["definition"], true);
    let by_name = get(&node, "/api/v1/references?symbol=load&lang=rust").await.json();
    assert_eq!((&by_name["place"], by_name["files"].as_array().unwrap().len()), (&json!(null), 3));
    let first = get(&node, &format!("/api/v1/references?{CALL}&limit=1")).await.json();
    assert_eq!(first["files"][0]["path"], "src/main.rs");
    assert_eq!(
        (&first["summary"]["more"], first["files"].as_array().unwrap().len()),
        (&json!(true), 1)
    );
}

#[tokio::test]
async fn pages_add_up_to_the_full_result() {
    let (_corpus, node) = three_repositories().await;
    for (uri, list) in [
        ("symbols?q=load".to_owned(), "symbols"),
        (format!("definitions?{CALL}"), "definitions"),
        (format!("references?{CALL}"), "files"),
    ] {
        let whole = get(&node, &format!("/api/v1/{uri}")).await.json()[list].clone();
        let whole = whole.as_array().unwrap();
        assert!(whole.len() >= 2, "{uri}");
        for limit in [1, 2] {
            let mut found: Vec<Value> = Vec::new();
            loop {
                let page = format!("/api/v1/{uri}&limit={limit}&offset={}", found.len());
                let page = get(&node, &page).await.json();
                let answers = page[list].as_array().unwrap();
                assert!(!answers.is_empty() && answers.len() <= limit, "{uri}: {page}");
                found.extend(answers.iter().cloned());
                if page["summary"]["more"] == false {
                    break;
                }
            }
            assert_eq!(&found, whole, "{uri} by {limit}");
        }
        let beyond = get(&node, &format!("/api/v1/{uri}&offset=99")).await.json();
        assert_eq!((&beyond[list], &beyond["summary"]["more"]), (&json!([]), &json!(false)));
    }
}

#[tokio::test]
async fn invalid_navigation_requests_get_specific_errors() {
    let (corpus, node) = three_repositories().await;
    let known = repository("acme/api");
    let home = ax_model::Router::new(SHARDS).home_of_repo(&known.name);
    corpus.write_with(home.0, 1, |builder| builder.repository(&known)).await;
    let listed = async || get(&node, "/api/v1/repos/acme%2Fapi").await.status == StatusCode::OK;
    eventually("listed", listed).await;
    let place = |change: &str| format!("definitions?repo=acme/api&path=src/main.rs&{change}");
    for (uri, status, code, field) in [
        ("symbols".to_owned(), 400, "AX-A001", "q"),
        ("symbols?q=".to_owned(), 400, "AX-Q001", "q"),
        ("symbols?q=+".to_owned(), 400, "AX-Q001", "q"),
        ("symbols?q=content:lock".to_owned(), 400, "AX-Q005", "q"),
        ("symbols?q=lang:rust".to_owned(), 400, "AX-Q005", "q"),
        ("symbols?q=case:no+LOCK".to_owned(), 400, "AX-Q005", "q"),
        ("symbols?q=lnag:x+lock".to_owned(), 400, "AX-Q004", "q"),
        ("symbols?q=lock+lnag:x".to_owned(), 400, "AX-Q004", "q"),
        ("symbols?q=lock+-content:x".to_owned(), 400, "AX-Q005", "q"),
        ("symbols?q=a+b".to_owned(), 400, "AX-Q005", "q"),
        ("symbols?q=a+count:3".to_owned(), 400, "AX-Q005", "q"),
        ("symbols?q=/(/".to_owned(), 400, "AX-Q002", "q"),
        ("symbols?q=a&kind=fucntion".to_owned(), 400, "AX-Q005", "kind"),
        ("symbols?q=a&lang=rsut".to_owned(), 400, "AX-Q005", "lang"),
        ("symbols?q=a&limit=10001".to_owned(), 400, "AX-Q005", "limit"),
        ("symbols?q=a&offset=-1".to_owned(), 400, "AX-Q005", "offset"),
        ("symbols?q=a&limit=9000&offset=1001".to_owned(), 400, "AX-Q005", "offset"),
        ("symbols?q=a&wait_for=x".to_owned(), 400, "AX-Q005", "wait_for"),
        ("symbols?q=a&limt=1".to_owned(), 400, "AX-A001", "limt"),
        (place("line=4"), 400, "AX-A001", "col"),
        (place("line=0&col=1"), 400, "AX-Q005", "line"),
        (place("line=4&col=1"), 404, "AX-A013", "col"),
        (place("line=999&col=1"), 404, "AX-A013", "col"),
        (place("line=1&col=1&branch=gone"), 404, "AX-A003", "path"),
        ("definitions?repo=acme/gone&path=a&line=1&col=1".to_owned(), 404, "AX-A002", "repo"),
        (format!("references?{CALL}&symbol=x"), 400, "AX-A001", "symbol"),
        ("references?symbol=x&lang=rsut".to_owned(), 400, "AX-Q005", "lang"),
        (format!("references?{CALL}&certainty=sure"), 400, "AX-Q005", "certainty"),
        ("references?symbol=x&certainty=resolved".to_owned(), 400, "AX-A001", "certainty"),
        ("hover?repo=acme/api&path=src/main.rs&line=4&col=1".to_owned(), 404, "AX-A013", "col"),
        ("outline?repo=acme/api&path=gone.rs".to_owned(), 404, "AX-A003", "path"),
        ("outline?repo=acme/api&path=src/main.rs&blob=00".to_owned(), 404, "AX-A003", "path"),
        ("references".to_owned(), 400, "AX-A001", "repo"),
        ("references?symbol=".to_owned(), 400, "AX-A001", "symbol"),
        ("references?symbol=x&lines=1001".to_owned(), 400, "AX-Q005", "lines"),
    ] {
        let got = get(&node, &format!("/api/v1/{uri}")).await;
        let fault = got.json();
        let told = (got.status.as_u16(), text(&fault["code"]), text(&fault["field"]));
        assert_eq!(told, (status, code, field), "{uri}: {fault}");
    }
    let fault = get(&node, "/api/v1/symbols?q=/a(/").await.json();
    assert_eq!(fault["span"], json!([2, 3]), "in the text of q: {fault}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn remote_navigation_over_grpc_matches_local_navigation() {
    let (corpus, _first) = three_repositories().await;
    let mut config = corpus.config("leaf");
    config.grpc = Some("127.0.0.1:0".parse().unwrap());
    let leaf = corpus.start(config).await;
    let root = corpus.start(corpus.config("root")).await;
    let grpc = format!("http://{}", leaf.grpc_addr().unwrap());
    root.peers().set_members(vec![Peer { id: "leaf".into(), grpc, weight: 1, ..Peer::default() }]);
    let answer = get(&root, &format!("/api/v1/definitions?{CALL}")).await.json();
    assert_eq!(told(&answer["definitions"]).len(), 2);
    let nodes: Vec<_> =
        answer["summary"]["shards"].as_array().unwrap().iter().map(|s| text(&s["node"])).collect();
    assert_eq!(nodes, ["leaf"; SHARDS as usize]);
    let uses = get(&root, &format!("/api/v1/references?{CALL}")).await.json();
    assert_eq!(uses["files"].as_array().unwrap().len(), 3);
    let fault = get(&root, "/api/v1/definitions?repo=acme/api&path=src/main.rs&line=4&col=1").await;
    assert_eq!((fault.status.as_u16(), text(&fault.json()["code"])), (404, "AX-A013"));
    let late = "/api/v1/symbols?q=load&wait_for=g1.3:99&timeout=3s";
    let fault = get(&root, late).await.json();
    assert_eq!(fault["code"], "AX-A007", "{fault}");
}

#[tokio::test]
async fn references_beyond_the_budget_are_name_matches_and_are_reported() {
    let corpus = Corpus::new();
    let paths: Vec<String> = (0..420).map(|n| format!("user{n:03}.py")).collect();
    let user = "from lib import load\nload()\n";
    let mut files: Vec<_> = paths.iter().map(|path| ("r", path.as_str(), user)).collect();
    files.push(("r", "lib.py", "def load():\n    pass\n"));
    corpus.write(0, &files).await;
    let node = corpus.node().await;
    let ask = async |more: &str| {
        let uri = format!("/api/v1/references?repo=r&path=lib.py&line=1&col=5&timeout=200s&{more}");
        let answer = get(&node, &uri).await.json();
        let files = answer["files"].as_array().unwrap();
        let resolved =
            files.iter().filter(|file| file["occurrences"][0]["certainty"] == "resolved");
        (
            files.len(),
            resolved.count(),
            answer["limited"] == true,
            answer["summary"]["more"] == true,
        )
    };
    assert_eq!(ask("limit=10").await, (10, 10, false, true));
    assert_eq!(ask("offset=390").await, (31, 10, true, false));
    assert_eq!(ask("offset=390&certainty=resolved").await, (10, 10, true, false));
}

#[tokio::test]
async fn related_language_is_found_behind_many_nearer_namesakes() {
    let corpus = Corpus::new();
    let paths: Vec<String> = (0..60).map(|n| format!("load{n}.py")).collect();
    let mut files: Vec<_> =
        paths.iter().map(|path| ("r", path.as_str(), "def load(): pass\n")).collect();
    files.extend([("r", "a.ex", ":store.load()\n"), ("other", "store.erl", "load() -> ok.\n")]);
    corpus.write(0, &files).await;
    let uri = "/api/v1/definitions?repo=r&path=a.ex&line=1&col=8&limit=1";
    let answer = get(&corpus.node().await, uri).await.json();
    assert_eq!(told(&answer["definitions"]), ["other:store.erl:1 function load"]);
}

#[tokio::test]
async fn version_that_is_not_indexed_gets_no_definition_in_an_unrelated_language() {
    let (_corpus, node) = three_repositories().await;
    let page = get(&node, &format!("/name?{CALL}&blob=00ff&symbol=load")).await.text;
    assert!(page.contains("<b>2</b> definitions"), "{page}");
    let page = get(&node, "/name?symbol=load").await.text;
    assert!(page.contains("<b>3</b> definitions"), "{page}");
}

#[tokio::test]
async fn unreadable_shard_is_reported_and_hides_no_library() {
    let corpus = Corpus::new();
    let app = "from vault import unlock\nunlock()\n";
    corpus.write(0, &[("r", "app.py", app), ("r", "door.py", "def unlock(): pass\n")]).await;
    corpus.write(2, &[("r", "vault.py", "def unlock(): pass\n")]).await;
    for file in std::fs::read_dir(corpus.dir.path().join("store/g1/s00002/manifests")).unwrap() {
        std::fs::write(file.unwrap().path(), b"no manifest").unwrap();
    }
    let node = QueryNode::start(corpus.config("solo"), corpus.deps()).await.unwrap();
    let at = "repo=r&path=app.py&line=2&col=1";
    for route in ["definitions", "references", "implementations", "hover"] {
        let answer = get(&node, &format!("/api/v1/{route}?{at}")).await.json();
        let missing = answer["summary"]["missing"].as_array().unwrap();
        assert!(missing.iter().any(|gap| gap["shard"] == 2), "{route}: {answer}");
        assert!(answer["summary"]["partial"] == true && answer["external"].is_null(), "{answer}");
    }
    for page in ["/name", "/part/hover"] {
        let page = get(&node, &format!("{page}?{at}")).await.text;
        assert!(page.contains("esults are incomplete"), "{page}");
    }
}

#[tokio::test]
async fn name_matches_in_the_qualifier_come_first() {
    let corpus = Corpus::new();
    let near = "impl Reader { fn new() {} }\nfn go() { KeyStore::new();\n key_store.new(); }\n";
    let far = "impl<T> KeyStore<T> { fn new() {} }\n";
    corpus.write(0, &[("r", "near.rs", near), ("other", "far.rs", far)]).await;
    let node = corpus.node().await;
    for at in ["line=2&col=21", "line=3&col=12"] {
        let answer = get(&node, &format!("/api/v1/definitions?repo=r&path=near.rs&{at}")).await;
        let found = told(&answer.json()["definitions"]);
        assert_eq!(found, ["other:far.rs:1 method new", "r:near.rs:1 method new"], "{at}");
    }
}
