//! Recognises pasted file locations: a path with a line number, a line from a stack trace, or the
//! URL of a file on a code host.

use super::quoted;
use percent_encoding::percent_decode_str;
use regex::Regex;
use std::borrow::Cow;
use std::sync::LazyLock;

/// A file or directory, with an optional line number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Location {
    /// A query that finds the file or directory.
    pub query: String,
    /// One-based line number.
    pub line: Option<u32>,
    /// As much of the repository name as the text contains, such as `github.com/acme/shop`.
    repo: String,
    /// The part of a URL after the repository: a branch, followed by the path.
    version: String,
}

impl Location {
    /// Returns a sort key for choosing among the files that the query finds. Its fields are the
    /// number of matching trailing components of the repository name, whether the whole name
    /// matches, whether the path matches exactly, and whether the file is on the branch.
    pub fn fit(&self, repo: &str, path: &str, branches: &[String]) -> (usize, bool, bool, bool) {
        let same = self.repo.rsplit('/').zip(repo.rsplit('/'));
        let num_same = same.take_while(|(a, b)| a.eq_ignore_ascii_case(b)).count();
        let is_whole = num_same == repo.split('/').count();
        let branch = self.branch(branches);
        // If no branch matches, assume that only the first component is a branch or commit.
        let before_path = |version: &str| {
            version.len() - version.split_once('/').map_or("", |(_, path)| path).len()
        };
        let path_at = branch.map_or_else(|| before_path(&self.version), |branch| branch.len() + 1);
        let is_path = self.version.get(path_at..) == Some(path);
        (num_same, is_whole, is_path, branch.is_some())
    }

    /// Checks whether the URL and `repo` have different owners (`acme` in `github.com/acme/web`).
    pub fn has_other_owner(&self, repo: &str) -> bool {
        let owner = |name: &str| name.rsplit('/').nth(1).map(str::to_lowercase);
        owner(&self.repo).zip(owner(repo)).is_some_and(|(ours, theirs)| ours != theirs)
    }

    /// Returns the repository named in the URL.
    pub fn repo(&self) -> &str {
        &self.repo
    }

    /// Returns the commit hash or `HEAD`, if the URL has one instead of a branch.
    pub fn commit(&self) -> Option<&str> {
        let version = self.version.split('/').next()?;
        (version == "HEAD" || is_commit(version)).then_some(version)
    }

    /// Returns the branch in `branches` that the URL refers to.
    pub fn branch<'a>(&self, branches: &'a [String]) -> Option<&'a str> {
        let is_named = |branch: &&str| {
            let rest = self.version.strip_prefix(branch);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        branches.iter().map(String::as_str).find(is_named)
    }
}

/// Regexes for the supported location formats, with the groups `repo`, `path` and `line`. The
/// groups `url`, `folder` and `either` start with a branch. `HOST` and `PATH` are placeholders for
/// the regexes below.
const FORMS: &[&str] = &[
    r"^https?://raw\.(?<repo>HOST/[^/\s]+/[^/\s]+)/(?<url>[^?#\s]+)$",
    // Sourcegraph and OpenGrok
    r"^https?://[^/\s]+/(?<repo>HOST/[^?#\s@]+?)(?:@[^/\s]+)?/-/blob/(?<path>[^?#\s]+)(?:\?L(?<line>\d+)\S*)?(?:#\S*)?$",
    r"^https?://[^/\s]+/(?:[^?#\s]+/)?xref/(?<repo>[^/?#\s]+)/(?<path>[^?#\s]+)(?:\?[^#\s]*)?(?:#(?<line>\d+))?$",
    r"^file://(?<path>/[^?#\s]+?)(?::(?<line>\d+))?$",
    // GitHub and GitLab, whose URLs distinguish directories from files, then Gitea and Bitbucket
    r"^(?:https?://)?(?<repo>HOST/[^/?#\s]+/[^?#\s]+?)/(?:-/)?(?:(?:blob|raw|blame|edit)/(?<url>[^?#\s]+)|tree/(?<folder>[^?#\s]+)|src/(?:branch/|commit/)?(?<either>[^?#\s]+))(?:\?[^#\s]*)?(?:#(?:L|lines-)?(?<line>\d+)\S*|#\S*)?$",
    // Python
    r#"^\s*File "(?<path>[^"]+)", line (?<line>\d+)"#,
    // Java, JavaScript, Rust and gdb
    r"^\s*(?:#\d+ .*)?at (?:.*[\s(])?(?:file://)?PATH:(?<line>\d+)(?::\d+)?\)?$",
    // Compilers, grep, Go and the output of `ax search`
    r#"^\s*(?:--> |[^"]*panicked at )?(?:(?<repo>[\w.+-]+(?:/[\w.+-]+)*):)?PATH:(?<line>\d+)(?::.*|-\d+| \+0x[0-9a-f]+)?$"#,
    r"^\s*PATH(?:\(|#L)(?<line>\d+)(?:[,)-].*)?$",
];

