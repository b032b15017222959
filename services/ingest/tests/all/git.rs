//! For many kinds of git repository, replaying the emitted records gives the same files as `git`.

use crate::support::{Fixture, Repo, git_in};
use ax_ingest::{IngestConfig, Outcome};
use ax_model::{Code, SkipReason};

fn some_files() -> Repo {
    let repo = Repo::new();
    repo.write("README", "hello\n").write("src/main.rs", "fn main() {}\n");
    repo.write("src/deep/er/x", "").write("crlf.txt", "a\r\nb").commit("one");
    repo
}

#[tokio::test(flavor = "multi_thread")]
async fn second_sync_of_an_unchanged_repository_emits_nothing() {
    let repo = some_files();
    let fixture = Fixture::new(repo.path());
    let report = fixture.check(&repo).await;
    assert_eq!((report.outcome, report.files_emitted), (Outcome::Emitted, 4));
    assert!(!report.token.positions.is_empty());
    assert_eq!(fixture.fold().info(&fixture.name()).unwrap().default_branch, "main");
    let before = fixture.log.records().len();
    assert_eq!(fixture.sync().await.outcome, Outcome::UpToDate);
    assert_eq!(fixture.log.records().len(), before);
}

#[tokio::test(flavor = "multi_thread")]
async fn commits_deletions_and_renames_are_synced() {
    let repo = some_files();
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    repo.write("README", "hello again\n").commit("change");
    assert_eq!(fixture.check(&repo).await.files_emitted, 1);
    repo.git(&["rm", "-q", "crlf.txt"]);
    repo.commit("delete");
    assert_eq!(fixture.check(&repo).await.files_emitted, 1);
    repo.git(&["mv", "src/main.rs", "src/lib.rs"]);
    repo.commit("rename");
    assert_eq!(fixture.check(&repo).await.files_emitted, 2);
    repo.git(&["rm", "-q", "README"]);
    repo.write("README/now/a/directory", "x").commit("a file becomes a directory");
    fixture.check(&repo).await;
    repo.commit("empty commit");
    assert_eq!(fixture.check(&repo).await.files_emitted, 0, "only the record");
}

#[tokio::test(flavor = "multi_thread")]
async fn created_moved_and_deleted_branches_are_synced() {
    let repo = some_files();
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    repo.git(&["checkout", "-q", "-b", "feature/x"]);
    assert_eq!(fixture.check(&repo).await.files_emitted, 0, "a copy of main");
    repo.write("README", "of the feature\n").write("new", "n").commit("feature");
    assert_eq!(fixture.check(&repo).await.files_emitted, 2);
    repo.git(&["checkout", "-q", "main"]);
    repo.write("README", "of main\n").commit("main moves");
    fixture.check(&repo).await;
    repo.git(&["branch", "-q", "-D", "feature/x"]);
    assert_eq!(fixture.check(&repo).await.files_emitted, 2, "what it alone showed");
    repo.git(&["branch", "-q", "-m", "main", "trunk"]);
    assert_eq!(fixture.check(&repo).await.files_emitted, 0);
    assert_eq!(fixture.fold().info(&fixture.name()).unwrap().default_branch, "trunk");
}

