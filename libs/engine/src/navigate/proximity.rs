//! Scores how close a definition or reference is to the position where the lookup started.

use ax_syntax::RelatedLanguages;
use rustc_hash::FxHashSet;

/// The position where a lookup starts. If `path` is empty, all results are equally close.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Origin {
    /// Repository name.
    pub repo: String,
    /// File path.
    pub path: String,
    /// Branch; empty for any.
    pub branch: String,
    /// Language name; empty when unknown.
    pub language: String,
    /// Names of the enclosing definitions, outermost first.
    pub scopes: Vec<String>,
    /// Modules that the file imports, as slash-separated paths such as `crate/net/sock`.
    pub imports: Vec<String>,
    /// Restricts results to one branch per repository: `branch` in the origin's repository, and the
    /// default branch in all others.
    pub one_branch: bool,
}

/// A definition or reference to measure the distance to.
#[derive(Debug, Clone, Copy)]
pub struct Nearby<'a> {
    /// Repository name.
    pub repo: &'a str,
    /// File path.
    pub path: &'a str,
    /// Language name.
    pub language: &'a str,
    /// Name of the enclosing definition.
    pub container: Option<&'a str>,
    /// Whether the file is on the origin's branch.
    pub on_branch: bool,
}

/// Distance from an origin; lower is closer. Fields are compared in this order:
///
/// | field | ranks first |
/// |---|---|
/// | `scope` | innermost enclosing scope, outer scopes, top level, rest of the file, other files |
/// | `import` | imports match a longer suffix of the path: `net/sock` beats `sock` |
/// | `family` | same or related language, such as C and C++ |
/// | `repo` | same repository |
/// | `path` | fewer directories between the two files |
/// | `branch` | on the origin's branch |
///
/// Language takes precedence over path, because a Rust file rarely refers to a Python script in the
/// same directory.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Distance {
    scope: u8,
    import: u8,
    family: bool,
    repo: bool,
    path: u32,
    branch: bool,
}

/// Scores many definitions or references by their distance from one origin.
pub(super) struct ProximityScorer<'o> {
    origin: &'o Origin,
    related: RelatedLanguages<'o>,
    /// All components of the origin's imports, used to rule out most files quickly.
    imported: FxHashSet<&'o str>,
}

impl<'o> ProximityScorer<'o> {
    pub(super) fn new(origin: &'o Origin) -> Self {
        let imported = origin.imports.iter().flat_map(|import| import.split('/')).collect();
        Self { origin, related: RelatedLanguages::new(&origin.language), imported }
    }

    pub(super) fn origin(&self) -> &'o Origin {
        self.origin
    }

    /// Checks whether the origin is in the given file.
    pub(super) fn is_at(&self, repo: &str, path: &str) -> bool {
        self.origin.path == path && self.origin.repo == repo
    }

    /// Returns the same result as [`Origin::distance`], but faster.
    pub(super) fn distance(&self, to: &Nearby<'_>) -> Distance {
        self.origin.measure(to, self.related, |name| self.imported.contains(name))
    }
}

/// The `scope` distance for results in a different file.
const OTHER_FILE: u8 = u8::MAX;

impl Origin {
    /// Returns the distance from this origin to `to`.
    pub fn distance(&self, to: &Nearby<'_>) -> Distance {
        self.measure(to, RelatedLanguages::new(&self.language), |_| true)
    }

    /// Implements [`Self::distance`]. `may_hold` may return false for names that are in no import.
    fn measure(
        &self,
        to: &Nearby<'_>,
        related: RelatedLanguages<'_>,
        may_hold: impl Fn(&str) -> bool,
    ) -> Distance {
        if self.path.is_empty() {
            return Distance::default();
        }
        let same_repo = self.repo == to.repo;
        let same_file = same_repo && self.path == to.path;
        Distance {
            scope: if same_file { self.scopes_between(to.container) } else { OTHER_FILE },
            import: if same_file { 0 } else { u8::MAX - self.imported(to, may_hold) },
            family: !related.contains(to.language),
            repo: !same_repo,
            path: if same_repo { folders_between(&self.path, to.path) } else { 0 },
            branch: !to.on_branch,
        }
    }

    /// Returns how many of the scopes that enclose the origin are nested inside `container`.
    fn scopes_between(&self, container: Option<&str>) -> u8 {
        let num = self.scopes.len();
        let left = match container {
            None => num,
            Some(name) => {
                self.scopes.iter().rev().position(|scope| scope == name).unwrap_or(num + 1)
            }
        };
        u8::try_from(left).unwrap_or(u8::MAX).min(OTHER_FILE - 1)
    }

    /// Returns how many trailing path components appear consecutively in an import. A file that
    /// represents its directory, such as `mod.rs`, uses the directory name.
    fn imported(&self, to: &Nearby<'_>, may_hold: impl Fn(&str) -> bool) -> u8 {
        let (folders, file) = to.path.rsplit_once('/').unwrap_or(("", to.path));
        let file = file.split('.').next().unwrap_or(file);
        let is_folder = FOLDER_FILES.contains(&file) || to.language == "Go";
        let last = if is_folder { folders.rsplit('/').next().unwrap_or("") } else { file };
        if !may_hold(last) {
            return 0; // most files exit here, which avoids splitting their paths
        }
        let folders = folders.split('/').filter(|_| !folders.is_empty());
        let names: Vec<&str> = folders.chain((!is_folder).then_some(file)).collect();
        let best = self.imports.iter().map(|import| most_in_common(&names, import)).max();
        u8::try_from(best.unwrap_or(0)).unwrap_or(u8::MAX)
    }
}

