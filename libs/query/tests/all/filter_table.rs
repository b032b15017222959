//! The table of filters, and the lists that the manual generates from it.

use ax_query::{Filter, FilterRow, Limits, SearchMode, interpret};
use std::{fs, path::Path};

#[test]
fn no_two_filters_share_a_name() {
    for filter in Filter::ALL {
        for name in filter.row().names {
            assert_eq!(Filter::find(name), Some(*filter), "{name}");
        }
    }
}

#[test]
fn every_misspelt_filter_is_corrected() {
    for filter in Filter::ALL {
        let name = filter.name();
        let text = filter.row().example.replace(&format!("{name}:"), &format!("{name}q:"));
        let hint = interpret(&text, &Limits::default()).expect_err(&text).hint;
        assert!(hint.starts_with(&format!("did you mean {name}: ?")), "{text}: {hint}");
    }
}

#[test]
fn history_search_accepts_exactly_the_filters_that_support_it() {
    for filter in Filter::ALL.iter().filter(|filter| !filter.row().example.contains("type:")) {
        let text = format!("type:diff x {}", filter.row().example);
        let is_accepted = interpret(&text, &Limits::default()).is_ok();
        assert_eq!(is_accepted, filter.supports(SearchMode::History), "{text}");
    }
}

#[test]
fn query_reference_is_current() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/query.md");
    let page = fs::read_to_string(&path).unwrap();
    let mut filters =
        "| filter | purpose | value | example | modes |\n|---|---|---|---|---|\n".to_owned();
    let mut settings = "| setting | purpose | value | example |\n|---|---|---|---|\n".to_owned();
    for filter in Filter::ALL {
        let FilterRow { names, help, values, example, .. } = filter.row();
        let row = format!("| `{}:` | {help} | {values} | `{example}` |", names.join(":` `"));
        match filter {
            Filter::Setting(_) => settings += &format!("{row}\n"),
            _ => filters += &format!("{row} {} |\n", modes(*filter)),
        }
    }
    let expected =
        replace_table(&replace_table(&page, "| filter |", &filters), "| setting |", &settings);
    if page != expected {
        let may_update = std::env::var_os("AX_UPDATE_DOCS").is_some_and(|value| value == "1");
        assert!(may_update, "docs/reference/query.md is out of date; run `make reference`");
        fs::write(&path, expected).unwrap();
    }
}

fn modes(filter: Filter) -> String {
    let all = [SearchMode::Index, SearchMode::Revision, SearchMode::History, SearchMode::Symbols];
    let supported = all.iter().filter(|mode| filter.supports(**mode));
    let names: Vec<_> = supported.map(|mode| format!("{mode:?}").to_lowercase()).collect();
    if names.len() == all.len() { "all".to_owned() } else { names.join(", ") }
}

fn replace_table(page: &str, first_cell: &str, table: &str) -> String {
    let (before, rest) = page.split_once(&format!("\n{first_cell}")).unwrap();
    format!("{before}\n{table}\n{}", rest.split_once("\n\n").unwrap().1)
}
