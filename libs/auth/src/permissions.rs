//! Caches compiled rules, the repository catalogue and the sets of readable repositories, so that a
//! request only needs a lookup.

use crate::{AccessSettings, Caller, Gate};
use ax_access::{Catalogue, Entry, Readable, Rights, Rule, Scope};
use ax_cluster::{Registration, Rows, Table, access::AccessRecords, registered_facts};
use ax_model::{Code, CodedError, now_ms};
use ax_proto::{
    access::{Grant, Person},
    connections::ConnectionState,
};
use ax_search::{
    cluster_view::ClusterView,
    readable_cache::{self, ReadableCache},
    root::Visibility,
};
use ax_telemetry::blocking;
use parking_lot::Mutex;
use std::sync::{Arc, OnceLock};

pub(super) struct Permissions {
    declared: Vec<Arc<Rule>>,
    /// The version of the grants, and the rules compiled from both declared and API grants.
    rules: Mutex<(u64, Arc<[Arc<Rule>]>)>,
    /// The registrations and connection states. `None` if sign-in is disabled.
    tables: Option<(Table<Registration>, Table<ConnectionState>)>,
    compiled: Mutex<Option<Arc<Compiled>>>,
}

/// Cached data that is derived from the repository registrations.
struct Compiled {
    registrations: Rows<Registration>,
    /// Connections whose last listing is recent enough to determine which repositories are public.
    current: Vec<String>,
    catalogue: OnceLock<Catalogue>,
    sets: ReadableCache,
}

impl Permissions {
    /// Compiles the declared grants. `view` is `None` if sign-in is disabled.
    pub fn new(settings: &AccessSettings, view: Option<&ClusterView>) -> Result<Self, CodedError> {
        let declared: Vec<_> = settings.rules()?.into_iter().map(Arc::new).collect();
        Ok(Self {
            rules: Mutex::new((0, declared.clone().into())),
            declared,
            tables: view.map(|view| (view.registrations.clone(), view.cluster.table())),
            compiled: Mutex::default(),
        })
    }

    /// Returns the rules of all grants, from both the configuration and the API.
    pub fn rules(&self, records: &AccessRecords) -> Arc<[Arc<Rule>]> {
        let mut known = self.rules.lock();
        if known.0 != records.versions[0] {
            let grants = records.grants.values().filter_map(|row| row.value.grant.as_ref());
            let rule = |grant: &Grant| {
                let same = known.1.iter().find(|compiled| compiled.grant == *grant).cloned();
                same.or_else(|| Rule::new(grant.clone()).ok().map(Arc::new))
            };
            let rules = self.declared.iter().cloned().chain(grants.filter_map(rule)).collect();
            *known = (records.versions[0], rules);
        }
        known.1.clone()
    }

    fn compiled(&self, listed_since_ms: i64) -> Option<Arc<Compiled>> {
        let (registrations, states) = self.tables.as_ref()?;
        let mut known = self.compiled.lock();
        let (registrations, states) = (registrations.rows(), states.rows());
        let current = || {
            states
                .iter()
                .filter(|state| state.1.complete_at_ms > listed_since_ms)
                .map(|state| state.0)
        };
        known.take_if(|cached| {
            !Arc::ptr_eq(&cached.registrations, &registrations)
                || !cached.current.iter().eq(current())
        });
        let new = || Compiled {
            registrations,
            current: current().cloned().collect(),
            catalogue: OnceLock::new(),
            sets: readable_cache::new(),
        };
        Some(known.get_or_insert_with(|| Arc::new(new())).clone())
    }
}

