//! The sandbox, with plugins that behave and with fifty that do not. With `--nocapture` it prints how long after their
//! deadlines calls end.

#![cfg(test)]

#[path = "../../../tests/plugins/guests.rs"]
mod guests;

use ax_model::CodedError;
use ax_plugins::{
    Capability, Manifest, Package, Plugin, Policy, World,
    interface::{File, Hit, Input, Output, Question, Signal, Text, VERSION, VERSIONS, WIT},
    sandbox::{CallOptions, Cause, Compiled, Grants, Program},
};
use guests::{FOR_EVER, Guest, guest};
use sha2::{Digest, Sha256};
use std::{
    fs,
    io::{Read, Write},
    path::Path,
    sync::Arc,
    time::{Duration, Instant},
};

fn load(package: &Package, policy: &Policy) -> Result<(Program, Arc<Grants>), CodedError> {
    let Manifest { capabilities, hosts, config, world, .. } = package.manifest.clone();
    let grants = Arc::new(Grants { capabilities, hosts, config });
    let program = Program::load(&Compiled::of(&package.bytes)?, policy.limits(&package.manifest))?;
    program.check(world, grants.clone())?;
    Ok((program, grants))
}

fn loaded(guest: &Guest) -> (Program, Arc<Grants>) {
    load(&guest.package().unwrap(), &Policy { ranker_ms: 10_000, ..Policy::default() }).unwrap()
}

fn files(texts: &[&str]) -> Input {
    Input::Analyse(
        texts
            .iter()
            .map(|it| File { path: "a".into(), text: (*it).into(), ..File::default() })
            .collect(),
    )
}

fn input_of(world: World) -> Input {
    match world {
        World::Analyser => files(&["some text"]),
        World::Filter => Input::Check(vec![Text { text: "some text".into(), ..Text::default() }]),
        World::Ranker => {
            let hit = Hit { size: 7, signals: vec![Signal::default()], ..Hit::default() };
            Input::Rank { question: Question::default(), hits: vec![hit] }
        }
        World::Command => Input::Run(vec!["word".into()]),
    }
}

#[test]
fn fifty_hostile_plugins_are_contained() {
    let (all, mut wrong) = (guests::hostile(), Vec::new());
    let (neighbour, granted) = loaded(&guests::by_size(2));
    assert_eq!(all.len(), 50);
    for (name, guest, causes) in all {
        // Only those that may end by the clock can: a busy machine must not decide between causes.
        let ms = if causes.contains("deadline") { 50 } else { 10_000 };
        let policy = Policy { call_ms: ms, ranker_ms: ms, ..Policy::default() };
        let package = guest.package().unwrap_or_else(|fault| panic!("{name}: {fault}"));
        let (cause, message) = match load(&package, &policy) {
            Err(fault) => ("refused", fault.message),
            Ok((program, grants)) => {
                let run =
                    program.call(&input_of(package.manifest.world), CallOptions::with(grants));
                assert!(run.steps.len() <= 20 && run.memory_bytes <= policy.memory_bytes, "{name}");
                if let Some(over) = run.took.checked_sub(program.limits().time) {
                    println!("{name}: ended {over:.2?} after its deadline");
                }
                run.output.map_or_else(
                    |it| (it.cause.name(), it.message),
                    |it| ("nothing", format!("{it:?}")),
                )
            }
        };
        if !causes.split(' ').any(|it| it == cause) || message.contains(char::is_control) {
            wrong.push(format!("{name}: {cause}, not {causes}: {message}"));
        }
        let beside = neighbour.call(&input_of(World::Ranker), CallOptions::with(granted.clone()));
        assert_eq!(beside.output, Ok(Output::Scores(vec![14.0])), "after {name}");
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn calls_at_once_end_each_at_its_own_deadline() {
    let package = guest("command", FOR_EVER, "").package().unwrap();
    let (program, grants) =
        load(&package, &Policy { call_ms: 20, fuel: 1 << 50, ..Policy::default() }).unwrap();
    std::thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| {
                for _ in 0..5 {
                    let run =
                        program.call(&input_of(World::Command), CallOptions::with(grants.clone()));
                    assert_eq!(run.output.unwrap_err().cause, Cause::Deadline);
                    assert!(run.took >= program.limits().time, "another call's alarm has ended it");
                }
            });
        }
    });
}

