//! Parses the `ax serve --repo` arguments and names the repositories.

use crate::roles::admin::name_from_source;
use ax_cli::repos::{absolute_source, registered_source};
use ax_http_api::admin::NewRepository;
use ax_model::{Code, CodedError, PartialFacts, RepoName, without_secrets};
use std::{collections::BTreeMap, path::Path};

/// A `--repo` argument: `PATH`, `URL`, `NAME=PATH` or `NAME=URL`.
struct RepoArgument {
    name: Option<RepoName>,
    /// A URL or an absolute path.
    source: String,
    /// Number of trailing path components that form the name.
    depth: usize,
}

/// Parses the `--repo` values and gives each repository a unique name. A source that is already in
/// `registered` (a map from name to source) keeps its name. If two directories have the same name,
/// parent directories are prepended until the names differ.
pub fn name_repositories(
    asked: &[String],
    registered: &BTreeMap<String, String>,
) -> Result<Vec<NewRepository>, CodedError> {
    let mut all =
        asked.iter().map(|text| read(text)).collect::<Result<Vec<RepoArgument>, CodedError>>()?;
    for one in &mut all {
        let name = one.name.as_ref().map(RepoName::as_str);
        one.source = registered_source(one.source.clone(), name, registered);
    }
    for one in all.iter_mut().filter(|one| one.name.is_none()) {
        let known = registered.iter().find(|(_, source)| is_same_source(source, &one.source));
        one.name = known.and_then(|(name, _)| RepoName::new(name.as_str()).ok());
    }
    disambiguate(&mut all, registered)?;
    all.into_iter()
        .map(|one| {
            let name = one.repo_name()?;
            let (branches, facts) = (Vec::new(), PartialFacts::default());
            Ok(NewRepository {
                history: None,
                allow_removals: false,
                source: one.source,
                name: Some(name),
                branches,
                facts,
                declared: false,
                paths: Default::default(),
                within: Vec::new(),
            })
        })
        .collect()
}

/// Prepends a parent directory to each name that two sources share, until all names are unique.
fn disambiguate(
    all: &mut [RepoArgument],
    registered: &BTreeMap<String, String>,
) -> Result<(), CodedError> {
    loop {
        let names =
            all.iter().map(RepoArgument::repo_name).collect::<Result<Vec<_>, CodedError>>()?;
        let clashes = |i: usize| {
            let other = |j: &usize| names[*j] == names[i] && all[*j].source != all[i].source;
            let taken = registered.get(names[i].as_str());
            (0..all.len()).any(|j| other(&j))
                || taken.is_some_and(|at| !is_same_source(at, &all[i].source))
        };
        let longer: Vec<usize> =
            (0..all.len()).filter(|i| all[*i].can_lengthen() && clashes(*i)).collect();
        if longer.is_empty() {
            return Ok(()); // registration rejects any remaining conflicts
        }
        longer.into_iter().for_each(|i| all[i].depth += 1);
    }
}

impl RepoArgument {
    fn repo_name(&self) -> Result<RepoName, CodedError> {
        match &self.name {
            Some(name) => Ok(name.clone()),
            None if self.depth == 1 => name_from_source(&self.source),
            None => {
                let folders: Vec<&str> = self.folders().collect();
                let name = folders[folders.len().saturating_sub(self.depth)..].join("/");
                RepoName::new(name).map_err(|error| bad(&self.source, &error.to_string()))
            }
        }
    }

    fn folders(&self) -> impl Iterator<Item = &str> {
        self.source.split('/').filter(|part| !part.is_empty())
    }

    fn can_lengthen(&self) -> bool {
        self.name.is_none() && self.source.starts_with('/') && self.depth < self.folders().count()
    }
}

/// Parses one value. The text before the first `=` is the name, unless the whole value is an
/// existing path or a URL.
fn read(text: &str) -> Result<RepoArgument, CodedError> {
    let (name, source) = match text.split_once('=') {
        Some((name, source)) if !name.contains(':') && !Path::new(text).exists() => {
            (Some(RepoName::new(name).map_err(|error| bad(text, &error.to_string()))?), source)
        }
        _ => (None, text),
    };
    Ok(RepoArgument { name, source: absolute_source(source), depth: 1 })
}

fn is_same_source(a: &str, b: &str) -> bool {
    without_secrets(a) == without_secrets(b)
}

fn bad(text: &str, why: &str) -> CodedError {
    CodedError::new(Code::BadRequest, format!("--repo {}: {why}", without_secrets(text)))
        .in_field("--repo")
        .hint("expected a path, a URL, or NAME=PATH")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(asked: &[&str], registered: &[(&str, &str)], names: &[&str]) {
        let asked: Vec<String> = asked.iter().map(|text| (*text).to_owned()).collect();
        let registered =
            registered.iter().map(|(n, s)| ((*n).to_owned(), (*s).to_owned())).collect();
        let got = name_repositories(&asked, &registered).unwrap();
        let got: Vec<&str> =
            got.iter().filter_map(|new| new.name.as_ref()).map(RepoName::as_str).collect();
        assert_eq!(got, names, "{asked:?}");
    }

    #[test]
    fn directories_with_the_same_name_are_disambiguated() {
        check(&["/x/api", "/x/web"], &[], &["api", "web"]);
        check(&["/x/a1/api", "/x/a2/api"], &[], &["a1/api", "a2/api"]);
        check(&["/x/a/api", "/y/a/api", "/z/api"], &[], &["x/a/api", "y/a/api", "z/api"]);
        check(&["/api", "/x/api"], &[], &["api", "x/api"]);
        check(&["/x/api", "/x/api"], &[], &["api", "api"]);
    }

    #[test]
    fn registered_source_keeps_its_name() {
        check(&["/x/a1/api", "/x/a2/api"], &[("api", "/x/a1/api")], &["api", "a2/api"]);
        check(&["/x/a2/api"], &[("api", "/x/a1/api")], &["a2/api"]);
        let old = [("mine", "https://u:old@h/a")];
        check(&["https://u:new@h/a"], &old, &["mine"]);
    }

    #[test]
    fn names_can_be_given() {
        check(&["mine=/x/api", "/y/api"], &[], &["mine", "api"]);
        check(&["api=/x", "/y/api"], &[], &["api", "y/api"]);
        check(&["https://h/a?b=c"], &[], &["h/a?b=c"]);
        check(&["n=https://h/a"], &[], &["n"]);
        check(&["/"], &[], &["root"]);
        for bad in ["../x=/y", "=/y"] {
            let fault = name_repositories(&[bad.to_owned()], &BTreeMap::new()).unwrap_err();
            assert_eq!(fault.code, Code::BadRequest);
        }
    }
}
