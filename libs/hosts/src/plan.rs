//! Plans how to reconcile the registered repositories with a listing. Performs no I/O.
//!
//! | registered by the connection | in the listing | action |
//! |---|---|---|
//! | no | included | add; update if an abandoned connection owns the name; skip if it has another owner |
//! | no | excluded, or hidden by a webhook | skip |
//! | yes | included | keep or update |
//! | yes | included, with the same ID and a new name | rename |
//! | yes | hidden by a webhook, or excluded by `exclude.private` | hide |
//! | yes | missing from an incomplete listing | keep |
//! | yes | missing or excluded for the first time | wait |
//! | yes | missing or excluded in two complete listings in a row | remove; hold if over 10% are missing |
//!
//! Above that threshold, all removals are held, not just the excess. Otherwise a token that lost
//! its permissions would empty the index within a few listings. Removals caused by a change of
//! settings do not count towards the threshold.

use crate::{Listed, Listing, Settings, rules::PRIVATE};
use ax_model::copy_facts;
use ax_proto::{
    cluster::{PathRules, Registration, RepositoryFacts},
    connections::HiddenRepository,
};
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// The inputs to a plan.
#[derive(Clone, Copy)]
pub struct PlanInput<'a> {
    /// The connection's name.
    pub connection: &'a str,
    /// The connection's settings.
    pub settings: &'a Settings,
    /// The latest listing from the host.
    pub listing: &'a Listing,
    /// All registrations by name, including those not made by this connection.
    pub registrations: &'a BTreeMap<String, Registration>,
    /// Repositories recently hidden by webhooks.
    pub hidden: &'a [HiddenRepository],
    /// Names that were missing from the previous complete listing.
    pub missed: &'a BTreeSet<String>,
    /// Connections that are no longer configured, for example because they were renamed.
    pub abandoned: &'a BTreeSet<String>,
    /// Whether the settings changed and the resulting removals are still pending.
    pub has_new_settings: bool,
    /// Whether an operator has approved any number of removals.
    pub allow_removals: bool,
}

/// The action planned for a repository. Variants are in execution and display order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    /// Remove the repository from search results immediately.
    Hide,
    /// Remove the repository.
    Remove,
    /// Remove the repository once an operator approves.
    Hold,
    /// Remove the repository if it is also missing from the next complete listing.
    Wait,
    /// Import the repository under its new name, then remove the old one.
    Rename,
    /// Update the registration.
    Update,
    /// Register the repository.
    Add,
    /// Do not register the repository.
    Skip,
    /// Leave the registration unchanged.
    Keep,
}

/// The plan for one repository.
#[derive(Debug, Clone, PartialEq)]
pub struct Step {
    /// The action to take.
    pub action: Action,
    /// Repository name.
    pub name: String,
    /// The rule or reason behind the action.
    pub reason: String,
    /// The desired registration. For a rename, it has the new name.
    pub wanted: Option<Registration>,
}

impl Action {
    /// Returns the action's name in the API.
    pub fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }
}

impl Step {
    fn new(action: Action, name: &str, reason: impl Into<String>) -> Self {
        Self { action, name: name.to_owned(), reason: reason.into(), wanted: None }
    }
}

impl PlanInput<'_> {
    /// Returns one step for each repository that is listed or registered by this connection.
    pub fn plan(&self) -> Vec<Step> {
        let all = &self.listing.repositories;
        let by_id: HashMap<_, _> = all.iter().map(|it| (&it.host_id, it)).collect();
        let mut steps: BTreeMap<_, _> =
            all.iter().map(|it| (&it.name, self.listed_step(it))).collect();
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
            let step = self.unwanted_step(known, listed, &steps);
            if matches!(step.action, Action::Wait | Action::Remove)
                && !self.is_taken_out(known, listed)
            {
                unexpected.insert(&known.name);
            }
            leaving.push((&known.name, step));
        }
        // Waiting repositories count too, and a single removal is always allowed.
        let are_too_many = unexpected.len() > (own.len() / 10).max(1) && !self.allow_removals;
        for (name, mut step) in leaving {
            if are_too_many && step.action == Action::Remove && unexpected.contains(name) {
                step.action = Action::Hold;
            }
            if let Some(new) = &step.wanted
                && steps.get(&new.name).is_some_and(|it| it.action == Action::Add)
            {
                steps.remove(&new.name); // the rename step registers the new name
            }
            steps.insert(name, step);
        }
        let mut steps: Vec<_> = steps.into_values().collect();
        steps.sort_by_key(|step| step.action);
        steps
    }

    fn listed_step(&self, listed: &Listed) -> Step {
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

    /// Plans the step for a registration whose name is missing or excluded in the listing. `listed`
    /// is the entry with the same ID, if any.
    fn unwanted_step(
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
        // Match by name too: a private repository may have taken over the name, and would otherwise
        // be fetched.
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

    /// Returns the reason why a webhook hid a repository. A repository that was made private stays
    /// hidden only until `is_public` reflects the change.
    fn hidden_as(&self, host_id: &str, is_public: Option<bool>) -> Option<&'static str> {
        match self.hidden.iter().find(|it| it.host_id == host_id)?.deleted {
            true => Some("a webhook says it is deleted"),
            false => (is_public != Some(false)).then_some("a webhook says it is private"),
        }
    }

    /// Checks whether a change of settings explains the repository's removal.
    fn is_taken_out(&self, known: &Registration, listed: Option<&Listed>) -> bool {
        let path = known.name.split_once('/').map_or("", |(_, path)| path);
        self.has_new_settings && (listed.is_some() || !self.settings.rules.covers(path))
    }

    fn registration(&self, listed: &Listed, known: Option<&Registration>) -> Registration {
        let known = known.cloned().unwrap_or_default();
        let (before, mut heard) = (known.heard.unwrap_or_default(), RepositoryFacts::default());
        copy_facts!(listed.facts => heard);
        // Ignore star count changes of up to 10%, because each update costs a write and a fetch.
        if before.rank.zip(heard.rank).is_some_and(|(old, new)| old.abs_diff(new) <= old / 10) {
            heard.rank = before.rank;
        }
        let is_closed =
            known.is_closed && known.host_id == listed.host_id && listed.facts.public == Some(true);
        let paths = PathRules {
            include: self.settings.given.include_paths.clone(),
            exclude: self.settings.given.exclude_paths.clone(),
            use_ignore_files: None,
        };
        Registration {
            name: listed.name.clone(),
            source: listed.source.clone(),
            branches: self.settings.given.branches.clone(),
            history_depth: self
                .settings
                .given
                .history
                .parse::<ax_model::HistoryDepth>()
                .unwrap_or_default()
                .0,
            paths: (paths != PathRules::default()).then_some(paths),
            heard: Some(heard).filter(|it| *it != RepositoryFacts::default()).or(known.heard),
            host_id: listed.host_id.clone(),
            connection: self.connection.to_owned(),
            in_doubt: is_closed,
            is_closed,
            ..known
        }
    }
}
