//! Users and their sessions.

use crate::{Caller, Credential, Gate, authenticate::DAY_MS};
use ax_access::{Key, Scope, id_of_hash};
use ax_cluster::{Record as _, replication::next_number};
use ax_model::{Code, CodedError, now_ms};
use ax_proto::access::{HostAccount, Person, Session};

/// Maximum number of sessions of each kind per user. A new session evicts the oldest.
const MAX_SESSIONS: usize = 20;
const MAX_GROUPS: usize = 5000;
const MAX_NAME_BYTES: usize = 1024;

/// Builds a user record from the attributes that a provider or proxy reports. The user's id depends
/// only on the issuer and the subject.
pub(super) fn person(
    issuer: &str,
    subject: &str,
    email: &str,
    name: &str,
    mut groups: Vec<String>,
) -> Result<Person, CodedError> {
    groups.retain(|it| !it.is_empty());
    let longest = groups.iter().map(String::len).chain([subject, email, name].map(str::len)).max();
    if groups.len() > MAX_GROUPS || longest > Some(MAX_NAME_BYTES) {
        let message = format!(
            "the user has more than {MAX_GROUPS} groups, or a name longer than {MAX_NAME_BYTES} \
             bytes"
        );
        return Err(CodedError::new(Code::TooLarge, message));
    }
    groups.sort();
    groups.dedup();
    let id = blake3::hash(format!("{issuer}\0{subject}").as_bytes()).to_hex()[..32].to_owned();
    let [subject, email, name] = [subject, email, name].map(str::to_owned);
    Ok(Person { id, subject, email, name, groups, seen_at_ms: now_ms(), ..Person::default() })
}

impl Gate {
    /// Saves a user's latest attributes, which then apply to all of their sessions and keys.
    pub(super) async fn note_person(&self, person: &Person) -> Result<(), CodedError> {
        let replace = |there: Option<Person>| {
            let before = there.as_ref().map_or(0, |it| it.signed_out_at_ms);
            let signed_out_at_ms = before.max(person.signed_out_at_ms);
            Ok(Some(Person {
                number: next_number(there.as_ref()),
                signed_out_at_ms,
                ..person.clone()
            }))
        };
        self.update(&person.id, replace).await.map(drop)
    }

    /// Starts a browser session, and returns the secret for its cookie.
    pub(super) async fn begin_session(&self, person: &Person) -> Result<Key, CodedError> {
        self.note_person(person).await?;
        let secret = Key::new(rand::random(), rand::random());
        let lasts_ms = i64::from(self.settings.access.session_seconds) * 1000;
        self.add_session(person, &secret.hash(), true, Scope::Admin, lasts_ms).await?;
        Ok(secret)
    }

    /// Approves an `ax login` request by creating a session for the key with the given hash.
    pub async fn confirm_login(
        &self,
        caller: &Caller,
        hash: &str,
        scope: Scope,
    ) -> Result<(), CodedError> {
        let person = self.person_in_browser(caller).await?;
        self.add_session(
            person,
            hash,
            false,
            scope,
            i64::from(self.settings.access.owner_days) * DAY_MS,
        )
        .await
    }

    /// Returns the user behind a browser request, and makes sure that their record is stored.
    pub(super) async fn person_in_browser<'a>(
        &self,
        caller: &'a Caller,
    ) -> Result<&'a Person, CodedError> {
        let person = caller.person.as_ref().filter(|_| caller.credential.is_browser_credential());
        let person = person.ok_or_else(|| {
            CodedError::new(Code::OutOfScope, "this action requires you to sign in with a browser")
        })?;
        if caller.credential == Credential::Proxy {
            self.note_person(person).await?;
        }
        Ok(person)
    }

    async fn add_session(
        &self,
        person: &Person,
        hash: &str,
        of_browser: bool,
        scope: Scope,
        lasts_ms: i64,
    ) -> Result<(), CodedError> {
        let cut = || {
            CodedError::new(Code::BadRequest, "the login URL is incomplete")
                .hint("copy the full URL that `ax login` printed")
        };
        let session = Session {
            id: id_of_hash(hash).ok_or_else(cut)?.to_lowercase(),
            hash: hash.to_lowercase(),
            person: person.id.clone(),
            of_browser,
            scope: scope.to_string(),
            created_at_ms: now_ms(),
            expires_at_ms: now_ms() + lasts_ms,
        };
        let add = |there: Option<Session>| match there {
            None => Ok(Some(session.clone())),
            Some(there) if (&there.hash, &there.person) == (&session.hash, &session.person) => {
                Ok(None)
            }
            Some(_) => {
                Err(CodedError::new(Code::AccessConflict, "a session with this id already exists")
                    .hint("sign in again"))
            }
        };
        self.update(&session.id, add).await?;
        let mut older = self.active_sessions(&person.id);
        older.retain(|it| it.of_browser == of_browser && it.id != session.id);
        older.sort_by_key(|it| std::cmp::Reverse(it.expires_at_ms));
        for old in older.iter().skip(MAX_SESSIONS - 1) {
            self.delete::<Session>(&old.id).await?;
        }
        Ok(())
    }

    /// Returns a user's unexpired sessions.
    pub fn active_sessions(&self, person: &str) -> Vec<Session> {
        let Some(records) = self.watch().map(|it| it.read()) else { return Vec::new() };
        let all = records.sessions.values().map(|it| &it.value);
        all.filter(|it| it.person == person && it.expires_at_ms > now_ms()).cloned().collect()
    }

    /// Ends one of the caller's sessions.
    pub async fn end_session(&self, caller: &Caller, id: &str) -> Result<(), CodedError> {
        match self.active_sessions(caller.person_id()).iter().any(|it| it.id == id) {
            true => self.delete::<Session>(id).await,
            false => Ok(()),
        }
    }

    /// Ends a user's sessions, revokes their keys and unlinks their accounts. The first write
    /// invalidates all of their credentials, and the remaining writes only clean up.
    pub async fn sign_out_everywhere(&self, person: &Person) -> Result<(), CodedError> {
        self.note_person(&Person {
            seen_at_ms: 0,
            signed_out_at_ms: now_ms(),
            groups: Vec::new(),
            ..person.clone()
        })
        .await?;
        let (keys, accounts): (Vec<_>, Vec<_>) = {
            let records = self.records()?.watch.read();
            let keys = records.keys.values().filter(|it| it.value.owner == person.id);
            let accounts = records.accounts.values().filter(|it| it.value.person == person.id);
            (keys.map(|it| it.value.id()).collect(), accounts.map(|it| it.value.id()).collect())
        };
        for id in keys {
            self.revoke(&id).await?;
        }
        for session in self.active_sessions(&person.id) {
            self.delete::<Session>(&session.id).await?;
        }
        for id in accounts {
            self.delete::<HostAccount>(&id).await?;
        }
        Ok(())
    }
}
