//! Prints the definitions that an indexer finds in files, for `tests/bench/definitions.py`.
//!
//! Reads one path per line from standard input. Each output line has six fields, separated by tabs:
//! the path, the language, the line number, the kind, the name and the container.

use std::io::{self, BufRead, BufWriter, Write};

use ax_syntax::{Budget, Definition, detect, outline};

fn main() -> io::Result<()> {
    let mut out = BufWriter::new(io::stdout().lock());
    for path in io::stdin().lock().lines() {
        let path = path?;
        let text = std::fs::read(&path)?;
        let Some(language) = detect(&path, &text) else { continue };
        let found = outline(language, &text, &Budget::default()).unwrap_or_else(|error| {
            eprintln!("{path}: {error}");
            None
        });
        let (mut line, mut counted) = (1, 0);
        for Definition { name, kind, start, container, .. } in found.unwrap_or_default().definitions
        {
            line += memchr::memchr_iter(b'\n', &text[counted..start]).count();
            counted = start;
            let [name, container] = [name, container.unwrap_or_default()]
                .map(|field| field.replace(['\t', '\r', '\n'], " "));
            let (language, kind) = (language.name, kind.as_str());
            writeln!(out, "{path}\t{language}\t{line}\t{kind}\t{name}\t{container}")?;
        }
    }
    out.flush()
}
