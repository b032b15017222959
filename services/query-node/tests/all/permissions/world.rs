//! Random repositories, grants and requests. All repositories share a small vocabulary, so that a
//! leak would change counts, statistics and suggestions.

use super::Site;
use crate::support::*;
use ax_cluster::{IngestProgress, Registration, RepositoryFacts};
use ax_model::{BranchHead, Code, CodedError, SkipReason};
use ax_proto::{
    access::Grant,
    connections::ConnectionState,
    scip::Upload,
    search::{Commit, Diff, FileMatch, HistoryRequest, HistoryResponse, Scan, Trend, TrendPoint},
};
use ax_scip::{
    Converter,
    sample::{self, SampleFile},
};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use rand::{Rng as _, seq::IndexedRandom as _};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};
use std::collections::BTreeMap;

const WORDS: [&str; 12] = [
    "lock", "spin", "open", "file", "read", "parse", "config", "token", "queue", "retry", "cache",
    "id",
];
const OWNERS: [&str; 3] = ["acme", "lab", "ops"];
pub const GROUPS: [&str; 4] = ["web", "core", "sec", "data"];
/// The code host of all connections. Nothing is sent to it.
pub const HOST: &str = "git.invalid";
const FOLDERS: [&str; 4] = ["", "src/", "tests/", "src/deep/"];
const ENDINGS: [&str; 3] = ["rs", "py", "txt"];

pub struct Repo {
    pub name: String,
    connection: &'static str,
    is_public: bool,
    /// Its id at [`HOST`].
    pub number: usize,
    /// A word that occurs in no other repository.
    secret: String,
    /// Shard, segment, path and text. The second segment replaces files of the first.
    files: Vec<(u32, u32, String, Option<String>)>,
}

pub struct World {
    pub repos: Vec<Repo>,
    pub grants: Vec<Grant>,
}

/// A user who sends requests.
#[derive(Debug)]
pub struct Reader {
    pub name: String,
    pub groups: Vec<&'static str>,
    /// The IDs of the repositories that the user's linked account may read.
    pub at_host: Option<Vec<usize>>,
    /// The repository globs of the user's API key, if there is one.
    pub key: Option<Vec<String>>,
}

pub struct Dice(pub ChaCha8Rng);

impl Dice {
    pub fn one<T: Clone>(&mut self, all: &[T]) -> T {
        all.choose(&mut self.0).unwrap().clone()
    }

    pub fn is(&mut self, chance: f64) -> bool {
        self.0.random_bool(chance)
    }

    fn name(&mut self, words: &[&str]) -> String {
        (0..self.one(&[1, 2, 2, 3])).map(|_| self.one(words)).collect::<Vec<_>>().join("_")
    }

    fn repo(&mut self, number: usize) -> Repo {
        let (owner, secret) = (self.one(&OWNERS), format!("zq{number}x"));
        let words: Vec<_> = (0..6).map(|_| self.one(&WORDS)).chain([secret.as_str()]).collect();
        let mut files = Vec::new();
        for at in 0..self.one(&[0, 3, 8, 20, 60, 300]) {
            let path =
                format!("{}{}{at}.{}", self.one(&FOLDERS), self.one(&words), self.one(&ENDINGS));
            let shard = self.one(&[0, 0, 0, 1, 2, 3]);
            for segment in self.one(&[0..1, 0..1, 1..2, 0..2]) {
                let line = |dice: &mut Self| match (
                    dice.name(&words),
                    dice.name(&words),
                    path.ends_with("py"),
                ) {
                    (a, b, _) if dice.is(0.2) => format!("{a} {b}\n"),
                    (a, b, true) => format!("def {a}():\n    {b}()\n"),
                    (a, b, false) => format!("fn {a}() {{ {b}() }}\n"),
                };
                let text = (0..self.one(&[1, 2, 5, 30])).map(|_| line(self)).collect();
                files.push((shard, segment, path.clone(), self.is(0.97).then_some(text)));
            }
        }
        let name = format!("{owner}/{}{number}", self.one(&WORDS));
        Repo {
            name,
            number,
            connection: self.one(&["", "one", "two"]),
            is_public: self.is(0.3),
            secret,
            files,
        }
    }

