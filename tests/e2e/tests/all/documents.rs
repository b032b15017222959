//! The comparison of documents, on which the consistency checks rely.

use ax_e2e::documents::{Documents, Key};

fn one(path: &str, blob: &str) -> Documents {
    let mut documents = Documents::default();
    let key = Key { repo: "r".into(), path: path.into() };
    documents.add(key, blob.into(), ["main".into()]).unwrap();
    documents
}

#[test]
fn duplicate_version_is_rejected() {
    let mut documents = one("a", "1");
    let key = Key { repo: "r".into(), path: "a".into() };
    assert!(documents.add(key, "1".into(), ["main".into()]).is_err());
    assert!(documents.merge(one("a", "2")).is_err());
    assert!(documents.merge(one("b", "2")).is_ok());
}

#[test]
fn differences_are_named() {
    assert!(one("a", "1").expect("x", &one("a", "1")).is_ok());
    let error = one("a", "1").expect("x", &one("a", "2")).unwrap_err().to_string();
    assert!(error.contains("r:a should be"), "{error}");
    assert!(one("a", "1").expect("x", &Documents::default()).is_err());
    assert!(Documents::default().expect("x", &one("a", "1")).is_err());
}
