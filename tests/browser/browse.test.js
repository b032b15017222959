// Browsing a repository under a sub-path, as a reader who may read one of two repositories.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { after, test } from "node:test";
import { STEP_TIMEOUT_MS, eventually, folder, freePort, launch, serve, violations } from "./support.js";

const ADMIN_TOKEN = "the-admin-token-of-these-tests";
const PNG = readFileSync("docs/pictures/narrow.png");
const SVG = '<svg xmlns="http://www.w3.org/2000/svg" width="40" height="40"><script>window.ran = true</script><circle r="20"/></svg>';
const README = `# The shop

Read [the guide](docs/guide.md#status) or [the sources](src). ![Build](https://badges.example/build.svg)

<p align="center"><img src="logo.png" alt="Logo" onload="window.ran = true"> <img src="/logo.svg" alt="Mark"></p>

</div></section></main><script>window.ran = true</script>

| setting | meaning |
|---|--:|
| ${"wide_".repeat(40)} | yes |

~~~rust
fn main() { ${"call(); ".repeat(40)}}
~~~

The end.
`;

function commit(repo, message, files) {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(`${folder}/${repo}/${path}`), { recursive: true });
    writeFileSync(`${folder}/${repo}/${path}`, content);
  }
  const git = (...args) => execFileSync("git", ["-C", `${folder}/${repo}`, "-c", "user.name=Tester", "-c", "user.email=t@example.org", ...args]);
  git("-c", "init.defaultBranch=main", "init", "-q");
  git("add", ".");
  git("commit", "-qm", message);
}

const NOTEBOOK = JSON.stringify({ cells: [{ cell_type: "code", source: ["load_orders()"], outputs: [{ text: "printed_output" }] }] });
const FILES = { "README.md": README, "orders.ipynb": NOTEBOOK, "logo.png": PNG, "logo.svg": SVG, "docs/guide.md": "# Guide\n\n## Status\n\nOpen.\n" };
commit("shop", "Begin", FILES);
commit("shop", "Add the sources", { "src/a.rs": "fn a() {}\n", "src/b.rs": "fn b() {}\n" });
commit("hidden", "Confidential subject", { ...FILES, "README.md": "Confidential text\n" });

const port = await freePort();
const base = `http://127.0.0.1:${port}/code`;
writeFileSync(`${folder}/ax.toml`, `[access]\nrequired = true\nurl = "${base}"\n`);
const server = await serve({ shop: `${folder}/shop`, hidden: `${folder}/hidden` }, port, {
  AX_CONFIG: `${folder}/ax.toml`,
  AX_CLUSTER__ADMIN_TOKEN: ADMIN_TOKEN,
});
const browser = await launch();
after(() => Promise.all([browser.close(), server.stop()]));

const admin = { authorization: `Bearer ${ADMIN_TOKEN}` };
const created = await fetch(`${base}/api/v1/keys`, {
  method: "POST",
  headers: { ...admin, "content-type": "application/json" },
  body: JSON.stringify({ name: "reader", scope: "search", repositories: ["shop"] }),
});
const reader = { authorization: `Bearer ${(await created.json()).secret}` };
await eventually("the key works", async () => (await fetch(`${base}/tree?repo=shop`, { headers: reader })).ok);

const README_PREVIEW = "/file?repo=shop&path=README.md&view=preview";
const PAGES = ["/tree?repo=shop", README_PREVIEW, "/file?repo=shop&path=logo.png", "/file?repo=shop&path=logo.svg&view=preview", "/file?repo=shop&path=orders.ipynb"];

/** Opens a page as the reader. The test fails on a script error, a blocked resource or a request outside the sub-path. */
function visit(name, path, options, steps) {
  test(name, async (t) => {
    const [page, faults] = [await browser.newPage({ extraHTTPHeaders: reader, ...options }), []];
    t.after(() => page.close());
    page.setDefaultTimeout(STEP_TIMEOUT_MS);
    page.on("pageerror", (error) => faults.push(error.message));
    page.on("console", (message) => message.text().includes("Content Security Policy") && faults.push(message.text()));
    page.on("request", (request) => request.url().startsWith(`${base}/`) || faults.push(request.url()));
    const ready = () => page.waitForSelector("[data-ready]", { state: "attached" });
    const open = (path) => page.goto(base + path).then(ready);
    /** Moves the focus to the link with this text, and presses Enter. A list of files has only one tab stop. */
    const follow = async (text, { inList = false } = {}) => {
      for (let stops = 0; (await page.evaluate(() => document.activeElement.textContent)) !== text; stops++) {
        assert.ok(stops < 50, `the keyboard does not reach ${text}`);
        await page.keyboard.press(inList && (await page.locator("#folder a:focus").count()) ? "ArrowDown" : "Tab");
      }
      await Promise.all([page.waitForEvent("load"), page.keyboard.press("Enter")]).then(ready);
    };
    await open(path);
    await steps({ page, open, follow, texts: (selector) => page.locator(selector).allTextContents() });
    assert.deepEqual(faults, []);
  });
}

/** Waits for the images in `main`, and returns their widths. A broken image has width 0. */
async function imageWidths(page) {
  for (const image of await page.locator("main img").all()) await image.scrollIntoViewIfNeeded();
  await page.waitForFunction(() => [...document.images].every((image) => image.complete));
  return page.evaluate(() => [...document.images].map((image) => image.naturalWidth));
}

visit("a preview shows the repository's images, runs no script and stays in its frame", README_PREVIEW, {}, async ({ page, texts }) => {
  assert.deepEqual(await imageWidths(page), [PNG.readUInt32BE(16), 40]);
  assert.deepEqual(await texts(".rendered a[href^='https://badges.example']"), ["Build"]);
  assert.deepEqual(await texts("main .rendered > p:last-child"), ["The end."]);
  assert.equal(await page.evaluate(() => window.ran), undefined);
});