/// A byte costs one fuel, which tells how far it has come.
#[test]
fn a_long_fill_or_copy_is_ended_on_its_way() {
    for instruction in ["memory.fill", "memory.copy"] {
        let body = format!(
            "(drop (memory.grow (i32.const 4000))) ({instruction} (i32.const 1) (i32.const 0) (i32.const 250000000))"
        );
        let package = guest("command", &body, "").package().unwrap();
        let (program, grants) =
            load(&package, &Policy { call_ms: 1, ..Policy::default() }).unwrap();
        // On a busy machine the alarm's thread may not run in time. If a fill could not be ended, no run would be.
        let is_ended_early = |_| {
            let run = program.call(&input_of(World::Command), CallOptions::with(grants.clone()));
            run.output.map_err(|it| it.cause) == Err(Cause::Deadline) && run.fuel < 250_000_000
        };
        assert!((0..100).any(is_ended_early), "{instruction}");
    }
}

#[test]
fn a_capability_is_refused_by_name() {
    let (program, grants) = loaded(&guests::lister());
    let only_log = Grants { capabilities: [Capability::Log].into(), ..(*grants).clone() };
    let run = program.call(&input_of(World::Command), CallOptions::with(only_log.into()));
    assert_eq!(
        run.output.unwrap_err().message,
        "the plugin used the `search` capability, which it has not been granted"
    );
    assert_eq!(run.steps[0].argument, "word");
    let (program, grants) = loaded(&guests::fetcher("a.example"));
    let run = program
        .call(&Input::Run(vec!["https://b.example/a.example".into()]), CallOptions::with(grants));
    assert!(
        run.output
            .unwrap_err()
            .message
            .contains("https://b.example:443, which is not in its `hosts` list")
    );
}

#[test]
fn the_smaller_limit_counts() {
    let manifest = guest("ranker", "", "")
        .with("limits = { memory_bytes = 7, answer_bytes = 999_999_999, call_ms = 9 }");
    let limits = Policy::default().limits(&Manifest::parse(&manifest.manifest).unwrap());
    assert_eq!(
        (limits.memory_bytes, limits.answer_bytes, limits.time.as_millis()),
        (7, 4 << 20, 5)
    );
}

#[test]
fn nothing_stays_from_one_call_for_the_next() {
    let counts =
        "(i32.store8 (i32.const 100) (i32.add (i32.load8_u (i32.const 100)) (i32.const 49)))
        (call $pair (i32.const 4) (i32.const 100) (i32.const 1))";
    let (program, grants) = loaded(&guest("command", counts, ""));
    let runs =
        [0, 1].map(|_| program.call(&input_of(World::Command), CallOptions::with(grants.clone())));
    assert!(
        runs.iter()
            .all(|it| it.output == Ok(Output::Printed("1".into())) && it.fuel == runs[0].fuel)
    );
}

#[test]
fn a_profile_gives_each_function_its_fuel() {
    let spin = |name: &str| {
        format!(
            "(func ${name} (param i32) (loop $l (br_if $l (local.tee 0 (i32.sub (local.get 0) (i32.const 1))))))"
        )
    };
    let body = "(call $light (i32.const 1000)) (call $heavy (i32.const 9000))";
    let (program, grants) = loaded(&guest("command", body, &(spin("light") + &spin("heavy"))));
    let run = program.call(
        &input_of(World::Command),
        CallOptions { is_profiled: true, ..CallOptions::with(grants) },
    );
    assert_eq!(run.stacks.values().sum::<u64>(), run.fuel);
    let percent = |stack: &str| (run.stacks[stack] * 100 + run.fuel / 2) / run.fuel;
    assert_eq!([percent("main;light"), percent("main;heavy")], [10, 90], "{:?}", run.stacks);
}

#[tokio::test]
async fn a_file_fares_the_same_in_any_batch_until_the_plugin_is_off() {
    let (tagger, policy) =
        (guests::tagger("t"), Policy { budget_failures: 2, ..Policy::default() });
    let (program, grants) = loaded(&tagger);
    let plugin = Plugin::new(tagger.package().unwrap().manifest, program, grants, &policy);
    let outcomes = |texts: &[&str], until| {
        let each = plugin.call_for_each(&files(texts), until).into_iter();
        each.map(|it| it.map_or('-', |it| if it.is_ok() { 'o' } else { 'x' })).collect::<String>()
    };
    assert_eq!([outcomes(&["a", "b"], None), outcomes(&["a", "!", "b"], None)], ["oo", "oxo"]);
    assert_eq!(outcomes(&["a", "b"], Some(Instant::now())), "--");
    let flood = outcomes(&["!"; 40], None);
    assert!(flood.starts_with("xxxxxxxx") && flood.ends_with("--------"), "{flood}");
    assert_eq!(outcomes(&["a"], None), "-");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn files_that_wait_too_long_together_are_tried_alone() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let host = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let _ = stream.read(&mut [0; 4096]);
            #[allow(clippy::disallowed_methods)] // the host is slow
            std::thread::sleep(Duration::from_millis(200)); // tidy: sleep: the host is slow
            let _ = stream.write_all(b"HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n");
        }
    });
    let (package, policy) =
        (guests::asker(&host).package().unwrap(), Policy { call_ms: 2800, ..Policy::default() });
    let (program, grants) = load(&package, &policy).unwrap();
    let plugin = Plugin::new(package.manifest, program, grants, &policy);
    let texts = Input::Check(vec![Text { text: format!("http://{host}/"), ..Text::default() }; 16]);
    let called = tokio::task::spawn_blocking(move || plugin.call_for_each(&texts, None));
    let outcomes = called.await.unwrap();
    assert_eq!(outcomes.iter().flatten().flatten().count(), 16, "{outcomes:?}");
}

