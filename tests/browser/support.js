// A real server and a real browser.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { chromium } from "playwright-core";

export const folder = mkdtempSync(`${tmpdir()}/ax-browser-`);
process.on("exit", () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));

/** The three main pages over this repository. */
export const PAGES = {
  start: "/",
  results: "/?q=rebuild+-file:tests",
  file: "/file?repo=automatosx&path=libs/store/src/shard.rs&q=/take_over%5Cb/",
};

export async function eventually(what, holds) {
  for (const deadline = Date.now() + 120_000; !(await holds().catch(() => false)); await pause(50)) {
    if (Date.now() > deadline) throw new Error(`not within two minutes: ${what}`);
  }
}

/** How long a step in the browser may take. It catches a step that hangs, not one that is slow under load. */
export const STEP_TIMEOUT_MS = 120_000;

// Below the range that the kernel gives to outgoing connections, which could take the port before the server does.
// The Rust tests use other ranges.
let nextPort = 12_000 + Math.floor(Math.random() * 5000);

export async function freePort() {
  for (;;) {
    const port = nextPort++;
    const listener = createServer().listen(port, "127.0.0.1");
    try {
      await once(listener, "listening");
    } catch (error) {
      if (error.code === "EADDRINUSE") continue;
      throw error;
    }
    await once(listener.close(), "close");
    return port;
  }
}

/**
 * Serves repositories, given as `{name: source}`; returns when all of their text and definitions can be searched.
 * `variables` are settings of the server.
 */
export async function serve(repos, port = 0, variables = {}) {
  const base = `http://127.0.0.1:${port || (await freePort())}`;
  const args = ["--pdeathsig", "KILL", process.env.AX_BIN, "serve", "--data", `${folder}/data`, "--listen", base.slice(7)];
  const sources = Object.entries(repos).flatMap((repo) => ["--repo", repo.join("=")]);
  const log = openSync(`${folder}/server.log`, "a");
  const defaults = { AX_QUERY__GRPC_LISTEN: "127.0.0.1:0", AX_QUERY__TIMEOUT_MS: "60000" };
  const server = spawn("setpriv", [...args, ...sources], { stdio: ["ignore", log, log], env: { ...process.env, ...defaults, ...variables } });
  const ended = once(server, "exit");
  server.unref();
  const headers = { authorization: `Bearer ${variables.AX_CLUSTER__ADMIN_TOKEN}` };
  const api = async (path) => (await fetch(`${base}/api/v1/${path}`, { headers })).json();
  for (const name of Object.keys(repos)) {
    await eventually(`${name} is indexed`, async () => {
      const { progress } = await api(`repos/${name}`);
      return progress.phase === "done" && !(await api(`symbols?q=x&wait_for=${progress.version}`)).summary.partial;
    });
  }
  const stop = () => {
    server.ref();
    server.kill("SIGKILL");
    return ended;
  };
  return { base, api, stop };
}

/** Serves the last commit of this repository. */
export function serveOwn() {
  execFileSync("git", ["clone", "-q", "--bare", "--single-branch", ".", `${folder}/own`]);
  execFileSync("git", ["-C", `${folder}/own`, "branch", "-M", "main"]);
  return serve({ automatosx: `${folder}/own` });
}

const findProgram = (...names) => execFileSync("sh", ["-c", names.map((name) => `command -v ${name}`).join(" || ")], { encoding: "utf8" }).trim();

export const chromiumPath = (...preferred) => process.env.CHROMIUM ?? findProgram(...preferred, "chromium", "chromium-browser");

/** Prefers the headless shell. Without a graphics card, the full browser spends as much time on its toolbars as on a page. */
export function launch(args = []) {
  return chromium.launch({ executablePath: chromiumPath("chromium-headless-shell"), args: ["--disable-gpu", "--disable-quic", ...args] });
}

const AXE_SOURCE = readFileSync(new URL("node_modules/axe-core/axe.min.js", import.meta.url), "utf8");

/** Runs axe on the page, and returns one line for each rule that it violates. */
export async function violations(page) {
  await page.evaluate(AXE_SOURCE);
  // Describing and transferring the elements that pass would take longer than the checks.
  return page.evaluate(async () => {
    const results = await window.axe.run({ preload: false, resultTypes: ["violations"], rules: { "target-size": { enabled: true } } });
    return results.violations.map((rule) => `${rule.id}: ${rule.nodes[0].html}`);
  });
}
