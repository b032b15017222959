// The administration pages, with sign-in through a proxy's headers, and under a sub-path.
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { after, test } from "node:test";
import { STEP_TIMEOUT_MS, eventually, folder, freePort, launch, serve, violations } from "./support.js";

const [port, hostPort] = [await freePort(), await freePort()];
const base = `http://127.0.0.1:${port}/tools/code`;
const ADMIN_TOKEN = "the-admin-token-of-these-tests";

// A code host that has no repositories. It responds only after `delay` has resolved.
let delay = Promise.resolve();
const host = createServer((_, response) => delay.then(() => response.writeHead(404).end()));
await once(host.listen(hostPort, "127.0.0.1"), "listening");
const remote = (name) => `http://127.0.0.1:${hostPort}/acme/${name}.git`;

for (const repo of ["shop", "notes"]) {
  mkdirSync(`${folder}/${repo}`);
  writeFileSync(`${folder}/${repo}/a.txt`, `needle of ${repo}\n`);
}
for (const name of ["draft.bak", "build.log"]) writeFileSync(`${folder}/notes/${name}`, "text\n");
writeFileSync(`${folder}/notes/.ignore`, "*.log\n");
for (let number = 100; number < 160; number++) writeFileSync(`${folder}/shop/logo${number}.png`, Buffer.from([137, 0, 0, 0, 1, 2, 0, 255, number]));
const CONFIG = `
[proxy]
peers = ["127.0.0.1"]
groups_header = "X-Forwarded-Groups"
[grants.admins]
groups = ["admin"]
role = "admin"
[grants.operators]
groups = ["operator"]
role = "operator"
`;
writeFileSync(`${folder}/ax.toml`, CONFIG);
const server = await serve({ shop: `${folder}/shop` }, port, {
  AX_CONFIG: `${folder}/ax.toml`,
  AX_CLUSTER__ADMIN_TOKEN: ADMIN_TOKEN,
  AX_ACCESS__URL: `${base}/`,
  AX_ACCESS__AUDIT_LOG: `${folder}/audit.log`,
});
const browser = await launch();
after(() => {
  host.close().closeAllConnections();
  return Promise.all([browser.close(), server.stop()]);
});

async function post(path, body) {
  const headers = { authorization: `Bearer ${ADMIN_TOKEN}`, "content-type": "application/json" };
  const response = await fetch(`${base}/api/v1/${path}`, { method: "POST", headers, body: JSON.stringify(body) });
  assert.ok(response.ok, await response.clone().text());
  return response.json();
}

/** Runs `steps` as the user `role`, whose only group has the same name. The helpers use only the keyboard. */
function visit(name, role, options, steps) {
  test(name, async (t) => {
    const extraHTTPHeaders = { "x-forwarded-user": role, "x-forwarded-groups": role };
    const [page, faults] = [await browser.newPage({ extraHTTPHeaders, ...options }), []];
    t.after(() => page.close());
    page.setDefaultTimeout(STEP_TIMEOUT_MS);
    page.on("pageerror", (error) => faults.push(error.message));
    page.on("console", (message) => message.text().includes("Content Security Policy") && faults.push(message.text()));
    page.on("request", (request) => request.url().startsWith(`${base}/`) || faults.push(request.url()));
    const see = (selector) => page.waitForSelector(selector, { state: "attached" });
    const tabTo = async (selector) => {
      const target = page.locator(selector).first();
      for (let presses = 0; !(await target.evaluate((element) => element === document.activeElement)); presses++) {
        assert.ok(presses < 100, `Tab does not reach ${selector}`);
        await page.keyboard.press("Tab");
      }
    };
    const type = (name, text) => tabTo(`main [name=${name}]`).then(() => page.keyboard.type(text));
    const follow = async (selector) => {
      await tabTo(selector);
      await Promise.all([page.waitForEvent("load"), page.keyboard.press("Enter")]);
      await see("[data-ready]");
    };
    const open = async (path) => {
      const response = await page.goto(base + path);
      await see("[data-ready]");
      return response.status();
    };
    const link = (text) => follow(`a:text-is('${text}')`);
    const submit = () => follow("main form button");
    await steps({ page, see, open, link, type, submit, follow, texts: (selector) => page.locator(selector).allTextContents() });
    assert.deepEqual(faults, []);
  });
}

