//! `ax repos apply`: makes the server keep what a file declares.

use super::absolute_source;
use crate::wait::wait_until_gone;
use ax_api::{
    endpoints::{ADD_REPOSITORY, REMOVE_REPOSITORY},
    repos::RegisterBody,
};
use ax_client::{ApiError, Client};
use ax_model::{Code, decode_saved_text};
use ax_terminal::out::{line, visible};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::{collections::BTreeSet, path::Path};

/// What a file declares.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Declared {
    repositories: Vec<DeclaredRepository>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct DeclaredRepository {
    /// Path or URL.
    source: String,
    /// Made from the source when it is not given.
    name: Option<String>,
    /// Globs; all branches when there is none.
    #[serde(default)]
    branches: Vec<String>,
    archived: Option<bool>,
    fork: Option<bool>,
    public: Option<bool>,
    rank: Option<u32>,
}

/// What was done, by the names of the repositories.
#[derive(Debug, Default, Serialize)]
struct Done {
    added: Vec<String>,
    kept: Vec<String>,
    removed: Vec<String>,
    failed: Vec<String>,
}

/// Registers what the file declares, and removes what was declared before and is no longer. What people added stays.
pub async fn run(api: &Client, file: &Path, as_json: bool) -> Result<(), ApiError> {
    let declared = read(file).map_err(|reason| {
        ApiError::GivenUp(format!("{}: {reason}", visible(&file.display().to_string())))
    })?;
    let known = super::list::all(api).await?;
    let of_before = known.iter().filter(|repo| repo.declared && repo.state != "removing");
    let before: BTreeSet<String> = of_before.map(|repo| repo.name.clone()).collect();
    let mut done = Done::default();
    for repository in declared.repositories {
        let source = repository.source.clone();
        match register(api, repository, &before).await {
            Ok(name) if known.iter().any(|repo| repo.name == name) => done.kept.push(name),
            Ok(name) => done.added.push(name),
            Err(error) => {
                eprintln!("ax: {}: {error}", visible(&ax_model::without_secrets(&source)));
                done.failed.push(ax_model::without_secrets(&source));
            }
        }
    }
    // The name of what failed may not be known, and it would be removed for a fault that passes.
    if done.failed.is_empty() {
        let declared: BTreeSet<&String> = done.added.iter().chain(&done.kept).collect();
        for name in before.iter().filter(|name| !declared.contains(name)) {
            api.call(REMOVE_REPOSITORY, [name]).send().await?;
            done.removed.push(name.clone());
        }
    }
    print(&done, as_json);
    match done.failed.len() {
        0 => Ok(()),
        failed => Err(ApiError::GivenUp(format!(
            "{failed} of the declared repositories cannot be registered; nothing was removed"
        ))),
    }
}

fn read(file: &Path) -> Result<Declared, String> {
    let bytes = std::fs::read(file).map_err(|error| error.to_string())?;
    let text = decode_saved_text(bytes).map_err(|error| error.to_string())?;
    let table: toml::Table = text.parse().map_err(|error| spelt(&error))?;
    if table.is_empty() {
        // A file that broke off must not take everything out.
        return Err("it declares nothing; to take all out, write `repositories = []`".to_owned());
    }
    toml::from_str(&text).map_err(|error| spelt(&error))
}

fn spelt(error: &toml::de::Error) -> String {
    error.to_string().trim_end().to_owned()
}

/// Registers a repository, and returns its name. One that was declared with another source before makes room for it.
async fn register(
    api: &Client,
    repository: DeclaredRepository,
    before: &BTreeSet<String>,
) -> Result<String, ApiError> {
    let DeclaredRepository { source, name, branches, archived, fork, public, rank } = repository;
    let body = RegisterBody {
        source: absolute_source(&source),
        name: name.clone(),
        branches,
        declared: true,
        allow_removals: false,
        archived,
        fork,
        public,
        rank,
    };
    let answer = api.call(ADD_REPOSITORY, []).send_body(&body).await;
    let is_taken = answer.as_ref().is_err_and(|error| error.is(Code::RepositoryExists));
    match name.filter(|name| is_taken && before.contains(name)) {
        None => answer.map(|repo| repo.name.clone()),
        Some(name) => {
            api.call(REMOVE_REPOSITORY, [&name]).send().await?;
            wait_until_gone(api, &name).await?;
            api.call(ADD_REPOSITORY, []).send_body(&body).await.map(|repo| repo.name.clone())
        }
    }
}

fn print(done: &Done, as_json: bool) {
    if as_json {
        return line(json!(done));
    }
    for (what, names) in [("adding", &done.added), ("removing", &done.removed)] {
        names.iter().for_each(|name| line(format!("{what} {}", visible(name))));
    }
    let (kept, all) = (done.kept.len(), done.kept.len() + done.added.len());
    line(format!("{all} declared, {kept} of them were there; `ax repos` shows how imports go"));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_declaration_is_read_as_editors_save_it() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let text =
            "\u{feff}[[repositories]]\r\nsource = \"https://h/a\"\r\nbranches = [\"main\"]\r\n";
        std::fs::write(file.path(), text).unwrap();
        let declared = read(file.path()).unwrap();
        assert_eq!(declared.repositories[0].branches, ["main"]);
        std::fs::write(file.path(), "[[repositories]]\nsorce = \"x\"\n").unwrap();
        assert!(read(file.path()).unwrap_err().contains("sorce"));
        assert!(read(Path::new("/nowhere")).is_err());
        std::fs::write(file.path(), "# all\n").unwrap();
        assert!(read(file.path()).unwrap_err().contains("declares nothing"));
        std::fs::write(file.path(), "repositories = []\n").unwrap();
        assert!(read(file.path()).unwrap().repositories.is_empty(), "takes all of them out");
    }
}