/// Stems of files that represent their directory.
const FOLDER_FILES: [&str; 5] = ["mod", "lib", "index", "__init__", "init"];

/// Returns the length of the longest suffix of `names` that appears anywhere in `import`.
fn most_in_common(names: &[&str], import: &str) -> usize {
    let words: Vec<&str> = import.split('/').collect();
    let ends = (1..=words.len()).map(|end| {
        let pairs = words[..end].iter().rev().zip(names.iter().rev());
        pairs.take_while(|(word, name)| word == name).count()
    });
    ends.max().unwrap_or(0)
}

/// Returns the number of directory steps, up and then down, between two files.
fn folders_between(from: &str, to: &str) -> u32 {
    let folders = |path: &str| path.split('/').count() - 1;
    let pairs = from.split('/').zip(to.split('/'));
    let common = pairs.take_while(|(a, b)| a == b).count().min(folders(from)).min(folders(to));
    u32::try_from(folders(from) + folders(to) - 2 * common).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn origin() -> Origin {
        let owned = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
        Origin {
            repo: "acme/api".into(),
            path: "src/net/sock.rs".into(),
            branch: "main".into(),
            language: "Rust".into(),
            scopes: owned(&["Sock", "send"]),
            imports: owned(&["crate/util/bytes/Buf", "store"]),
            one_branch: false,
        }
    }

    fn at<'a>(repo: &'a str, path: &'a str, container: Option<&'a str>) -> Nearby<'a> {
        let language = if path.ends_with(".py") { "Python" } else { "Rust" };
        Nearby { repo, path, language, container, on_branch: true }
    }

    #[test]
    fn results_are_ordered_by_scope_import_language_and_path() {
        let here = "acme/api";
        let in_order = [
            at(here, "src/net/sock.rs", Some("send")),
            at(here, "src/net/sock.rs", Some("Sock")),
            at(here, "src/net/sock.rs", None),
            at(here, "src/net/sock.rs", Some("Other")),
            at(here, "lib/util/bytes.rs", None),
            at("acme/store", "src/store/lib.rs", None),
            at(here, "src/net/tcp.rs", None),
            at(here, "src/main.rs", None),
            at(here, "tools/gen/main.rs", None),
            at("acme/web", "src/net/tcp.rs", None),
            at(here, "src/net/gen.py", None),
            at("acme/web", "src/gen.py", None),
        ];
        let far: Vec<Distance> = in_order.iter().map(|to| origin().distance(to)).collect();
        for (pair, names) in far.windows(2).zip(in_order.windows(2)) {
            assert!(pair[0] < pair[1], "{names:?}: {pair:?}");
        }
    }

    #[test]
    fn imports_are_matched_from_the_end_of_the_path() {
        let check = |import: &str, path: &str, language: &str, expected: u8| {
            let origin = Origin { imports: vec![import.into()], ..origin() };
            let to = Nearby { language, ..at("x", path, None) };
            assert_eq!(origin.imported(&to, |_| true), expected, "{import} {path}");
            assert_eq!(ProximityScorer::new(&origin).distance(&to), origin.distance(&to));
        };
        check("net/sock/h", "include/net/sock.h", "C", 2);
        check("net/sock/h", "net/core/sock.c", "C", 1);
        check("github/com/acme/store", "pkg/store/db.go", "Go", 1);
        check("app/models/user", "app/models/__init__.py", "Python", 2);
        check("lib/util", "web/lib/util.ts", "TypeScript", 2);
        check("lib/util", "web/other.ts", "TypeScript", 0);
    }

    /// A shard returns only its nearest results, so unrelated files must not displace related ones.
    #[test]
    fn related_languages_rank_before_nearer_unrelated_files() {
        for (from, to, is_related) in [
            ("Swift", "Objective-C", true),
            ("Objective-C", "Swift", true),
            ("C", "Objective-C", true),
            ("Groovy", "Kotlin", true),
            ("TSQL", "SQL", true),
            ("Fortran", "Fortran", true),
            ("Swift", "C", false),
        ] {
            let origin = Origin { language: from.into(), ..origin() };
            let scorer = ProximityScorer::new(&origin);
            let far = scorer.distance(&Nearby { language: to, ..at("acme/kit", "cart", None) });
            let python = scorer.distance(&at("acme/api", "src/net/cart.py", None));
            assert_eq!(far < python, is_related, "from {from} to {to}");
        }
    }

    #[test]
    fn origin_branch_breaks_ties() {
        let other = Nearby { on_branch: false, ..at("acme/api", "src/a.rs", None) };
        assert!(origin().distance(&at("acme/api", "src/a.rs", None)) < origin().distance(&other));
    }

    #[test]
    fn without_a_path_everything_is_equally_near() {
        let nowhere = Origin::default();
        assert_eq!(
            nowhere.distance(&at("a", "b.rs", None)),
            nowhere.distance(&at("c", "d.py", None))
        );
    }
}
