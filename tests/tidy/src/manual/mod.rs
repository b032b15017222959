//! Rules for the manual: links work, every page is in the navigation, and prose is not put in tables.

mod markdown;

use std::collections::{BTreeMap, BTreeSet};

use crate::{Complaints, File, Tree};
use markdown::Outline;

const SUMMARY: &str = "docs/SUMMARY.md";

/// Not a page of the manual: it points to a moved page, for the link in released images.
const POINTER: &str = "docs/install.md";

/// Maximum share of the words outside the reference that may be in table cells.
const MAX_TABLE_PERCENT: usize = 20;

/// Files that are frozen or belong to other repositories, so their paths need not exist here.
const EXEMPT: &[&str] = &[
    "proto/plugin/",
    "services/server/src/serve/demo/",
    "tests/released/",
    "tests/relevance/",
    "tests/tidy/",
];

/// Every relative link in a Markdown file leads to an existing file or directory, and anchor.
pub fn links_resolve(tree: &Tree) -> Complaints {
    let targets = Targets::new(tree);
    let mut complaints = Complaints::new();
    for (path, outline) in &targets.pages {
        for (number, link) in outline.links.iter().filter(|(_, link)| is_relative(link)) {
            let (target, anchor) = link.split_once('#').unwrap_or((link.as_str(), ""));
            let problem = match resolve(path, target) {
                Some(target) => targets.problem(&target, anchor),
                None => Some("the link leaves the repository".to_owned()),
            };
            complaints.extend(problem.map(|problem| format!("{path}:{number}: {link}: {problem}")));
        }
    }
    complaints
}

/// Every page that code, a chart or a script names by its path from the root exists. Test code is
/// exempt, because it invents such paths for its sample repositories.
pub fn mentioned_pages_exist(tree: &Tree) -> Complaints {
    let targets = Targets::new(tree);
    let mut complaints = Complaints::new();
    for file in tree.files.iter().filter(|file| file.ending() != "md" && !is_exempt(file)) {
        let is_test = file.ending() == "rs" && file.is_test() || file.path.ends_with(".test.js");
        if is_test || !file.text.contains("docs/") {
            continue;
        }
        let lines = file.rust().map(|rust| rust.lines).unwrap_or_default();
        for (index, line) in file.text.lines().enumerate() {
            if lines.get(index).is_some_and(|line| line.in_test) {
                continue;
            }
            let problems =
                mentions(line).filter_map(|(page, anchor)| targets.problem(page, anchor));
            let number = index + 1;
            complaints.extend(problems.map(|problem| format!("{}:{number}: {problem}", file.path)));
        }
    }
    complaints
}

/// Every page of the manual is in its table of contents.
pub fn pages_are_in_the_summary(tree: &Tree) -> Complaints {
    let summary = Outline::read(tree.file(SUMMARY).map_or("", |file| file.text.as_str()));
    let listed: BTreeSet<String> =
        summary.links.iter().filter_map(|(_, link)| resolve(SUMMARY, link)).collect();
    let missing = manual_pages(tree).filter(|file| !listed.contains(&file.path));
    missing.map(|file| format!("{}: add this page to {SUMMARY}", file.path)).collect()
}

/// Outside the reference, at most a fifth of the manual's words are in table cells.
pub fn tables_hold_few_words(tree: &Tree) -> Complaints {
    let is_reference =
        |file: &File| file.path.starts_with("docs/reference/") || file.path == "docs/errors.md";
    let pages: Vec<(&File, Outline)> = manual_pages(tree)
        .filter(|file| !is_reference(file))
        .map(|file| (file, Outline::read(&file.text)))
        .collect();
    let is_over = |in_tables: usize, total: usize| in_tables * 100 > total * MAX_TABLE_PERCENT;
    let total: usize = pages.iter().map(|(_, outline)| outline.num_words).sum();
    let in_tables: usize = pages.iter().map(|(_, outline)| outline.num_table_words).sum();
    if !is_over(in_tables, total) {
        return Complaints::new();
    }
    let mut complaints = vec![format!(
        "docs: {in_tables} of {total} words outside the reference are in table cells, and the limit \
         is {MAX_TABLE_PERCENT} %; turn tables on these pages into lists or paragraphs"
    )];
    for (file, Outline { num_words, num_table_words, .. }) in &pages {
        if is_over(*num_table_words, *num_words) {
            complaints.push(format!("{}: {num_table_words} of {num_words} words", file.path));
        }
    }
    complaints
}

/// The files, directories and anchors that a link can point to.
struct Targets<'a> {
    paths: BTreeSet<&'a str>,
    pages: BTreeMap<&'a str, Outline>,
}

impl<'a> Targets<'a> {
    fn new(tree: &'a Tree) -> Self {
        let mut paths = BTreeSet::from([""]);
        for path in &tree.paths {
            paths.insert(path.as_str());
            paths.extend(path.match_indices('/').map(|(at, _)| &path[..at]));
        }
        let pages = tree.files.iter().filter(|file| file.ending() == "md" && !is_exempt(file));
        let pages = pages.map(|file| (file.path.as_str(), Outline::read(&file.text))).collect();
        Self { paths, pages }
    }

    /// Describes why `path` and `anchor`, which may be empty, are not a valid target.
    fn problem(&self, path: &str, anchor: &str) -> Option<String> {
        if !self.paths.contains(path) {
            return Some(format!("{path} does not exist"));
        }
        let is_missing = !anchor.is_empty() && !self.pages.get(path)?.anchors.contains(anchor);
        is_missing.then(|| format!("{path} has no anchor #{anchor}"))
    }
}

fn is_exempt(file: &File) -> bool {
    file.has_folder("testdata") || EXEMPT.iter().any(|prefix| file.path.starts_with(prefix))
}

fn is_relative(link: &str) -> bool {
    !link.contains("://") && !link.starts_with("mailto:")
}

fn manual_pages(tree: &Tree) -> impl Iterator<Item = &File> {
    let pages = tree.files.iter().filter(|file| file.ending() == "md" && file.path != SUMMARY);
    pages.filter(|file| file.path.starts_with("docs/") && file.path != POINTER)
}

/// Returns the path from the root that `target` names on the page `from`, unless it is outside the
/// repository.
fn resolve(from: &str, target: &str) -> Option<String> {
    if target.is_empty() {
        return Some(from.to_owned());
    }
    if target.starts_with('/') {
        return None;
    }
    let mut segments: Vec<&str> = from.split('/').collect();
    segments.pop();
    for segment in target.split('/') {
        match segment {
            "" | "." => {}
            ".." => segments.truncate(segments.len().checked_sub(1)?),
            name => segments.push(name),
        }
    }
    Some(segments.join("/"))
}

/// Returns the path and the anchor of each page of the manual that `line` mentions.
fn mentions(line: &str) -> impl Iterator<Item = (&str, &str)> {
    let words = line.split(|c: char| !c.is_ascii_alphanumeric() && !"/.#-_".contains(c));
    words.filter_map(|word| {
        let start = if word.starts_with("docs/") { 0 } else { word.find("/docs/")? + 1 };
        let mention = word[start..].trim_end_matches('.');
        let (page, anchor) = mention.split_once('#').unwrap_or((mention, ""));
        page.ends_with(".md").then_some((page, anchor))
    })
}

#[cfg(test)]
mod tests;
