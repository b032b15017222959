//! What the sandbox costs a build: builds a segment of a folder with the template `ticket-links` as a plugin, and with
//! the same search as native code, in turn.
//!
//! ```text
//! cargo run --profile dist -p ax --example analyser_cost -- target/plugin.wasm FOLDER
//! ```

#![allow(clippy::print_stdout)] // it prints its figures

use ax_engine::{AnalysedFile, Analyser, Analysers, BuildOptions, Doc, SegmentBuilder};
use ax_model::{
    BlobId, Content, DocKey, FileKind, FileVersion, Generation, OffsetRange, RepoName, SegmentId,
    ShardId,
};
use ax_plugins::{
    Package, Policy,
    interface::{File, Input, Output, to_plugin_text},
    sandbox::{CallOptions, Compiled, Grants, Program},
};
use ax_proto::manifest::Finding;
use bytes::Bytes;
use std::{collections::BTreeSet, error::Error, sync::Arc, time::Instant};

const ROUNDS: usize = 5;
/// Of one segment of the indexer.
const MAX_BYTES: usize = 64 << 20;

type Result<T> = std::result::Result<T, Box<dyn Error>>;
type Labels = Box<dyn Fn(&[AnalysedFile<'_>]) -> Vec<Vec<String>> + Send + Sync>;

struct Tickets(Labels);

impl Analyser for Tickets {
    fn id(&self) -> &str {
        "tickets"
    }

    fn concerns(&self, _: &str) -> bool {
        true
    }

    fn is_ready(&self) -> bool {
        true
    }

    fn analyse(&self, files: &[AnalysedFile<'_>], _: Option<Instant>) -> Vec<Option<Finding>> {
        self.0(files)
            .into_iter()
            .map(|labels| Some(Finding { labels, ..Finding::default() }))
            .collect()
    }
}

fn main() -> Result<()> {
    let [_, plugin, folder] = &Vec::from_iter(std::env::args())[..] else {
        return Err("expected a plugin and a folder".into());
    };
    let native =
        Arc::new(Tickets(Box::new(|files| files.iter().map(|it| native(it.text)).collect())));
    let (sandboxed, files) = (Arc::new(Tickets(sandboxed(plugin)?)), texts(folder));
    println!("{} files, {} bytes", files.len(), files.iter().map(|it| it.1.len()).sum::<usize>());
    for symbols in [true, false] {
        let mut ratios = Vec::new();
        for _ in 0..ROUNDS {
            let ((ours, found), (theirs, expected)) =
                (build(&files, &sandboxed, symbols)?, build(&files, &native, symbols)?);
            assert_eq!(found, expected, "the plugin finds something else");
            ratios.push(ours / theirs);
        }
        ratios.sort_by(f64::total_cmp);
        println!(
            "definitions {symbols}: {:.2} times the native time; all: {ratios:.2?}",
            ratios[ROUNDS / 2]
        );
    }
    Ok(())
}

fn sandboxed(path: &str) -> Result<Labels> {
    let Package { manifest, bytes, .. } = Package::read(std::fs::read(path)?.into())?;
    let program = Program::load(&Compiled::of(&bytes)?, Policy::default().limits(&manifest))?;
    let grants = Arc::new(Grants {
        capabilities: manifest.capabilities,
        hosts: Vec::new(),
        config: manifest.config,
    });
    let file = |it: &AnalysedFile<'_>| {
        let definitions = it.definitions.iter().cloned();
        let definitions = definitions.map(|it| ax_plugins::interface::Definition {
            start: it.start,
            end: it.end,
            kind: it.kind,
        });
        File {
            path: it.path.to_owned(),
            text: to_plugin_text(it.text),
            definitions: definitions.collect(),
            ..File::default()
        }
    };
    Ok(Box::new(move |files| {
        match program
            .call(
                &Input::Analyse(files.iter().map(file).collect()),
                CallOptions::with(grants.clone()),
            )
            .output
        {
            Ok(Output::Findings(all)) => all.iter().map(|it| it.labels()).collect(),
            other => panic!("{other:?}"),
        }
    }))
}

fn native(text: &[u8]) -> Vec<String> {
    let (text, mut tickets) = (String::from_utf8_lossy(text), BTreeSet::new());
    let is_of_word = |c: char| c.is_ascii_alphanumeric() || c == '_';
    for (dash, _) in text.match_indices('-') {
        let after = text[dash + 1..].trim_start_matches(|c: char| c.is_ascii_digit());
        let (start, end) =
            (|| text[..dash].trim_end_matches(is_of_word).len(), text.len() - after.len());
        if (2..11).contains(&(end - dash))
            && !after.starts_with(is_of_word)
            && ["ABC", "OPS"].contains(&&text[start()..dash])
        {
            tickets.insert(format!("field.ticket:{}", &text[start()..end]));
        }
    }
    (!tickets.is_empty()).then(|| "tag:has-ticket".to_owned()).into_iter().chain(tickets).collect()
}

fn texts(folder: &str) -> Vec<(String, Bytes)> {
    let files = walkdir::WalkDir::new(folder).sort_by_file_name().into_iter().flatten();
    let texts = files.filter_map(|it| {
        Some((
            it.path().to_str()?.trim_start_matches('/').to_owned(),
            std::fs::read_to_string(it.path()).ok()?,
        ))
    });
    let mut left = MAX_BYTES;
    texts
        .map_while(|(path, text)| {
            left.checked_sub(text.len()).map(|rest| left = rest).map(|()| (path, text.into()))
        })
        .collect()
}

/// Returns the seconds, and the size of the findings.
fn build(
    files: &[(String, Bytes)],
    analyser: &Arc<Tickets>,
    symbols: bool,
) -> Result<(f64, Option<(String, u64)>)> {
    let (folder, began) = (tempfile::tempdir()?, Instant::now());
    let (id, scratch_dir, dest) =
        (SegmentId("cost".into()), folder.path().to_owned(), folder.path().join("cost"));
    let mut builder = SegmentBuilder::new(BuildOptions {
        shard: ShardId(0),
        generation: Generation::FIRST,
        id,
        symbols,
        scratch_dir,
    })?;
    builder.analyse_by(Analysers { all: vec![analyser.clone()], stamp: 2 }, None);
    for (path, text) in files {
        let version = FileVersion {
            blob: BlobId::default(),
            branches: Vec::new(),
            as_of: 0,
            content: Content::Inline(Bytes::new()),
            kind: FileKind::Regular,
            num_bytes: text.len() as u64,
            encoding: String::new(),
            generated: false,
            vendored: false,
            language: String::new(),
        };
        builder.put(
            &DocKey::new(RepoName::new("r")?, path.clone())?,
            vec![Doc { version, text: Ok(text.clone()), committed_at_ms: 0 }],
        )?;
    }
    builder.finish(OffsetRange::default(), &dest)?;
    let seconds = began.elapsed().as_secs_f64();
    Ok((
        seconds,
        ax_engine::Segment::open(&dest)?.section_sizes().into_iter().find(|it| it.0 == "findings"),
    ))
}
