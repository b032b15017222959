//! Decides what a listing does to the registrations. Pure.
//!
//! | registered by the connection | in the listing | action |
//! |---|---|---|
//! | no | wanted | add; update if an abandoned connection has the name; skip if somebody else has it |
//! | no | excluded, or hidden by a webhook | skip |
//! | yes | wanted | keep, or update |
//! | yes | wanted, with the same id and another name | rename |
//! | yes | hidden by a webhook, or private against `exclude.private` | hide |
//! | yes | absent from one that is not complete | keep |
//! | yes | absent or excluded, for the first time | wait |
//! | yes | absent or excluded, as in the complete one before | remove; hold if more than a tenth are missing |
//!
//! All are held, and not all but a tenth: a token that lost its rights would empty the index in a few listings. What an
//! operator took out of the settings does not count towards the tenth.

use crate::{Listed, Listing, Settings, rules::PRIVATE};
use ax_model::copy_facts;
use ax_proto::{
    cluster::{Registration, RepositoryFacts},
    connections::HiddenRepository,
};
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// What a plan follows from.
#[derive(Clone, Copy)]
pub struct Situation<'a> {
    /// The connection's name.
    pub connection: &'a str,
    /// Its settings.
    pub settings: &'a Settings,
    /// What the host listed.
    pub listing: &'a Listing,
    /// All registrations by name, whoever made them.
    pub registrations: &'a BTreeMap<String, Registration>,
    /// What webhooks hid lately.
    pub hidden: &'a [HiddenRepository],
    /// The names that the last complete listing missed.
    pub missed: &'a BTreeSet<String>,
    /// Connections that no configuration declares any more, as after a change of their name.
    pub abandoned: &'a BTreeSet<String>,
    /// The settings have changed, and their removals are not done yet.
    pub has_new_settings: bool,
    /// An operator allows any number of removals.
    pub allow_removals: bool,
}

/// What happens to a repository, in the order in which it is done and shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    /// It goes at once.
    Hide,
    /// It goes.
    Remove,
    /// It goes when an operator allows that.
    Hold,
    /// It goes if the next complete listing misses it, too.
    Wait,
    /// It goes once it is imported under its new name.
    Rename,
    /// Its registration changes.
    Update,
    /// It is registered.
    Add,
    /// It is left out.
    Skip,
    /// Nothing.
    Keep,
}

/// One repository in a plan.
#[derive(Debug, Clone, PartialEq)]
pub struct Step {
    /// What happens.
    pub action: Action,
    /// The repository.
    pub name: String,
    /// The rule or the reason.
    pub reason: String,
    /// The registration that there shall be; of a rename, that with the new name.
    pub wanted: Option<Registration>,
}

impl Action {
    /// The word for it in the API.
    pub fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }
}

impl Step {
    fn new(action: Action, name: &str, reason: impl Into<String>) -> Self {
        Self { action, name: name.to_owned(), reason: reason.into(), wanted: None }
    }
}

