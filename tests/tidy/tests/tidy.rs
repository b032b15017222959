//! The rules, applied to this repository.

use ax_tidy::{
    Complaints, Manifest, Tree, builds_are_alike_everywhere, catalogue_and_code_agree,
    contracts_are_commented, coordination_knows_no_nouns, dependencies_are_used,
    dependencies_point_down, disabled_targets_have_no_tests, files_are_short,
    http_clients_are_shared, links_resolve, mentioned_codes_exist, mentioned_pages_exist,
    metrics_are_documented, modules_are_in_their_folders, no_loose_ends, no_machine_paths,
    no_sleep_in_tests, no_unwrap, pages_are_in_the_summary, releases_optimise_every_crate,
    tables_hold_few_words, tests_with_prerequisites_are_run,
};

const CODES: &str = "libs/model/src/error.rs";
const CATALOGUE: &str = "docs/errors.md";

#[track_caller]
fn check(rule: impl Fn(&Tree) -> Complaints) {
    let complaints = rule(&Tree::read().expect("git lists the files of this repository"));
    assert!(complaints.is_empty(), "\n{}\n", complaints.join("\n"));
}

#[test]
fn source_files_are_short() {
    check(|tree| files_are_short(&tree.files));
}

#[test]
fn nothing_unwraps_outside_tests() {
    check(|tree| no_unwrap(&tree.files));
}

#[test]
fn http_clients_come_from_one_crate() {
    check(|tree| http_clients_are_shared(&tree.files));
}

#[test]
fn there_are_no_loose_ends() {
    check(|tree| no_loose_ends(&tree.files));
}

#[test]
fn no_ignored_test_is_forgotten() {
    check(|tree| tests_with_prerequisites_are_run(&tree.files));
}

#[test]
fn no_test_sleeps() {
    check(|tree| no_sleep_in_tests(&tree.files));
}

#[test]
fn no_path_of_a_machine_is_committed() {
    check(|tree| no_machine_paths(&tree.files));
}

#[test]
fn module_roots_are_in_their_folders() {
    check(|tree| modules_are_in_their_folders(&tree.files));
}

#[test]
fn builds_do_not_depend_on_the_machine() {
    check(|tree| builds_are_alike_everywhere(&tree.files));
}

#[test]
fn release_builds_are_fully_optimised() {
    check(|tree| releases_optimise_every_crate(&tree.file("Cargo.toml").unwrap().text));
}

#[test]
fn crates_depend_downwards() {
    check(|tree| {
        dependencies_point_down(
            &Manifest::read_all(&tree.files).unwrap(),
            &tree.file("ARCHITECTURE.md").unwrap().text,
        )
    });
}

#[test]
fn no_test_is_disabled_by_a_manifest() {
    check(|tree| disabled_targets_have_no_tests(&tree.files).unwrap());
}

#[test]
fn coordination_does_not_know_what_a_shard_is() {
    check(|tree| coordination_knows_no_nouns(&tree.files));
}

#[test]
fn no_dependency_is_unused() {
    check(|tree| dependencies_are_used(&Manifest::read_all(&tree.files).unwrap(), &tree.files));
}

#[test]
fn contracts_are_documented() {
    check(|tree| contracts_are_commented(&tree.files));
}

#[test]
fn every_error_is_catalogued() {
    check(|tree| {
        let file = |path| tree.file(path).unwrap_or_else(|| panic!("{path} is missing"));
        let (codes, catalogue) = (file(CODES), file(CATALOGUE));
        let mut complaints = catalogue_and_code_agree(codes, catalogue);
        complaints.extend(mentioned_codes_exist(codes, &tree.files));
        complaints
    });
}

#[test]
fn every_metric_is_documented() {
    check(|tree| {
        let page =
            tree.file("docs/reference/metrics.md").expect("docs/reference/metrics.md is there");
        metrics_are_documented(&tree.files, page)
    });
}

#[test]
fn markdown_links_resolve() {
    check(links_resolve);
}

#[test]
fn pages_named_in_code_exist() {
    check(mentioned_pages_exist);
}

#[test]
fn every_page_is_in_the_navigation() {
    check(pages_are_in_the_summary);
}

#[test]
fn the_manual_is_mostly_prose() {
    check(tables_hold_few_words);
}
