//! The `git` program creates the mirrors, and checks the results.

use super::*;
use std::{
    io::Write as _,
    process::{Command, Stdio},
};
use tempfile::TempDir;

fn git(mirror: &Path, arguments: &str, input: &str) -> String {
    let mut command = Command::new("git");
    command.arg("-C").arg(mirror).args(arguments.split(' ')).env("GIT_CONFIG_GLOBAL", "/dev/null");
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success(), "git {arguments}");
    String::from_utf8(output.stdout).unwrap()
}

/// Returns a mirror with loose objects, and with overlapping packs that have both kinds of delta.
fn fragmented(hash: &str) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let mirror = folder.path();
    git(mirror, &format!("init -q --bare -b main --object-format={hash}"), "");
    let (mut text, mut commits) = (String::new(), String::new());
    for number in 0..3 * MAX_SMALL_PACKS + 6 {
        text += &format!("{}\n", blake3::hash(&number.to_le_bytes())).repeat(3);
        commits += "commit refs/heads/main\ncommitter A <a@example.com> 1 +0000\ndata 0\n";
        commits += &format!("M 644 inline file\ndata {}\n{text}\n", text.len());
    }
    git(mirror, "-c fastimport.unpackLimit=1000 fast-import --quiet", &commits);
    for number in 0..MAX_SMALL_PACKS {
        let offsets = if number % 2 == 0 { " --delta-base-offset" } else { "" };
        let range = format!("main~{}\n^main~{}\n", 3 * number + 1, 3 * number + 5);
        git(mirror, &format!("pack-objects -q --revs{offsets} objects/pack/pack"), &range);
    }
    git(mirror, "prune-packed", "");
    git(mirror, "hash-object -w --stdin", "unreachable");
    folder
}

fn open(mirror: &Path) -> gix::Repository {
    gix::open_opts(mirror, gix::open::Options::isolated()).unwrap()
}

fn run(mirror: &Path) -> io::Result<()> {
    repack(&open(mirror), &AtomicBool::new(false))
}

/// Returns the numbers of packs and of loose objects.
fn count_files(mirror: &Path) -> (usize, usize) {
    (pack_files(mirror).unwrap().len(), list_loose(&open(mirror)).unwrap().len())
}

fn verified_objects(mirror: &Path) -> String {
    git(mirror, "fsck --full --strict --no-dangling", "");
    git(mirror, "cat-file --batch-all-objects --batch-check", "")
}

#[test]
fn repack_leaves_one_pack_with_every_object_and_the_deltas() {
    for hash in ["sha1", "sha256"] {
        let folder = fragmented(hash);
        let (mirror, objects) = (folder.path(), verified_objects(folder.path()));
        assert!(is_due(mirror, 1) && !is_due(mirror, PATIENCE_AFTER_PUSH));
        run(mirror).unwrap();
        assert_eq!((count_files(mirror), verified_objects(mirror)), ((1, 0), objects.clone()));
        let pack = open_packs(&open(mirror)).unwrap().remove(0);
        assert_eq!(pack.index.num_objects() as usize, objects.lines().count(), "no duplicates");
        let is_delta = |offset| pack.pack.entry(offset).unwrap().header.is_delta();
        assert!(pack.index.sorted_offsets().into_iter().any(is_delta));
        assert!(!is_due(mirror, 1));
    }
}

#[test]
fn reader_postpones_the_deletions() {
    let folder = fragmented("sha1");
    let mirror = folder.path();
    let (num_packs, num_loose) = count_files(mirror);
    let reading = ReadLock::acquire(mirror);
    for _ in 0..2 {
        run(mirror).unwrap();
        assert_eq!(count_files(mirror), (num_packs + 1, num_loose));
    }
    drop(reading);
    run(mirror).unwrap();
    assert_eq!(count_files(mirror), (1, 0));
}

#[test]
fn leftovers_of_a_crash_are_deleted() {
    let folder = fragmented("sha1");
    let (mirror, objects) = (folder.path(), verified_objects(folder.path()));
    fs::create_dir(mirror.join(pack_writer::SCRATCH)).unwrap();
    fs::write(mirror.join(pack_writer::SCRATCH).join("draft"), "partial").unwrap();
    fs::write(mirror.join("objects/pack/pack-without-index.pack"), "PACK").unwrap();
    run(mirror).unwrap();
    assert_eq!((count_files(mirror), verified_objects(mirror)), ((1, 0), objects));
    assert!(!mirror.join(pack_writer::SCRATCH).exists());
}

#[test]
fn nothing_is_deleted_if_an_object_is_corrupt() {
    let folder = fragmented("sha1");
    let mirror = folder.path();
    let (before, repo) = (count_files(mirror), open(mirror));
    let (store, loose) = (loose_store(&repo), list_loose(&repo).unwrap());
    fs::remove_file(store.object_path(&loose[0])).unwrap();
    fs::copy(store.object_path(&loose[1]), store.object_path(&loose[0])).unwrap();
    assert!(run(mirror).unwrap_err().to_string().contains("is corrupt"));
    assert_eq!(count_files(mirror), before);
}