visit("the status page lists the members and the shards", "operator", {}, async ({ open, link, see, texts }) => {
  await open("/");
  await link("Admin");
  assert.deepEqual(await texts(".tabs a"), ["Status", "Repositories", "Sets", "Connections", "Snapshots", "Plugins"]);
  await see("[aria-label=Members] td:text-is('indexer')");
  await eventually("the cluster is healthy", async () => {
    await open("/admin");
    return /No problems found[^]*up to date/.test((await texts("main"))[0]);
  });
});

visit("a repository is added, found and removed", "admin", {}, async ({ page, open, link, type, submit, see, texts }) => {
  await open("/admin");
  await link("Repositories");
  await link("Add repository");
  await type("source", `${folder}/notes`);
  await type("exclude_paths", "*.bak");
  await submit();
  await see("#outcome:not([data-pending]):has-text('is searchable')");
  assert.deepEqual(await texts("[aria-label='Excluded paths'] td"), ["build.log", ".ignore: *.log", "draft.bak", "exclude: *.bak"]);
  assert.deepEqual(await violations(page), []);
  await link("Repositories");
  await type("filter", "NOTE");
  await submit();
  assert.deepEqual(await texts("[data-result]"), ["notes"]);
  await link("notes");
  await link("Remove");
  await submit();
  await see("main [role=status]:has-text('Removal has started')");
  await eventually("the repository is gone", async () => (await server.api("repos/notes")).code === "AX-A002");
  await page.reload();
  assert.deepEqual(await texts("[data-result]"), ["shop"]);
  const audited = readFileSync(`${folder}/audit.log`, "utf8").trim().split("\n").map((line) => JSON.parse(line));
  const done = audited.filter((it) => it.outcome === "done").map((it) => `${it.who} ${it.action} ${it.details.name}`);
  assert.deepEqual(done, ["admin POST /admin/repositories/add notes", "admin POST /admin/repositories/remove notes"]);
});

visit("the page of a running import updates itself, and shows the error", "operator", {}, async ({ page, open, type, submit, see }) => {
  let respond;
  delay = new Promise((resolve) => (respond = resolve));
  try {
    await open("/admin/repositories/add");
    await type("source", remote("missing"));
    await submit();
    await see("#outcome[data-pending]");
  } finally {
    respond();
  }
  await see("#outcome:has-text('failing') a[href*='errors.md#ax-']");
  assert.deepEqual(await violations(page), []);
  await eventually("the status page shows the error", async () => {
    await open("/admin");
    return /acme\/missing: AX-/.test(await page.textContent("main"));
  });
});

visit("skipped files are listed in pages", "admin", {}, async ({ open, link, texts }) => {
  await open("/admin/repository?name=shop");
  assert.equal((await texts("td:text-is('binary')")).length, 50);
  await link("Next");
  assert.deepEqual((await texts("td.wide")).slice(0, 2), ["logo150.png", "logo151.png"]);
});

visit("an operator does not see the file names of an unreadable repository", "operator", {}, async ({ page, open }) => {
  assert.equal(await open("/admin/repository?name=shop"), 200);
  assert.match(await page.textContent("main"), /file names are hidden/);
  assert.doesNotMatch(await page.content(), /logo1/);
});

