use super::*;
use crate::{AuthorKey, Package};

struct World {
    catalogue: Catalogue,
    policy: Policy,
    keys: [AuthorKey; 2],
}

impl World {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let keys = ["a", "b"].map(|name| AuthorKey::open(&folder.path().join(name)).unwrap());
        Self { catalogue: Catalogue::default().with_bundled(), policy: Policy::default(), keys }
    }

    fn release(&self, author: usize, id: &str, more: &str) -> Release {
        let (name, version) = id.split_once('@').unwrap();
        let manifest = format!(
            "name='{name}'\nversion='{version}'\nworld='filter'\ninterface='1.0.0'\n{more}"
        );
        let package = Package::from_text(&manifest, "(component)").unwrap();
        Release::new(&package, self.keys[author].sign(&package.digest), ("ann", 1))
    }

    /// The message of the refusal; empty for none.
    fn publish(&mut self, author: usize, id: &str, more: &str) -> String {
        let release = self.release(author, id, more);
        self.catalogue.add(release, &self.policy).err().map(|it| it.message).unwrap_or_default()
    }

    /// The version of `p` afterwards, or the message of the refusal.
    fn change(&mut self, json: &str) -> String {
        match self.catalogue.apply(
            "p",
            &serde_json::from_str(json).unwrap(),
            ("ann", 2),
            &self.policy,
        ) {
            Ok(()) => {
                self.catalogue.installed.get("p").map(|it| it.version.clone()).unwrap_or_default()
            }
            Err(fault) => fault.message,
        }
    }
}

