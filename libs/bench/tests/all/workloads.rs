//! All workloads of this repository can be read on any machine, and docs/guides/load-testing.md names each of them.

use ax_bench::perf::workload::{Pace, Source, Target, read};
use std::{fs, path::Path};

#[test]
fn every_workload_that_ships_is_whole() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let folder = root.join("tests/bench/workloads");
    let page = fs::read_to_string(root.join("docs/guides/load-testing.md")).unwrap();
    let settings = ["corpus.path=/some/text".parse().unwrap()];
    let mut names = Vec::new();
    for entry in fs::read_dir(&folder).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_none_or(|ending| ending != "toml") {
            continue;
        }
        let name = path.file_stem().unwrap().to_str().unwrap().to_owned();
        let text = fs::read_to_string(&path).unwrap();
        let workload =
            read(&name, &text, &settings).unwrap_or_else(|fault| panic!("{name}: {fault}"));
        assert_eq!(workload.target, Target::Serve, "{name}");
        let running = ["corpus.path=/some/text", "target.serve=false", "target.url=http://a"];
        let running = read(&name, &text, &running.map(|it| it.parse().unwrap())).unwrap();
        assert_eq!(running.target, Target::Running { url: "http://a".into() }, "{name}");
        assert!(
            page.contains(&format!("`{name}`")),
            "docs/guides/load-testing.md does not name {name}"
        );
        for class in &workload.classes {
            if let Source::File(file) = &class.source {
                assert!(folder.join(file).is_file(), "{name}: {} is missing", file.display());
            }
        }
        // as its name says
        match name.as_str() {
            "clients-8" => {
                assert_eq!((workload.load.clients, workload.load.pace), (8, Pace::Closed))
            }
            "clients-200" => assert_eq!(workload.load.clients, 200),
            _ => assert_eq!(workload.load.clients, 1, "{name}: latencies of one who asks"),
        }
        names.push(name);
    }
    assert!(names.len() >= 7, "{names:?}");
}

#[test]
fn every_load_test_is_an_open_loop_with_thresholds() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let text = |path: &str| fs::read_to_string(root.join(path)).unwrap();
    let (page, people) = (text("docs/guides/load-testing.md"), text("loadtests/people.toml"));
    let settings = ["target.url=http://127.0.0.1:7080".parse().unwrap()];
    let files = fs::read_dir(root.join("loadtests")).unwrap();
    let files: Vec<_> =
        files.map(|file| file.unwrap().file_name().into_string().unwrap()).collect();
    let names = files.iter().filter_map(|file| file.strip_suffix(".toml"));
    let names: Vec<_> = names.filter(|name| *name != "people").collect();
    assert!(names.len() >= 7, "{names:?}");
    for name in names {
        let whole = format!("{people}\n{}", text(&format!("loadtests/{name}.toml")));
        let workload =
            read(name, &whole, &settings).unwrap_or_else(|fault| panic!("{name}: {fault}"));
        assert_ne!(workload.load.pace, Pace::Closed, "{name}");
        assert!(
            workload.thresholds.p95.is_some() && workload.thresholds.errors.is_some(),
            "{name}"
        );
        assert!(
            page.contains(&format!("`{name}`")),
            "docs/guides/load-testing.md does not name {name}"
        );
    }
}
