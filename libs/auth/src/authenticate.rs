//! Identifies the sender of a request. In order of precedence, the credentials are: a bearer token
//! (the admin token or an API key), proxy headers, a session cookie, and, only for `/mcp`, an access
//! token from the identity provider.

use crate::{Caller, Credential, Gate, bearer_token};
use ax_access::{KEY_PREFIX, Key, Rights, Scope};
use ax_cluster::access::AccessRecords;
use ax_model::{Code, CodedError, now_ms};
use ax_proto::access::{KeyUse, Person};
use ax_search::root::Visibility;
use http::{HeaderMap, header, uri::Authority};
use std::{net::IpAddr, sync::Arc, time::Duration};

/// How long to wait for an unknown credential to appear, in case another node has just created it.
const APPEARS_WITHIN: Duration = Duration::from_millis(300);
/// Interval at which a key's last-use time and a proxy user's record are refreshed.
pub(super) const REWRITE_MS: i64 = 3_600_000;
pub(super) const DAY_MS: i64 = 86_400_000;

impl Gate {
    /// Identifies the caller and determines which repositories it can read. If sign-in is disabled,
    /// every caller can read everything, regardless of its credentials.
    pub async fn authenticate(
        self: &Arc<Self>,
        headers: &HeaderMap,
        peer: Option<IpAddr>,
    ) -> Result<Caller, CodedError> {
        self.authenticate_for(false, headers, peer).await
    }

    /// Like `authenticate`, but also accepts the provider's access tokens if `is_mcp` is true.
    pub async fn authenticate_for(
        self: &Arc<Self>,
        is_mcp: bool,
        headers: &HeaderMap,
        peer: Option<IpAddr>,
    ) -> Result<Caller, CodedError> {
        let caller = self.identify(is_mcp, headers, peer).await;
        if !self.is_required() {
            let caller = caller.unwrap_or_else(|fault| anybody(Some(fault)));
            return Ok(self.with_visibility(caller, Visibility::everything()));
        }
        let mut caller = caller?;
        if self.wake_accounts(&caller).await? {
            caller = Box::pin(self.identify(is_mcp, headers, peer)).await?;
        }
        let visibility = self.visibility_for(&caller, &caller.rights).await?;
        Ok(self.with_visibility(caller, visibility))
    }

    /// Rejects an unknown `Host` header, to prevent DNS rebinding attacks. If sign-in is enabled,
    /// API clients that send a bearer token may use any host name.
    pub fn check_host(&self, headers: &HeaderMap) -> Result<(), CodedError> {
        let own = self.url.as_ref().and_then(|url| url.host_str());
        let mut names = own
            .into_iter()
            .chain(self.settings.access.hosts.iter().map(|host| host.trim()))
            .peekable();
        if names.peek().is_none() || self.is_required() && bearer_token(headers).is_some() {
            return Ok(());
        }
        let given =
            headers.get(header::HOST).and_then(|value| Authority::try_from(value.as_bytes()).ok());
        let given = given.as_ref().map_or("", |authority| authority.host().trim_end_matches('.'));
        let is_address = given.trim_matches(['[', ']']).parse::<IpAddr>().is_ok();
        if is_address || names.chain(["localhost"]).any(|name| name.eq_ignore_ascii_case(given)) {
            return Ok(());
        }
        let fault = CodedError::new(Code::UnknownHost, format!("unknown host name `{given:.100}`"))
            .in_field("host");
        Err(fault.hint("use the URL in `access.url`, or add this host name to `access.hosts`"))
    }

    async fn identify(
        self: &Arc<Self>,
        is_mcp: bool,
        headers: &HeaderMap,
        peer: Option<IpAddr>,
    ) -> Result<Caller, CodedError> {
        if !self.admin_token.is_set() {
            return Ok(anybody(None));
        }
        let authenticate_proxy_user =
            self.proxy.as_ref().map(|proxy| proxy.person(headers, peer)).transpose()?.flatten();
        match bearer_token(headers) {
            Some(token) if self.admin_token.is(token) => {
                return Ok(Caller {
                    name: "admin token".into(),
                    credential: Credential::AdminToken,
                    ..anybody(None)
                });
            }
            Some(key) if key.starts_with(KEY_PREFIX.as_bytes()) => {
                return self.authenticate_key(key).await;
            }
            _ => {}
        }
        if let Some(person) = authenticate_proxy_user {
            return self.authenticate_proxy_user(person).await;
        }
        match self.session_cookie(headers).and_then(|cookie| Key::parse(&cookie)) {
            Some(key) => self.authenticate_session(&key, true).await,
            None if !self.is_required() => Err(crate::AdminToken::refusal(headers)),
            None => {
                let accepts_access_token = is_mcp && self.has_provider();
                if let Some(token) = bearer_token(headers).filter(|_| accepts_access_token) {
                    // Boxed, so that the future of every other request stays small.
                    return Box::pin(self.authenticate_access_token(token)).await;
                }
                let why = if bearer_token(headers).is_some() {
                    "the bearer token is neither an API key nor the admin token"
                } else {
                    "this server requires you to sign in"
                };
                let fault = CodedError::new(Code::TokenNeeded, why).in_field("authorization");
                Err(fault.hint(
                    "run `ax login`, set AX_TOKEN to a key, or send one as \
                     `Authorization: Bearer KEY`",
                ))
            }
        }
    }

