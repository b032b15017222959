//! Counts the matched lines of a query by repository, language, folder or any field.

wit_bindgen::generate!({ world: "command" });

use ax::plugin::search::{self, Found};
use std::{cmp::Reverse, collections::BTreeMap};

struct Plugin;
export!(Plugin);

impl Guest for Plugin {
    fn run(arguments: Vec<String>) -> Result<String, String> {
        let Some((by, query)) = arguments.split_first().filter(|(_, query)| !query.is_empty()) else {
            return Err("expected repo, language, folder or the name of a field, and a query".into());
        };
        let answer = search::find(&query.join(" "), 1000)?;
        let mut counts: BTreeMap<&str, u32> = BTreeMap::new();
        for file in &answer.files {
            *counts.entry(group(file, by).filter(|it| !it.is_empty()).unwrap_or("-")).or_default() += file.matched_lines;
        }
        let mut counts: Vec<_> = counts.into_iter().collect();
        counts.sort_by_key(|(_, count)| Reverse(*count));
        let table: String = counts.iter().map(|(name, count)| format!("{count:6}  {name}\n")).collect();
        Ok(table + if answer.complete { "" } else { "Not all files are counted.\n" })
    }
}

fn group<'a>(file: &'a Found, by: &str) -> Option<&'a str> {
    match by {
        "repo" => Some(&file.repo),
        "language" => Some(&file.language),
        "folder" => Some(file.path.split_once('/')?.0),
        field => file.labels.iter().find_map(|it| it.strip_prefix(&format!("field.{field}:"))),
    }
}
