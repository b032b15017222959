//! Definitions, references, hovers and outlines, from real repositories through the API and the CLI.

use ax_e2e::{GitRepo, standalone::Standalone};
use ax_harness::eventually;
use serde_json::Value;
use std::time::Duration;
use tempfile::TempDir;

const SERVER: &str = r#"package app

import (
	"errors"

	"example.org/money"
)

func New() *Group { return &Group{} }

func serve(group *Group, value Value) error {
	c := money.Round(3)
	group.Any()
	value.Any()
	println("é", c)
	return errors.New("closed")
}

func other(c int) error {
	println(c)
	return errors.New("open")
}
"#;

const TYPES: &str = "package app

type Group struct{}

// Any registers a route for all methods.
func (g *Group) Any() {}

type Value struct{}

func (v Value) Any() {}
";

const ROUND: &str = "package money

// Round rounds to whole cents.
func Round(cents int) int {
	return cents
}
";

/// A server with an application, a library that it depends on, and an unrelated repository.
struct World {
    server: Standalone,
    _folder: TempDir,
}

impl World {
    async fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let repo = async |name: &str, files: &[(&str, &str)]| {
            let repo = GitRepo::init(folder.path().join(name), name).await.unwrap();
            files.iter().for_each(|(path, text)| repo.write(path, text).unwrap());
            repo.commit("first").await.unwrap();
            repo
        };
        let module = "module example.org/app\n\nrequire example.org/money v1.0.0\n";
        let more = "package app\n\nfunc more() { New().Any() }\n";
        let files =
            [("go.mod", module), ("server.go", SERVER), ("types.go", TYPES), ("z.go", more)];
        let app = repo("app", &files).await;
        app.branch("topic").await.unwrap();
        app.write("types.go", format!("// Moved down.\n\n{TYPES}")).unwrap();
        app.commit("second").await.unwrap();
        app.checkout("main").await.unwrap();
        let money =
            repo("money", &[("go.mod", "module example.org/money\n"), ("round.go", ROUND)]).await;
        let shapes = "class Shape:\n    pass\n\nclass Disc(Shape):\n    pass\n";
        let unrelated = [
            ("lib.rs", "macro_rules! c { () => {} }\nfn Any() {}\n"),
            ("go.mod", "module example.org/geometry\n"),
            ("round.go", "package geometry\n\nfunc Round() {}\n"),
            ("shapes.py", shapes),
        ];
        let unrelated = repo("geometry", &unrelated).await;
        let repos = [app.path(), money.path(), unrelated.path()];
        let mut server = Standalone::start(&folder.path().join("data"), &repos).await.unwrap();
        for name in ["app", "money", "geometry"] {
            server.imported(name).await.unwrap();
        }
        let symbols = eventually(Duration::from_secs(180), "the symbols are indexed", async || {
            let found = server.api().get_ok("/api/v1/symbols", &[("q", "Round")]).await?;
            anyhow::ensure!(found["summary"]["partial"] == false, "{found}");
            Ok(())
        });
        symbols.await.unwrap();
        Self { server, _folder: folder }
    }

    /// Requests a route for a position that is written as `REPO:PATH:LINE:COLUMN`.
    async fn get(&self, route: &str, position: &str, more: &[(&str, &str)]) -> Value {
        let position = ["repo", "path", "line", "col"].into_iter().zip(position.split(':'));
        let query: Vec<_> =
            position.chain(more.iter().copied()).chain([("timeout", "200s")]).collect();
        self.server.api().get_ok(&format!("/api/v1/{route}"), &query).await.unwrap()
    }

    async fn definitions(&self, position: &str, more: &[(&str, &str)]) -> Vec<String> {
        let found = self.get("definitions", position, more).await;
        list(&found["definitions"]).iter().map(|it| describe(it, it)).collect()
    }

    async fn references(&self, position: &str, more: &[(&str, &str)]) -> Vec<String> {
        let found = self.get("references", position, more).await;
        let in_file = |file: &Value| {
            list(&file["occurrences"]).iter().map(|it| describe(file, it)).collect::<Vec<_>>()
        };
        list(&found["files"]).iter().flat_map(in_file).collect()
    }

    /// Runs `ax`, and returns its exit status, standard output and standard error.
    async fn ax(&self, args: &[&str]) -> (Option<i32>, String, String) {
        let done = self.server.client(args).await.unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        (done.status.code(), text(done.stdout), text(done.stderr))
    }
}

fn list(value: &Value) -> &[Value] {
    value.as_array().unwrap()
}

fn describe(file: &Value, found: &Value) -> String {
    let [repo, path, certainty] =
        [&file["repo"], &file["path"], &found["certainty"]].map(|it| it.as_str().unwrap());
    format!("{repo}:{path}:{} {certainty}", found["line"])
}