    fn grant(&mut self) -> Grant {
        let mut grant = Grant::default();
        match self.one(&[0, 0, 0, 1, 2]) {
            0 => grant.groups = vec![self.one(&GROUPS).into()],
            1 => grant.users = vec![format!("p{}", self.one(&[0, 1, 2]))],
            _ => grant.everybody = true,
        }
        let conditions: u8 = self.one(&[1, 1, 1, 2, 3, 4, 5, 6]);
        grant.repositories.extend((conditions & 1 > 0).then(|| format!("{}/*", self.one(&OWNERS))));
        grant.connections.extend((conditions & 2 > 0).then(|| self.one(&["one", "two"]).into()));
        grant.public = conditions & 4 > 0;
        grant
    }

    pub fn world(&mut self) -> World {
        World {
            repos: (0..10).map(|number| self.repo(number)).collect(),
            grants: (0..4).map(|_| self.grant()).collect(),
        }
    }

    pub fn reader(&mut self, number: usize) -> Reader {
        let globs = |dice: &mut Self| {
            OWNERS.iter().filter(|_| dice.is(0.5)).map(|owner| format!("{owner}/*")).collect()
        };
        Reader {
            name: format!("p{number}"),
            groups: GROUPS.into_iter().filter(|_| self.is(0.5)).collect(),
            at_host: self.is(0.5).then(|| (0..12).filter(|_| self.is(0.4)).collect()),
            key: self.is(0.33).then(|| globs(self)),
        }
    }

    fn query(&mut self, repo: &Repo) -> String {
        let words = [&WORDS[..], &[repo.secret.as_str()]].concat();
        let (a, b, name) = (self.one(&words), self.one(&words), self.name(&words));
        let (secret, of) = (&repo.secret, &repo.name);
        let pattern = self.one(&[
            a.to_owned(),
            name.clone(),
            secret.clone(),
            format!("{a} {b}"),
            format!("{name} {a} {b}"),
            format!("{a} or {name}"),
            format!("{a} -{b}"),
            format!("/{a}_\\w+{b}/"),
            format!("/{a}.*\\n.*{b}/"),
            format!("\"{a} {b}\""),
            format!("sym:{name}"),
            format!("sym:{a} {b}"),
            format!("file:{a}"),
            format!("{}q", &name[1..]),
        ]);
        let filter = self.one(&[
            "",
            "",
            "",
            "",
            " lang:rust",
            " file:src/",
            " -file:tests",
            " sort:path",
            " sort:size",
            " sort:recency",
            " select:repo",
            " select:lang",
            " select:file",
            " count:3",
            " count:all",
            " case:yes",
            " branch:main",
            " branch:SECRET",
            " rev:main~1",
            " rev:v1.0",
            " repo:OF",
            " -repo:OF",
            " repo:SECRET",
            " visibility:public",
            " type:diff",
            " type:commit",
            " type:diff author:SECRET select:repo",
        ]);
        pattern + &filter.replace("SECRET", secret).replace("OF", of)
    }

