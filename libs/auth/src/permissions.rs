//! Keeps rules, the catalogue and readable sets compiled, so that a request pays for a look-up only.

use crate::{AccessSettings, Caller, Gate};
use ax_access::{Catalogue, Entry, Readable, Rights, Rule, Scope};
use ax_cluster::{Registration, Rows, Table, access::AccessRecords, registered_facts};
use ax_model::{Code, Fault, now_ms};
use ax_proto::{
    access::{Grant, Person},
    connections::ConnectionState,
};
use ax_query_node_search::{
    cluster_view::ClusterView,
    readable_cache::{self, ReadableCache},
    root::Visibility,
};
use ax_telemetry::blocking;
use parking_lot::Mutex;
use std::sync::{Arc, OnceLock};

pub(super) struct Permissions {
    declared: Vec<Arc<Rule>>,
    /// With those of the API, and the version of the grants that they are of.
    rules: Mutex<(u64, Arc<[Arc<Rule>]>)>,
    /// `None` without sign-in.
    tables: Option<(Table<Registration>, Table<ConnectionState>)>,
    compiled: Mutex<Option<Arc<Compiled>>>,
}

/// All that depends on the registrations.
struct Compiled {
    registrations: Rows<Registration>,
    /// Connections whose word counts for what is public.
    current: Vec<String>,
    catalogue: OnceLock<Catalogue>,
    sets: ReadableCache,
}

impl Permissions {
    pub fn new(settings: &AccessSettings, view: Option<&ClusterView>) -> Result<Self, Fault> {
        let declared: Vec<_> = settings.rules()?.into_iter().map(Arc::new).collect();
        Ok(Self {
            rules: Mutex::new((0, declared.clone().into())),
            declared,
            tables: view.map(|view| (view.registrations.clone(), view.cluster.table())),
            compiled: Mutex::default(),
        })
    }

    /// The rules of the configuration and of the API.
    pub fn rules(&self, records: &AccessRecords) -> Arc<[Arc<Rule>]> {
        let mut known = self.rules.lock();
        if known.0 != records.versions[0] {
            let grants = records.grants.values().filter_map(|it| it.value.grant.as_ref());
            let rule = |grant: &Grant| {
                let same = known.1.iter().find(|it| it.grant == *grant).cloned();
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
        let current =
            || states.iter().filter(|it| it.1.complete_at_ms > listed_since_ms).map(|it| it.0);
        known.take_if(|it| {
            !Arc::ptr_eq(&it.registrations, &registrations) || !it.current.iter().eq(current())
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
            // What webhooks say of others may be of a namesake, and nothing would take it back.
            let (host_id, is_public) = match it.connection.is_empty() {
                true => (String::new(), it.facts.is_some_and(|it| it.public == Some(true))),
                false => {
                    let is_current = !it.in_doubt && self.current.contains(&it.connection);
                    (it.host_id.clone(), is_current && registered_facts(it).public == Some(true))
                }
            };
            Entry { name: it.name.clone(), connection: it.connection.clone(), host_id, is_public }
        };
        let all =
            || Catalogue::new(self.registrations.values().filter(|it| !it.removed).map(entry));
        self.catalogue.get_or_init(all).readable(rights)
    }
}

impl Gate {
    /// The rights of a person: by grants, and at code hosts.
    pub fn rights_of(&self, records: &AccessRecords, person: &Person) -> Rights {
        Rights::of_person(
            person,
            &self.permissions.rules(records),
            self.host_rights(records, &person.id),
        )
    }

    /// What searches see that run for a caller with these rights.
    pub async fn visibility_for(
        &self,
        caller: &Caller,
        rights: &Rights,
    ) -> Result<Visibility, Fault> {
        let name = caller.person.as_ref().map_or(&caller.name, |it| &it.id);
        let holder = format!("{name} {}", blake3::Hash::from_bytes(caller.rights.digest()));
        // Operators see the positions of shards in the status, and their commands compare them.
        let is_concealed = caller.rights.scope < Scope::Operator && !caller.rights.is_unlimited();
        Ok(Visibility::new(self.readable(rights).await?, self.sealer, &holder, is_concealed))
    }

    /// The repositories that rights make readable now.
    pub async fn readable(&self, rights: &Rights) -> Result<Readable, Fault> {
        if rights.is_unlimited() || !self.is_required() {
            return Ok(Readable::everything());
        }
        let epoch = self.records()?.watch.read().revision.0;
        let Some(compiled) = self.permissions.compiled(self.listed_since_ms()) else {
            return Ok(Readable::nothing());
        };
        let compile = async {
            let (compiled, rights) = (compiled.clone(), rights.clone());
            Ok::<_, Fault>(blocking(move || compiled.readable(&rights)).await?)
        };
        Ok(compiled.sets.get_or_insert_async(&rights.digest(), compile).await?.at(epoch))
    }

    /// What a code host said before this time does not count any more.
    pub(super) fn listed_since_ms(&self) -> i64 {
        now_ms() - i64::from(self.settings.access.host_max_age_seconds) * 1000
    }

    /// Fails while this node may have missed a revocation.
    pub fn check_fresh(&self) -> Result<(), Fault> {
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
                "this node has not heard from coordination for {} s, and so cannot tell who may read what",
                age.as_secs()
            ),
            None => "this node has not read the permissions from coordination yet".to_owned(),
        };
        Err(Fault::new(Code::PermissionsStale, message)
            .hint("try again; the admin token works meanwhile"))
    }
}
