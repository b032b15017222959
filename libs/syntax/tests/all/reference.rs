//! Generates `docs/reference/languages.md` from the table of languages.

use std::{fs, path::Path};

use ax_syntax::{Language, NameResolution, languages};

const INTRODUCTION: &str = "# Languages

<!-- Generated from libs/syntax/src/language_table.rs by `make reference`. Do not edit. -->

Text search works in every language, and `lang:` accepts the names, aliases and file extensions of GitHub's Linguist.
The languages below also have symbols, which come from a tree-sitter grammar or from a built-in scanner. Languages with
[structural search](../guides/structural-search.md) also have syntax highlighting.

[Navigation](../guides/navigation.md) resolves names at one of four levels, unless you [upload a SCIP index](../guides/scip.md):

- **Types and imports:** it follows scopes, types, inheritance and imports across files.
- **Declared types:** it follows scopes, and the type that a variable declares or constructs.
- **Scopes:** it resolves parameters, most local variables and names in the same file.
- **Name matches:** it lists the definitions that have the same name.

| language | symbols from | structural search | name resolution |
|---|---|---|---|
";

#[test]
fn language_reference_is_current() {
    let rows = languages().iter().filter(|language| language.has_definitions()).map(table_row);
    let expected = INTRODUCTION.to_owned() + &rows.collect::<String>();
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/languages.md");
    if fs::read_to_string(&path).is_ok_and(|page| page == expected) {
        return;
    }
    let may_update = std::env::var_os("AX_UPDATE_DOCS").is_some_and(|value| value == "1");
    assert!(may_update, "docs/reference/languages.md is out of date; run `make reference`");
    fs::write(&path, expected).unwrap();
}

fn table_row(language: &Language) -> String {
    use NameResolution::*;
    let symbols = if language.has_scanner() { "scanner" } else { "grammar" };
    let structural = if language.has_grammar() { "yes" } else { "no" };
    let resolution = match language.name_resolution {
        ByName => "name matches",
        Scopes => "scopes",
        DeclaredTypes(_) => "declared types",
        C | Cpp | Go | Java | Python | Rust | Script => "types and imports",
    };
    format!("| {} | {symbols} | {structural} | {resolution} |\n", language.name)
}
