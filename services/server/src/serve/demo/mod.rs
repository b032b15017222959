//! The sample workspace of `ax serve --demo`: the repositories of a fictional shop.
//!
//! They are written as ordinary git repositories with working trees, so that tutorials can commit to
//! them. The `git` program is not used, because the container image does not have it.

mod history;
mod ready;

pub(crate) use ready::wait_until_indexed;

use ax_model::{Code, CodedError};
use gix::{ObjectId, actor::Signature, objs::tree::EntryKind};
use history::Commit;
use std::{collections::BTreeMap, error::Error, fs, path::Path};

/// The name and the history of each repository. The tutorials show their contents.
const REPOSITORIES: [(&str, &str); 5] = [
    ("infra", include_str!("workspace/infra.txt")),
    ("inventory", include_str!("workspace/inventory.txt")),
    ("orders", include_str!("workspace/orders.txt")),
    ("payments", include_str!("workspace/payments.txt")),
    ("storefront", include_str!("workspace/storefront.txt")),
];
/// The branch that is checked out. It is also the default branch of a repository that gix creates.
const MAIN: &str = "main";

/// Writes the workspace to `data/demo` unless that directory exists, and returns the paths of its
/// repositories. The caller must hold the lock on the data directory.
pub fn prepare(data: &Path) -> Result<Vec<String>, CodedError> {
    let workspace = data.join("demo");
    if !workspace.exists() {
        write_workspace(&workspace).map_err(|error| {
            let path = workspace.display();
            let message = format!("cannot write the sample repositories to `{path}`: {error}");
            CodedError::new(Code::DataFolderUnusable, message)
                .in_field("cluster.data")
                .hint("free some disk space, or choose another directory with --data")
        })?;
    }
    let paths = REPOSITORIES.iter().map(|(name, _)| workspace.join(name));
    let paths: Vec<String> =
        paths.filter(|path| path.exists()).map(|path| path.display().to_string()).collect();
    if paths.is_empty() {
        let message = format!("`{}` exists but has no sample repositories", workspace.display());
        return Err(CodedError::new(Code::DataFolderUnusable, message)
            .in_field("cluster.data")
            .hint("move it away, or choose another directory with --data"));
    }
    Ok(paths)
}

/// Writes to a temporary directory first, so that an interrupted start leaves no partial workspace.
fn write_workspace(workspace: &Path) -> Result<(), Box<dyn Error>> {
    let staging = workspace.with_extension("partial");
    if staging.exists() {
        fs::remove_dir_all(&staging)?;
    }
    for (name, text) in REPOSITORIES {
        write_repository(&staging.join(name), &history::parse(text)?)?;
    }
    Ok(fs::rename(&staging, workspace)?)
}

/// The newest commit of a branch, and the tree of that commit.
#[derive(Clone, Copy)]
struct Tip {
    commit: ObjectId,
    tree: ObjectId,
}

fn write_repository(path: &Path, commits: &[Commit<'_>]) -> Result<(), Box<dyn Error>> {
    fs::create_dir_all(path)?;
    let repo = gix::ThreadSafeRepository::init_opts(
        path,
        gix::create::Kind::WithWorktree,
        gix::create::Options::default(),
        gix::open::Options::isolated(),
    )?
    .to_thread_local();
    let mut tips = BTreeMap::<&str, Tip>::new();
    for commit in commits {
        let parent = tips.get(commit.branch).or_else(|| tips.get(MAIN)).copied();
        tips.insert(commit.branch, write_commit(&repo, commit, parent)?);
    }
    // Editing the references through gix would write reflogs. Those need a configured committer, and
    // would keep the leaked password reachable after a reader has rewritten the history.
    for (branch, tip) in &tips {
        write_file(&path.join(".git/refs/heads").join(branch), &format!("{}\n", tip.commit))?;
    }
    for commit in commits.iter().filter(|commit| commit.branch == MAIN) {
        for (file, text) in &commit.files {
            write_file(&path.join(file), text)?;
        }
    }
    let main = tips.get(MAIN).ok_or("the history has no branch `main`")?;
    repo.index_from_tree(&main.tree)?.write(gix::index::write::Options::default())?;
    Ok(())
}

fn write_commit(
    repo: &gix::Repository,
    commit: &Commit<'_>,
    parent: Option<Tip>,
) -> gix::Result<Tip> {
    let base = parent.map_or(ObjectId::empty_tree(repo.object_hash()), |parent| parent.tree);
    let mut editor = repo.edit_tree(base)?;
    for &(path, text) in &commit.files {
        editor.upsert(path, EntryKind::Blob, repo.write_blob(text)?.detach())?;
    }
    let tree = editor.write()?.detach();
    let author = Signature {
        name: commit.author.into(),
        email: format!("{}@shop.example", commit.author.to_lowercase().replace(' ', "-")).into(),
        time: gix::date::Time::new(commit.time, 0),
    };
    let object = gix::objs::Commit {
        tree,
        parents: parent.iter().map(|parent| parent.commit).collect(),
        committer: author.clone(),
        author,
        encoding: None,
        message: format!("{}\n", commit.message).into(),
        extra_headers: Vec::new(),
    };
    Ok(Tip { commit: repo.write_object(object)?.detach(), tree })
}

fn write_file(path: &Path, text: &str) -> std::io::Result<()> {
    if let Some(directory) = path.parent() {
        fs::create_dir_all(directory)?;
    }
    fs::write(path, text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;

    fn git(repo: impl AsRef<Path>, args: &[&str]) -> String {
        let mut git = Command::new("git");
        git.env("GIT_CONFIG_GLOBAL", "/dev/null").env("GIT_CONFIG_NOSYSTEM", "1");
        let output = git.current_dir(repo).args(args).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    }

    #[test]
    fn git_finds_the_repositories_valid_and_clean() {
        let data = tempfile::tempdir().unwrap();
        let repos = prepare(data.path()).unwrap();
        assert_eq!(repos.len(), REPOSITORIES.len());
        for repo in &repos {
            git(repo, &["fsck", "--strict"]);
            assert_eq!(git(repo, &["status", "--short", "--branch"]), "## main\n");
        }
    }

    #[test]
    fn history_is_the_same_on_every_machine() {
        let data = tempfile::tempdir().unwrap();
        prepare(data.path()).unwrap();
        let format = "--format=%(refname:short) %(objectname:short=7)";
        assert_eq!(
            git(data.path().join("demo/orders"), &["for-each-ref", format]),
            "gift-cards 688e954\nmain b5032be\nrelease-1.0 6b93391\n"
        );
    }

    #[test]
    fn second_start_keeps_the_readers_changes() {
        let data = tempfile::tempdir().unwrap();
        let repos = prepare(data.path()).unwrap();
        let readme = data.path().join("demo/orders/README.md");
        fs::write(&readme, "changed").unwrap();
        assert_eq!(prepare(data.path()).unwrap(), repos);
        assert_eq!(fs::read_to_string(readme).unwrap(), "changed");
    }

    #[test]
    fn unrelated_demo_directory_is_reported() {
        let data = tempfile::tempdir().unwrap();
        fs::create_dir(data.path().join("demo")).unwrap();
        assert_eq!(prepare(data.path()).unwrap_err().code, Code::DataFolderUnusable);
    }

    #[test]
    fn interrupted_start_is_repeated() {
        let data = tempfile::tempdir().unwrap();
        write_file(&data.path().join("demo.partial/infra/.git/HEAD"), "").unwrap();
        assert_eq!(prepare(data.path()).unwrap().len(), REPOSITORIES.len());
        assert!(!data.path().join("demo.partial").exists());
    }
}
