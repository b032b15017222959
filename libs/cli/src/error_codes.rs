//! The `ax explain` command, which prints the cause of an error and its remedy from `docs/errors.md`.

use ax_terminal::out::{fail, line, visible};
use clap::Args;
use serde::Serialize;
use std::process::ExitCode;

/// Arguments of `ax explain`.
#[derive(Debug, Args)]
pub struct ErrorCodeArgs {
    /// Error code, such as `AX-S004` or `s004`. Without a code, all codes are listed.
    pub code: Option<String>,
    /// Print JSON instead of text.
    #[arg(long)]
    pub json: bool,
}

/// One row of the error catalogue.
#[derive(Debug, Serialize)]
struct Explanation {
    code: &'static str,
    http_status: u16,
    cause: &'static str,
    remedy: String,
    /// The place in the manual, as in the `doc` field of an API error.
    doc: String,
}

/// Explains one code, or lists all codes.
pub fn run(args: &ErrorCodeArgs) -> ExitCode {
    match report(args) {
        Ok(text) => {
            line(text);
            ExitCode::SUCCESS
        }
        Err(message) => fail(message),
    }
}

/// Returns the text that `ax explain` prints for `code`, or `None` if the code is unknown.
pub(crate) fn describe(code: &str) -> Option<String> {
    report(&ErrorCodeArgs { code: Some(code.to_owned()), json: false }).ok()
}

fn report(args: &ErrorCodeArgs) -> Result<String, String> {
    let all = catalogue();
    let Some(wanted) = &args.code else {
        let lines: Vec<_> = all.iter().map(|row| format!("{}  {}", row.code, row.cause)).collect();
        return if args.json { to_json(&all) } else { Ok(lines.join("\n")) };
    };
    let row = find(&all, wanted)?;
    if args.json {
        return to_json(row);
    }
    let Explanation { code, http_status, cause, remedy, .. } = row;
    Ok(format!("{code} (HTTP {http_status})\n\nCause: {cause}\n\nRemedy: {remedy}"))
}

fn to_json(value: &impl Serialize) -> Result<String, String> {
    serde_json::to_string(value).map_err(|error| error.to_string())
}

fn find<'a>(all: &'a [Explanation], wanted: &str) -> Result<&'a Explanation, String> {
    // A code that was copied from an error message may include the colon.
    let upper = wanted.trim().trim_end_matches(':').to_ascii_uppercase();
    let code = format!("AX-{}", upper.strip_prefix("AX-").unwrap_or(&upper));
    all.iter().find(|row| row.code == code).ok_or_else(|| {
        format!(
            "unknown error code `{}`\nRun `ax explain` to list the codes. A newer server may use \
             codes that this version lacks; see /docs/errors.md on that server.\nTo explain a \
             search, run `ax query explain QUERY`.",
            visible(wanted)
        )
    })
}

fn catalogue() -> Vec<Explanation> {
    ax_manual::page("errors.md").unwrap_or_default().lines().filter_map(parse_row).collect()
}

/// Parses `| code | HTTP status | meaning | what to do <a id="…"></a> |`.
fn parse_row(row: &'static str) -> Option<Explanation> {
    let cells: Vec<&str> = row.split('|').map(str::trim).collect();
    let ["", code, status, cause, remedy, ""] = cells[..] else { return None };
    let code = code.trim_matches('`');
    let remedy = remedy.split_once("<a id=").map_or(remedy, |(text, _)| text.trim_end());
    Some(Explanation {
        code,
        http_status: status.parse().ok()?,
        cause,
        remedy: spell_out_links(remedy),
        doc: format!("docs/errors.md#{}", code.to_lowercase()),
    })
}

/// Replaces each Markdown link with its text, followed by the command that prints its target.
fn spell_out_links(markdown: &str) -> String {
    let link = markdown
        .split_once("](")
        .and_then(|(start, end)| Some((start.rsplit_once('[')?, end.split_once(')')?)));
    let Some(((before, text), (target, after))) = link else { return markdown.to_owned() };
    let after = spell_out_links(after);
    if target.starts_with('#') {
        format!("{before}{text}{after}")
    } else if target.contains("://") {
        format!("{before}{text} ({target}){after}")
    } else {
        format!("{before}{text} (`ax docs {target}`){after}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_model::Code;

    fn explain(code: Option<&str>, json: bool) -> Result<String, String> {
        report(&ErrorCodeArgs { code: code.map(str::to_owned), json })
    }

    #[test]
    fn every_code_has_a_cause_and_a_plain_remedy() {
        let all = catalogue();
        assert_eq!(all.len(), Code::ALL.len());
        for code in Code::ALL {
            let row = find(&all, code.as_str()).unwrap();
            assert_eq!(row.http_status, code.http_status());
            assert!(!row.cause.is_empty() && !row.remedy.is_empty(), "{row:?}");
            assert!(!row.remedy.contains("<a ") && !row.remedy.contains("]("), "{row:?}");
        }
    }

    #[test]
    fn case_and_prefix_are_optional() {
        let expected = explain(Some("AX-S004"), false).unwrap();
        for code in ["ax-s004", "S004", "s004", "AX-S004:"] {
            assert_eq!(explain(Some(code), false).unwrap(), expected);
        }
    }

    #[test]
    fn unknown_code_points_to_the_list() {
        let message = explain(Some("s999"), false).unwrap_err();
        assert!(message.contains("`s999`") && message.contains("`ax explain`"), "{message}");
        assert_eq!(explain(None, false).unwrap().lines().count(), Code::ALL.len());
    }

    #[test]
    fn json_has_one_object_for_each_code() {
        let parse = |code| -> serde_json::Value {
            serde_json::from_str(&explain(code, true).unwrap()).unwrap()
        };
        assert_eq!(parse(Some("s004"))["doc"], "docs/errors.md#ax-s004");
        assert_eq!(parse(None).as_array().unwrap().len(), Code::ALL.len());
    }

    #[test]
    fn links_become_commands() {
        assert_eq!(
            spell_out_links("Use `[a-z]`, see [the API](reference/api.md#errors) or [this](#a)."),
            "Use `[a-z]`, see the API (`ax docs reference/api.md#errors`) or this."
        );
    }
}
