//! Reads the licence in a source file's first lines.

wit_bindgen::generate!({ world: "analyser" });

const MARK: &str = "SPDX-License-Identifier:";
/// The number of lines to read.
const HEAD: usize = 20;

struct Plugin;
export!(Plugin);

impl Guest for Plugin {
    fn analyse(files: Vec<File>) -> Vec<Findings> {
        files.iter().map(|file| findings(&file.text)).collect()
    }
}

fn findings(text: &str) -> Findings {
    let expression = text.lines().take(HEAD).find_map(|line| Some(line.split_once(MARK)?.1));
    let words = expression.unwrap_or_default().split(|c: char| !c.is_ascii_alphanumeric() && !".+-".contains(c));
    let names = words.filter(|it| it.starts_with(char::is_alphanumeric) && it.len() <= 100 && !["AND", "OR", "WITH"].contains(it));
    let fields: Vec<_> = names.take(10).map(|it| Field { name: "licence".into(), value: it.into() }).collect();
    let tags = if fields.is_empty() { vec!["no-licence".into()] } else { Vec::new() };
    Findings { tags, fields, definitions: Vec::new(), references: Vec::new() }
}
