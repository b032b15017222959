//! A mock code host on loopback with TLS. It serves git, and an API with pagination, ETags, rate
//! limits and errors.

mod dialects;
mod oauth;

pub use oauth::Account;

use aws_lc_rs::signature::{RSA_PKCS1_2048_8192_SHA256, UnparsedPublicKey};
use ax_e2e::GitRepo;
use ax_harness::Authority;
use ax_tls::{CertificateFiles, ServerCertificates};
use axum::{
    body::Bytes,
    http::{HeaderMap, Method, StatusCode, Uri},
    response::{IntoResponse, Response},
};
use base64::{
    Engine as _,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use reqwest::Url;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, VecDeque},
    net::SocketAddr,
    path::{Path, PathBuf},
    process::Stdio,
    sync::{Arc, Mutex, MutexGuard},
};
use tokio::{
    io::AsyncWriteExt as _,
    net::{TcpListener, TcpStream},
};
use tokio_util::task::AbortOnDropHandle;

/// The prefix of every test token, which must not appear in any output.
pub const TOKEN: &str = "canary-token";
/// The one file of every repository has this word.
pub const WORD: &str = "needle";

pub struct Double {
    pub url: String,
    pub ca_file: PathBuf,
    pub folder: tempfile::TempDir,
    state: Arc<Mutex<State>>,
    _authority: Authority,
    _serving: AbortOnDropHandle<()>,
}

#[derive(Debug, Clone, Default)]
pub struct Repo {
    pub path: String,
    pub private: bool,
    pub archived: bool,
    pub fork: bool,
    /// The token cannot read the repository that this one was forked from.
    pub has_hidden_parent: bool,
    /// Gitea's code unit is turned off.
    pub has_no_code: bool,
    pub kib: u64,
    pub topics: Vec<&'static str>,
    /// The push time in listings, in RFC 3339 format.
    pub pushed_at: Option<&'static str>,
    /// Its git repository. By default, all repositories share one.
    pub git: Option<PathBuf>,
}

#[derive(Default)]
pub struct State {
    pub kind: &'static str,
    pub repos: BTreeMap<usize, Repo>,
    pub token: String,
    /// Maximum page size, regardless of the request.
    pub page_size: usize,
    /// Scripted responses to the next API requests. `None` selects the normal response.
    pub script: VecDeque<Option<Response>>,
    /// The token is revoked after so many further requests.
    pub revoke_after: Option<usize>,
    /// Gitea's `REQUIRE_SIGNIN_VIEW`, or Bitbucket Data Center's `feature.public.access=false`.
    pub refuses_strangers: bool,
    /// Every fetch fails.
    pub refuses_git: bool,
    /// Every request of git gets 429, with this `Retry-After`.
    pub limits_git: Option<&'static str>,
    /// Public repositories can be fetched without the token.
    pub allows_anonymous_git: bool,
    /// How often git has been sent the branches of a repository.
    pub num_fetches: usize,
    /// The status of each answer of the API.
    pub answered: Vec<u16>,
    /// The header `Authorization` of each request, git's included.
    pub credentials: Vec<String>,
    pub hooks: Vec<Value>,
    /// The public key of the GitHub App.
    pub app_key: Vec<u8>,
    /// Authenticated git requests are redirected to this server.
    pub moved_to: Option<String>,
    pub account: Account,
}