/// A path with a line number, anywhere in a text.
const WITHIN: &str =
    r#"PATH(?::line |: ?\(|:\[|:|\(|#L|["']?[,:]? (?:on )?line |"\},\{line,)(?<line>\d+)"#;

/// The prefix of a context line in grep's output.
const OF_CONTEXT: &str = r"^(?<path>[^\s\[]+?\.[A-Za-z]\w*)-(?<line>\d+)-";

/// A path that may contain spaces, with a line number.
const WITH_SPACES: &str = r#"^(?<path>[^:"]* [^:"]*\.\w+):(?<line>\d+)(?::\d+)?:?$"#;

/// A host name with a domain and an optional port.
const HOST: &str = r"[\w-]+(?:\.[\w-]+)+(?::\d+)?";

/// A path whose file name has an extension or is well known. Directory names may be in parentheses,
/// as in `app/(shop)/cart.tsx`.
const PATH: &str =
    r##"(?<path>(?:(?:[^\s():"#]|\([\w.@+-]+\))*[/\\])?(?:[\w.@+$\[\]~-]+\.[A-Za-z]\w*|NAME))"##;

/// A Windows drive letter before a path, along with the preceding character.
const DRIVE: &str = r#"(?<before>^|[\s("'/=:])[A-Za-z]:(?<slash>[/\\])"#;

/// Punctuation that can surround a location in a text.
const AROUND: [char; 14] = ['"', '\'', '`', '<', '>', '(', ')', '[', ']', '{', '}', ',', ';', '='];

/// Well-known file names that have no extension.
const NAMES: &str = "(?:GNU)?[Mm]akefile|Dockerfile|Containerfile|Jenkinsfile|Vagrantfile|Gemfile|Rakefile|Procfile|Brewfile|[Jj]ustfile|Kconfig|Kbuild|CODEOWNERS|BUILD|WORKSPACE";

/// Suffixes that mark `name:number` as a host and port, rather than a file and line.
const DOMAINS: [&str; 8] = [".com", ".org", ".net", ".io", ".dev", ".local", ".internal", ".svc"];

/// The web or clone URL of a repository on a code host.
const REPOSITORY: &str = r"^(?:https?://|ssh://)?(?:git@)?(?:[\w-]+\.)*(?:github|gitlab|gitea|bitbucket|codeberg)\.[\w.-]+(?::\d+/|[/:])(?:[\w.-]+/)+(?<name>[\w.-]+?)(?:\.git)?/?$";

/// Parses the text as a location, if it is one.
pub fn location(text: &str) -> Option<Location> {
    read(text, 0)
}

/// Parses a location without the first directory of its path, which may be the repository's own
/// directory or the `b` prefix of a patch.
pub(super) fn below_first_folder(text: &str) -> Option<Location> {
    read(text, 1).or_else(|| read(&format!("{text}:1"), 1))
}

/// Finds locations embedded in a text: a URL, a path with a line number, and then just the file
/// name, since the directories may come from another machine. Each result parses as a location.
pub(super) fn within(text: &str) -> Vec<String> {
    static REGEX: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(&expanded(WITHIN)).ok());
    let words = text.split_whitespace().flat_map(|word| word.split("](")); // Markdown links
    let words = words.map(|word| word.trim_end_matches('.').trim_matches(AROUND));
    let address = words.filter(|word| word.contains("://")).find(|word| location(word).is_some());
    static CONTEXT: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(OF_CONTEXT).ok());
    let text = without_drives(text);
    let text =
        CONTEXT.as_ref().map_or(Cow::from(&*text), |regex| regex.replace(&text, "$path:$line "));
    let path = REGEX.iter().flat_map(|regex| regex.captures_iter(&text)).find_map(|found| {
        let path = found["path"].trim_start_matches(AROUND);
        let is_server = path.starts_with("//") && path.matches('/').count() == 2;
        let name = path.rsplit(['/', '\\']).next().unwrap_or(path);
        let places = [path, name].map(|path| format!("{path}:{}", &found["line"]));
        (!is_server && location(&places[0]).is_some()).then_some(places)
    });
    let mut found: Vec<String> =
        address.map(str::to_owned).into_iter().chain(path.into_iter().flatten()).collect();
    found.dedup();
    found
}

