//! The guide's configuration works in a real Neovim. `tests/servers/install.sh` installs Neovim.

use super::{Company, WITHIN};
use std::{fs, path::Path, process::Stdio};

const GUIDE: &str = include_str!("../../../../../docs/guides/language-server.md");
const STEPS: &str = include_str!("neovim.lua");

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn neovim_jumps_through_other_repositories() {
    let company = Company::start().await;
    let home = &company.home.path;
    let recipes: Vec<_> =
        GUIDE.split("```lua\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
    let init =
        format!("if vim.fn.has('nvim-0.11') == 1 then\n{}else\n{}end\n", recipes[0], recipes[1]);
    let ax = ax_e2e::ax::binary().await.unwrap().canonicalize().unwrap();
    let command = format!("{ax:?}, 'lsp', '--timeout', '10m'");
    fs::write(home.join("init.lua"), init.replace("'ax', 'lsp'", &command)).unwrap();
    fs::write(home.join("steps.lua"), STEPS).unwrap();

    let mut nvim = company.home.command(Path::new("nvim"), company.server.api().base());
    nvim.current_dir(company.shop.path()).env("LANG", "C.UTF-8").stdin(Stdio::null());
    nvim.args(["--headless", "-n", "-i", "NONE", "-u"]).arg(home.join("init.lua"));
    nvim.args(["app/main.go", "-c", "luafile ../steps.lua"]);
    let done = tokio::time::timeout(WITHIN, nvim.output()).await.unwrap().unwrap();
    let report = fs::read_to_string(home.join("report")).unwrap_or_default();
    let expected = "references: kiosk/main.go:6:10\n\
                    definition: billing/charge é.go, read-only: ChargeCard() { println(\"é😀\"); Audit() }\n\
                    definition: billing/audit.go, read-only: Audit() {}\n\
                    symbols: kiosk/main.go:9\n";
    assert_eq!(report, expected, "{}", String::from_utf8_lossy(&done.stderr));
}