impl Compiled {
    fn readable(&self, rights: &Rights) -> Readable {
        let entry = |it: &Registration| {
            // Ignore webhook metadata for a repository without a connection. It could describe
            // another repository with the same name, and no listing would ever correct it.
            let (host_id, is_public) = match it.connection.is_empty() {
                true => (String::new(), it.facts.is_some_and(|facts| facts.public == Some(true))),
                false => {
                    let is_current = !it.in_doubt && self.current.contains(&it.connection);
                    (it.host_id.clone(), is_current && registered_facts(it).public == Some(true))
                }
            };
            Entry { name: it.name.clone(), connection: it.connection.clone(), host_id, is_public }
        };
        let all = || {
            Catalogue::new(
                self.registrations.values().filter(|registration| !registration.removed).map(entry),
            )
        };
        self.catalogue.get_or_init(all).readable(rights)
    }
}

impl Gate {
    /// Returns a user's permissions, from grants and from linked code host accounts.
    pub fn user_permissions(&self, records: &AccessRecords, person: &Person) -> Rights {
        Rights::for_person(
            person,
            &self.permissions.rules(records),
            self.host_rights(records, &person.id),
        )
    }

    /// Returns the visibility for searches that run on behalf of `caller` with the given `rights`.
    pub async fn visibility_for(
        &self,
        caller: &Caller,
        rights: &Rights,
    ) -> Result<Visibility, CodedError> {
        let name = caller.person.as_ref().map_or(&caller.name, |person| &person.id);
        let holder = format!("{name} {}", blake3::Hash::from_bytes(caller.rights.public_digest()));
        // Operators get unencrypted version tokens: they can already see shard positions in the
        // status, and their commands compare those positions.
        let is_concealed = caller.rights.scope < Scope::Operator && !caller.rights.is_unlimited();
        Ok(Visibility::new(self.readable(rights).await?, self.sealer, &holder, is_concealed))
    }

    /// Returns the repositories that are currently readable with `rights`.
    pub async fn readable(&self, rights: &Rights) -> Result<Readable, CodedError> {
        if rights.is_unlimited() || !self.is_required() {
            return Ok(Readable::everything());
        }
        let epoch = self.records()?.watch.read().revision.0;
        let Some(compiled) = self.permissions.compiled(self.listed_since_ms()) else {
            return Ok(Readable::nothing());
        };
        let compile = async {
            let (compiled, rights) =
                (compiled.clone(), self.large_accounts.load_lists(rights).await?);
            Ok::<_, CodedError>(blocking(move || compiled.readable(&rights)).await?)
        };
        Ok(compiled.sets.get_or_insert_async(&rights.digest(), compile).await?.at(epoch))
    }

    /// Returns the cutoff time, in Unix milliseconds, before which code host listings are too old.
    pub(super) fn listed_since_ms(&self) -> i64 {
        now_ms() - i64::from(self.settings.access.host_max_age_seconds) * 1000
    }

    /// Returns an error if this node's permissions are so stale that it may have missed a
    /// revocation.
    pub fn check_fresh(&self) -> Result<(), CodedError> {
        self.check_connected().and_then(|()| self.standby.check_fresh())
    }

    /// Returns an error if this node has lost contact with the coordination store for too long.
    pub fn check_connected(&self) -> Result<(), CodedError> {
        let most = self.settings.access.max_age_seconds;
        let age = self.watch().and_then(|watch| watch.read().confirmed_at).map(|at| at.elapsed());
        let age = match &self.permissions.tables {
            Some((registrations, states)) => {
                let ages = age.zip(registrations.lost_for()).zip(states.lost_for());
                ages.map(|((records, registrations), states)| {
                    records.max(registrations).max(states)
                })
            }
            None => age,
        };
        let message = match age {
            Some(age) if age.as_secs() < most.into() => return Ok(()),
            Some(age) => format!(
                "this node cannot check permissions because it has had no contact with the \
                 coordination store for {} s",
                age.as_secs()
            ),
            None => "this node has not loaded the permissions from the coordination store yet"
                .to_owned(),
        };
        Err(CodedError::new(Code::PermissionsStale, message)
            .hint("try again later, or use the admin token"))
    }
}
