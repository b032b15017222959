//! The effects of sign-in on submodules, metrics, generations and `ax perf`.

use super::{ADMIN_TOKEN, SIGN_IN, WITHIN, run};
use ax_e2e::{GitRepo, standalone::Standalone};
use ax_harness::free_port;

const WORKLOAD: &str = "[[queries]]\nclass = 'one'\nlist = ['needle']\n[load]\nclients = 1\nwarm_up = '100ms'\nduration = '1s'\n";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn with_sign_in_submodules_are_opt_in_and_tools_keep_working() {
    let folder = tempfile::tempdir().unwrap();
    let lib = GitRepo::init(folder.path().join("lib"), "lib").await.unwrap();
    let app = GitRepo::init(folder.path().join("app"), "app").await.unwrap();
    for repo in [&lib, &app] {
        repo.write("a.txt", "needle\n").unwrap();
        repo.commit("first").await.unwrap();
    }
    app.git(&["-c", "protocol.file.allow=always", "submodule", "add", "-q", "../lib", "lib"])
        .await
        .unwrap();
    app.commit("with a submodule").await.unwrap();

    let metrics = format!("127.0.0.1:{}", free_port().unwrap());
    for (submodules, num_files) in [("true", 2), ("false", 1)] {
        let more = [
            ("AX_ACCESS__SUBMODULES", submodules),
            ("AX_ACCESS__REQUESTS_PER_MINUTE", "0"),
            ("AX_QUERY__METRICS_LISTEN", &metrics),
        ];
        let variables = [&SIGN_IN[..], &more].concat();
        let mut server =
            Standalone::spawn(&folder.path().join("data"), &[], &variables).await.unwrap();
        server.ready().await.unwrap();
        let admin = server.api().with_token(ADMIN_TOKEN).unwrap();
        admin.register(&format!("file://{}", app.path().display()), "app").await.unwrap();
        admin.wait_for_count("needle", num_files, WITHIN).await.unwrap();

        let status = async |url: String| reqwest::get(url).await.unwrap().status().as_u16();
        assert_eq!(status(format!("{}/metrics", admin.base())).await, 401);
        assert_eq!(status(format!("http://{metrics}/metrics")).await, 200);
        assert_eq!(status(format!("http://{metrics}/api/v1/repos")).await, 404);

        if num_files == 1 {
            run(&admin, "generation start").await;
            let status = async |api: &ax_e2e::Api| {
                api.request(reqwest::Method::GET, "/api/v1/search?q=a")
                    .header("ax-generation", "2")
                    .send()
                    .await
                    .unwrap()
                    .status()
            };
            let is_open = async || {
                anyhow::ensure!(status(&admin).await != 409);
                Ok(())
            };
            ax_harness::eventually(WITHIN, "it is open", is_open).await.unwrap();
            assert_eq!(status(&admin.as_person("ann", "").unwrap()).await, 403, "it is not served");
        }

        let key = run(&admin, &format!("keys create perf-{submodules} --repo app")).await;
        let file = folder.path().join("workload.toml");
        std::fs::write(&file, format!("[target]\nurl = '{}'\n{WORKLOAD}", admin.base())).unwrap();
        let mut perf = tokio::process::Command::new(ax_e2e::ax::binary().await.unwrap());
        let ended = perf
            .args(["perf", "run"])
            .arg(file)
            .env("AX_TOKEN", key.trim())
            .output()
            .await
            .unwrap();
        let printed = String::from_utf8_lossy(&ended.stdout);
        assert!(ended.status.success() && !printed.contains("AX-A"), "{ended:?}");
        server.process().kill9().unwrap();
    }
}
