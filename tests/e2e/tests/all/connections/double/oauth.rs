//! The mock host's account `ann`, and its OAuth application.

use super::{State, TOKEN, reply};
use axum::response::Response;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use reqwest::Url;
use serde_json::json;
use sha2::{Digest as _, Sha256};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub struct Account {
    /// Ids of the repositories that she may read.
    pub reads: BTreeSet<usize>,
    /// IDs of GitHub's internal repositories that she reads only as a member of `acme`.
    pub internal: BTreeSet<usize>,
    /// Number of further repositories that she may read, and that no connection lists.
    pub num_unindexed: usize,
    /// Number of requests for pages of repositories.
    pub num_pages: usize,
    /// The PKCE challenge of the latest authorisation.
    pub challenge: String,
    /// The serial number of the currently valid tokens. Each refresh token works once.
    pub tokens: u32,
    /// Her requests get this status instead of an answer.
    pub fails_with: Option<u16>,
}

impl State {
    /// Handles the account's API and token requests, and returns `None` for any other request.
    pub(super) fn of_account(&mut self, url: &Url, given: &str, body: &[u8]) -> Option<Response> {
        if url.path()
            == if self.kind == "gitlab" { "/oauth/token" } else { "/login/oauth/access_token" }
        {
            return Some(self.issue_to_account(body));
        }
        let number = given.strip_prefix(&format!("Bearer {TOKEN}-of-ann-"))?;
        let is_internal = url.query().is_some_and(|query| query.contains("type=internal"));
        let ids = if is_internal { &self.account.internal } else { &self.account.reads };
        let repos = self.repos.iter().filter(|entry| ids.contains(entry.0));
        let num_unindexed = if is_internal { 0 } else { self.account.num_unindexed };
        let unindexed =
            (0..num_unindexed).map(|number| (500_000_000 + number, self.repos[&0].clone()));
        let repos = repos.map(|(id, repo)| (*id, repo.clone())).chain(unindexed).collect();
        let page_size = 2 + num_unindexed;
        self.account.num_pages += usize::from(url.path().ends_with("/repos"));
        let name = if self.kind == "gitlab" { "username" } else { "login" };
        Some(match self.account.fails_with {
            Some(status) => reply(status, &[], "{}"),
            None if number != self.account.tokens.to_string() => self.refusal(),
            None if url.path().ends_with("/user") => {
                reply(200, &[], &json!({"id": 77, name: "ann"}).to_string())
            }
            None if url.path() == "/api/v3/user/orgs" => {
                reply(200, &[], r#"[{"login": "guarded"}, {"login": "acme"}]"#)
            }
            None if url.path() == "/api/v3/orgs/guarded/repos" => {
                reply(403, &[("x-github-sso", "required")], "{}")
            }
            None => Self { kind: self.kind, repos, page_size, ..Self::default() }.list(url, ""),
        })
    }

    fn issue_to_account(&mut self, body: &[u8]) -> Response {
        let form = Url::parse(&format!("form:?{}", String::from_utf8_lossy(body))).unwrap();
        let form: BTreeMap<_, _> = form.query_pairs().into_owned().collect();
        let (field, account) =
            (|name: &str| form.get(name).map_or("", String::as_str), &mut self.account);
        let is_granted = match field("grant_type") {
            "refresh_token" => {
                field("refresh_token") == format!("{TOKEN}-refresh-{}", account.tokens)
            }
            _ => {
                field("code") == "agreed"
                    && URL_SAFE_NO_PAD.encode(Sha256::digest(field("code_verifier")))
                        == account.challenge
            }
        };
        if !is_granted || field("client_secret") != format!("{TOKEN}-of-the-app") {
            let (status, error) = match self.kind {
                "github" => (200, "bad_refresh_token"),
                "gitea" => (400, "unauthorized_client"),
                _ => (400, "invalid_grant"),
            };
            return reply(
                status,
                &[],
                &json!({"error": error, "error_description": form}).to_string(),
            );
        }
        account.tokens += 1;
        let [access, refresh] =
            ["of-ann", "refresh"].map(|kind| format!("{TOKEN}-{kind}-{}", account.tokens));
        reply(
            200,
            &[],
            &json!({"access_token": access, "refresh_token": refresh, "expires_in": 60})
                .to_string(),
        )
    }
}
