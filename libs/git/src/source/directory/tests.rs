use super::{
    deferred::{placeholder, placeholder_number},
    listing::ListingReader,
    *,
};
use crate::{
    state::Limits,
    tree_diff::{OdbTrees, Trees},
};
use gix::bstr::ByteSlice;

const MAX_FILE_BYTES: u64 = 100;

/// A directory and its source, in a temporary folder.
struct Folder {
    root: PathBuf,
    source: DirectorySource,
    progress: Progress,
    _temporary: tempfile::TempDir,
}

impl Folder {
    fn new(files: &[(&str, &str)]) -> Self {
        let temporary = tempfile::tempdir().unwrap();
        let root = temporary.path().join("root");
        for (path, text) in files {
            let path = root.join(path);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        let config = SourceConfig {
            max_file_bytes: MAX_FILE_BYTES,
            data_dir: temporary.path().join("data"),
            ..SourceConfig::default()
        };
        let name = RepoName::new("r").unwrap();
        let source = DirectorySource::open(&config, &name, &root).unwrap();
        Self { root, source, progress: Progress::new(name, 1), _temporary: temporary }
    }

    fn scan(&self, defer_reads: bool) -> Snapshot {
        let options = SnapshotOptions {
            patterns: &[],
            max_branches: 1,
            spread: 1,
            limits: Limits::new(MAX_FILE_BYTES),
            facts: Default::default(),
            defer_reads,
            skips_fetch: false,
        };
        self.source.snapshot(&options, &AtomicBool::new(false), &self.progress).unwrap()
    }

    /// Returns the paths, IDs and text sizes in the saved listing.
    fn listing(&self) -> Vec<(String, ObjectId, u64)> {
        let mut reader = ListingReader::open(&self.source.listing);
        let mut files = Vec::new();
        while let Some((path, listed)) = reader.next_file() {
            files.push((path.to_string(), listed.id, listed.text_bytes));
        }
        files
    }
}

/// A directory scan reports progress before it has finished.
#[test]
fn a_scan_says_how_far_it_is() {
    let folder = Folder::new(&[("a", "four"), ("b", "four"), ("deep/c", "four")]);
    folder.scan(false);
    let said = folder.progress.publish();
    assert_eq!((said.files_done, said.files_total), (3, 3));
}

#[test]
fn placeholders_differ_from_other_ids() {
    assert_eq!(placeholder_number(placeholder(70_000)), Some(70_000));
    assert_eq!(placeholder_number(ObjectId::Sha1(UNREADABLE)), None);
    assert_eq!(placeholder_number(id_of_size(7)), None);
}

#[test]
fn deferred_scan_reads_only_attributes_files() {
    let folder = Folder::new(&[(".gitattributes", "a -diff\n"), ("a", "1"), ("b", "2")]);
    let snapshot = folder.scan(true);
    let repo = snapshot.trees.to_thread_local();
    let entries = OdbTrees(&repo).tree(snapshot.target.branches[0].tree).unwrap();
    let numbers: Vec<_> = entries.iter().map(|entry| placeholder_number(entry.id)).collect();
    assert_eq!(numbers, [None, Some(0), Some(1)]);
    assert_eq!(snapshot.totals.unwrap().num_files, 3);
}

#[test]
fn deferred_scan_cannot_finish_with_an_unread_file() {
    let folder = Folder::new(&[("a", "1")]);
    let snapshot = folder.scan(true);
    let files = snapshot.files.as_ref().unwrap();
    assert!(files.finish(&snapshot.trees, snapshot.target.branches[0].tree).is_err());
    assert!(!folder.source.listing.exists());
}

#[test]
fn finished_deferred_scan_equals_a_full_scan() {
    let large = "x".repeat(200);
    let contents = [
        ("binary", "\0\0\0\0\x01"),
        ("changed", "old"),
        ("deep/text", "one\r\ntwo\r\n"),
        ("gone/file", "deleted"),
        ("large", large.as_str()),
    ];
    let folder = Folder::new(&contents);
    let snapshot = folder.scan(true);
    std::fs::write(folder.root.join("changed"), "new and longer").unwrap();
    std::fs::remove_dir_all(folder.root.join("gone")).unwrap();
    let files = snapshot.files.as_ref().unwrap();
    for (number, (path, _)) in contents.iter().enumerate() {
        files.read(path.as_bytes().as_bstr(), placeholder(number), MAX_FILE_BYTES);
    }
    let totals = files.totals(snapshot.totals.unwrap());
    let tree = files.finish(&snapshot.trees, snapshot.target.branches[0].tree).unwrap();
    let listing = folder.listing();
    assert_eq!(listing.len(), 4);

    std::fs::remove_file(&folder.source.listing).unwrap();
    let full = folder.scan(false);
    assert_eq!(tree, full.target.branches[0].tree);
    assert_eq!(Some(totals), full.totals);
    assert_eq!(listing, folder.listing());
}
