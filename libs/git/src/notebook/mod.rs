//! Converts a Jupyter notebook to a script in its kernel's language. Does no I/O.
//!
//! ```text
//! # %% [markdown]
//! # Load the orders.
//!
//! # %%
//! orders = load("orders.csv")
//! ```
//!
//! A `%%` comment begins each cell, as in the scripts that editors run as notebooks. Markdown and
//! raw cells become comments, so that they are searchable but are not parsed as code. Outputs,
//! attachments and metadata are dropped.

mod json;

pub use ax_syntax::notebook::{ENCODING, LANGUAGE};

use crate::content::Text;
use ax_syntax::{find_language, quarantine::guard};
use json::{Cell, Notebook};

const EXTENSION: &[u8] = b".ipynb";

/// Checks whether `path` is named like a notebook.
pub fn has_extension(path: &[u8]) -> bool {
    path[path.len().saturating_sub(EXTENSION.len())..].eq_ignore_ascii_case(EXTENSION)
}

/// Returns the cells of the notebook at `path`, and the name of their language. For any other
/// file, and for a notebook that cannot be parsed, returns `text` and an empty name.
pub fn convert(path: &[u8], text: Text) -> (Text, &'static str) {
    if !has_extension(path) {
        return (text, "");
    }
    let Ok(Some(notebook)) = guard(&text.bytes, || Notebook::parse(&text.bytes)) else {
        return (text, "");
    };
    let language = kernel_language(&notebook);
    let mut script = String::new();
    for cell in notebook.all_cells() {
        write_cell(&mut script, cell, line_comment(language));
    }
    (Text { bytes: script.into(), encoding: ENCODING }, language)
}

/// Returns the first known language that the notebook declares. Python is Jupyter's default.
fn kernel_language(notebook: &Notebook) -> &'static str {
    let declared = notebook.declared_languages();
    if declared.is_empty() {
        return "Python";
    }
    declared.into_iter().find_map(known_language).unwrap_or("Text")
}

/// Looks up a language by a kernel's name for it, which may end with a version, as in `C++17`.
fn known_language(name: &str) -> Option<&'static str> {
    let plain = name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.' || c == '-');
    if matches!(plain, "ipython" | "pyspark") {
        return Some("Python");
    }
    find_language(name).or_else(|| find_language(plain)).map(|language| language.name)
}

fn line_comment(language: &str) -> &'static str {
    match language {
        "C" | "C#" | "C++" | "Dart" | "F#" | "Go" | "Groovy" | "Java" | "JavaScript" | "Kotlin"
        | "Rust" | "Scala" | "Stata" | "Swift" | "TypeScript" | "Zig" => "//",
        "Haskell" | "Lua" | "SQL" => "--",
        "Erlang" | "MATLAB" | "Prolog" => "%",
        "Clojure" | "Common Lisp" | "Racket" | "Scheme" => ";;",
        _ => "#",
    }
}

fn write_cell(script: &mut String, cell: &Cell, comment: &str) {
    let label = match cell.cell_type.as_str() {
        "code" => "",
        "markdown" | "heading" => " [markdown]",
        _ => " [raw]",
    };
    if !script.is_empty() {
        script.push('\n');
    }
    script.extend([comment, " %%", label, "\n"]);
    for line in cell.source.0.lines() {
        if !label.is_empty() {
            script.extend([comment, if line.is_empty() { "" } else { " " }]);
        }
        script.extend([line, "\n"]);
    }
}

#[cfg(test)]
mod tests;