    async fn authenticate_key(self: &Arc<Self>, sent: &[u8]) -> Result<Caller, CodedError> {
        let key = Key::parse(&String::from_utf8_lossy(sent))
            .ok_or_else(|| Key::refused("this key is incomplete or mistyped"))?;
        if let Some(holder) = self.admin_token.keys().find(&key, now_ms())? {
            let rules =
                self.watch().map(|watch| self.permissions.rules(&watch.read())).unwrap_or_default();
            let rights = Rights::for_service(holder.scope, &holder.repositories, &rules);
            if self.is_required() && holder.scope < Scope::Admin {
                self.check_fresh()?;
            }
            return Ok(caller(
                &holder.name,
                Credential::Declared(holder.name.clone()),
                None,
                rights,
            ));
        }
        let (id, hash) = (key.id(), key.hash());
        let watch = self
            .watch()
            .ok_or_else(|| Key::refused("this key is not declared in the configuration"))?;
        watch
            .until(APPEARS_WITHIN, |records| {
                records.keys.contains_key(&id) || records.sessions.contains_key(&id)
            })
            .await;
        self.check_fresh()?;
        let found = watch.read().keys.get(&id).filter(|row| row.value.hash == hash).cloned();
        let Some(stored) = found else { return self.authenticate_session(&key, false).await };
        let (key, records) = (&stored.value, watch.read());
        if key.revoked || key.expires_at_ms <= now_ms() {
            let how = if key.revoked { "was revoked" } else { "has expired" };
            return Err(Key::refused(&format!("the key `{}` {how}", key.name)));
        }
        let (scope, credential) = (Scope::stored(&key.scope), Credential::Key(id.clone()));
        let caller = if key.owner.is_empty() {
            let rights =
                Rights::for_service(scope, &key.repositories, &self.permissions.rules(&records));
            caller(&key.name, credential, None, rights)
        } else {
            self.owner_caller(
                &records,
                (&key.owner, key.created_at_ms),
                credential,
                (scope, &key.repositories),
            )?
        };
        if records.uses.get(&id).is_none_or(|used| used.value.at_ms < now_ms() - REWRITE_MS) {
            let (gate, used) = (self.clone(), KeyUse { id: id.clone(), at_ms: now_ms() });
            self.once_a_minute(&id, async move {
                gate.update(&used.id, |_| Ok(Some(used.clone()))).await.map(drop)
            });
        }
        Ok(caller)
    }

    async fn authenticate_session(
        &self,
        secret: &Key,
        of_browser: bool,
    ) -> Result<Caller, CodedError> {
        let (watch, id, hash) = (&self.records()?.watch, secret.id(), secret.hash());
        if of_browser {
            watch.until(APPEARS_WITHIN, |records| records.sessions.contains_key(&id)).await;
            self.check_fresh()?;
        }
        let records = watch.read();
        let session = records.sessions.get(&id).map(|row| &row.value);
        let session = session.filter(|session| {
            session.hash == hash
                && session.of_browser == of_browser
                && session.expires_at_ms > now_ms()
        });
        let session = session.ok_or_else(|| match of_browser {
            true => CodedError::new(Code::TokenNeeded, "you are signed out")
                .hint("reload the page to sign in"),
            false if !self.is_required() => {
                Key::refused("this key is not declared in the configuration")
            }
            false => Key::refused("this key is unknown or no longer valid")
                .hint("run `ax login` again, or create a new key"),
        })?;
        let credential = if of_browser { Credential::Cookie(id) } else { Credential::Login(id) };
        self.owner_caller(
            &records,
            (&session.person, session.created_at_ms),
            credential,
            (Scope::stored(&session.scope), &[]),
        )
    }

    /// Returns the caller for the owner of a key or session, with the owner's current permissions
    /// narrowed to the credential's scope and repositories.
    pub(super) fn owner_caller(
        &self,
        records: &AccessRecords,
        (id, made_at_ms): (&str, i64),
        credential: Credential,
        (scope, repositories): (Scope, &[String]),
    ) -> Result<Caller, CodedError> {
        let person = records
            .people
            .get(id)
            .map(|row| &row.value)
            .filter(|known| self.is_recent(known) && known.signed_out_at_ms < made_at_ms);
        let person = person.ok_or_else(|| {
            let days = ax_common::plural(self.settings.access.owner_days, "day");
            Key::refused(&format!(
                "the owner of this credential has not signed in for {days}, or was signed out"
            ))
            .hint("sign in to the web UI")
        })?;
        let rights = self.user_permissions(records, person).narrowed(scope, repositories);
        Ok(caller(&person.name, credential, Some(person.clone()), rights))
    }

    async fn authenticate_proxy_user(
        self: &Arc<Self>,
        person: Person,
    ) -> Result<Caller, CodedError> {
        self.check_fresh()?;
        let records = self.records()?.watch.read();
        let known = records.people.get(&person.id).map(|row| &row.value);
        // Keep the user's record up to date, because it determines the permissions of their keys.
        if known.is_none_or(|known| {
            known.groups != person.groups || known.seen_at_ms < now_ms() - REWRITE_MS
        }) {
            let (gate, seen) = (self.clone(), person.clone());
            let what =
                format!("{:?}", (&person.id, &person.groups, known.map(|known| known.number)));
            self.once_a_minute(&what, async move { gate.note_person(&seen).await });
        }
        let rights = self.user_permissions(&records, &person);
        Ok(caller(&person.name.clone(), Credential::Proxy, Some(person), rights))
    }

    /// Checks whether the user has signed in within the last `access.owner_days` days.
    pub(super) fn is_recent(&self, person: &Person) -> bool {
        person.seen_at_ms > (now_ms() - i64::from(self.settings.access.owner_days) * DAY_MS).max(0)
    }
}

pub(super) fn caller(
    name: &str,
    credential: Credential,
    person: Option<Person>,
    rights: Rights,
) -> Caller {
    Caller { name: name.to_owned(), credential, person, rights, visibility: Visibility::nothing() }
}

fn anybody(refusal: Option<CodedError>) -> Caller {
    caller("anybody", Credential::None(refusal), None, Rights::for_service(Scope::Admin, &[], &[]))
}
