//! Plans, settings and webhooks. The clients are tested against doubles in `tests/e2e/tests/all/connections`.

use ax_hosts::{
    HostError, Listed, Listing, Settings,
    plan::{Action, PlanInput},
};
use ax_model::{Code, CodedError, PartialFacts};
use ax_proto::{cluster::Registration, connections::HiddenRepository};
use serde_json::{Value, json};
use std::collections::BTreeMap;

fn settings(more: Value) -> Result<Settings, CodedError> {
    let mut given = json!({"kind": "github", "url": "https://h", "orgs": ["o"]});
    given.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    Settings::new(serde_json::from_value(given).unwrap())
}

/// Twenty public repositories, listed and registered.
#[derive(Default)]
struct Case {
    listed: Vec<Listed>,
    known: BTreeMap<String, Registration>,
    hidden: Vec<HiddenRepository>,
    is_partial: bool,
    is_second: bool,
    is_allowed: bool,
    new_org: Option<&'static str>,
    exclude_paths: Vec<&'static str>,
}

impl Case {
    fn plan(&self) -> Vec<ax_hosts::plan::Step> {
        let failure = self
            .is_partial
            .then(|| HostError { fault: CodedError::new(Code::HostFailed, ""), wait: None });
        let orgs = [self.new_org.unwrap_or("o")];
        let given = json!({"orgs": orgs, "exclude_paths": self.exclude_paths});
        PlanInput {
            connection: "c",
            settings: &settings(given).unwrap(),
            listing: &Listing { repositories: self.listed.clone(), failure },
            registrations: &self.known,
            hidden: &self.hidden,
            missed: &self.known.keys().filter(|_| self.is_second).cloned().collect(),
            abandoned: &Default::default(),
            has_new_settings: self.new_org.is_some(),
            allow_removals: self.is_allowed,
        }
        .plan()
    }

    fn without(&mut self, count: usize) -> &mut Self {
        self.listed.drain(..count);
        self.is_second = true;
        self
    }

    fn hide(&mut self, deleted: bool) -> &mut Self {
        self.hidden.push(HiddenRepository { host_id: "h/0".into(), deleted, until_ms: 0 });
        self
    }
}

#[track_caller]
fn check(expected: &str, change: impl FnOnce(&mut Case)) {
    let facts = PartialFacts { public: Some(true), rank: Some(100), ..Default::default() };
    let one = |id| Listed {
        host_id: format!("h/{id}"),
        name: format!("h/o/{id}"),
        facts,
        ..Default::default()
    };
    let mut case = Case { listed: (0..20).map(one).collect(), ..Case::default() };
    case.known =
        case.plan().into_iter().map(|change| (change.name, change.wanted.unwrap())).collect();
    change(&mut case);
    let changes = case.plan().into_iter().filter(|change| change.action != Action::Keep);
    let changes: Vec<_> =
        changes.map(|change| format!("{} {}", change.action.name(), &change.name[4..])).collect();
    assert_eq!(changes.join(", "), expected);
}

#[test]
fn a_removal_needs_two_complete_listings() {
    check("wait 0", |case| case.without(1).is_second = false);
    check("remove 0", |case| case.without(1).is_second = true);
    check("", |case| case.without(1).is_partial = true);
    check("", |case| (case.without(20).is_partial, case.is_allowed) = (true, true));
    check("wait 0", |case| case.listed[0].excluded_by = Some("exclude.archived".into()));
}

#[test]
fn removing_more_than_a_tenth_needs_confirmation() {
    check("remove 0, remove 1", |case| case.without(2).is_allowed = false);
    check("hold 0, hold 1, hold 2", |case| case.without(3).is_allowed = false);
    check("remove 0, remove 1, remove 2", |case| case.without(3).is_allowed = true);
    check("remove 0, remove 1, remove 2", |case| case.without(3).new_org = Some("other"));
    check("hold 0, hold 1, hold 2", |case| case.without(3).new_org = Some("o"));
}

#[test]
fn path_globs_of_the_connection_update_its_registrations() {
    check("update 0", |case| {
        case.listed.truncate(1);
        case.known.retain(|name, _| name == "h/o/0");
        case.exclude_paths = vec!["*.pem"];
        let wanted = case.plan().remove(0).wanted.unwrap();
        assert_eq!(wanted.paths.unwrap().exclude, ["*.pem"]);
    });
}

