//! The `ax repos apply` command, which syncs the registered repositories with a TOML file.

use super::{absolute_source, registered_source};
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
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

/// The contents of a declaration file.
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
    /// Defaults to a name derived from the source.
    name: Option<String>,
    /// Branch globs. An empty list selects all branches.
    #[serde(default)]
    branches: Vec<String>,
    include_paths: Option<Vec<String>>,
    exclude_paths: Option<Vec<String>>,
    use_ignore_files: Option<bool>,
    #[serde(default, deserialize_with = "ax_proto::text_or_number")]
    history: String,
    archived: Option<bool>,
    fork: Option<bool>,
    public: Option<bool>,
    rank: Option<u32>,
}

/// Repository names, grouped by outcome.
#[derive(Debug, Default, Serialize)]
struct Done {
    added: Vec<String>,
    kept: Vec<String>,
    removed: Vec<String>,
    failed: Vec<String>,
}

/// Registers the declared repositories and removes those that are no longer declared. Manually
/// added repositories are not removed.
pub async fn run(api: &Client, file: &Path, as_json: bool) -> Result<(), ApiError> {
    let declared = read(file).map_err(|reason| {
        ApiError::Aborted(format!("{}: {reason}", visible(&file.display().to_string())))
    })?;
    let known = super::list::all(api).await?;
    let of_before = known.iter().filter(|repo| repo.declared && repo.state != "removing");
    let before: BTreeSet<String> = of_before.map(|repo| repo.name.clone()).collect();
    let sources: BTreeMap<String, String> =
        known.iter().map(|repo| (repo.name.clone(), repo.source.clone())).collect();
    let mut done = Done::default();
    for repository in declared.repositories {
        let source = repository.source.clone();
        match register(api, repository, &before, &sources).await {
            Ok(name) if known.iter().any(|repo| repo.name == name) => done.kept.push(name),
            Ok(name) => done.added.push(name),
            Err(error) => {
                eprintln!("ax: {}: {error}", visible(&ax_model::without_secrets(&source)));
                done.failed.push(ax_model::without_secrets(&source));
            }
        }
    }
    // Remove nothing after a failure. The failed repository's name may be unknown, so a transient
    // error could otherwise cause its removal.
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
        failed => Err(ApiError::Aborted(format!(
            "failed to register {failed} of the declared repositories; nothing was removed"
        ))),
    }
}

fn read(file: &Path) -> Result<Declared, String> {
    let bytes = std::fs::read(file).map_err(|error| error.to_string())?;
    let text = decode_saved_text(bytes).map_err(|error| error.to_string())?;
    let table: toml::Table = text.parse().map_err(|error| spelt(&error))?;
    if table.is_empty() {
        // A truncated file must not remove every repository.
        return Err(
            "the file declares nothing; to remove all declared repositories, write `repositories \
             = []`"
                .to_owned(),
        );
    }
    toml::from_str(&text).map_err(|error| spelt(&error))
}

fn spelt(error: &toml::de::Error) -> String {
    error.to_string().trim_end().to_owned()
}

/// Registers a repository and returns its name. Replaces a previously declared repository that has
/// the same name but a different source.
async fn register(
    api: &Client,
    repository: DeclaredRepository,
    before: &BTreeSet<String>,
    sources: &BTreeMap<String, String>,
) -> Result<String, ApiError> {
    let DeclaredRepository { source, name, branches, archived, fork, public, rank, .. } =
        repository;
    let body = RegisterBody {
        source: registered_source(absolute_source(&source), name.as_deref(), sources),
        name: name.clone(),
        branches,
        declared: true,
        allow_removals: false,
        include_paths: repository.include_paths,
        exclude_paths: repository.exclude_paths,
        history: repository.history,
        use_ignore_files: repository.use_ignore_files,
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
    line(format!(
        "{all} declared, {kept} already registered; run `ax repos` to see import progress"
    ));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn declaration_accepts_bom_and_crlf_and_rejects_invalid_files() {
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
        assert!(read(file.path()).unwrap().repositories.is_empty(), "an empty list is valid");
    }
}
