//! Finds out who has sent a request. The first that it has of these counts: the admin token or one of our keys as a bearer
//! token, the headers of a proxy, the cookie of a session.

use crate::{Caller, Credential, Gate, bearer_token};
use ax_access::{KEY_PREFIX, Key, Rights, Scope};
use ax_cluster::access::AccessRecords;
use ax_model::{Code, Fault, now_ms};
use ax_proto::access::{KeyUse, Person};
use ax_query_node_search::root::Visibility;
use http::{HeaderMap, header, uri::Authority};
use std::{net::IpAddr, sync::Arc, time::Duration};

/// How long a credential that is not known is waited for: another node may just have made it.
const APPEARS_WITHIN: Duration = Duration::from_millis(300);
/// A key's last use, and what a proxy says of a person, are written again after this time.
pub(super) const REWRITE_MS: i64 = 3_600_000;
pub(super) const DAY_MS: i64 = 86_400_000;

impl Gate {
    /// The caller, with what it may read now. Without sign-in that is everything, whatever it has sent.
    pub async fn authenticate(
        self: &Arc<Self>,
        headers: &HeaderMap,
        peer: Option<IpAddr>,
    ) -> Result<Caller, Fault> {
        let caller = self.identify(headers, peer).await;
        if !self.is_required() {
            let caller = caller.unwrap_or_else(|fault| anybody(Some(fault)));
            return Ok(Caller { visibility: Visibility::everything(), ..caller });
        }
        let caller = caller?;
        Ok(Caller { visibility: self.visibility_for(&caller, &caller.rights).await?, ..caller })
    }

    /// Refuses a name that somebody else has made point here, by which their pages would count as ours. Programs say
    /// who they are themselves, and so may use any name.
    pub fn check_host(&self, headers: &HeaderMap) -> Result<(), Fault> {
        let own = self.url.as_ref().and_then(|url| url.host_str());
        let mut names =
            own.into_iter().chain(self.settings.access.hosts.iter().map(|it| it.trim())).peekable();
        if names.peek().is_none() || self.is_required() && bearer_token(headers).is_some() {
            return Ok(());
        }
        let given =
            headers.get(header::HOST).and_then(|it| Authority::try_from(it.as_bytes()).ok());
        let given = given.as_ref().map_or("", |it| it.host().trim_end_matches('.'));
        let is_address = given.trim_matches(['[', ']']).parse::<IpAddr>().is_ok();
        if is_address || names.chain(["localhost"]).any(|it| it.eq_ignore_ascii_case(given)) {
            return Ok(());
        }
        let fault = Fault::new(Code::UnknownHost, format!("this server is not `{given:.100}`"))
            .in_field("host");
        Err(fault.hint("open the address in `access.url`, or add this name to `access.hosts`"))
    }

    async fn identify(
        self: &Arc<Self>,
        headers: &HeaderMap,
        peer: Option<IpAddr>,
    ) -> Result<Caller, Fault> {
        if !self.admin_token.is_set() {
            return Ok(anybody(None));
        }
        let of_proxy =
            self.proxy.as_ref().map(|proxy| proxy.person(headers, peer)).transpose()?.flatten();
        match bearer_token(headers) {
            Some(token) if self.admin_token.is(token) => {
                return Ok(Caller {
                    name: "admin token".into(),
                    credential: Credential::AdminToken,
                    ..anybody(None)
                });
            }
            Some(key) if key.starts_with(KEY_PREFIX.as_bytes()) => return self.of_key(key).await,
            _ => {}
        }
        if let Some(person) = of_proxy {
            return self.of_proxy(person).await;
        }
        match self.session_cookie(headers).and_then(|it| Key::parse(&it)) {
            Some(key) => self.of_session(&key, true).await,
            None if !self.is_required() => Err(crate::AdminToken::refusal(headers)),
            None => {
                let why = if bearer_token(headers).is_some() {
                    "this is neither a key nor the admin token"
                } else {
                    "this server needs a sign-in"
                };
                let fault = Fault::new(Code::TokenNeeded, why).in_field("authorization");
                Err(fault.hint("run `ax login`, set AX_TOKEN to a key, or send one as `Authorization: Bearer KEY`"))
            }
        }
    }