#[test]
fn rename_is_detected_by_id() {
    check("rename 0", |case| case.listed[0].name = "h/o/new".into());
    check("update 0", |case| case.listed[0].host_id = "h/recreated".into());
    check("update 0, update 1", |case| {
        (case.listed[0].name, case.listed[1].name) = ("h/o/1".into(), "h/o/0".into())
    });
    check("", |case| case.listed[0].facts.rank = Some(110));
}

#[test]
fn deleted_or_private_repository_is_hidden_at_once() {
    check("hide 0", |case| case.listed[0].excluded_by = Some("exclude.private".into()));
    check("hide 0", |case| case.hide(true).is_partial = true);
    check("skip 0", |case| drop(case.hide(false).known.pop_first()));
    check("add 0", |case| {
        case.hide(false).known.pop_first();
        case.listed[0].facts.public = Some(false);
    });
}

#[test]
fn registrations_from_other_sources_are_not_changed() {
    check("skip 0", |case| case.known.get_mut("h/o/0").unwrap().connection.clear());
    check("", |case| case.without(1).known.get_mut("h/o/0").unwrap().connection = "other".into());
}

#[test]
fn error_for_invalid_settings_names_the_key() {
    for (given, key) in [
        (json!({"kind": "svn"}), "kind"),
        (json!({"url": "https://sekret@h"}), "url"),
        (json!({"url": "http://h", "token": "sekret"}), "url"),
        (json!({"kind": "gitea", "url": ""}), "url"),
        (json!({"kind": "gerrit", "token": "sekret"}), "user"),
        (json!({"orgs": []}), "orgs"),
        (json!({"orgs": [".."]}), "orgs"),
        (json!({"app_id": 1}), "app_id"),
        (json!({"exclude": {"repos": ["["]}}), "exclude.repos"),
        (json!({"kind": "bitbucket", "repos": ["**"]}), "repos"),
        (json!({"kind": "list", "orgs": [], "urls": ["https://u:sekret@h/a"]}), "urls"),
        (json!({"kind": "list", "orgs": [], "urls": ["/srv/a"]}), "urls"),
    ] {
        let fault = settings(given).err().expect(key);
        assert!(fault.field == key && !fault.message.contains("sekret"), "{key}: {fault}");
    }
    assert!(settings(json!({"kind": "list", "orgs": [], "urls": ["git@h:a/b.git"]})).is_ok());
}

#[test]
fn webhooks_report_deleted_and_private_repositories() {
    let github = json!({"action": "deleted", "repository": {"id": 7, "html_url": "https://h/o/r"}});
    let gitlab =
        |event| json!({"event_name": event, "project_id": 7, "project_visibility": "internal"});
    let cloud = json!({"repository": {"uuid": "7", "is_private": true, "links": {"html": {"href": "https://h/o/r"}}}});
    let center = json!({"new": {"id": 7, "public": false, "project": {"public": false}, "links": {"self": [{"href": "https://h/p"}]}}});
    for (route, header, body, expected) in [
        ("github", "x-github-event repository", &github, (true, None, true)),
        ("github", "x-github-event label", &github, (false, None, false)),
        ("gitea", "x-gitea-event repository", &github, (true, None, true)),
        (
            "gitlab",
            "x-gitlab-instance https://h",
            &gitlab("project_destroy"),
            (true, Some(false), true),
        ),
        (
            "gitlab",
            "x-gitlab-instance https://h",
            &gitlab("project_update"),
            (false, Some(false), true),
        ),
        ("bitbucket", "x-event-key repo:deleted", &cloud, (true, Some(false), true)),
        ("bitbucket", "x-event-key repo:push", &cloud, (false, Some(false), false)),
        ("bitbucket", "x-event-key repo:modified", &center, (false, Some(false), true)),
    ] {
        let (name, value) = header.split_once(' ').unwrap();
        let event = (ax_hosts::webhook_at(route).unwrap().event)(
            &[(name.parse().unwrap(), value.parse().unwrap())].into_iter().collect(),
            body,
        );
        assert_eq!(
            (event.is_deleted, event.is_public, event.changes_listing),
            expected,
            "{header}"
        );
        assert_eq!(
            (event.server.as_deref(), event.id.as_deref()),
            (Some("h"), Some("7")),
            "{header}"
        );
    }
}