#[tokio::test(flavor = "multi_thread")]
async fn force_push_to_an_unrelated_history_is_synced() {
    let repo = some_files();
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    repo.git(&["checkout", "-q", "--orphan", "other"]);
    repo.git(&["rm", "-rfq", "--cached", "."]);
    repo.write("only", "this\n").commit("unrelated");
    repo.git(&["branch", "-q", "-f", "main", "other"]);
    repo.git(&["checkout", "-q", "main"]);
    repo.git(&["branch", "-q", "-D", "other"]);
    fixture.check(&repo).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn branches_over_the_limit_are_left_out() {
    let repo = some_files();
    for n in 0..6 {
        repo.git(&["branch", "-q", &format!("b{n}")]);
    }
    let mut fixture = Fixture::new(repo.path());
    fixture.config.max_branches = 3;
    fixture.sync().await;
    let fold = fixture.fold();
    let info = fold.info(&fixture.name()).unwrap();
    assert_eq!(info.branches[0].name, "main");
    assert_eq!((info.branches.len(), info.branches_left_out.len()), (3, 4));
    fixture.registration.branches = vec!["b[45]".into()];
    fixture.sync().await;
    let fold = fixture.fold();
    let names: Vec<_> =
        fold.info(&fixture.name()).unwrap().branches.iter().map(|b| b.name.clone()).collect();
    assert_eq!(names, ["b4", "b5"]);
    let shown = fold.shown(&fixture.name());
    assert!(shown.values().all(|branches| branches.keys().eq(["b4", "b5"])));
}

#[tokio::test(flavor = "multi_thread")]
async fn symlinks_submodules_lfs_pointers_and_modes_are_handled() {
    let inner = some_files();
    let repo = some_files();
    repo.git(&["submodule", "add", "-q", inner.path().to_str().unwrap(), "vendor/inner"]);
    std::os::unix::fs::symlink("README", repo.path().join("link")).unwrap();
    let pointer = "version https://git-lfs.github.com/spec/v1\noid sha256:aa\nsize 5\n";
    repo.write("big.bin", pointer).write("run.sh", "#!/bin/sh\n");
    repo.commit("kinds");
    repo.git(&["update-index", "--chmod=+x", "run.sh"]);
    repo.git(&["commit", "-q", "-m", "mode"]);
    std::fs::remove_dir_all(repo.path().join(".git/modules")).unwrap(); // as after a plain clone
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    let reason = |path: &str| fixture.fold().only(&fixture.name(), path).1.unwrap_err();
    assert_eq!(reason("vendor/inner"), SkipReason::Submodule);
    assert_eq!(reason("link"), SkipReason::Symlink);
    assert_eq!(reason("big.bin"), SkipReason::LfsPointer);
}

#[tokio::test(flavor = "multi_thread")]
async fn encodings_binary_files_and_large_files_are_handled() {
    let repo = some_files();
    let utf16: Vec<u8> = "\u{feff}wörter\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    repo.write("utf16.txt", utf16).write("latin1.txt", b"caf\xe9\n").write("a.out", b"\x7fELF\0\0");
    repo.write("bom.txt", "\u{feff}first").write("long.txt", "x".repeat(5000));
    repo.write("middling.txt", "y".repeat(900)).commit("bytes");
    let mut fixture = Fixture::new(repo.path());
    fixture.config =
        IngestConfig { max_file_bytes: 4999, inline_limit_bytes: 800, ..fixture.config };
    fixture.check(&repo).await;
    let fold = fixture.fold();
    let of = |path: &str| fold.only(&fixture.name(), path);
    assert_eq!(of("utf16.txt").1.unwrap(), "wörter\n");
    assert_eq!(of("utf16.txt").0.encoding, "utf-16le");
    assert_eq!(of("latin1.txt").1.unwrap(), "café\n");
    assert_eq!(of("bom.txt").1.unwrap(), "first");
    assert_eq!(of("a.out").1.unwrap_err(), SkipReason::Binary);
    assert_eq!(of("long.txt").1.unwrap_err(), SkipReason::TooLarge);
    assert_eq!(of("long.txt").0.num_bytes, 5000);
    let stored = of("middling.txt").0.content;
    assert!(matches!(stored, ax_model::Content::Stored(_)), "over the inline limit");
}

#[tokio::test(flavor = "multi_thread")]
async fn generated_and_vendored_files_are_marked() {
    let repo = some_files();
    repo.write(".gitattributes", "*.pb.rs linguist-generated\n").write("a.pb.rs", "1");
    repo.write("third/x.c", "2").commit("attributes");
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    let flags = |path: &str| {
        let version = fixture.fold().only(&fixture.name(), path).0;
        (version.generated, version.vendored)
    };
    assert_eq!((flags("a.pb.rs"), flags("third/x.c")), ((true, false), (false, false)));
    repo.write("third/.gitattributes", "* linguist-vendored\n").commit("more");
    assert_eq!(
        fixture.check(&repo).await.files_emitted,
        2,
        "the file is as it was, its flag is not"
    );
    assert_eq!(flags("third/x.c"), (false, true));
    repo.git(&["rm", "-q", "third/.gitattributes"]);
    repo.commit("less");
    fixture.check(&repo).await;
    assert_eq!(flags("third/x.c"), (false, false));
}

#[tokio::test(flavor = "multi_thread")]
async fn generated_files_are_detected_unless_an_attribute_overrides_it() {
    let repo = some_files();
    repo.write("a.go", "// Code generated by stringer. DO NOT EDIT.\n").write("Cargo.lock", "1");
    repo.write("b.go", "package b\n").commit("generate");
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    let generated = |path: &str| fixture.fold().only(&fixture.name(), path).0.generated;
    assert_eq!(["a.go", "Cargo.lock", "b.go"].map(generated), [true, true, false]);
    repo.write(".gitattributes", "a.go -linguist-generated\n").commit("override");
    fixture.check(&repo).await;
    assert_eq!(["a.go", "Cargo.lock", "b.go"].map(generated), [false, true, false]);
}

#[tokio::test(flavor = "multi_thread")]
async fn bare_repositories_packs_and_alternates_are_read() {
    let repo = some_files();
    repo.git(&["gc", "-q"]);
    repo.write("loose", "after the pack\n").commit("loose");
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;

    let dir = tempfile::tempdir().unwrap();
    let bare = dir.path().join("bare.git");
    let (from, to) = (repo.path().to_str().unwrap(), bare.to_str().unwrap());
    git_in(dir.path(), &["clone", "-q", "--bare", from, to]);
    Fixture::new(&bare).check(&repo).await;

    let shared = dir.path().join("shared");
    git_in(dir.path(), &["clone", "-q", "--shared", from, shared.to_str().unwrap()]);
    Fixture::new(&shared).check(&repo).await; // its objects are in an alternate
}

#[tokio::test(flavor = "multi_thread")]
async fn many_small_files_are_emitted_in_several_batches() {
    let repo = Repo::new();
    for n in 0..700 {
        repo.write(&format!("d{}/f{n}", n % 7), format!("file {n}\n").repeat(n % 40));
    }
    repo.commit("many");
    let mut fixture = Fixture::new(repo.path());
    fixture.config.buffer_bytes = 4 << 10; // far less than the repository
    assert_eq!(fixture.check(&repo).await.files_emitted, 700);
    assert!(fixture.log.num_appends() > 20);
}

#[tokio::test(flavor = "multi_thread")]
async fn unusual_paths_are_handled() {
    let repo = some_files();
    repo.write("with space/ümlaut ∂.txt", "a").write("-dash", "b").write("new\nline", "c");
    repo.commit("names");
    Fixture::new(repo.path()).check(&repo).await;
    let raw: &std::ffi::OsStr = std::os::unix::ffi::OsStrExt::from_bytes(b"bad-\xff.txt");
    std::fs::write(repo.path().join(raw), "d").unwrap();
    repo.commit("bytes that are not UTF-8");
    let fixture = Fixture::new(repo.path());
    fixture.sync().await;
    let text = fixture.fold().only(&fixture.name(), "bad-\u{fffd}ff.txt").1.unwrap();
    assert_eq!(text, "d");
}

#[tokio::test(flavor = "multi_thread")]
async fn empty_repository_and_detached_head_are_handled() {
    let empty = Repo::new();
    let fixture = Fixture::new(empty.path());
    fixture.check(&empty).await;
    assert_eq!(fixture.fold().info(&fixture.name()).unwrap().num_files, 0);

    let repo = some_files();
    repo.git(&["checkout", "-q", "--detach"]);
    repo.git(&["branch", "-q", "-D", "main"]);
    let fixture = Fixture::new(repo.path());
    fixture.sync().await;
    let shown = fixture.fold().shown(&fixture.name());
    assert_eq!(shown.len(), 4);
    assert!(shown.values().all(|branches| branches.contains_key("HEAD")));
}

#[tokio::test(flavor = "multi_thread")]
async fn changing_the_spread_moves_the_files() {
    let repo = Repo::new();
    for n in 0..50 {
        repo.write(&format!("f{n}"), "x");
    }
    repo.commit("many");
    let mut fixture = Fixture::new(repo.path());
    for spread in [1, 4, 2] {
        fixture.registration.spread = spread;
        fixture.check(&repo).await;
        assert_eq!(fixture.fold().info(&fixture.name()).unwrap().spread, spread);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn path_that_is_not_a_repository_is_reported() {
    let dir = tempfile::tempdir().unwrap();
    let code = |source: std::path::PathBuf| async move {
        Fixture::new(&source).try_sync().await.unwrap_err().code()
    };
    assert_eq!(code(dir.path().join("none")).await, Code::RepositoryVanished);
    std::fs::write(dir.path().join("file"), "x").unwrap();
    assert_eq!(code(dir.path().join("file")).await, Code::RepositoryNotGit);
    std::fs::create_dir_all(dir.path().join("broken/.git")).unwrap();
    assert_eq!(code(dir.path().join("broken")).await, Code::RepositoryCorrupt);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repository_that_is_half_deleted_keeps_its_last_state() {
    let repo = some_files();
    let fixture = Fixture::new(repo.path());
    fixture.check(&repo).await;
    let before = fixture.log.records().len();
    std::fs::remove_dir_all(repo.path().join(".git/refs")).unwrap();
    assert!(fixture.try_sync().await.is_err());
    assert_eq!(fixture.log.records().len(), before);
}