visit("a connection is added after a mistake, synced and removed", "admin", {}, async ({ page, open, link, type, submit, see }) => {
  await open("/admin/connections");
  await link("Add connection");
  await type("name", "acme");
  await type("kind", "list");
  await submit();
  await see("#rejection:has-text('urls')");
  assert.deepEqual([await page.inputValue("[name=name]"), await page.inputValue("[name=kind]")], ["acme", "list"]);
  assert.deepEqual(await violations(page), []);
  await type("urls", remote("listed"));
  await submit();
  await see("#outcome:not([data-pending])");
  await see(`dd:text-is('${remote("listed")}')`);
  await link("Sync");
  await type("preview", " ");
  await submit();
  await see("#outcome:has-text('Nothing was changed')");
  await link("View connection");
  await link("Remove");
  await submit();
  await see("p:has-text('There are no connections')");
});

visit("a snapshot is created, verified and deleted", "operator", {}, async ({ open, link, type, submit, see }) => {
  await open("/admin/snapshots");
  await link("Create snapshot");
  await type("name", "monday");
  await submit();
  await see("#outcome:has-text('finished')");
  for (const [action, result] of [["Verify", "monday is intact"], ["Delete", "monday deleted"]]) {
    await link("View snapshots");
    await link(action);
    await submit();
    await see(`#outcome:has-text('${result}')`);
  }
  assert.deepEqual((await server.api("snapshots")).snapshots, []);
});

visit("a grant is added, edited and removed", "admin", {}, async ({ open, link, type, submit, texts }) => {
  const stored = async () => (await server.api("grants")).grants.find((it) => it.name === "team")?.grant;
  await open("/admin/grants");
  assert.equal((await texts("td .tag")).length, 2);
  await link("Add grant");
  await type("name", "team");
  // The letters include keyboard shortcuts, which must not fire in a text area.
  await type("groups", "cn=joint ops, dc=example\nweb");
  await type("repositories", "shop");
  await submit();
  await link("Edit");
  await type("role", "o");
  await submit();
  const { groups, role, repositories } = await stored();
  assert.deepEqual([groups, role, repositories], [["cn=joint ops, dc=example", "web"], "operator", ["shop"]]);
  await link("Remove");
  await submit();
  assert.equal(await stored(), undefined);
});

visit("a set is added, edited, searched and removed", "admin", { viewport: { width: 320, height: 700 } }, async ({ page, open, link, type, submit, follow, texts }) => {
  const lists = (text) => eventually(`the list has ${text}`, () => open("/admin/sets").then(async () => (await page.textContent("main")).includes(text)));
  await open("/admin");
  await link("Sets");
  await link("Add set");
  await type("name", "web");
  await type("repositories", "shop");
  await submit();
  await lists("set:web");
  await link("Edit");
  await type("description", "Storefront");
  await submit();
  await lists("Storefront");
  await open("/");
  assert.deepEqual(await texts("#sets td"), ["set:web", "Storefront"]);
  assert.deepEqual(await violations(page), []);
  assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= 320);
  const forReader = await fetch(`${base}/`, { headers: { "x-forwarded-user": "reader", "x-forwarded-groups": "reader" } });
  assert.deepEqual([forReader.status, (await forReader.text()).includes("Storefront")], [200, false]);
  await follow("#sets a");
  assert.match(await page.textContent("main"), /shop/);
  await open("/admin/sets");
  await link("Remove");
  await submit();
  await lists("There are no sets yet");
});

visit("a user is found and signed out", "admin", {}, async ({ open, link, type, submit, follow, see, texts }) => {
  await fetch(`${base}/api/v1/me`, { headers: { "x-forwarded-user": "bob", "x-forwarded-groups": "leavers" } });
  const bob = async () => (await server.api("people")).people.find((it) => it.name === "bob");
  await eventually("bob is known", bob);
  await open("/admin/people");
  await type("filter", "leavers");
  await submit();
  assert.deepEqual(await texts("[data-result]"), ["bob"]);
  await follow("[data-result]");
  await see("dd:text-is('reader')");
  await link("Sign out");
  await see("main b:text-is('bob')");
  await submit();
  assert.equal((await bob()).seen_at_ms, 0);
});