#[test]
fn a_manifest_names_what_is_wrong() {
    let good = guest("analyser", "", "").manifest;
    for (text, expected) in [
        (good.replace("guest", "Guest"), "`name` must start with a lowercase letter"),
        (good.replacen("1.0.0", "1.0", 1), "`version` must be a semantic version"),
        (
            good.replace("interface = '1", "interface = '2"),
            "requires interface version \"2.0.0\", but this release supports 1.0.0",
        ),
        (good.clone() + "capabilites = []", "line 5: unknown field `capabilites`"),
        (
            good.clone() + "capabilities = ['search']",
            "the `analyser` world does not support the `search` capability",
        ),
        (
            good.clone() + "hosts = ['a.example']",
            "`http` capability and `hosts` must be set together",
        ),
        (good.clone() + "files = ['[']", "`files`:"),
        (good.clone() + &"#".repeat(1 << 20), "the limit is 16384"),
    ] {
        let message = Manifest::parse(&text).unwrap_err().message;
        assert!(message.contains(expected), "{message}");
    }
    let bytes = guests::echo().package().unwrap().bytes;
    assert!((0..bytes.len()).all(|len| Package::read(bytes.slice(..len)).is_err()));
}

/// Plugins that are built against it run in every later release.
#[test]
fn the_published_interface_stays_as_it_is() {
    let lines = WIT.iter().flat_map(|(_, text)| text.lines()).map(str::trim);
    let declarations: String = lines.filter(|it| !it.starts_with("//")).collect();
    assert_eq!(
        hex::encode(&Sha256::digest(declarations)[..8]),
        "834080827c7271df",
        "add a version instead"
    );
}

/// `tests/plugins/published` has packages of each version, which are never built again, and what they gave then. Between
/// them they have every world and every import. Those of a new version are written by its first run.
#[test]
fn packages_of_each_published_interface_give_what_they_gave() {
    let published = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/plugins/published");
    let all = [
        ("tagger", guests::tagger("t"), files(&["# abcde word"])),
        (
            "censor",
            guests::censor(),
            Input::Check(vec![Text { text: "Redact".into(), ..Text::default() }]),
        ),
        ("by-size", guests::by_size(2), input_of(World::Ranker)),
        ("lister", guests::lister(), input_of(World::Command)),
        ("echo", guests::echo(), input_of(World::Command)),
        ("fetcher", guests::fetcher("a.example"), Input::Run(vec!["https://a.example/".into()])),
    ];
    let outcome = |package: &Package, input: &Input| {
        let (program, grants) =
            load(package, &Policy { ranker_ms: 10_000, ..Policy::default() }).unwrap();
        let run =
            program.call(input, CallOptions { is_recorded: true, ..CallOptions::with(grants) });
        let steps: Vec<_> = run.steps.iter().map(|it| (it.call, &it.argument)).collect();
        serde_json::json!({"output": run.output.unwrap(), "host": steps})
    };
    let newest = published.join(VERSION);
    if !newest.exists() {
        fs::create_dir_all(&newest).unwrap();
        for (name, guest, input) in &all {
            let package = guest.package().unwrap();
            fs::write(newest.join(format!("{name}.wasm")), &package.bytes).unwrap();
            fs::write(
                newest.join(format!("{name}.json")),
                format!("{}\n", outcome(&package, input)),
            )
            .unwrap();
        }
        panic!("{} is written; commit it", newest.display());
    }
    assert_eq!(fs::read_dir(&published).unwrap().count(), VERSIONS.len());
    for version in VERSIONS {
        for (name, _, input) in &all {
            let read =
                |ending| fs::read(published.join(format!("{version}/{name}.{ending}"))).unwrap();
            let expected: serde_json::Value = serde_json::from_slice(&read("json")).unwrap();
            assert_eq!(
                outcome(&Package::read(read("wasm").into()).unwrap(), input),
                expected,
                "{version} {name}"
            );
        }
    }
}