const LOCAL: &str = "app:server.go:15:15";
const ERRORS_NEW: &str = "app:server.go:16:16";
const GROUP_ANY: &str = "app:server.go:13:8";
const VALUE_ANY: &str = "app:server.go:14:8";
const MONEY_ROUND: &str = "app:server.go:12:13";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn definitions_follow_scopes_types_imports_and_branches() {
    let world = World::start().await;
    assert_eq!(world.definitions(LOCAL, &[]).await, ["app:server.go:12 resolved"]);
    assert_eq!(world.definitions(GROUP_ANY, &[]).await, ["app:types.go:6 resolved"]);
    assert_eq!(world.definitions(VALUE_ANY, &[]).await, ["app:types.go:10 resolved"]);
    assert_eq!(world.definitions(MONEY_ROUND, &[]).await, ["money:round.go:4 resolved"]);
    let on_topic = [("branch", "topic")];
    assert_eq!(world.definitions(GROUP_ANY, &on_topic).await, ["app:types.go:8 resolved"]);
    assert_eq!(world.definitions(MONEY_ROUND, &on_topic).await, ["money:round.go:4 resolved"]);

    // A blob ID alone selects the version, and with it the branch.
    let blob = world.get("outline", "app:types.go", &on_topic).await["blob"].clone();
    let by_blob = [("blob", blob.as_str().unwrap())];
    assert_eq!(world.definitions("app:types.go:8:10", &by_blob).await, ["app:types.go:5 resolved"]);

    let found = world.get("definitions", ERRORS_NEW, &[]).await;
    assert!(found["external"] == "errors" && list(&found["definitions"]).is_empty(), "{found}");

    let hover = world.get("hover", MONEY_ROUND, &[]).await;
    assert_eq!(hover["signature"], "func Round(cents int) int");
    assert_eq!(hover["documentation"], "Round rounds to whole cents.");
    assert_eq!(describe(&hover["definition"], &hover["definition"]), "money:round.go:4 resolved");

    let found = world.get("implementations", "geometry:shapes.py:1:7", &[]).await;
    let found: Vec<_> = list(&found["implementations"]).iter().map(|it| describe(it, it)).collect();
    assert_eq!(found, ["geometry:shapes.py:4 resolved"]);

    let outline = world.get("outline", "app:types.go", &[]).await;
    let row = |it: &Value| {
        format!("{} {} {}:{}", it["depth"], it["name"].as_str().unwrap(), it["line"], it["col"])
    };
    let rows: Vec<_> = list(&outline["symbols"]).iter().map(row).collect();
    assert_eq!(rows, ["0 app 1:9", "0 Group 3:6", "1 Any 6:17", "0 Value 8:6", "1 Any 10:16"]);

    let (status, stdout, _) = world.ax(&["def", MONEY_ROUND]).await;
    assert!(status == Some(0) && stdout.contains("money:round.go:4:6  resolved"), "{stdout}");
    for (position, location) in
        [("13:8", "app@topic:types.go:8:17"), ("12:13", "money:round.go:4:6")]
    {
        let (_, stdout, _) = world.ax(&["def", &format!("app@topic:server.go:{position}")]).await;
        assert!(stdout.contains(&format!("\n{location} ")), "{stdout}");
    }
    let (status, _, stderr) = world.ax(&["def", ERRORS_NEW]).await;
    assert!(status == Some(1) && stderr.contains("errors, which is not indexed"), "{stderr}");
    let (status, _, stderr) = world.ax(&["def", "Round"]).await;
    assert!(status == Some(2) && stderr.contains("REPO:PATH:LINE:COLUMN"), "{stderr}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn references_omit_namesakes_and_can_be_filtered_and_paged() {
    let world = World::start().await;
    let local = ["app:server.go:12 resolved", "app:server.go:15 resolved"];
    assert_eq!(world.references(LOCAL, &[]).await, local);
    let external = ["app:server.go:16 resolved", "app:server.go:21 resolved"];
    assert_eq!(world.references(ERRORS_NEW, &[]).await, external);
    let of_value = ["app:server.go:14 resolved", "app:types.go:10 resolved"];
    assert_eq!(world.references(VALUE_ANY, &[]).await, of_value);

    let of_group = ["app:server.go:13 resolved", "app:types.go:6 resolved", "app:z.go:3 resolved"];
    assert_eq!(world.references(GROUP_ANY, &[("certainty", "resolved")]).await, of_group);
    assert!(world.references(GROUP_ANY, &[("certainty", "precise")]).await.is_empty());
    for (offset, expected) in of_group.into_iter().enumerate() {
        let number = offset.to_string();
        let page = [("limit", "1"), ("offset", number.as_str())];
        assert_eq!(world.references(GROUP_ANY, &page).await, [expected]);
        assert_eq!(world.get("references", GROUP_ANY, &page).await["summary"]["more"], offset < 2);
    }

    let definition = "money:round.go:4:6";
    let of_round = ["money:round.go:4 resolved", "app:server.go:12 resolved"];
    assert_eq!(world.references(definition, &[]).await, of_round);
    assert_eq!(world.references(definition, &[("in_repo", "app")]).await, of_round[1..]);

    let (_, stdout, stderr) = world.ax(&["refs", definition, "--repo", "app"]).await;
    assert_eq!(
        (&*stdout, &*stderr),
        ("app:server.go:12: c := money.Round(3)\n", "ax: resolved: 1\n")
    );
    let (_, stdout, _) = world.ax(&["refs", definition, "--heading"]).await;
    assert_eq!(stdout.lines().filter(|line| *line == "resolved").count(), 2, "{stdout}");
    assert_eq!(world.ax(&["refs", definition, "--certainty", "precise"]).await.0, Some(1));
    let (_, by_name, _) = world.ax(&["refs", "Round"]).await;
    assert_eq!(by_name.lines().count(), 3, "{by_name}");
}
