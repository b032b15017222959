//! The syntax of history searches.

use ax_common::{dates::parse_start, time};
use ax_query::{Limits, parse};

#[test]
fn history_queries_print_in_a_form_that_parses_to_the_same_query() {
    for (typed, printed) in [
        ("type:diff x", "x type:diff"),
        (
            "author:renovate[bot] -msg:^wip T:Commit",
            r#"author:"renovate[bot]" -message:/^wip/ type:commit"#,
        ),
        (
            r#"since:"2 weeks ago" until:2026 type:"diff""#,
            r#"after:"2 weeks ago" before:"2026" type:diff"#,
        ),
        (
            "x select:repo select:commit.diff.added",
            "x type:diff select:commit.diff.added select:repo",
        ),
        ("type:diff message: x", r#""message:" x type:diff"#),
        (r#""a type:diff b" message:/x/"#, r#""a type:diff b" "message:/x/""#),
    ] {
        let query = parse(typed, &Limits::default()).unwrap();
        assert_eq!(query.to_string(), printed);
        assert_eq!(parse(printed, &Limits::default()).unwrap(), query);
    }
}

#[test]
fn errors_point_at_the_term_that_history_does_not_support() {
    for (typed, marked) in [
        ("sym:x type:diff", "sym:x"),
        ("type:commit x sort:path", "sort:path"),
        ("after:soon type:diff", "soon"),
        ("type:commit x select:commit.diff.added", "select:commit.diff.added"),
    ] {
        assert_eq!(&typed[parse(typed, &Limits::default()).unwrap_err().span], marked);
    }
}

#[test]
fn a_day_stands_for_its_start() {
    let now_ms = time::parse("2026-03-05T10:00:00Z").unwrap(); // a Thursday
    for (text, start) in [
        ("2025", "2025-01-01T00"),
        ("2025-06", "2025-06-01T00"),
        ("June 25, 2017", "2017-06-25T00"),
        ("1 jan 2020", "2020-01-01T00"),
        ("yesterday", "2026-03-04T00"),
        ("last thursday", "2026-02-26T00"),
        ("last month", "2026-02-05T00"),
        ("3.hours.ago", "2026-03-05T07"),
        ("2026-01-01T05:00:00+02:00", "2026-01-01T03"),
    ] {
        assert_eq!(
            parse_start(text, now_ms),
            time::parse(&format!("{start}:00:00Z")).ok(),
            "{text}"
        );
    }
    assert_eq!(["2026-02-30", "26", "01/02/2026"].map(|text| parse_start(text, now_ms)), [None; 3]);
}
