//! The owners of monitors and saved searches, whose permissions apply while they are away.

use crate::{Caller, Credential, Gate, authenticate::caller};
use ax_access::{Rights, Scope};
use ax_model::{CodedError, now_ms};
use ax_proto::monitors::Owner;
use ax_search::root::Visibility;

const ADMIN: &str = "admin";

impl Caller {
    /// Returns the owner of a record that this caller saves now.
    pub fn as_owner(&self) -> Owner {
        let credential = self.credential_id();
        let id = self
            .person
            .as_ref()
            .map_or_else(|| credential.clone(), |person| format!("person:{}", person.id));
        Owner { id, name: self.name.clone(), credential, saved_at_ms: now_ms() }
    }

    /// Checks whether the caller may change a record and see its secrets. Users own the records of
    /// their keys. A key owns only its own, because it may be limited to fewer repositories.
    pub fn owns(&self, owner: Option<&Owner>) -> bool {
        self.require(Scope::Search).is_ok()
            && owner.is_some_and(|owner| {
                [&owner.id, &owner.credential].contains(&&self.credential_id())
            })
    }

    fn credential_id(&self) -> String {
        match &self.credential {
            // A monitor from an open server must not read everything after sign-in is enabled.
            Credential::None(_) => "anybody".to_owned(),
            Credential::AdminToken => ADMIN.to_owned(),
            Credential::Declared(name) => format!("declared:{name}"),
            Credential::Key(id) => format!("key:{id}"),
            _ => format!("person:{}", self.person_id()),
        }
    }
}

impl Gate {
    /// Returns what an owner may read now, or `None` if its key or account is no longer valid.
    /// Fails if this node's copy of the permissions is too old.
    pub async fn owner_visibility(
        &self,
        owner: Option<&Owner>,
    ) -> Result<Option<Visibility>, CodedError> {
        let Some(owner) = owner else { return Ok(None) };
        if !self.is_required() || owner.credential == ADMIN {
            return Ok(Some(Visibility::everything()));
        }
        self.check_fresh()?;
        if let Some(caller) = self.as_caller(owner) {
            self.wake_accounts(&caller).await?;
        }
        let Some(caller) = self.as_caller(owner) else { return Ok(None) };
        self.visibility_for(&caller, &caller.rights).await.map(Some)
    }

    fn as_caller(&self, owner: &Owner) -> Option<Caller> {
        let records = self.watch()?.read();
        let (kind, id) = owner.credential.split_once(':')?;
        let credential = || Credential::Key(id.to_owned());
        let of_person =
            |since, limits| self.owner_caller(&records, since, credential(), limits).ok();
        let of_service = |scope, repositories| {
            let rights =
                Rights::for_service(scope, repositories, &self.permissions.rules(&records));
            Some(caller(&owner.name, credential(), None, rights))
        };
        match kind {
            "person" => of_person((id, owner.saved_at_ms), (Scope::Admin, &[])),
            "declared" => {
                let holder = self.admin_token.keys().named(id, now_ms())?;
                of_service(holder.scope, &holder.repositories)
            }
            "key" => {
                let key = Some(&records.keys.get(id)?.value)
                    .filter(|key| !key.revoked && key.expires_at_ms > now_ms())?;
                let scope = Scope::stored(&key.scope);
                if key.owner.is_empty() {
                    of_service(scope, &key.repositories)
                } else {
                    of_person((&key.owner, key.created_at_ms), (scope, &key.repositories))
                }
            }
            _ => None,
        }
    }
}
