//! Creates, lists and revokes API keys.

use crate::{Caller, Credential, Gate, authenticate::DAY_MS};
use ax_access::{Key, Scope, check_name, start_of_day};
use ax_api::access::{CreatedKey, KeyBody, NewKey};
use ax_cluster::{access::AccessRecords, replication::next_number};
use ax_model::{Code, CodedError, now_ms};
use ax_proto::access::ApiKey;

const DEFAULT_DAYS: i64 = 90;
/// Maximum lifetime of a personal key.
const MAX_DAYS: i64 = 366;
/// Maximum number of keys per user, including recently expired or revoked keys.
const MAX_KEYS: usize = 100;
const MAX_NAME_BYTES: usize = 64;

impl Gate {
    /// Returns the keys that the caller may view and revoke, sorted by owner and name.
    pub fn list_keys(&self, caller: &Caller) -> Result<Vec<KeyBody>, CodedError> {
        caller.require(Scope::Search)?;
        let Some(records) = self.watch().map(|it| it.read()) else { return Ok(Vec::new()) };
        let is_its = |key: &&ApiKey| match &caller.credential {
            _ if caller.rights.scope == Scope::Admin => true,
            Credential::Key(id) => key.id == *id,
            _ => !key.owner.is_empty() && key.owner == caller.person_id(),
        };
        let mut keys: Vec<_> = records
            .keys
            .values()
            .map(|it| &it.value)
            .filter(is_its)
            .map(|it| shown(&records, it))
            .collect();
        keys.sort_by(|a, b| {
            (&a.owner, &a.name, a.created_at_ms).cmp(&(&b.owner, &b.name, b.created_at_ms))
        });
        Ok(keys)
    }

    /// Creates a key for the caller or for a service.
    pub async fn create_key(
        &self,
        caller: &Caller,
        wanted: NewKey,
    ) -> Result<CreatedKey, CodedError> {
        let watch = &self.records()?.watch;
        let key = checked(caller, wanted)?;
        if caller.credential == Credential::Proxy {
            self.person_in_browser(caller).await?;
        }
        check_room(&watch.read(), &key)?;
        loop {
            let secret = Key::new(rand::random(), rand::random());
            let key = ApiKey {
                id: secret.id(),
                hash: secret.hash(),
                number: next_number::<ApiKey>(None),
                ..key.clone()
            };
            if self
                .update(&key.id, |there| Ok(there.is_none().then(|| key.clone())))
                .await?
                .is_some()
            {
                return Ok(CreatedKey { secret: secret.reveal(), key: shown(&watch.read(), &key) });
            }
        }
    }

    /// Revokes a key. A key that the caller may not view is reported as not found.
    pub async fn revoke_key(&self, caller: &Caller, id: &str) -> Result<KeyBody, CodedError> {
        let find = || {
            let unknown = || {
                CodedError::new(Code::NotFound, "there is no key with this id")
                    .hint("run `ax keys list` to see the key ids")
            };
            self.list_keys(caller)?
                .into_iter()
                .find(|it| it.id.eq_ignore_ascii_case(id))
                .ok_or_else(unknown)
        };
        self.revoke(&find()?.id).await?;
        find()
    }

    pub(super) async fn revoke(&self, id: &str) -> Result<(), CodedError> {
        let revoked = |key: ApiKey| {
            let (number, expires_at_ms) =
                (next_number(Some(&key)), key.expires_at_ms.min(now_ms()));
            ApiKey { revoked: true, number, expires_at_ms, ..key }
        };
        self.update(id, |key: Option<ApiKey>| Ok(key.filter(|it| !it.revoked).map(revoked)))
            .await
            .map(drop)
    }
}

/// Validates a request for a key, and returns the key's record without its id and hash.
fn checked(caller: &Caller, wanted: NewKey) -> Result<ApiKey, CodedError> {
    let NewKey { name, scope, repositories, expires, service } = wanted;
    let (name, scope) = (name.trim().to_owned(), scope.unwrap_or(Scope::Search));
    let owner = if service { "" } else { caller.person_id() }.to_owned();
    caller.require(Scope::Search)?;
    if caller.rights.scope < Scope::Admin
        && matches!(caller.credential, Credential::Key(_) | Credential::Declared(_))
    {
        return Err(CodedError::new(
            Code::OutOfScope,
            "a key without the `admin` scope cannot create other keys",
        )
        .hint("run `ax login`, or use the web UI"));
    }
    if service && caller.person.is_some() && matches!(caller.credential, Credential::Key(_)) {
        let message = "a personal key cannot create service keys, because they could outlive it";
        return Err(
            CodedError::new(Code::OutOfScope, message).hint("run `ax login`, or use the web UI")
        );
    }
    caller.require(if owner.is_empty() { Scope::Admin } else { scope })?;
    let bad = |field: &str, why: String| {
        CodedError::new(Code::BadRequest, format!("`{field}` {why}")).in_field(field)
    };
    check_name(&name)?;
    if name.len() > MAX_NAME_BYTES {
        return Err(bad("name", format!("is longer than {MAX_NAME_BYTES} characters")));
    }
    scope.check_limit(&repositories)?;
    let created_at_ms = now_ms();
    let expires_at_ms = match expires.as_deref().filter(|it| !it.trim().is_empty()) {
        None => created_at_ms + DEFAULT_DAYS * DAY_MS,
        Some(day) => start_of_day(day).filter(|at| *at > created_at_ms).ok_or_else(|| {
            bad("expires", "must be a future date, such as 2027-06-30".to_owned())
        })?,
    };
    if !owner.is_empty() && expires_at_ms > created_at_ms + MAX_DAYS * DAY_MS {
        return Err(bad("expires", format!("must be within {MAX_DAYS} days for a personal key")));
    }
    Ok(ApiKey {
        name,
        owner,
        scope: scope.to_string(),
        repositories,
        made_by: caller.name.clone(),
        created_at_ms,
        expires_at_ms,
        ..ApiKey::default()
    })
}

fn check_room(records: &AccessRecords, new: &ApiKey) -> Result<(), CodedError> {
    let of_owner = || records.keys.values().map(|it| &it.value).filter(|it| it.owner == new.owner);
    if of_owner().filter(|it| it.name == new.name && key_state(it) == "active").count() >= 2 {
        let fault = CodedError::new(
            Code::AccessConflict,
            format!("two active keys are already named `{}`", new.name),
        );
        return Err(fault
            .in_field("name")
            .hint("revoke the older key once it is no longer in use"));
    }
    if !new.owner.is_empty() && of_owner().count() >= MAX_KEYS {
        let message = format!(
            "you have reached the limit of {MAX_KEYS} keys, which includes keys that expired or \
             were revoked in the last 30 days"
        );
        return Err(CodedError::new(Code::AccessConflict, message));
    }
    Ok(())
}

fn key_state(key: &ApiKey) -> &'static str {
    match key.expires_at_ms <= now_ms() {
        _ if key.revoked => "revoked",
        true => "expired",
        false => "active",
    }
}

fn shown(records: &AccessRecords, key: &ApiKey) -> KeyBody {
    let ApiKey { id, name, owner, scope, repositories, created_at_ms, expires_at_ms, .. } =
        key.clone();
    KeyBody {
        owner: records.people.get(&owner).map_or(owner, |it| it.value.name.clone()),
        used_at_ms: records.uses.get(&id).map_or(0, |it| it.value.at_ms),
        state: key_state(key).to_owned(),
        made_by: key.made_by.clone(),
        id,
        name,
        scope,
        repositories,
        created_at_ms,
        expires_at_ms,
    }
}
