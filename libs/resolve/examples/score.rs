//! Scores the resolver against a compiler, without a server, and lists the misses.
//!
//! `cargo run -p ax-resolve --example score -- DIRECTORY` expects the project in `DIRECTORY/repo`,
//! and the compiler's results in `DIRECTORY/truth.jsonl`, as `tests/bench/navigation.py` caches them.

// The scores are this program's output.
#![allow(clippy::print_stdout)]

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    error::Error,
    fs,
    path::Path,
    time::{Duration, Instant},
};

use ax_resolve::{
    FileId, Lookup, MemoryLookup, ModelCache, Position, Resolution, Resolver, Verdict,
};
use serde_json::Value;

const REPO: &str = "repo";
const NUM_REFERENCE_SAMPLES: usize = 200;

/// An identifier that the compiler resolved.
struct Row {
    file: FileId,
    at: Position,
    name: String,
    /// The main symbol first.
    symbols: Vec<String>,
    json: Value,
}

impl Row {
    fn parse(line: &str) -> Result<Self, Box<dyn Error>> {
        let json: Value = serde_json::from_str(line)?;
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let number = |key: &str| json[key].as_u64().unwrap_or_default();
        let also = json["also"].as_array().into_iter().flatten();
        Ok(Self {
            file: FileId::new(REPO, text(&json["path"])),
            at: Position { line: number("line"), column: number("column").try_into()? },
            name: text(&json["name"]),
            symbols: [&json["symbol"]].into_iter().chain(also).map(text).collect(),
            json,
        })
    }

    fn is(&self, key: &str) -> bool {
        self.json[key] == true
    }

    fn accepts(&self, file: &FileId, at: Position) -> bool {
        let mut accepted = self.json["accepted"].as_array().into_iter().flatten();
        accepted.any(|place| place[0] == file.path && place[1] == at.line)
    }
}

/// Means of scores, by name.
#[derive(Default)]
struct Scores(BTreeMap<&'static str, (f64, f64)>);

impl Scores {
    fn add(&mut self, name: &'static str, part: usize, whole: usize) {
        if whole > 0 {
            let (sum, count) = self.0.entry(name).or_default();
            (*sum, *count) = (*sum + part as f64 / whole as f64, *count + 1.0);
        }
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let directory = std::env::args().nth(1).ok_or("usage: score DIRECTORY")?;
    let (root, mut lookup) = (Path::new(&directory).join("repo"), MemoryLookup::default());
    add_files(&mut lookup, &root, &root)?;
    let truth = fs::read_to_string(Path::new(&directory).join("truth.jsonl"))?;
    let rows = truth.lines().map(Row::parse).collect::<Result<Vec<_>, _>>()?;
    let cache = ModelCache::new(1 << 30);
    let resolver = Resolver::new(&lookup, &cache, Instant::now() + Duration::from_secs(3600));
    let mut scores = Scores::default();
    for row in rows.iter().filter(|row| !row.is("definition")) {
        score_definition(row, &resolver, &lookup, &mut scores);
    }
    score_references(&rows, &resolver, &mut scores);
    let means =
        scores.0.iter().map(|(name, (sum, count))| format!("{name} {:.1}", 100.0 * sum / count));
    println!("scores: {}", means.collect::<Vec<_>>().join(", "));
    Ok(())
}

fn add_files(
    lookup: &mut MemoryLookup,
    root: &Path,
    directory: &Path,
) -> Result<(), Box<dyn Error>> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            add_files(lookup, root, &path)?;
        } else {
            lookup.add(
                FileId::new(REPO, path.strip_prefix(root)?.to_string_lossy()),
                &fs::read(&path)?,
            );
        }
    }
    Ok(())
}

fn score_definition(
    row: &Row,
    resolver: &Resolver<'_>,
    lookup: &MemoryLookup,
    scores: &mut Scores,
) {
    let resolution = resolver.definitions(&row.file, row.at);
    let (kind, first) = match &resolution {
        Resolution::Resolved(found) => {
            ("resolved", Some((found[0].file.clone(), found[0].position)))
        }
        Resolution::External(_) => ("external", None),
        Resolution::Unresolved => {
            let matches = lookup.definitions(&row.name, None, &row.file);
            ("unresolved", matches.first().map(|found| (found.file.clone(), found.position)))
        }
    };
    let is_right = first.as_ref().map_or(row.is("external"), |(file, at)| row.accepts(file, *at));
    scores.add(if row.is("external") { "external" } else { "first" }, is_right.into(), 1);
    scores.add("ambiguous", is_right.into(), (row.is("ambiguous") && !row.is("external")).into());
    scores.add("unresolved", (kind == "unresolved").into(), 1);
    if !is_right || kind == "unresolved" {
        let text = lookup.read(&row.file).unwrap_or_default();
        let text = String::from_utf8_lossy(&text);
        println!(
            "{} {kind} {} {}:{} found {} expected {} | {}",
            if is_right { "lucky" } else { "miss" },
            row.name,
            row.file.path,
            row.at.line,
            first.map_or("nothing".into(), |(file, at)| format!("{}:{}", file.path, at.line)),
            row.json["accepted"][0],
            text.lines().nth(row.at.line as usize - 1).unwrap_or_default().trim(),
        );
    }
}

/// Scores the resolved references of a sample of uses. Positions that the compiler does not list
/// are not judged.
fn score_references(rows: &[Row], resolver: &Resolver<'_>, scores: &mut Scores) {
    let by_position: HashMap<_, _> = rows.iter().map(|row| ((&row.file, row.at), row)).collect();
    let uses: Vec<_> =
        rows.iter().filter(|row| !row.is("definition") && !row.is("external")).collect();
    for row in uses.iter().step_by(uses.len() / NUM_REFERENCE_SAMPLES + 1) {
        let mut found = Vec::new();
        if let Resolution::Resolved(targets) = resolver.definitions(&row.file, row.at) {
            let namesakes = rows.iter().filter(|other| other.name == targets[0].name);
            let files: HashSet<_> = namesakes.map(|other| &other.file).collect();
            for file in files.into_iter().filter(|file| !targets[0].is_local || **file == row.file)
            {
                let listed = resolver.occurrences(file, &targets).unwrap_or_default();
                let same = listed.into_iter().filter(|one| one.verdict == Verdict::Same);
                found.extend(
                    same.filter_map(|one| by_position.get(&(file, one.position)))
                        .filter(|other| !other.is("definition")),
                );
            }
        }
        let has_symbol = |other: &Row| other.symbols.contains(&row.symbols[0]);
        let is_right =
            |other: &Row| other.symbols.iter().any(|symbol| row.symbols.contains(symbol));
        let num_expected = uses.iter().filter(|other| has_symbol(other)).count();
        let num_found = found.iter().filter(|other: &&&Row| has_symbol(other)).count();
        let num_right = found.iter().filter(|other| is_right(other)).count();
        scores.add("precision", num_right, found.len());
        scores.add("recall", num_found, num_expected);
        if num_right < found.len() || num_found < num_expected {
            let (name, path, line, count) = (&row.name, &row.file.path, row.at.line, found.len());
            println!(
                "references {name} {path}:{line}: {num_right} of {count} right, {num_found} of {num_expected} found"
            );
        }
    }
}
