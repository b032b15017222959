//! Finds ticket numbers in files.

wit_bindgen::generate!({ world: "analyser" });

use ax::plugin::config;
use std::collections::BTreeSet;

/// The maximum number of fields per file.
const MAX_FIELDS: usize = 1000;

struct Plugin;
export!(Plugin);

impl Guest for Plugin {
    fn analyse(files: Vec<File>) -> Vec<Findings> {
        let projects = config::get("projects").unwrap_or_default();
        let projects: Vec<_> = projects.split([',', ' ']).filter(|it| !it.is_empty()).collect();
        files.iter().map(|file| findings(&file.text, &projects)).collect()
    }
}

fn findings(text: &str, projects: &[&str]) -> Findings {
    let is_of_word = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
    let mut tickets = BTreeSet::new();
    for (dash, _) in text.match_indices('-') {
        let digits = text.bytes().skip(dash + 1).take_while(u8::is_ascii_digit).count();
        let end = dash + 1 + digits;
        if (1..10).contains(&digits) && !text.as_bytes().get(end).is_some_and(is_of_word) {
            let start = dash - text[..dash].bytes().rev().take_while(is_of_word).count();
            tickets.extend(projects.contains(&&text[start..dash]).then(|| &text[start..end]));
        }
    }
    let tags = if tickets.is_empty() { Vec::new() } else { vec!["has-ticket".into()] };
    let field = |ticket: &str| Field { name: "ticket".into(), value: ticket.into() };
    let fields = tickets.into_iter().take(MAX_FIELDS).map(field).collect();
    Findings { tags, fields, definitions: Vec::new(), references: Vec::new() }
}
