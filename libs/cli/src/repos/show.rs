//! The `ax repos show` command, which prints a repository's details and its skipped files.

use super::list::{facts, state};
use ax_api::{
    endpoints::{GET_REPOSITORY, LIST_SKIPPED},
    repos::{KnownRepository, SkippedFileBody},
};
use ax_client::{ApiError, Client};
use ax_common::{format_bytes, plural};
use ax_terminal::{
    out::{line, visible},
    table::{Align, lines},
};

/// Fetches and prints a repository and its skipped files.
pub async fn run(api: &Client, name: &str, as_json: bool) -> Result<(), ApiError> {
    let mut repo = api.call(GET_REPOSITORY, [name]).send().await?;
    let (mut skipped, mut skipped_json) = (Vec::<SkippedFileBody>::new(), Vec::new());
    loop {
        let after = skipped.last().map_or("", |last| &last.path);
        let page = match api.call(LIST_SKIPPED, [name]).query("after", after).send().await {
            // The repository is registered, but nothing has been indexed yet.
            Err(error) if error.is(ax_model::Code::UnknownRepository) => break,
            page => page?,
        };
        skipped_json.extend_from_slice(page.json_items("skipped"));
        skipped.extend(page.body.skipped);
        if !page.body.more {
            break;
        }
    }
    if as_json {
        repo.json["skipped"] = skipped_json.into();
        line(repo.json);
        return Ok(());
    }
    print_facts(&repo);
    excluded_lines(&repo).iter().for_each(line);
    let (crashed, skipped): (Vec<_>, Vec<_>) =
        skipped.into_iter().partition(|file| file.reason == "parser-crash");
    print_skipped(&skipped);
    if !crashed.is_empty() {
        line("\nFiles that crashed a parser (they are searchable as plain text):\n");
        crashed.iter().for_each(|file| line(visible(&file.path)));
    }
    Ok(())
}

fn print_facts(repo: &KnownRepository) {
    let branches = repo.branches.iter();
    let branches = branches.map(|branch| {
        let commit: String = branch.commit.chars().take(12).collect();
        format!("{} {commit}", branch.name).trim_end().to_owned()
    });

    let facts = [
        ("repository", repo.name.clone()),
        ("source", repo.source.clone()),
        ("state", state(repo)),
        ("branches", branches.collect::<Vec<_>>().join(", ")),
        ("not indexed", repo.branches_left_out.join(", ")),
        ("include", repo.include_paths.join(", ")),
        ("exclude", repo.exclude_paths.join(", ")),
        ("history", repo.history.as_ref().map(ToString::to_string).unwrap_or_default()),
        ("files", repo.num_files.to_string()),
        ("text", format_bytes(repo.num_bytes)),
        ("skipped", repo.num_skipped.to_string()),
        ("attributes", facts(repo)),
    ];
    for (name, value) in facts.iter().filter(|(_, value)| !value.is_empty()) {
        line(format!("{name:<12} {}", visible(value)));
    }
    for warning in &repo.warnings {
        line(format!("{:<12} {}", "warning", visible(warning)));
    }
}

/// Formats the listed paths that were left out, and then the counts of the others.
fn excluded_lines(repo: &KnownRepository) -> Vec<String> {
    let mut output = Vec::new();
    if !repo.excluded.is_empty() {
        output.push("\nPaths that are left out of the index:\n".to_owned());
        let header = [("path", Align::Left), ("reason", Align::Left)];
        let rows: Vec<_> =
            repo.excluded.iter().map(|it| vec![it.path.clone(), it.reason.clone()]).collect();
        output.extend(lines(&header, &rows));
    }
    if !repo.more_excluded.is_empty() {
        let counts = repo.more_excluded.iter();
        let total: u64 = counts.clone().map(|count| count.num_paths).sum();
        let noun = if repo.excluded.is_empty() { "path" } else { "more path" };
        output.push(format!("\n{} left out of the index:\n", plural(total, noun)));
        let header = [("paths", Align::Right), ("reason", Align::Left)];
        let rows: Vec<_> =
            counts.map(|count| vec![count.num_paths.to_string(), count.reason.clone()]).collect();
        output.extend(lines(&header, &rows));
    }
    output
}

fn print_skipped(skipped: &[SkippedFileBody]) {
    if skipped.is_empty() {
        return;
    }
    line("\nFiles whose content is not indexed (their paths are still searchable):\n");
    let header = [("reason", Align::Left), ("size", Align::Right), ("path", Align::Left)];
    let row = |file: &SkippedFileBody| {
        vec![file.reason.clone(), format_bytes(file.num_bytes), file.path.clone()]
    };
    let rows: Vec<_> = skipped.iter().map(row).collect();
    lines(&header, &rows).iter().for_each(line);
    if skipped.iter().any(|file| file.reason == "submodule") {
        line(
            "\nTo index the submodules of a local repository, run `git submodule update --init \
             --recursive`.",
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_beyond_the_list_are_counted_by_reason() {
        let json = serde_json::json!({
            "excluded": [{"path": "a.log", "reason": ".ignore: *.log"}],
            "more_excluded": [
                {"reason": "matches no include glob", "num_paths": 30},
                {"reason": ".ignore: *.log", "num_paths": 2},
            ],
        });
        let shown = excluded_lines(&serde_json::from_value(json).unwrap());
        let expected = [
            "a.log  .ignore: *.log",
            "\n32 more paths left out of the index:\n",
            "paths  reason",
            "   30  matches no include glob",
            "    2  .ignore: *.log",
        ];
        assert_eq!(shown[2..], expected);
        assert!(excluded_lines(&KnownRepository::default()).is_empty());
    }
}