impl Double {
    /// A host with the repositories `acme/r0`, `acme/r1` and so on.
    pub async fn start(kind: &'static str, count: usize) -> Self {
        let (folder, authority) = (tempfile::tempdir().unwrap(), Authority::new().unwrap());
        let repo = GitRepo::init(folder.path().join("repo"), "repo").await.unwrap();
        repo.write("a.txt", format!("{WORD}\n")).unwrap();
        repo.commit("first").await.unwrap();
        let identity = authority.sign("host", &["127.0.0.1"]).unwrap();
        let files = CertificateFiles { certificate: identity.certificate, key: identity.key };
        let listener = Tls(
            TcpListener::bind("127.0.0.1:0").await.unwrap(),
            ServerCertificates::open(files).unwrap(),
        );
        let url = format!("https://{}", listener.0.local_addr().unwrap());
        let repos = (0..count).map(|id| (id, Repo::named(format!("acme/r{id}")))).collect();
        let state = State {
            kind,
            repos,
            token: TOKEN.into(),
            page_size: (count / 3).clamp(2, 100),
            ..State::default()
        };
        let state = Arc::new(Mutex::new(state));
        let (shared, base, git) = (state.clone(), url.clone(), repo.path().to_owned());
        let router = axum::Router::new().fallback(
            move |method: Method, uri: Uri, headers: HeaderMap, body: Bytes| async move {
                let url = Url::parse(&format!("{base}{}", uri.path_and_query().unwrap())).unwrap();
                let (answer, own_git) = {
                    let mut state = shared.lock().unwrap();
                    let answer = state.answer(&method, &url, &headers, &body);
                    state.num_fetches += usize::from(answer.is_none() && method == Method::GET);
                    (answer, state.fetched(url.path()).and_then(|repo| repo.git.clone()))
                };
                let git = own_git.unwrap_or(git);
                match answer {
                    Some(answer) => answer,
                    None => upload_pack(&git, method == Method::GET, &body).await,
                }
            },
        );
        let serving = tokio::spawn(async { axum::serve(listener, router).await.unwrap() });
        let (ca_file, _serving) = (authority.file(), AbortOnDropHandle::new(serving));
        let double = Self { url, ca_file, folder, state, _authority: authority, _serving };
        double.rotate(TOKEN);
        double
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    pub fn change(&self, id: usize, change: impl FnOnce(&mut Repo)) {
        change(self.state().repos.entry(id).or_default());
    }

    pub fn token_file(&self) -> String {
        self.folder.path().join("token").display().to_string()
    }

    /// Replaces the token, at the host and in its file.
    pub fn rotate(&self, token: &str) {
        self.state().token = token.to_owned();
        let new = self.folder.path().join("new");
        std::fs::write(&new, format!("{token}\n")).unwrap();
        std::fs::rename(new, self.token_file()).unwrap();
    }

    /// The name that a repository is indexed under.
    pub fn name(&self, path: &str) -> String {
        format!("{}/{path}", self.url.trim_start_matches("https://"))
    }
}

impl Repo {
    pub fn named(path: impl Into<String>) -> Self {
        Self { path: path.into(), ..Self::default() }
    }
}

pub fn reply(status: u16, headers: &[(&str, &str)], body: &str) -> Response {
    let builder =
        headers.iter().fold(Response::builder(), |all, (name, value)| all.header(*name, *value));
    builder.status(status).body(body.to_owned().into()).unwrap()
}

fn without_git_suffix(path: &str) -> Option<&str> {
    path.strip_suffix("/info/refs").or(path.strip_suffix("/git-upload-pack"))
}

fn basic(user: &str, token: &str) -> String {
    format!("Basic {}", STANDARD.encode(format!("{user}:{token}")))
}

impl State {
    /// Returns `None` if git should handle the request.
    fn answer(
        &mut self,
        method: &Method,
        url: &Url,
        headers: &HeaderMap,
        body: &[u8],
    ) -> Option<Response> {
        let header = |name| headers.get(name).map_or("", |value| value.to_str().unwrap());
        let (given, path) = (header("authorization"), url.path());
        if path == "/api/v1/version" && given.is_empty() {
            return Some(reply(
                if self.refuses_strangers { 403 } else { 200 },
                &[],
                r#"{"version": "1.25.5"}"#,
            ));
        }
        if path == "/rest/api/1.0/repos" && given.is_empty() {
            return Some(self.list_anonymously());
        }
        self.credentials.push(given.to_owned());
        if without_git_suffix(path).is_some() {
            return if let Some(wait) = self.limits_git {
                Some(reply(429, &[("retry-after", wait)], ""))
            } else if self.refuses_git {
                Some(reply(503, &[], ""))
            } else {
                self.refuse_git(url, given)
            };
        }
        if let Some(answer) = self.of_account(url, given, body) {
            return Some(answer);
        }
        if self.revoke_after == Some(0) {
            self.token = "revoked".to_owned();
        }
        self.revoke_after = self.revoke_after.and_then(|left| left.checked_sub(1));
        let answer = match self.script.pop_front().flatten() {
            Some(answer) => answer,
            None if path == "/api/v3/app/installations/9/access_tokens"
                && method == Method::POST =>
            {
                self.issue(given)
            }
            None if given != self.authorization() => {
                if self.kind == "azure-devops" && header("x-tfs-fedauthredirect") != "Suppress" {
                    reply(302, &[("location", "https://vssps.invalid/_signin")], "Object moved")
                } else {
                    self.refusal()
                }
            }
            None if path.contains("/acme/hooks") => self.hook(method, path, body),
            None => self.look_up(path).unwrap_or_else(|| self.list(url, header("if-none-match"))),
        };
        self.answered.push(answer.status().as_u16());
        Some(answer)
    }