visit("the keyboard follows links to headings and directories, and switches views", README_PREVIEW, {}, async ({ page, open, follow, texts }) => {
  await follow("the guide");
  assert.deepEqual(await texts(".rendered :target"), ["Status"]);
  await open("/file?repo=shop&path=README.md");
  await follow("Preview");
  await follow("the sources");
  assert.deepEqual(await texts("#folder a"), ["a.rs", "b.rs"]);
  await open("/file?repo=shop&path=logo.png");
  assert.deepEqual(await texts(".actions a"), ["Permanent link", "History"]);
  assert.deepEqual(await imageWidths(page), [PNG.readUInt32BE(16)]);
});

visit("a repository's page has its README, last commit and languages", "/tree?repo=shop", {}, async ({ open, follow, texts }) => {
  // The page leaves out the commit if a busy machine takes too long to read it.
  await eventually("the commit is shown", () => open("/tree?repo=shop").then(async () => (await texts("#overview b")).length > 0));
  assert.deepEqual(await texts("#overview b, #readme h2"), ["Add the sources", "README.md", "The shop"]);
  assert.ok((await texts("#overview li")).includes("Rust 2 files"));
  await follow("Rust");
  assert.deepEqual((await texts("a.path")).toSorted(), ["src/a.rs", "src/b.rs"]);
  await open("/tree?repo=shop&path=src");
  assert.deepEqual(await texts("#overview, #readme"), []);
});

visit("the keyboard opens a notebook, which shows its cells without outputs", "/tree?repo=shop", {}, async ({ page, follow }) => {
  await follow("orders.ipynb", { inList: true });
  assert.match(await page.textContent("#source"), /# %%[^]*load_orders\(\)/);
  assert.doesNotMatch(await page.content(), /printed_output/);
});

visit("the keyboard leads from an unknown address to the manual", "/nowhere", {}, async ({ page, follow }) => {
  await follow("Read about this error in the manual");
  assert.ok(page.url().startsWith(`${base}/docs/errors.md#ax-`), page.url());
});

visit("results and exports omit the copies that the reader may not read", "/?q=load_orders", {}, async ({ page, texts }) => {
  assert.deepEqual(await texts("a.path, .also summary"), ["orders.ipynb"]);
  assert.match(await (await fetch(page.url(), { headers: admin })).text(), /Also in 1 identical copy/);
  const url = await page.$eval(".export a[href*='format=csv']", (link) => link.href);
  const exported = async (headers) => (await (await fetch(url, { headers })).text()).match(/^"(shop|hidden)"/gm).toSorted();
  assert.deepEqual([await exported(reader), await exported(admin)], [['"shop"'], ['"hidden"', '"shop"']]);
});

test("an SVG file that is opened directly cannot run its script", async (t) => {
  const page = await browser.newPage({ extraHTTPHeaders: reader });
  t.after(() => page.close());
  await page.goto(`${base}/file/image?repo=shop&path=logo.svg`);
  assert.deepEqual(await page.evaluate(() => [document.documentElement.localName, "ran" in window]), ["svg", false]);
});

test("a repository that the reader may not read looks like one that does not exist", async () => {
  const paths = ["/tree?repo=R", "/file?repo=R&path=docs", "/file?repo=R&path=README.md&view=preview", "/file/image?repo=R&path=logo.png", "/file/image?repo=R&path=logo.svg", "/file?repo=R&path=orders.ipynb"];
  for (const path of paths) {
    const get = async (repo, headers) => {
      const response = await fetch(base + path.replace("=R", `=${repo}`), { headers });
      return [response.status, (await response.text()).replaceAll(repo, "R")];
    };
    const hidden = await get("hidden", reader);
    assert.deepEqual([(await get("hidden", admin))[0], hidden[0], (await get("shop", {}))[0]], [200, 404, 401], path);
    assert.equal(hidden[1], (await get("no-such-repository", reader))[1].replaceAll("hidden", "R"), path);
  }
});

visit("Chromium accepts the web app manifest, whose scope is the sub-path", "/", {}, async ({ page }) => {
  const session = await page.context().newCDPSession(page);
  const { url, errors, data } = await session.send("Page.getAppManifest");
  assert.deepEqual(errors, []);
  const manifest = JSON.parse(data);
  assert.deepEqual([manifest.start_url, manifest.scope].map((it) => new URL(it, url).href), [`${base}/`, `${base}/`]);
  for (const { src, sizes } of manifest.icons) {
    const icon = Buffer.from(await (await fetch(new URL(src, url))).arrayBuffer());
    assert.equal(`${icon.readUInt32BE(16)}x${icon.readUInt32BE(20)}`, sizes);
  }
});

visit("the OpenSearch description needs no sign-in, and its URL searches", "/", {}, async ({ page, texts }) => {
  const xml = await (await fetch(await page.evaluate(() => document.querySelector("link[rel=search]").href))).text();
  const template = await page.evaluate((xml) => new DOMParser().parseFromString(xml, "text/xml").querySelector("Url").getAttribute("template"), xml);
  await page.goto(template.replace("{searchTerms}", "file:guide"));
  assert.deepEqual(await texts("a.path"), ["docs/guide.md"]);
});

for (const [width, colorScheme] of [[1280, "dark"], [320, "light"]]) {
  visit(`axe finds nothing, and no page is wider than ${width} px`, "/", { colorScheme, viewport: { width, height: 700 } }, async ({ page, open }) => {
    for (const path of PAGES) {
      await open(path);
      await imageWidths(page);
      assert.deepEqual(await violations(page), [], path);
      assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= width, path);
    }
  });
}