    async fn of_key(self: &Arc<Self>, sent: &[u8]) -> Result<Caller, Fault> {
        let key = Key::parse(&String::from_utf8_lossy(sent))
            .ok_or_else(|| Key::refused("this key is cut off or mistyped"))?;
        if let Some(holder) = self.admin_token.keys().find(&key, now_ms())? {
            let rules =
                self.watch().map(|watch| self.permissions.rules(&watch.read())).unwrap_or_default();
            let rights = Rights::of_service(holder.scope, &holder.repositories, &rules);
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
            .ok_or_else(|| Key::refused("this key is not declared, or not any more"))?;
        watch
            .until(APPEARS_WITHIN, |it| it.keys.contains_key(&id) || it.sessions.contains_key(&id))
            .await;
        self.check_fresh()?;
        let found = watch.read().keys.get(&id).filter(|it| it.value.hash == hash).cloned();
        let Some(stored) = found else { return self.of_session(&key, false).await };
        let (key, records) = (&stored.value, watch.read());
        if key.revoked || key.expires_at_ms <= now_ms() {
            let how = if key.revoked { "was revoked" } else { "has expired" };
            return Err(Key::refused(&format!("the key `{}` {how}", key.name)));
        }
        let (scope, credential) = (Scope::stored(&key.scope), Credential::Key(id.clone()));
        let caller = if key.owner.is_empty() {
            let rights =
                Rights::of_service(scope, &key.repositories, &self.permissions.rules(&records));
            caller(&key.name, credential, None, rights)
        } else {
            self.of_owner(
                &records,
                (&key.owner, key.created_at_ms),
                credential,
                (scope, &key.repositories),
            )?
        };
        if records.uses.get(&id).is_none_or(|it| it.value.at_ms < now_ms() - REWRITE_MS) {
            let (gate, used) = (self.clone(), KeyUse { id: id.clone(), at_ms: now_ms() });
            self.once_a_minute(&id, async move {
                gate.update(&used.id, |_| Ok(Some(used.clone()))).await.map(drop)
            });
        }
        Ok(caller)
    }

    async fn of_session(&self, secret: &Key, of_browser: bool) -> Result<Caller, Fault> {
        let (watch, id, hash) = (&self.records()?.watch, secret.id(), secret.hash());
        if of_browser {
            watch.until(APPEARS_WITHIN, |it| it.sessions.contains_key(&id)).await;
            self.check_fresh()?;
        }
        let records = watch.read();
        let session = records.sessions.get(&id).map(|it| &it.value);
        let session = session.filter(|it| {
            it.hash == hash && it.of_browser == of_browser && it.expires_at_ms > now_ms()
        });
        let session = session.ok_or_else(|| match of_browser {
            true => Fault::new(Code::TokenNeeded, "you are signed out")
                .hint("load the page again to sign in"),
            false if !self.is_required() => {
                Key::refused("this key is not declared, or not any more")
            }
            false => Key::refused("this key is not known, or not any more")
                .hint("run `ax login` again, or make a new key"),
        })?;
        let credential = if of_browser { Credential::Cookie(id) } else { Credential::Login(id) };
        self.of_owner(
            &records,
            (&session.person, session.created_at_ms),
            credential,
            (Scope::stored(&session.scope), &[]),
        )
    }

    /// What a person may do now, within the limits of a key or session that was made at some time.
    fn of_owner(
        &self,
        records: &AccessRecords,
        (id, made_at_ms): (&str, i64),
        credential: Credential,
        (scope, repositories): (Scope, &[String]),
    ) -> Result<Caller, Fault> {
        let person = records
            .people
            .get(id)
            .map(|it| &it.value)
            .filter(|it| self.is_recent(it) && it.signed_out_at_ms < made_at_ms);
        let person = person.ok_or_else(|| {
            let days = self.settings.access.owner_days;
            Key::refused(&format!("its owner has not signed in for {days} days, or was signed out"))
                .hint("sign in at the search page")
        })?;
        let rights = self.rights_of(records, person).narrowed(scope, repositories);
        Ok(caller(&person.name, credential, Some(person.clone()), rights))
    }

    async fn of_proxy(self: &Arc<Self>, person: Person) -> Result<Caller, Fault> {
        self.check_fresh()?;
        let records = self.records()?.watch.read();
        let known = records.people.get(&person.id).map(|it| &it.value);
        // The person's keys go by the record.
        if known
            .is_none_or(|it| it.groups != person.groups || it.seen_at_ms < now_ms() - REWRITE_MS)
        {
            let (gate, seen) = (self.clone(), person.clone());
            let what = format!("{:?}", (&person.id, &person.groups, known.map(|it| it.number)));
            self.once_a_minute(&what, async move { gate.note_person(&seen).await });
        }
        let rights = self.rights_of(&records, &person);
        Ok(caller(&person.name.clone(), Credential::Proxy, Some(person), rights))
    }

    /// Whether what the provider said of a person still counts.
    pub(super) fn is_recent(&self, person: &Person) -> bool {
        person.seen_at_ms > (now_ms() - i64::from(self.settings.access.owner_days) * DAY_MS).max(0)
    }
}

fn caller(name: &str, credential: Credential, person: Option<Person>, rights: Rights) -> Caller {
    Caller { name: name.to_owned(), credential, person, rights, visibility: Visibility::nothing() }
}

fn anybody(refusal: Option<Fault>) -> Caller {
    caller("anybody", Credential::None(refusal), None, Rights::of_service(Scope::Admin, &[], &[]))
}
