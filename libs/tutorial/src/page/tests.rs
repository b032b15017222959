use super::*;

const HEADER: &str = "# Title\n<!-- tutorial\nminutes: 5\ncheck: quick\nrequires: curl git\n-->\n";

fn parse_body(body: &str) -> Result<Tutorial, ParseError> {
    parse("name", &format!("{HEADER}{body}"))
}

fn run(text: &str, expected: &[&str], rules: Rules) -> Action {
    let expected = expected.iter().map(|line| (*line).to_owned()).collect();
    Action::Run(Command { text: text.to_owned(), expected, rules })
}

#[test]
fn page_is_split_into_steps() {
    let page = parse_body("Do:\n```console\n$ a \\\n  b\none\n\ntwo\n$ c\n```\nEnd.\n").unwrap();
    assert_eq!(page.title, "Title");
    assert_eq!(page.metadata.requires, ["curl", "git"]);
    assert_eq!((page.steps[0].prose.as_str(), page.steps[0].line), ("# Title\nDo:", 9));
    assert_eq!(page.steps[0].action, run("a \\\n  b", &["one", "two"], Rules::default()));
    assert_eq!(page.steps[1].action, run("c", &[], Rules::default()));
    assert_eq!(page.epilogue, "End.");
}

#[test]
fn byte_order_mark_and_crlf_are_accepted() {
    let text = format!("\u{feff}{HEADER}```console\n$ a\nb\n```\n").replace('\n', "\r\n");
    let page = parse("name", &text).unwrap();
    assert_eq!(page.title, "Title");
    assert_eq!(page.steps[0].action, run("a", &["b"], Rules::default()));
}

#[test]
fn step_comment_applies_to_one_block() {
    let body = "<!-- step: retry status=1 -->\n\n```console\n$ a\n```\n```console\n$ b\n```\n";
    let page = parse_body(body).unwrap();
    let rules = Rules { retry: true, status: 1, ..Rules::default() };
    assert_eq!(page.steps[0].action, run("a", &[], rules));
    assert_eq!(page.steps[1].action, run("b", &[], Rules::default()));
}

#[test]
fn file_block_in_a_list_keeps_only_its_own_indentation() {
    let page = parse_body("  <!-- file: a/b.py -->\n  ```python\n  if x:\n\n      y\n  ```\n");
    let file = Action::Write { path: "a/b.py".to_owned(), text: "if x:\n\n    y\n".to_owned() };
    assert_eq!(page.unwrap().steps[0].action, file);
}

#[test]
fn other_blocks_are_not_run() {
    let page = parse_body("```sh\n$ a\n```\n```console\n$ b\n```\n").unwrap();
    assert_eq!(page.steps.len(), 1);
    assert!(page.steps[0].prose.ends_with("    $ a"));
}

#[test]
fn mistakes_are_reported_with_their_line() {
    for (body, error) in [
        ("Only text.\n", "1: the page has no `console` block"),
        ("```console\n$ a\n", "7: the closing ``` is missing"),
        ("```console\na\n```\n", "7: a `console` block must start with `$ `"),
        ("<!-- step: retyr -->\n", "7: unknown rule `retyr`"),
        ("<!-- step: status=x -->\n", "7: invalid value in `status=x`"),
        ("<!-- file: a -->\nText.\n", "8: expected a code block"),
        ("<!-- tutorial\ncheck: never\n-->\n", "7: unknown setting `check: never`"),
        ("<!-- tutorial\nminutes: 5\n-->\n", "7: the `tutorial` comment must set"),
    ] {
        let message = parse_body(body).unwrap_err().to_string();
        assert!(message.starts_with(error), "{body:?}: {message}");
    }
}
