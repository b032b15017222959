//! Projects with marked names.
//!
//! A line `--- path` or `--- repo:path` starts a file. A mark follows a name: `name«=a»` is the
//! definition `a`, and `name«a»` must resolve to it. `«!»` must be external, and `«?»` unresolved.

use std::time::{Duration, Instant};

use ax_resolve::{FileId, MemoryLookup, ModelCache, Position, Resolution, Resolver, Target};

pub struct Project {
    pub lookup: MemoryLookup,
    pub cache: ModelCache,
    marks: Vec<(String, FileId, Position)>,
}

impl Project {
    pub fn new(text: &str) -> Self {
        let (mut lookup, mut marks) = (MemoryLookup::default(), Vec::new());
        for part in text.split("\n--- ").skip(1) {
            let (name, marked) = part.split_once('\n').unwrap_or((part, ""));
            let (repo, path) = name.trim().split_once(':').unwrap_or(("app", name.trim()));
            let (file, mut pieces) = (FileId::new(repo, path), marked.split(['«', '»']));
            let mut plain = String::new();
            while let Some(code) = pieces.next() {
                plain += code;
                if let Some(mark) = pieces.next() {
                    marks.push((mark.to_owned(), file.clone(), start_of_last_name(&plain)));
                }
            }
            lookup.add(file, format!("{plain}\n").as_bytes());
        }
        Self { lookup, cache: ModelCache::new(64 << 20), marks }
    }

    pub fn resolver(&self) -> Resolver<'_> {
        Resolver::new(&self.lookup, &self.cache, Instant::now() + Duration::from_secs(3600))
    }

    /// Returns the place of the first name with this mark.
    pub fn place(&self, mark: &str) -> (&FileId, Position) {
        let found = self.marks.iter().find(|(own, ..)| own == mark);
        found.map(|(_, file, at)| (file, *at)).unwrap_or_else(|| panic!("no mark {mark}"))
    }

    pub fn targets(&self, mark: &str) -> Vec<Target> {
        let (file, at) = self.place(mark);
        match self.resolver().definitions(file, at) {
            Resolution::Resolved(targets) => targets,
            other => panic!("{mark} is {other:?}"),
        }
    }
}

fn start_of_last_name(text: &str) -> Position {
    let line = text.rsplit('\n').next().unwrap_or_default();
    let before = line.trim_end_matches(|c: char| c.is_alphanumeric() || c == '_' || c == '$');
    Position { line: text.split('\n').count() as u64, column: before.chars().count() as u32 + 1 }
}

/// Checks every marked use in a project.
#[track_caller]
pub fn check(text: &str) {
    let project = Project::new(text);
    let uses: Vec<_> = project.marks.iter().filter(|(mark, ..)| !mark.starts_with('=')).collect();
    assert!(!uses.is_empty());
    let mut wrong = Vec::new();
    for (mark, file, at) in uses {
        let found = project.resolver().definitions(file, *at);
        let is_right = match (mark.as_str(), &found) {
            ("!", Resolution::External(_)) | ("?", Resolution::Unresolved) => true,
            ("!" | "?", _) => false,
            (_, Resolution::Resolved(targets)) => {
                project.place(&format!("={mark}")) == (&targets[0].file, targets[0].position)
            }
            _ => false,
        };
        if !is_right {
            wrong.push(format!("{}:{}:{} «{mark}» is {found:?}", file.path, at.line, at.column));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