    /// Returns the request line and body of a random request.
    pub fn question(&mut self, world: &World) -> (String, Value) {
        let repo = &world.repos[self.0.random_range(0..world.repos.len())];
        let path = repo.files.choose(&mut self.0).map_or("none.rs", |file| &file.2);
        let (query, name, word) =
            (self.query(repo), self.name(&WORDS), self.one(&[WORDS[0], WORDS[3], &repo.secret]));
        let part = self.one(&[&repo.name[..], &repo.name[4..], &repo.name[..3]]);
        if self.is(0.12) {
            let (tool, arguments) = self.one(&[
                ("search_code", json!({"query": query})),
                ("search_code", json!({"query": word, "repo": part})),
                ("read_file", json!({"repo": part, "path": path})),
                ("find_symbol", json!({"name": name})),
                ("find_symbol", json!({"name": word, "references": true})),
                ("resolve_symbol", json!({"repo": part, "path": path, "line": 1, "column": 5})),
                ("resolve_symbol", json!({"repo": repo.name, "path": path, "line": 1, "column": 5, "find": "references"})),
                ("outline_file", json!({"repo": part, "path": path})),
                ("list_commits", json!({"repo": part})),
                ("review_change", json!({"repo": part, "rev": "HEAD"})),
                ("read_diff", json!({"repo": part})), ("search_history", json!({"query": word})),
                ("blame_file", json!({"repo": part, "path": path})),
                ("list_files", json!({"repo": part})),
                ("list_repos", json!({"query": ""})),
            ]);
            let params = json!({"name": tool, "arguments": arguments});
            return (
                "POST /mcp".into(),
                json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params}),
            );
        }
        let address = self.one(&[
            "/api/v1/search?q=QUERY",
            "/api/v1/search?q=QUERY",
            "/api/v1/search?q=QUERY&limit=2",
            "/api/v1/search?q=QUERY&limit=40",
            "/api/v1/search?q=QUERY&group",
            "/api/v1/search?q=QUERY&count",
            "/api/v1/search?q=QUERY&count&limit=5",
            "/api/v1/search?q=QUERY&max_lines=7&context=1",
            "/api/v1/search?q=QUERY&explain&limit=5",
            "/api/v1/search?q=REPO/PATH:2",
            "/api/v1/search/stream?q=QUERY&limit=9",
            "/api/v1/search/stream?q=WORD+file:deep&all",
            "/api/v1/symbols?q=WORD&limit=7",
            "/api/v1/symbols?q=NAME",
            "/api/v1/definitions?repo=REPO&path=PATH&line=1&col=5",
            "/api/v1/references?repo=REPO&path=PATH&line=1&col=5&limit=5",
            "/api/v1/references?symbol=NAME",
            "/api/v1/references?symbol=WORD&in_repo=REPO",
            "/api/v1/references?repo=REPO&path=PATH&line=1&col=5&certainty=resolved",
            "/api/v1/implementations?repo=REPO&path=PATH&line=1&col=5",
            "/api/v1/hover?repo=REPO&path=PATH&line=2&col=5",
            "/api/v1/outline?repo=REPO&path=PATH",
            "/api/v1/file?repo=REPO&path=PATH",
            "/api/v1/file?repo=REPO&path=PATH&raw",
            "/api/v1/repos",
            "/api/v1/repos?limit=1&after=REPO",
            "/api/v1/repos/REPO",
            "/api/v1/repos/REPO/skipped",
            "/api/v1/scip/uploads?repo=REPO",
            "/api/v1/me",
            "/api/v1/status",
            "DELETE /api/v1/repos/REPO",
            "/",
            "/?q=QUERY",
            "/export?q=WORD+file:deep",
            "/symbols?q=WORD",
            "/files?q=WORD",
            "/name?repo=REPO&path=PATH&line=1&col=5",
            "/file?repo=REPO&path=PATH&q=WORD",
            "/file?repo=REPO&path=PATH&commit=abc",
            "/file?repo=REPO&path=PATH&blame=1",
            "/file/image?repo=REPO&path=PATH",
            "/tree?repo=REPO",
            "/log?repo=REPO&path=PATH",
            "/log?repo=REPO",
            "/commit?repo=REPO&rev=abcdef1",
            "/compare?repo=REPO&base=HEAD~",
            "/trend?q=QUERY&since=2026-01-01&until=2026-01-02",
            "/api/v1/trend?q=QUERY&since=2026-01-01&until=2026-01-02",
            "/api/v1/commits?repo=REPO",
            "/api/v1/search?q=type:question+where+is+WORD&limit=3",
            "/api/v1/search?q=type:structural+WORD+lang:rust&limit=3",
            "/api/v1/rewrite?pattern=WORD&replacement=x&regex=true",
            "/api/v1/review?repo=REPO",
            "/ask?repo=REPO",
            "/api/v1/search?q=type:diff+WORD&limit=3",
            "/?q=type:commit+WORD",
            "/api/v1/monitor-preview?q=WORD",
            "/api/v1/diff?repo=REPO",
            "/api/v1/blame?repo=REPO&path=PATH",
            "/api/v1/file?repo=REPO&path=PATH&rev=HEAD~",
            "/part/lines?repo=REPO&path=PATH&q=WORD",
            "/part/hover?repo=REPO&path=PATH&line=2&col=5",
            "/part/facets?q=QUERY",
            "/part/suggestions?q=repo:PART",
            "/part/suggestions?q=WORD",
            "/part/suggestions?q=lang:",
            "/part/suggestions?q=branch:",
            "/account",
            "/docs?q=WORD",
        ]);
        let values = [
            ("QUERY", &query[..]),
            ("REPO", &repo.name),
            ("PATH", path),
            ("WORD", word),
            ("NAME", &name),
            ("PART", part),
        ];
        let fill = |address: String, (name, value)| {
            address.replace(name, &utf8_percent_encode(value, NON_ALPHANUMERIC).to_string())
        };
        (values.into_iter().fold(address.to_owned(), fill), Value::Null)
    }
}

