//! Reads the refs of a repository in git's reftable format, which gix does not support, by running
//! the `git` program. Objects are stored as usual, so gix still reads those.

use super::Refs;
use crate::{source::refs::DETACHED, tree_diff::key_path};
use gix::{ObjectId, bstr::ByteSlice};
use std::{
    path::Path,
    process::{Command, Output},
};

/// The file that git replaces whenever a ref changes, relative to a git directory.
pub(super) const TABLES_LIST: &str = "reftable/tables.list";

const HEADS: &str = "refs/heads/";
const REMOTES: &str = "refs/remotes/";
const ORIGIN: &str = "refs/remotes/origin/";

enum Head {
    /// The full name of a branch, which may have no commits yet.
    Branch(Vec<u8>),
    Detached(ObjectId),
}

struct Listed {
    name: Vec<u8>,
    id: ObjectId,
    is_symbolic: bool,
}

/// Checks whether a repository uses the format. `common_dir` is the directory that its worktrees
/// share.
pub fn is_used(common_dir: &Path) -> bool {
    common_dir.join(TABLES_LIST).is_file()
}

/// Returns the names and targets of a detached `HEAD` and the refs under `prefixes`. Tags are not peeled.
/// Blocking.
///
/// # Errors
///
/// Returns the reason if `git` is missing, is too old, or cannot read the refs.
pub fn targets(git_dir: &Path, prefixes: &[&str]) -> Result<Vec<(String, ObjectId)>, String> {
    let mut ids = match head(git_dir)? {
        Head::Branch(_) => Vec::new(),
        Head::Detached(id) => vec![("HEAD".to_owned(), id)],
    };
    ids.extend(
        list(git_dir, prefixes)?
            .iter()
            .map(|listed| (String::from_utf8_lossy(&listed.name).into(), listed.id)),
    );
    Ok(ids)
}

/// Returns the full names and unpeeled targets of the refs that are named `prefix` or are below it.
/// Blocking.
///
/// # Errors
///
/// Fails as [`targets`] does.
pub fn named_targets(git_dir: &Path, prefix: &str) -> Result<Vec<(Vec<u8>, ObjectId)>, String> {
    Ok(list(git_dir, &[prefix])?.into_iter().map(|listed| (listed.name, listed.id)).collect())
}

/// Reads the branches. Leaves `configured_at` unset.
pub(super) fn branches(git_dir: &Path) -> Result<Refs, String> {
    // Read `HEAD` first: if the tables are damaged, `for-each-ref` may succeed and list nothing.
    let head = head(git_dir)?;
    let mut refs = Refs::default();
    for Listed { name, id, is_symbolic } in list(git_dir, &[HEADS, ORIGIN])? {
        if name.starts_with(HEADS.as_bytes()) {
            refs.has_aliases |= is_symbolic;
            refs.heads.push((short_name(&name, HEADS), id));
        } else if !is_symbolic {
            refs.tracking.push((short_name(&name, REMOTES), id));
        }
    }
    match head {
        Head::Branch(name) => refs.default_branch = short_name(&name, HEADS),
        Head::Detached(id) if refs.heads.is_empty() => refs.heads.push((DETACHED.to_owned(), id)),
        Head::Detached(_) => {}
    }
    refs.heads.sort();
    refs.tracking.sort();
    Ok(refs)
}

fn head(git_dir: &Path) -> Result<Head, String> {
    let output = run(git_dir, &["symbolic-ref", "--quiet", "HEAD"])?;
    if output.status.code() != Some(1) {
        return Ok(Head::Branch(stdout(output)?.trim_ascii_end().to_vec()));
    }
    let hex = stdout(run(git_dir, &["rev-parse", "--verify", "HEAD"])?)?;
    parse_id(hex.trim_ascii_end()).map(Head::Detached)
}

fn list(git_dir: &Path, prefixes: &[&str]) -> Result<Vec<Listed>, String> {
    let mut args = vec!["for-each-ref", "--format=%(objectname) %(refname) %(symref)"];
    args.extend_from_slice(prefixes);
    let text = stdout(run(git_dir, &args)?)?;
    text.split(|byte| *byte == b'\n').filter(|line| !line.is_empty()).map(parse_line).collect()
}

fn parse_line(line: &[u8]) -> Result<Listed, String> {
    let fields: Vec<&[u8]> = line.split(|byte| *byte == b' ').collect(); // names have no spaces
    let [hex, name, target] = fields[..] else {
        return Err(format!("unexpected output from `git`: {}", line.as_bstr()));
    };
    Ok(Listed { name: name.to_vec(), id: parse_id(hex)?, is_symbolic: !target.is_empty() })
}

fn parse_id(hex: &[u8]) -> Result<ObjectId, String> {
    ObjectId::from_hex(hex).map_err(|_| format!("unexpected output from `git`: {}", hex.as_bstr()))
}

fn short_name(full: &[u8], prefix: &str) -> String {
    key_path(full.strip_prefix(prefix.as_bytes()).unwrap_or(full).as_bstr())
}

/// Runs git with only the repository's own configuration. The repository may belong to another
/// user, so a partial clone must not fetch, which could run commands from that configuration.
fn run(git_dir: &Path, args: &[&str]) -> Result<Output, String> {
    let mut git = Command::new("git");
    git.env_clear().envs(std::env::var_os("PATH").map(|path| ("PATH", path)));
    git.envs([("GIT_CONFIG_NOSYSTEM", "1"), ("GIT_NO_LAZY_FETCH", "1")]);
    git.arg("--git-dir").arg(git_dir).args(args);
    git.output().map_err(|error| format!("cannot run `git`: {error}"))
}

fn stdout(output: Output) -> Result<Vec<u8>, String> {
    if output.status.success() {
        return Ok(output.stdout);
    }
    let message = String::from_utf8_lossy(&output.stderr);
    let words: Vec<&str> = message.split_whitespace().collect();
    Err(format!("`git` failed ({}): {}", output.status, words.join(" ")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::source::GitRepo;

    /// The commands work with any ref format, so gix can check their results in the usual one.
    #[test]
    fn git_program_finds_the_same_branches_as_gix() {
        let folder = tempfile::tempdir().unwrap();
        for script in [
            "git init -q -b main",
            "git commit -q --allow-empty -m one; git branch team/é; git tag v1",
            "git update-ref refs/remotes/origin/next HEAD; git update-ref refs/remotes/fork/x HEAD",
            "git symbolic-ref refs/remotes/origin/HEAD refs/remotes/origin/next",
            "git checkout -q --detach",
            "git branch -D main team/é",
            "git checkout -q -b trunk; git symbolic-ref refs/heads/alias refs/heads/trunk",
        ] {
            let line = format!(
                "git() {{ command git -c user.name=a -c user.email=a@example.org \"$@\"; }}\n{script}"
            );
            let mut shell = Command::new("sh");
            let output = shell.args(["-ec", &line]).current_dir(folder.path()).output().unwrap();
            assert!(output.status.success(), "{script}: {output:?}");
            let expected = GitRepo::open(folder.path(), "repo").unwrap().refs().unwrap();
            let found = branches(&folder.path().join(".git")).unwrap();
            assert_eq!(
                found,
                Refs { configured_at: None, tags: Vec::new(), ..expected },
                "{script}"
            );
        }
    }
}