/// Parses a location whose path contains spaces and is followed by a line number.
pub(super) fn with_spaces(text: &str) -> Option<Location> {
    static REGEX: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(WITH_SPACES).ok());
    let found = REGEX.as_ref()?.captures(text)?;
    location(&format!("File \"{}\", line {}", &found["path"], &found["line"]))
}

fn without_drives(text: &str) -> Cow<'_, str> {
    static REGEX: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(DRIVE).ok());
    REGEX.as_ref().map_or(text.into(), |regex| regex.replace_all(text, "$before$slash"))
}

/// Replaces a repository URL in the text with a `repo:` filter.
pub(super) fn repository(text: &str) -> Option<String> {
    static REGEX: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(REPOSITORY).ok());
    let regex = REGEX.as_ref()?;
    let address = text.split_whitespace().find(|word| regex.is_match(word))?;
    let filter = repository_filter(&regex.captures(address)?["name"]);
    Some(text.trim().replacen(address, &filter, 1))
}

/// Returns a filter for the named repository. Code hosts ignore case, so the name is converted to
/// lower case to make the filter case-insensitive.
fn repository_filter(name: &str) -> String {
    format!(r"repo:/(^|\/){}$/", escaped(&name.to_lowercase()))
}

/// Normalises the host in a repository name to the one used for cloning.
fn with_host_of_clones(repo: &str) -> String {
    let repo = repo.strip_prefix("www.").unwrap_or(repo);
    repo.replacen("githubusercontent.com/", "github.com/", 1)
}

/// Parses a location, dropping the first `dropped` directories that are known to be in the path.
fn read(text: &str, dropped: usize) -> Option<Location> {
    static REGEXES: LazyLock<Vec<Regex>> = LazyLock::new(|| {
        FORMS.iter().filter_map(|form| Regex::new(&expanded(form)).ok()).collect()
    });
    let text = without_drives(text.trim_end());
    if text.starts_with("content:") {
        return None;
    }
    let found = REGEXES.iter().find_map(|regex| regex.captures(&text))?;
    let group = |name| found.name(name).map_or("", |group| group.as_str());
    let (url, folder, either) = (group("url"), group("folder"), group("either"));
    let below = |path: &str, end: &str| match in_url(path.trim_end_matches('/'), dropped) {
        Some(path) => format!("file:/{path}{end}/"),
        None if path.contains('/') => format!("branch:{}", quoted(path.trim_end_matches('/'))),
        None => String::new(), // only a branch
    };
    let file = match (url, folder, either) {
        ("", "", "") => format!("file:/{}$/", in_path(found.name("path")?.as_str(), dropped)?),
        ("", "", either) => below(either, r"(\/|$)"),
        ("", folder, _) => below(folder, r"\/"),
        (url, ..) => format!("file:/{}$/", in_url(url, dropped)?),
    };
    let repo = match group("repo") {
        filter if crate::filter::Filter::is_reserved(filter) => "", // `file:src/main.rs:41`
        repo => repo,
    };
    let query = match repo.rsplit('/').next().filter(|name| !name.is_empty()) {
        Some(name) => format!("{} {file}", repository_filter(name)).trim_end().to_owned(),
        None => file,
    };
    let version = [url, folder, either].concat();
    let version = percent_decode_str(version.strip_prefix(REF).unwrap_or(&version));
    Some(Location {
        query,
        line: group("line").parse().ok(),
        repo: with_host_of_clones(repo),
        version: String::from_utf8_lossy(&version.collect::<Vec<u8>>()).into_owned(),
    })
}

fn expanded(form: &str) -> String {
    form.replace("HOST", HOST).replace("PATH", PATH).replace("NAME", NAMES)
}

/// The prefix of the branch name in some URLs.
const REF: &str = "refs/heads/";

/// Common branch names that cannot be the first component of another branch name, because git
/// stores refs as files and directories.
const WHOLE_BRANCHES: [&str; 6] = ["main", "master", "HEAD", "develop", "dev", "trunk"];