impl World {
    /// Computes a user's readable repositories from the documented rules, independently of the
    /// product's code.
    pub fn readable(&self, Reader { name, groups, at_host, key }: &Reader) -> Vec<&Repo> {
        let is_for = |it: &&Grant| {
            it.everybody
                || it.users.iter().any(|user| user == name)
                || it.groups.iter().any(|group| groups.contains(&&**group))
        };
        let gives = |grant: &Grant, repo: &Repo| {
            (repo.is_public || !grant.public)
                && grant.connections.iter().all(|connection| connection == repo.connection)
                && grant
                    .repositories
                    .iter()
                    .all(|glob| repo.name.starts_with(glob.trim_end_matches('*')))
        };
        let is_given = |repo: &&Repo| {
            self.grants.iter().filter(is_for).any(|grant| gives(grant, repo))
                || !repo.connection.is_empty()
                    && at_host.iter().flatten().any(|id| *id == repo.number)
        };
        let globs = key.as_deref().unwrap_or_default();
        let is_reached = |repo: &&Repo| {
            globs.is_empty()
                || globs.iter().any(|glob| repo.name.starts_with(glob.trim_end_matches('*')))
        };
        self.repos.iter().filter(is_given).filter(is_reached).collect()
    }
}

/// Indexes only these repositories. A repository without files is still being imported.
pub async fn site_of(repos: &[&Repo]) -> Site {
    let site = Site::new().await;
    let home =
        |repo: &Repo| ax_model::Router::new(SHARDS).home_of_repo(&key(&repo.name, "a").repo).0;
    for (shard, segment) in (0..SHARDS).flat_map(|shard| [(shard, 0), (shard, 1)]) {
        let files = repos.iter().flat_map(|repo| repo.files.iter().map(move |file| (*repo, file)));
        let files: Vec<_> =
            files.filter(|(_, file)| (file.0, file.1) == (shard, segment)).collect();
        let records: Vec<_> =
            repos.iter().filter(|repo| segment == 0 && !repo.files.is_empty()).collect();
        let fill = |builder: &mut ax_engine::SegmentBuilder| {
            for repo in &records {
                let mut info = repository(&repo.name);
                (info.is_copy, info.facts.public) = (home(repo) != shard, repo.is_public);
                info.branches.push(BranchHead { name: repo.secret.clone(), commit: "ab".into() });
                builder.repository(&info);
            }
            for (repo, (_, _, path, text)) in &files {
                let doc = doc(text.as_deref().ok_or(SkipReason::Binary));
                let doc = ax_engine::Doc { committed_at_ms: path.len() as i64 * 1000, ..doc };
                builder.put(&key(&repo.name, path), vec![doc]).unwrap();
            }
        };
        if files.len() + records.len() > 0 {
            site.corpus.write_with(shard, (files.len() + records.len()) as u64, fill).await;
        }
    }
    for shard in 0..SHARDS {
        let files =
            repos.iter().flat_map(|repo| repo.files.iter().take(8).map(move |file| (*repo, file)));
        let commits: Vec<_> = files
            .filter(|(_, file)| file.0 == shard)
            .filter_map(|(repo, (.., path, text))| {
                Some(super::commits::commit(&repo.name, &repo.secret, path, text.as_ref()?))
            })
            .collect();
        super::commits::write(&site.corpus, shard, commits).await;
    }
    for repo in repos {
        let (name, facts) = (
            repo.name.clone(),
            Some(RepositoryFacts { public: Some(repo.is_public), ..Default::default() }),
        );
        site.put(&Registration {
            name: name.clone(),
            connection: repo.connection.into(),
            host_id: format!("{HOST}/{}", repo.number),
            facts,
            ..Default::default()
        })
        .await;
        upload_scip(&site, repo).await;
        let phase = if repo.files.is_empty() { "emitting" } else { "done" }.into();
        let version = format!("g1.{}:{}", home(repo), usize::from(!repo.files.is_empty()));
        site.put(&IngestProgress { name, phase, version, ..Default::default() }).await;
    }
    for name in ["one", "two"] {
        site.put(&ConnectionState {
            name: name.into(),
            complete_at_ms: ax_model::now_ms(),
            ..Default::default()
        })
        .await;
    }
    site
}