impl Situation<'_> {
    /// One step for each repository that is listed, or registered by the connection.
    pub fn plan(&self) -> Vec<Step> {
        let all = &self.listing.repositories;
        let by_id: HashMap<_, _> = all.iter().map(|it| (&it.host_id, it)).collect();
        let mut steps: BTreeMap<_, _> =
            all.iter().map(|it| (&it.name, self.of_listed(it))).collect();
        let own: Vec<_> = self
            .registrations
            .values()
            .filter(|it| it.connection == self.connection && !it.removed)
            .collect();
        let (mut leaving, mut unexpected) = (Vec::new(), BTreeSet::new());
        for known in
            own.iter().filter(|it| steps.get(&it.name).is_none_or(|it| it.wanted.is_none()))
        {
            let listed = by_id.get(&known.host_id).copied();
            let step = self.of_unwanted(known, listed, &steps);
            if matches!(step.action, Action::Wait | Action::Remove)
                && !self.is_taken_out(known, listed)
            {
                unexpected.insert(&known.name);
            }
            leaving.push((&known.name, step));
        }
        let are_too_many = unexpected.len() > (own.len() / 10).max(1) && !self.allow_removals;
        for (name, mut step) in leaving {
            if are_too_many && step.action == Action::Remove && unexpected.contains(name) {
                step.action = Action::Hold;
            }
            if let Some(new) = &step.wanted
                && steps.get(&new.name).is_some_and(|it| it.action == Action::Add)
            {
                steps.remove(&new.name); // the rename registers it
            }
            steps.insert(name, step);
        }
        let mut steps: Vec<_> = steps.into_values().collect();
        steps.sort_by_key(|step| step.action);
        steps
    }

    fn of_listed(&self, listed: &Listed) -> Step {
        let skip = |reason: &str| Step::new(Action::Skip, &listed.name, reason);
        if let Some(rule) =
            listed.excluded_by.as_deref().or(self.hidden_as(&listed.host_id, listed.facts.public))
        {
            return skip(rule);
        }
        let known = self.registrations.get(&listed.name).filter(|it| !it.removed);
        let wanted = self.registration(listed, known);
        let action = match known {
            None => Action::Add,
            Some(known) if known.connection.is_empty() => {
                return skip("registered without a connection");
            }
            Some(known) if self.abandoned.contains(&known.connection) => Action::Update,
            Some(known) if known.connection != self.connection => {
                return skip(&format!("registered by the connection {}", known.connection));
            }
            Some(known) if *known == wanted => Action::Keep,
            Some(_) => Action::Update,
        };
        let facts: Vec<_> = listed.facts.with_defaults().names().collect();
        Step { wanted: Some(wanted), ..Step::new(action, &listed.name, facts.join(", ")) }
    }

    /// The step of a registration whose name the listing does not want. `listed` has its id.
    fn of_unwanted(
        &self,
        known: &Registration,
        listed: Option<&Listed>,
        steps: &BTreeMap<&String, Step>,
    ) -> Step {
        let (of_id, of_name) = (listed.and_then(|it| steps.get(&it.name)), steps.get(&known.name));
        let step = |action, reason: &str| Step::new(action, &known.name, reason);
        if let Some(reason) = self.hidden_as(&known.host_id, known.heard.and_then(|it| it.public)) {
            return step(Action::Hide, reason);
        }
        // By name, too: a private repository may have taken it, and would be fetched.
        if of_id.iter().chain(&of_name).any(|it| it.reason == PRIVATE) {
            return step(Action::Hide, PRIVATE);
        }
        if let Some(new) = of_id.filter(|it| it.wanted.is_some()) {
            let (purged, is_closed) = (known.purged.clone(), known.is_closed);
            return Step {
                wanted: new.wanted.clone().map(|wanted| Registration {
                    purged,
                    is_closed,
                    in_doubt: is_closed,
                    ..wanted
                }),
                ..step(Action::Rename, &format!("to {}", new.name))
            };
        }
        let action = match self.missed.contains(&known.name) {
            _ if self.listing.failure.is_some() => Action::Keep,
            true => Action::Remove,
            false => Action::Wait,
        };
        step(action, of_id.map_or("not listed", |it| &it.reason))
    }

    /// Why a webhook hides a repository. One that was made private is hidden only as long as it passes for public.
    fn hidden_as(&self, host_id: &str, is_public: Option<bool>) -> Option<&'static str> {
        match self.hidden.iter().find(|it| it.host_id == host_id)?.deleted {
            true => Some("a webhook says it is deleted"),
            false => (is_public != Some(false)).then_some("a webhook says it is private"),
        }
    }

    /// Whether new settings explain that a repository goes.
    fn is_taken_out(&self, known: &Registration, listed: Option<&Listed>) -> bool {
        let path = known.name.split_once('/').map_or("", |(_, path)| path);
        self.has_new_settings && (listed.is_some() || !self.settings.rules.covers(path))
    }

    fn registration(&self, listed: &Listed, known: Option<&Registration>) -> Registration {
        let known = known.cloned().unwrap_or_default();
        let (before, mut heard) = (known.heard.unwrap_or_default(), RepositoryFacts::default());
        copy_facts!(listed.facts => heard);
        // Each change is a write and a fetch, which a few stars are not worth.
        if before.rank.zip(heard.rank).is_some_and(|(old, new)| old.abs_diff(new) <= old / 10) {
            heard.rank = before.rank;
        }
        let is_closed =
            known.is_closed && known.host_id == listed.host_id && listed.facts.public == Some(true);
        Registration {
            name: listed.name.clone(),
            source: listed.source.clone(),
            branches: self.settings.given.branches.clone(),
            heard: Some(heard).filter(|it| *it != RepositoryFacts::default()).or(known.heard),
            host_id: listed.host_id.clone(),
            connection: self.connection.to_owned(),
            in_doubt: is_closed,
            is_closed,
            ..known
        }
    }
}