    /// The repository that a request of git is for.
    fn fetched(&self, path: &str) -> Option<&Repo> {
        let path = without_git_suffix(path)?;
        self.repos.values().find(|repo| self.clone_path(&repo.path) == path)
    }

    fn refuse_git(&self, url: &Url, given: &str) -> Option<Response> {
        let repo = self.fetched(url.path());
        let is_open = self.allows_anonymous_git && repo.is_some_and(|repo| !repo.private);
        if !is_open && given != basic(self.git_user(), &self.token) {
            return Some(reply(401, &[("www-authenticate", "Basic realm=\"git\"")], ""));
        }
        if let Some(other) = &self.moved_to {
            return Some(reply(
                301,
                &[("location", &format!("{other}{}?{}", url.path(), url.query()?))],
                "",
            ));
        }
        repo.is_none_or(|repo| repo.has_no_code).then(|| reply(404, &[], ""))
    }

    fn issue(&mut self, given: &str) -> Response {
        let (signed, signature) = given.trim_start_matches("Bearer ").rsplit_once('.').unwrap();
        let decode = |part| URL_SAFE_NO_PAD.decode(part).unwrap();
        let claims: Value =
            serde_json::from_slice(&decode(signed.split_once('.').unwrap().1)).unwrap();
        let key = UnparsedPublicKey::new(&RSA_PKCS1_2048_8192_SHA256, &self.app_key);
        let left = claims["exp"].as_i64().unwrap() - ax_model::now_ms() / 1000;
        if key.verify(signed.as_bytes(), &decode(signature)).is_err()
            || claims["iss"] != 7
            || !(1..=600).contains(&left)
        {
            return self.refusal();
        }
        self.token = format!("{:x<520}", format!("ghs_7_{TOKEN}.{}.", self.answered.len()));
        (StatusCode::CREATED, json!({"token": self.token}).to_string()).into_response()
    }

    fn hook(&mut self, method: &Method, path: &str, body: &[u8]) -> Response {
        let (update, id, all) = match self.kind {
            "bitbucket" => (Method::PUT, "uuid", json!({"values": self.hooks})),
            "gitlab" => (Method::PUT, "id", json!(self.hooks)),
            _ => (Method::PATCH, "id", json!(self.hooks)),
        };
        if method == Method::GET {
            return reply(200, &[], &all.to_string());
        }
        if method == Method::DELETE && path.ends_with("/hooks/1") {
            self.hooks.clear();
            return reply(204, &[], "");
        }
        let old_secret = self.hooks.first().map(|hook| hook["config"]["secret"].clone());
        let is_update = method == update && path.ends_with("/hooks/1");
        if is_update {
            self.hooks.clear();
        }
        let mut hook: Value = serde_json::from_slice(body).unwrap();
        hook[id] = 1.into();
        // Gitea and Forgejo ignore the secret in an update.
        if is_update && matches!(self.kind, "gitea" | "forgejo") {
            hook["config"]["secret"] = old_secret.unwrap();
        }
        self.hooks.push(hook);
        reply(201, &[], "{}")
    }
}

async fn upload_pack(repo: &Path, is_first: bool, body: &[u8]) -> Response {
    let mut git = tokio::process::Command::new("git");
    git.args(["upload-pack", "--stateless-rpc"])
        .args(is_first.then_some("--advertise-refs"))
        .arg(repo);
    let mut git = git
        .env("GIT_PROTOCOL", "version=2")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    git.stdin.take().unwrap().write_all(body).await.unwrap();
    let media = format!(
        "application/x-git-upload-pack-{}",
        if is_first { "advertisement" } else { "result" }
    );
    ([("content-type", media)], git.wait_with_output().await.unwrap().stdout).into_response()
}

struct Tls(TcpListener, ServerCertificates);

impl axum::serve::Listener for Tls {
    type Io = tokio_rustls::server::TlsStream<TcpStream>;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Self::Io, SocketAddr) {
        loop {
            let (stream, peer) = self.0.accept().await.unwrap();
            if stream.set_nodelay(true).is_ok()
                && let Ok(stream) = self.1.accept(stream).await
            {
                return (stream, peer);
            }
        }
    }

    fn local_addr(&self) -> std::io::Result<SocketAddr> {
        self.0.local_addr()
    }
}
