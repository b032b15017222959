//! Permissions in a standby region.

use super::{ADMIN_TOKEN, SIGN_IN, WITHIN, run};
use crate::standby::{ax, start_regions, wait_for_copy, wait_for_refusal};
use ax_e2e::GitRepo;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn standby_has_the_same_permissions_and_refuses_searches_once_they_are_old() {
    let folder = tempfile::tempdir().unwrap();
    let more = [("AX_STANDBY__MAX_AGE_SECONDS", "15"), ("AX_ACCESS__REQUESTS_PER_MINUTE", "0")];
    let [mut primary, standby] =
        start_regions(folder.path(), &[&SIGN_IN[..], &more].concat()).await;
    let [admin, standby_admin] =
        [&primary, &standby].map(|server| server.api().with_token(ADMIN_TOKEN).unwrap());
    for name in ["open", "closed"] {
        let repo = GitRepo::init(folder.path().join(name), name).await.unwrap();
        repo.write("a.txt", "needle\n").unwrap();
        repo.commit("first").await.unwrap();
        run(&admin, &format!("repos add {} --wait", repo.path().display())).await;
    }
    run(&admin, "grants add staff --group staff --repo open").await;
    run(&admin, "grants add board --group board --repo closed").await;
    let key = run(&admin, "keys create ci --repo closed").await;
    let service = standby.api().with_token(key.trim()).unwrap();
    let ann = standby.api().as_person("ann", "staff,board").unwrap();
    ann.wait_for_count("needle", 2, WITHIN).await.unwrap();
    service.wait_for_count("needle", 1, WITHIN).await.unwrap();

    run(&admin, "grants remove board").await;
    run(&admin, "keys revoke ci").await;
    wait_for_copy(&standby_admin).await;
    ann.wait_for_count("needle", 1, WITHIN).await.unwrap();
    wait_for_refusal(&service, "AX-A014").await;

    primary.process().kill9().unwrap();
    wait_for_refusal(&ann, "AX-A021").await;
    wait_for_refusal(&standby_admin, "AX-A021").await;
    assert!(ax(&standby_admin, "status", 1).await.contains("searches are refused"));
    assert_eq!(standby.api().get_text("/readyz", &[]).await.unwrap().0, 200);

    run(&standby_admin, "promote").await;
    ann.wait_for_count("needle", 1, WITHIN).await.unwrap();
    wait_for_refusal(&service, "AX-A014").await;
}