/// Gives every other repository a SCIP upload. All use one package, so that they refer to each other.
async fn upload_scip(site: &Site, repo: &Repo) {
    let texts: BTreeMap<_, _> = repo.files.iter().map(|(.., path, text)| (path, text)).collect();
    let (mut blobs, mut files) = (Vec::new(), Vec::new());
    for (path, text) in texts.into_iter().filter_map(|(path, text)| Some((path, text.as_ref()?))) {
        let words = text.lines().next().unwrap().split([' ', '(', ')', '{', '}', ':']);
        let mut names = words.filter(|word| !matches!(*word, "" | "fn" | "def"));
        let symbol = |name: &str| format!("sample npm shared 1 {name}().");
        let first = names.next().unwrap();
        let file = SampleFile::new(path, text).defines(1, first, &symbol(first));
        files.push(names.fold(file, |file, name| file.uses(1, name, &symbol(name))));
        blobs.push((path.as_str(), doc(Ok(text)).version.blob.to_string()));
    }
    if files.is_empty() || repo.number % 2 == 1 {
        return;
    }
    let blobs: Vec<_> = blobs.iter().map(|(path, blob)| (*path, blob.as_str())).collect();
    let upload = Upload { id: repo.secret.clone(), repo: repo.name.clone(), ..Default::default() };
    let mut converter = Converter::new(upload, Default::default());
    let parts = converter.push(&sample::body(&blobs, &sample::encode("sample", files))).unwrap();
    let ((upload, rest), scip) = (converter.finish().unwrap(), site.corpus.store.scip());
    for (number, part) in (0..).zip(parts.into_iter().chain(rest)) {
        scip.put_part(&(&upload).into(), number, part).await.unwrap();
    }
    scip.publish(&upload).await.unwrap();
}

/// A mock of ingest, which serves the history of these repositories without checking permissions.
pub struct Past(pub Vec<String>);

#[async_trait::async_trait]
impl ax_search::root::History for Past {
    async fn ask(&self, request: HistoryRequest) -> Result<HistoryResponse, CodedError> {
        let commit =
            Commit { id: "01d".into(), subject: request.repo.clone(), ..Default::default() };
        let file =
            FileMatch { repo: request.repo.clone(), path: "old".into(), ..Default::default() };
        let point = TrendPoint { commit: "01d".into(), num_files: 1, num_lines: 1 };
        let answer = HistoryResponse {
            scan: Some(Scan { files: vec![file], ..Default::default() }),
            trend: Some(Trend { points: vec![point], ..Default::default() }),
            commits: vec![commit.clone()],
            diff: Some(Diff { commit: Some(commit), ..Default::default() }),
            text: request.repo.clone().into(),
            blob: "01d".into(),
            ..Default::default()
        };
        self.0
            .contains(&request.repo)
            .then_some(answer)
            .ok_or_else(|| CodedError::new(Code::NoHistory, "no mirror"))
    }
}