/// Returns a regex for the path in a URL, which starts with a branch or commit. Branch names can
/// contain slashes, so in general only the last component is certain to be part of the path.
fn in_url(path: &str, dropped: usize) -> Option<String> {
    let path = path.strip_prefix(REF).unwrap_or(path);
    let path = percent_decode_str(path).decode_utf8().ok()?;
    let (version, path) = path.split_once('/')?;
    let parts: Vec<String> = path.split('/').map(escaped).collect();
    let num_sure = match is_commit(version) || WHOLE_BRANCHES.contains(&version) {
        true => parts.len(),
        false => 1,
    };
    let (folders, sure) = parts.split_at(parts.len() - num_sure.checked_sub(dropped)?);
    let optional =
        folders.iter().fold(String::new(), |before, part| format!(r"({before}{part}\/)?"));
    (!sure.is_empty()).then(|| format!("^{optional}{}", sure.join(r"\/")))
}

fn is_commit(version: &str) -> bool {
    version.len() >= 7 && version.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Returns a regex for a path. For an absolute path, the repository root is unknown, so only the
/// last directory and the file name are used.
fn in_path(path: &str, dropped: usize) -> Option<String> {
    let is_server = !path.contains('/') && DOMAINS.iter().any(|domain| path.ends_with(domain));
    let parts: Vec<&str> =
        path.split(['/', '\\']).filter(|part| !matches!(*part, "" | "." | "~")).collect();
    let first = match path.starts_with(['/', '\\', '~']) {
        true => parts.len().saturating_sub(2),
        false => parts.iter().rposition(|part| *part == "..").map_or(0, |at| at + 1),
    };
    let parts: Vec<String> =
        parts.get(first + dropped..)?.iter().map(|part| escaped(part)).collect();
    (!parts.is_empty() && !is_server).then(|| format!(r"(^|\/){}", parts.join(r"\/")))
}

fn escaped(part: &str) -> String {
    regex_syntax::escape(part)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_form_is_valid() {
        for form in FORMS {
            assert!(Regex::new(&expanded(form)).is_ok(), "{form}");
        }
        for form in [REPOSITORY, DRIVE, WITH_SPACES, &expanded(WITHIN)] {
            assert!(Regex::new(form).is_ok(), "{form}");
        }
    }

    #[test]
    fn places_are_recognised() {
        let main = r"file:/(^|\/)src\/main\.rs$/";
        let of_ripgrep = r"repo:/(^|\/)ripgrep$/ file:/^src\/main\.rs$/";
        let either = r"repo:/(^|\/)ripgrep$/ file:/^src\/main\.rs(\/|$)/";
        let in_ripgrep = r"repo:/(^|\/)ripgrep$/ file:/(^|\/)src\/main\.rs$/";
        for (text, query, line) in [
            ("src/main.rs:41:9", main, Some(41)),
            ("src/main.rs:41:", main, Some(41)),
            ("./src/main.rs:41", main, Some(41)),
            ("../../src/main.rs:41", main, Some(41)),
            ("/home/me/tool/src/main.rs:7", main, Some(7)),
            ("             at src/main.rs:41:9", main, Some(41)),
            ("\t/go/app/src/main.rs:42 +0x1d", main, Some(42)),
            ("  File \"/app/src/main.rs\", line 10, in run", main, Some(10)),
            ("    at run (/app/src/main.rs:10:5)", main, Some(10)),
            ("src/main.rs:41:9: error: expected", main, Some(41)),
            ("src/main.rs:41:    let x = 1;", main, Some(41)),
            ("  --> src/main.rs:41:9", main, Some(41)),
            ("thread 'main' panicked at src/main.rs:41:9:", main, Some(41)),
            ("src/main.rs(41,9): error", main, Some(41)),
            ("src/main.rs#L41", main, Some(41)),
            (r"src\main.rs:41:9", main, Some(41)),
            (r"C:\work\src\main.rs:41", main, Some(41)),
            ("~/shop/src/main.rs:41", main, Some(41)),
            ("~/main.rs:2", r"file:/(^|\/)main\.rs$/", Some(2)),
            ("src/main.rs:41-43", main, Some(41)),
            ("github.com/a/file/blob/x/y.rs", r"repo:/(^|\/)file$/ file:/^y\.rs$/", None),
            ("#0 f (a=1, b=2) at src/main.rs:2", main, Some(2)),
            ("github.com/a/ripgrep:src/main.rs:41:fn main() {", in_ripgrep, Some(41)),
            ("https://raw.githubusercontent.com/a/ripgrep/master/src/main.rs", of_ripgrep, None),
            ("github.com/a/ripgrep/blob/master/src/main.rs", of_ripgrep, None),
            (
                "https://github.com/a/web/blob/feature/x/app/%5Bid%5D/page.tsx",
                r"repo:/(^|\/)web$/ file:/^(((x\/)?app\/)?\[id\]\/)?page\.tsx$/",
                None,
            ),
            (
                "https://github.com/a/shop/blob/release/2.x/only.txt",
                r"repo:/(^|\/)shop$/ file:/^(2\.x\/)?only\.txt$/",
                None,
            ),
            ("https://www.github.com/A/RipGrep/blob/0123abc/src/main.rs", of_ripgrep, None),
            ("./app/(shop)/cart.tsx:1:3", r"file:/(^|\/)app\/\(shop\)\/cart\.tsx$/", Some(1)),
            ("users.$id.tsx:1:3", r"file:/(^|\/)users\.\$id\.tsx$/", Some(1)),
            ("pages/[id].tsx:3", r"file:/(^|\/)pages\/\[id\]\.tsx$/", Some(3)),
            ("Makefile:12: *** missing separator.  Stop.", r"file:/(^|\/)Makefile$/", Some(12)),
            ("docker/Dockerfile:1", r"file:/(^|\/)docker\/Dockerfile$/", Some(1)),
            ("file:src/main.rs:41", main, Some(41)),
            ("https://github.com/a/ripgrep/edit/master/src/main.rs", of_ripgrep, None),
            (
                "https://github.com/a/ripgrep/tree/master/crates/core/",
                r"repo:/(^|\/)ripgrep$/ file:/^crates\/core\//",
                None,
            ),
            (
                "https://sourcegraph.com/github.com/a/ripgrep@v1/-/blob/src/main.rs?L41:3-42",
                in_ripgrep,
                Some(41),
            ),
            ("http://code:8080/source/xref/ripgrep/src/main.rs#41", in_ripgrep, Some(41)),
            ("file:///home/me/ripgrep/src/main.rs", main, None),
            ("https://gitlab.com/a/ripgrep/-/tree/main", r"repo:/(^|\/)ripgrep$/", None),
            ("at a.b.Main.run(Main.java:42)", r"file:/(^|\/)Main\.java$/", Some(42)),
            ("https://github.com/a/ripgrep/blob/master/src/main.rs#L3-L9", of_ripgrep, Some(3)),
            ("https://github.com/a/ripgrep/blob/master/src/main.rs?plain=1", of_ripgrep, None),
            ("https://github.com/a/ripgrep/raw/refs/heads/main/src/main.rs#run", of_ripgrep, None),
            ("https://gitlab.com/a/b/ripgrep/-/blob/main/src/main.rs#L3", of_ripgrep, Some(3)),
            ("https://bitbucket.org/a/ripgrep/src/main/src/main.rs#lines-3", either, Some(3)),
            ("https://gitea.x/a/ripgrep/src/branch/main/src/main.rs#L3", either, Some(3)),
            ("https://gitea.x/a/ripgrep/src/commit/0123abc/src/main.rs/", either, None),
            ("https://gitea.x/a/src/src/branch/main", r"repo:/(^|\/)src$/", None),
            (
                "https://github.com/a/ripgrep/tree/main/src/lib",
                r"repo:/(^|\/)ripgrep$/ file:/^src\/lib\//",
                None,
            ),
            (
                "https://gitlab.com/a/b/ripgrep/-/tree/main/app/blob/x/",
                r"repo:/(^|\/)ripgrep$/ file:/^app\/blob\/x\//",
                None,
            ),
        ] {
            let found = location(text).map(|found| (found.query, found.line));
            assert_eq!(found, Some((query.to_owned(), line)), "{text}");
            assert!(crate::parse(query, &crate::Limits::default()).is_ok(), "{query}");
        }
    }

    #[test]
    fn a_place_is_found_anywhere_in_a_text() {
        for (text, place) in [
            ("at a.Main.run(Main.java:4) ~[app.jar!/:1.0]", "Main.java:4"),
            (r"at Shop.Run() in C:\src\x.cs:line 1", r"\src\x.cs:1"),
            ("run.sh: line 3: x: command not found", "run.sh:3"),
            ("[ERROR] /srv/src/Main.java:[4,5] cannot find symbol", "/srv/src/Main.java:4"),
            ("e: src/Main.kt: (3, 1): Expecting a name", "src/Main.kt:3"),
            ("in '/home/me/playbook.yml': line 2", "/home/me/playbook.yml:2"),
            ("PHP Fatal error: oops in /srv/x.php on line 12", "/srv/x.php:12"),
            ("#0 /srv/x.php(12): run()", "/srv/x.php:12"),
            ("oops at bin/x.pl line 3.", "bin/x.pl:3"),
            ("(shop 0.1.0) lib/x.ex:3: Shop.run/1", "lib/x.ex:3"),
            ("\tfrom app/x.rb:3:in 'run'", "app/x.rb:3"),
            ("    #1 0x55d in main /src/x.c:3:5", "/src/x.c:3"),
            ("run@https://shop.example:3000/static/x.js:10:5", "/static/x.js:10"),
            ("In file included from src/x.c:1:", "src/x.c:1"),
            ("thread 'main' panicked at 'oops', src/main.rs:2:5", "src/main.rs:2"),
            ("[a.pool-3-x] failed at src/main.rs:2", "src/main.rs:2"),
            ("see <src/main.rs:2>", "src/main.rs:2"),
            (r#"[{file,"src/x.erl"},{line,2}]"#, "src/x.erl:2"),
            (
                "\"https://github.com/a/b/blob/main/x.rs#L2\"",
                "https://github.com/a/b/blob/main/x.rs#L2",
            ),
        ] {
            assert_eq!(within(text).first().map(String::as_str), Some(place), "{text}");
            assert!(location(place).is_some(), "{place}");
        }
        assert_eq!(within("/srv/app/x.c:3"), ["/srv/app/x.c:3", "x.c:3"]);
        for text in ["10:30", "see example.com:443", "std::max(a, b)"] {
            assert!(within(text).is_empty(), "{text}: {:?}", within(text));
        }
    }

    #[test]
    fn the_address_tells_repositories_and_versions_apart() {
        let place = location("https://github.com/acme/shop/blob/release/2.x/src/x.rs").unwrap();
        let files = [
            ("github.com/acme/shop", "release/2.x"),
            ("github.com/acme/shop", "main"),
            ("acme/shop", "main"),
            ("work/acme/shop", "main"),
            ("shop", "main"),
            ("other/shop", "release/2.x"),
        ];
        let fits = files.map(|(repo, branch)| place.fit(repo, "src/x.rs", &[branch.to_owned()]));
        assert!(fits.is_sorted_by(|a, b| a > b), "{fits:?}");
        for address in [
            "https://raw.githubusercontent.com/acme/shop/refs/heads/main/src/x.rs",
            "https://www.github.com/acme/shop/blob/main/src/x.rs",
            "github.com/Acme/Shop/blob/main/src/x.rs",
        ] {
            let place = location(address).unwrap();
            let fit = |repo| place.fit(repo, "src/x.rs", &["main".to_owned()]);
            assert!(fit("github.com/acme/shop") > fit("gitlab.com/acme/shop"), "{address}");
        }
        let place =
            location("https://github.com/acme/shop/blob/c0ffee/crates/core/src/x.rs").unwrap();
        let fit = |path| place.fit("acme/shop", path, &["main".to_owned()]);
        assert!(fit("crates/core/src/x.rs") > fit("src/x.rs"), "each of a workspace has one");
    }

    #[test]
    fn a_place_may_have_a_folder_less() {
        for (text, query) in [
            ("b/src/main.rs:3", r"file:/(^|\/)src\/main\.rs$/"),
            ("shop/src/main.rs", r"file:/(^|\/)src\/main\.rs$/"),
            (
                "https://github.com/a/shop/tree/release/2.x",
                r#"repo:/(^|\/)shop$/ branch:"release/2.x""#,
            ),
        ] {
            let place = below_first_folder(text).map(|place| place.query);
            assert_eq!(place.as_deref(), Some(query), "{text}");
        }
        assert_eq!(below_first_folder("main.rs:3"), None);
    }

    #[test]
    fn other_texts_are_no_places() {
        for text in [
            "main.rs",
            "10:30",
            "std::max(a, b)",
            "example.com:443",
            "10.0.0.1:80",
            "foo src/main.rs:41",
            "https://github.com/a/b",
            "file:src/main.rs",
            "at 10:30",
            "\"thread panicked at src/main.rs:41:9\"",
            "content:/main.rs:41:.*/",
            "redis:7",
            "library/redis:7",
        ] {
            assert_eq!(location(text), None, "{text}");
        }
    }
}