visit("on a phone, the links fit next to the logo", "admin", { viewport: { width: 412, height: 700 }, isMobile: true, hasTouch: true }, async ({ page, open }) => {
  await open("/admin");
  const [logo, link] = [await page.locator(".logo").boundingBox(), await page.locator("#admin").boundingBox()];
  assert.ok(link.y < logo.y + logo.height, JSON.stringify({ logo, link }));
  assert.equal(await page.isVisible("#help"), false);
});

let everyPage;

/** Creates one item of each kind, and returns the address of every page. */
async function prepareEveryPage() {
  await post("connections", { name: "lab", settings: { kind: "list", urls: [remote("a-long-name-".repeat(6))], paused: true } });
  await post("grants", { name: "lab", grant: { groups: ["lab"], connections: ["lab"], repositories: ["**"] } });
  await post("sets", { name: "lab", description: "Prototypes", repositories: ["shop", "lab/**"] });
  const task = await post("connections/lab/tasks", { action: "plan" });
  const job = await post("jobs", { create_snapshot: { name: "friday" } });
  await eventually("the preview has finished", async () => (await server.api(`connections/lab/tasks/${task.id}`)).ended_at_ms > 0);
  await eventually("the job has finished", async () => (await server.api(`jobs/${job.id}`)).ended_at_ms > 0);
  const [{ id }] = (await server.api("people")).people;
  return [
    "", "/repositories", "/repositories/add", "/repository?name=shop", "/repositories/remove?name=shop",
    "/connections", "/connections/add", "/connection?name=lab", "/connections/sync?name=lab", "/connections/remove?name=lab",
    `/connection/task?name=lab&id=${task.id}`, `/job?id=${job.id}`,
    "/snapshots", "/snapshots/create", "/snapshots/verify?name=friday", "/snapshots/delete?name=friday",
    "/sets", "/sets/add", "/sets/edit?name=lab", "/sets/remove?name=lab",
    "/grants", "/grants/add", "/grants/edit?name=lab", "/grants/remove?name=lab",
    "/people", `/person?id=${id}`, `/people/sign-out?name=${id}`,
  ].map((path) => `/admin${path}`);
}

for (const [width, colorScheme] of [[1280, "light"], [320, "dark"]]) {
  visit(`every page passes axe, fits ${width} px and stays below the sub-path`, "admin", { colorScheme, viewport: { width, height: 700 } }, async ({ page, open }) => {
    const faults = [];
    for (const path of await (everyPage ??= prepareEveryPage())) {
      assert.equal(await open(path), 200, path);
      if (process.env.PICTURES) await page.screenshot({ path: `${process.env.PICTURES}/${path.split("?")[0].slice(1).replaceAll("/", "-")}-${width}.png`, fullPage: true });
      faults.push(...(await violations(page)).map((it) => `${path}: ${it}`));
      if ((await page.evaluate(() => document.documentElement.scrollWidth)) > width) faults.push(`${path} is too wide`);
      const urls = await page.$$eval("a[href], form[action]", (all) => all.map((it) => it.href ?? it.action));
      faults.push(...urls.filter((url) => !url.startsWith(`${base}/`)).map((url) => `${path} links to ${url}`));
    }
    assert.deepEqual(faults, []);
  });
}

visit("a reader has no link to the pages, and each page names the missing role", "reader", { viewport: { width: 320, height: 700 } }, async ({ page, open, texts }) => {
  for (const path of await (everyPage ??= prepareEveryPage())) {
    assert.equal(await open(path), 403, path);
    assert.match(await page.textContent("[role=alert]"), /AX-A017 this requires the role `(operator|admin)`/, path);
    assert.deepEqual(await texts("header nav a"), ["Monitors", "Manual", "reader"]);
  }
  assert.deepEqual(await violations(page), []);
});