#[test]
fn a_version_never_changes_and_a_name_is_its_authors() {
    let mut world = World::new();
    assert_eq!([world.publish(0, "p@1.0.0", ""), world.publish(0, "p@1.0.0", "")], ["", ""]);
    assert_eq!(
        world.publish(0, "p@1.0.0", "# other"),
        "p@1.0.0 is already published with different contents"
    );
    assert_eq!(
        world.publish(1, "p@1.0.0", ""),
        "p@1.0.0 is already published with a different key"
    );
    assert_eq!(world.publish(1, "p@1.1.0", ""), "the name `p` belongs to another author");
    let forged =
        Release { signature: world.keys[0].sign("other"), ..world.release(0, "p@2.0.0", "") };
    assert_eq!(world.catalogue.add(forged, &world.policy).unwrap_err().code, Code::PluginInvalid);
    world.policy.authors = vec![world.keys[1].author()];
    assert_eq!(world.publish(1, "p@1.1.0", ""), "", "the policy's authors share names");
    assert_eq!(
        world.publish(1, "secrets@9.0.0", ""),
        "the name `secrets` belongs to another author"
    );
    assert!(world.publish(0, "q@1.0.0", "").ends_with("is not in `plugins.authors`"));
    assert!(world.change(r#"{"install": {"version": "1.0.0"}}"#).ends_with("`plugins.authors`"));
}

#[test]
fn the_newest_is_installed_that_is_neither_yanked_nor_rejected() {
    let mut world = World::new();
    for id in ["p@1.9.0", "p@1.10.0", "p@1.11.0", "p@1.12.0", "p@2.0.0-rc.1"] {
        world.publish(0, id, "");
    }
    for (change, expected) in [
        (r#"{"upgrade": {}}"#, "plugin `p` is not installed"),
        (r#"{"yank": {"version": "1.12.0", "yanked": true}}"#, ""),
        (r#"{"review": {"version": "1.11.0", "review": "rejected"}}"#, ""),
        (r#"{"install": {"version": "1.12.0"}}"#, "p@1.12.0 is yanked"),
        (r#"{"install": {"version": "1.11.0"}}"#, "p@1.11.0 was rejected in review"),
        (r#"{"install": {"version": "1.9.0"}}"#, "1.9.0"),
        (r#"{"install": {}}"#, "1.9.0"),
        (r#"{"upgrade": {}}"#, "1.10.0"),
        (r#"{"upgrade": {"version": "2.0.0-rc.1"}}"#, "2.0.0-rc.1"),
        (r#"{"upgrade": {}}"#, "2.0.0-rc.1"),
        (r#"{"yank": {"version": "2.0.0-rc.1", "yanked": true}}"#, "2.0.0-rc.1"),
        (r#"{"upgrade": {}}"#, "1.10.0"),
        (r#"{"yank": {"version": "1.12.0", "yanked": false}}"#, "1.10.0"),
        (r#"{"upgrade": {}}"#, "1.12.0"),
        (r#"{"yank": {"version": "1.12.0", "yanked": true}}"#, "1.12.0"),
        (r#"{"upgrade": {}}"#, "1.10.0"),
        (r#"{"yank": {"version": "1.10.0", "yanked": true}}"#, "1.10.0"),
        (
            r#"{"upgrade": {"version": "3.0.0"}}"#,
            "the registry has no release of `p` with version 3.0.0",
        ),
        (r#"{"remove": {}}"#, ""),
    ] {
        assert_eq!(world.change(change), expected, "{change}");
    }
    world.policy.approved_only = true;
    assert!(world.change(r#"{"install": {}}"#).starts_with("p@1.9.0 is not approved"));
    world.change(r#"{"review": {"version": "1.9.0", "review": "approved"}}"#);
    assert_eq!(world.change(r#"{"install": {}}"#), "1.9.0");
    assert_eq!(world.catalogue.release("p", "1.9.0").unwrap().installs, 2);
}

#[test]
fn nothing_new_is_granted_without_the_operators_word() {
    let mut world = World::new();
    world.publish(0, "p@1.0.0", "capabilities=['log']\n[config]\nold='a'\nkept='b'");
    world.publish(0, "p@2.0.0", "capabilities=['log']\n[config]\nkept='c'");
    world.publish(0, "p@3.0.0", "capabilities=['http']\nhosts=['a.example']");
    world.publish(0, "p@4.0.0", "capabilities=['http']\nhosts=['b.example']");
    assert_eq!(
        world.change(r#"{"install": {"version": "1.0.0"}}"#),
        "p@1.0.0 requests the capabilities log"
    );
    let install = r#"{"install": {"version": "1.0.0", "grants": ["log", "config"], "config": {"old": "x", "kept": "y"}}}"#;
    assert_eq!(world.change(&install.replace("old", "odl")), "p@1.0.0 has no setting `odl`");
    assert_eq!(
        [world.change(install), world.change(r#"{"upgrade": {"version": "2.0.0"}}"#)],
        ["1.0.0", "2.0.0"]
    );
    let installed = &world.catalogue.installed["p"];
    assert_eq!(
        (Capability::list(&installed.grants), installed.config.len(), &*installed.config["kept"]),
        ("log".into(), 1, "y")
    );
    let upgrade = r#"{"upgrade": {"version": "3.0.0", "grants": ["http"]}}"#;
    assert_eq!(world.change(upgrade), "the capability `http` is not in `plugins.capabilities`");
    world.policy.capabilities = vec![Capability::Http];
    assert_eq!(world.change(upgrade), "the host a.example is not in `plugins.hosts`");
    world.policy.hosts = vec!["a.example".into(), "b.example".into()];
    assert_eq!(world.change(upgrade), "3.0.0");
    assert!(world.change(r#"{"upgrade": {}}"#).ends_with("and access to b.example"));
}

#[test]
fn what_comes_with_us_needs_no_author() {
    let mut world = World::new();
    (world.policy.authors, world.policy.approved_only) = (vec![world.keys[0].author()], true);
    world
        .catalogue
        .apply("secrets", &Change::Install(Install::default()), ("ann", 1), &world.policy)
        .unwrap();
    assert!(world.catalogue.installed["secrets"].enabled);
}
