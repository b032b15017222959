use super::*;
use std::{path::Component, time::Duration};

const SERVER: &str = "http://127.0.0.1:7080";

fn origin(repo: &str, path: &str) -> Origin {
    Origin { repo: repo.into(), branch: "main".into(), path: path.into(), blob: "ab".into() }
}

fn put_with_age(cache: &Cache, name: &str, num_bytes: usize, age: Duration) -> PathBuf {
    let origin = origin("shop", name);
    let path = cache.put(&origin, &"x".repeat(num_bytes)).unwrap();
    let marker = File::open(cache.entry(&origin).join(ORIGIN_FILE)).unwrap();
    marker.set_modified(SystemTime::now() - age).unwrap();
    path
}

#[test]
fn hostile_names_stay_inside_their_entry() {
    let folder = tempfile::tempdir().unwrap();
    let cache = Cache::new(folder.path().join("cache"), SERVER, 1 << 30);
    let (long, deep) = (format!("{}.rs", "é".repeat(400)), format!("{}a.rs", "d/".repeat(3000)));
    let paths = ["../../a.rs", "/a.rs", "a/..", "", ".git/config", "a\n\0\\.rs", &long, &deep];
    for (repo, path) in ["..", ".origin", "a/"].into_iter().flat_map(|r| paths.map(|p| (r, p))) {
        let origin = origin(repo, path);
        let stored = cache.put(&origin, "text").unwrap();
        let inside = stored.strip_prefix(cache.entry(&origin)).unwrap();
        let is_safe = |part| matches!(part, Component::Normal(name) if name != ".git");
        assert!(inside.components().all(is_safe), "{stored:?}");
        let extension = stored.extension().filter(|it| !it.is_empty());
        assert_eq!(extension, Path::new(path).extension());
        assert_eq!(cache.get(&origin), Some((stored.clone(), "text".to_owned())));
        assert_eq!(cache.origin(&stored), Some(origin));
    }
}

#[test]
fn servers_do_not_share_entries() {
    let folder = tempfile::tempdir().unwrap();
    let [first, second] =
        [SERVER, "https://other.example"].map(|url| Cache::new(folder.path().into(), url, 1 << 30));
    let path = first.put(&origin("shop", "a.rs"), "text").unwrap();
    assert_eq!((second.get(&origin("shop", "a.rs")), second.origin(&path)), (None, None));
}

#[test]
fn entries_are_private_but_an_existing_directory_keeps_its_permissions() {
    let folder = tempfile::tempdir().unwrap();
    fs::set_permissions(folder.path(), Permissions::from_mode(0o755)).unwrap();
    let (cache, origin) = (Cache::new(folder.path().into(), SERVER, 1 << 30), origin("r", "a.rs"));
    cache.put(&origin, "text").unwrap();
    let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    assert_eq!((mode(folder.path()), mode(&cache.entry(&origin))), (0o755, 0o700));
}

#[test]
fn damaged_entry_is_replaced() {
    let folder = tempfile::tempdir().unwrap();
    let (cache, origin) = (Cache::new(folder.path().into(), SERVER, 1 << 30), origin("r", "a.rs"));
    fs::remove_file(cache.put(&origin, "text").unwrap()).unwrap();
    assert_eq!(cache.get(&origin), None);
    assert_eq!(fs::read_to_string(cache.put(&origin, "text").unwrap()).unwrap(), "text");
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
}

#[test]
fn pruning_deletes_the_least_recently_used_entries() {
    let folder = tempfile::tempdir().unwrap();
    let cache = Cache::new(folder.path().into(), SERVER, 1_000_000);
    let hours = |hours: u64| Duration::from_secs(hours * 3600);
    let files = [("new", 1), ("old", 2), ("reused", 3), ("open", 4)]
        .map(|(name, age)| put_with_age(&cache, name, 250_000, hours(age)));
    cache.get(&origin("shop", "reused")).unwrap();
    cache.prune(&files[3..]);
    assert_eq!(files.each_ref().map(|path| path.exists()), [true, false, true, true]);

    let latest = put_with_age(&cache, "latest", 800_000, Duration::ZERO);
    cache.prune(&[]);
    assert!(latest.exists() && !files.iter().any(|path| path.exists()));
}

#[test]
fn pruning_deletes_expired_entries_but_no_other_files() {
    let folder = tempfile::tempdir().unwrap();
    let cache = Cache::new(folder.path().into(), SERVER, 1 << 30);
    let expired = put_with_age(&cache, "a.rs", 1, prune::MAX_AGE * 2);
    let [other, partial] = ["0123456789abcdef", ".partial-x"].map(|name| folder.path().join(name));
    for directory in [&other, &partial] {
        fs::create_dir(directory).unwrap();
        File::open(directory).unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();
    }
    cache.prune(&[]);
    assert_eq!([expired, partial, other].map(|path| path.exists()), [false, false, true]);
}
