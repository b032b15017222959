use super::{
    response::{Problem, api_content, page_content, tool_content},
    subject::Subject,
};
use serde_json::json;

fn subject() -> Subject {
    let mut subject = Subject::default();
    (subject.repo, subject.path) = ("acme/shop".to_owned(), "src/{name}.py".to_owned());
    subject
}

fn is_failure(outcome: Result<String, Problem>) -> bool {
    matches!(outcome, Err(Problem::Failed(_)))
}

#[test]
fn values_of_placeholders_are_not_expanded_again() {
    assert_eq!(subject().fill("{directory}, {file}."), "src, {name}.py.");
    assert_eq!(subject().fill("{scope}"), r"repo:/^acme/shop$/ file:/^src/\{name\}\.py$/");
}

#[test]
fn content_ignores_other_files_and_branch_heads() {
    let content = |other: &str, line: u64| {
        let own =
            json!({"repo": "acme/shop", "path": "src/{name}.py", "commit": other, "line": line});
        let body = json!({"files": [{"path": other}, own], "summary": {"request_id": other}});
        api_content(&body.to_string(), &subject()).unwrap()
    };
    assert_eq!(content("a", 1), content("b", 1));
    assert_ne!(content("a", 1), content("a", 2));
}

#[test]
fn every_kind_of_incomplete_response_is_a_failure() {
    for text in [
        r#"{"summary": {"coverage": {"gaps": [{"code": "AX-S001"}]}}}"#,
        r#"{"coverage": {"gaps": [{"code": "AX-A026"}]}, "summary": ""}"#,
        r#"{"summary": {"partial": true}}"#,
        "event: file\ndata: {\"path\": \"a\"}\n\n",
        "event: error\ndata: {\"code\": \"AX-A026\"}\n\n",
        "<html>",
    ] {
        assert!(is_failure(api_content(text, &subject())), "{text}");
    }
    assert!(is_failure(page_content("<p><b>Results are incomplete:</b> shard 1</p>".to_owned())));
    for (text, is_error) in
        [("0 lines\nnote: Results may be incomplete: a", false), ("AX-A026: unavailable", true)]
    {
        let reply = json!({"result": {"content": [{"text": text}], "isError": is_error}});
        assert!(is_failure(tool_content(&reply)), "{text}");
    }
}
