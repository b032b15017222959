// The search page as people use it. Each test also fails on an error of a script, and on a request to elsewhere.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { after, test } from "node:test";
import { STEP_TIMEOUT_MS, eventually, folder, launch, serve, violations } from "./support.js";

const range = (length) => Array.from({ length }, (_, at) => at);
const git = (repo, ...args) =>
  execFileSync("git", ["-C", `${folder}/${repo}`, "-c", "user.name=Tester", "-c", "user.email=t@example.org", ...args]);

function commit(repo, message, files) {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(`${folder}/${repo}/${path}`), { recursive: true });
    writeFileSync(`${folder}/${repo}/${path}`, text);
  }
  git(repo, "-c", "init.defaultBranch=main", "init", "-q");
  git(repo, "add", ".");
  git(repo, "commit", "-qm", message);
}

// Uses in lines 150, 200 … 400, the definition in line 401.
const lineOf = (n) => (n >= 150 && n % 50 === 0 ? `fn use_${n}() { parse_config("é", ${n}); }` : `// line ${n}`);
commit("shop", "Begin", {
  "src/config/load.rs": `${range(400).map((at) => lineOf(at + 1)).join("\n")}\npub fn parse_config(_: &str, _: u32) {}\n`,
  "src/main.rs": `fn main() {\n    parse_config("${"long".repeat(60)}", 1);\n}\n`,
  "tests/config.rs": "fn config_parses() {}\n",
  "docs/notes.txt": "first\nsecond\n",
});
git("shop", "branch", "dev");
commit("many", "Begin", Object.fromEntries(range(400).map((n) => [`f${n}.${n < 130 ? "py" : "c"}`, "needle = 1;\n\n\n\n".repeat(8)])));
commit("bank", "Begin", {
  "go.mod": "module example.org/bank\n",
  "vault.go": "package bank\n\ntype Vault struct{}\n\n// Lock closes the <b>door</b>.\nfunc (v Vault) Lock(hours int) {}\n",
  "night.go": 'package bank\n\nimport "outside.org/guard"\n\nfunc night(v Vault) {\n\tv.Lock(8)\n\tguard.Lock()\n}\n',
  "other.go": "package bank\n\nfunc other() {\n\tunknown().Lock(1)\n}\n",
});
git("bank", "checkout", "-qb", "later");
commit("bank", "Move", { "other.go": "package bank\n\n// Moved.\nfunc other() {\n}\n" });
git("bank", "checkout", "-q", "main");
commit("teller", "Begin", {
  "go.mod": "module example.org/teller\n\nrequire example.org/bank v1.0.0\n",
  "day.go": 'package teller\n\nimport "example.org/bank"\n\nfunc day(v bank.Vault) {\n\tv.Lock(1)\n}\n',
});
const server = await serve(Object.fromEntries(["shop", "many", "bank", "teller"].map((name) => [name, `${folder}/${name}`])));
const browser = await launch();
after(() => Promise.all([browser.close(), server.stop()]));

const FILE = "/file?repo=shop&path=src/config/load.rs";

function visit(name, path, options, steps) {
  test(name, async (t) => {
    const [page, faults] = [await browser.newPage({ baseURL: server.base, ...options }), []];
    t.after(() => page.close());
    page.setDefaultTimeout(STEP_TIMEOUT_MS);
    page.on("pageerror", (error) => faults.push(error.message));
    page.on("console", (message) => message.text().includes("Content Security Policy") && faults.push(message.text()));
    page.on("request", (request) => request.url().startsWith(server.base) || faults.push(request.url()));
    const see = (selector) => page.waitForSelector(selector, { state: "attached" });
    const ready = () => see(options.javaScriptEnabled === false ? "main" : "[data-ready]");
    const press = async (...keys) => {
      for (const key of keys) await page.keyboard.press(key);
    };
    /** Does what leads to another page. */
    const follow = (act) => Promise.all([page.waitForEvent("load"), act()]).then(ready);
    const open = (path) => page.goto(path).then(ready);
    await open(path);
    await steps({ page, see, press, follow, open, texts: (selector) => page.locator(selector).allTextContents() });
    assert.deepEqual(faults, []);
  });
}

/** Asks the page itself: `page.url()` learns of a change by a script some time later. */
const addressOf = (page) => page.evaluate(() => location.href);

/** Waits until nothing covers the top or the bottom of an element. */
const inView = (page, selector) =>
  page.waitForFunction((selector) => {
    const element = document.querySelector(selector);
    const { left, top, bottom } = element.getClientRects()[0];
    return [top + 2, bottom - 2].every((y) => element.contains(document.elementFromPoint(left + 6, y)));
  }, selector);

visit("results come while typing, as one entry of the history", "/", {}, async ({ page, see, press, follow }) => {
  const before = await page.evaluate(() => history.length);
  await page.keyboard.type("parse");
  await see("mark:text-is('parse')");
  await page.keyboard.type("_config (");
  await see("#status:has-text('AX-Q001')");
  await press("Backspace");
  await see("main:not(.stale) mark:text-is('parse_config')");
  await follow(() => press("Enter"));
  assert.equal(await page.evaluate(() => history.length), before + 1);
  await page.goBack();
  await see(".hero");
});

visit("a late answer is dropped", "/", {}, async ({ page, see, texts }) => {
  await page.evaluate(() => {
    const real = fetch;
    window.fetch = async (url) => {
      const text = await (await real(url)).text();
      if (url.includes("/?q=needle")) await new Promise((done) => (window.release = done));
      return { ok: true, text: () => text };
    };
  });
  await page.fill("#q", "needle");
  await page.waitForFunction(() => "release" in window);
  await page.fill("#q", "config_parses");
  await see("mark");
  await page.evaluate(() => window.release());
  assert.deepEqual(await texts("mark"), ["config_parses"]);
});

visit("a result has its best lines, and opens at its match", "/?q=parse_config", {}, async ({ page, see, press, follow, texts }) => {
  assert.deepEqual(await texts("#r0 .row:has(mark) > a"), ["150", "200", "400", "401"]);
  await follow(() => press("j", "o"));
  await inView(page, "#L401.on");
  assert.equal(await page.inputValue("#q"), "parse_config");
  assert.equal((await texts("mark")).length, 7);
  await see("#L401 .k:text-is('fn')");
  await press("n", "n", "n", "p");
  await inView(page, "#L200.on");
});

visit("further files and lines come in place, and survive Back", "/?q=needle", {}, async ({ page, see, press, follow, texts }) => {
  for (const last of [49, 74]) {
    await page.click("text=Show more files");
    await see(`#r${last}`);
  }
  assert.equal(new Set(await texts("a.path")).size, 75);
  await inView(page, "#r50 a:focus");
  await page.click("#r50 .rest");
  await see("#r50.expanded a:focus");
  await press("j");
  const { y } = await page.locator("#r51").boundingBox();
  await follow(() => press("Enter"));
  await follow(() => page.goBack());
  assert.equal((await texts("#r50 mark")).length, 8);
  await inView(page, "#r51 a:focus");
  await page.waitForFunction((y) => Math.abs(document.querySelector("#r51").getBoundingClientRect().y - y) < 3, y);
});

visit("count:all is bounded, and says so", "/?q=needle+count:all", {}, async ({ page, see, texts }) => {
  assert.equal((await texts("article")).length, 300);
  assert.ok((await page.locator("*").count()) < 20_000);
  await see(".more:has-text('ax search --all')");
});

for (const width of [1280, 640, 320]) {
  visit(`filters count all matches, at ${width} px`, "/?q=needle", { viewport: { width, height: 700 } }, async ({ page, see, follow }) => {
    await see("#totals:has-text('3,200 lines in 400 files')");
    await follow(() => page.click("#facets li:has(span:text-is('130')) a"));
    await see("#totals:has-text('in 130 files')");
    await follow(() => page.click(".chip:has-text('lang:Python')"));
    assert.equal(await page.inputValue("#q"), "needle");
  });
}

visit("the Symbols tab takes any query, and stays", "/?q=parse+config", {}, async ({ page, press, follow, texts }) => {
  await follow(() => page.click("text=Symbols"));
  assert.deepEqual(await texts("[data-result]"), ["parse_config", "config_parses"]);
  await page.fill("#q", "sym:parse -file:test");
  await follow(() => press("Enter"));
  assert.deepEqual(await texts("[data-result]"), ["parse_config"]);
  await follow(() => press("j", "Enter"));
  await inView(page, "#L401.on");
});

visit("keys: in every list, never under the header, listed, and switched off", "/?q=needle", {}, async ({ page, see, press, open, texts }) => {
  await press(..."jjjjjjjjkkkkk");
  await inView(page, "#r2 a:focus");
  await open("/?q=needle+select:lang");
  await press("j", "j");
  assert.deepEqual(await texts("a:focus"), ["Python"]);
  await press("/", "j", "?");
  assert.equal(await page.inputValue("#q"), "j?");
  await press("Escape", "Escape", "?");
  await page.uncheck("#use-keys");
  await open("/?q=needle");
  await press("j", "/");
  assert.deepEqual(await texts(":focus"), []);
  await page.click("#help");
  await see("dialog[open] input:not(:checked)");
});

visit("ranges of lines, and few stops of the Tab key", `${FILE}#L220-L225`, {}, async ({ page, press, texts }) => {
  assert.equal((await texts(".on")).length, 6);
  await inView(page, "#L220");
  await page.click("#L222 > a");
  await page.click("#L224 > a", { modifiers: ["Shift"] });
  await press("Shift+J");
  assert.match(await addressOf(page), /commit=\w{40}.*#L222-L225$/);
  assert.match(await page.getAttribute("text=Blame", "href"), /#L222-L225$/);
  assert.ok((await page.locator("a:not([tabindex='-1'])").count()) < 20);
  await page.evaluate(() => document.querySelector("#L350").scrollIntoView());
  await press("j");
  assert.match(await addressOf(page), /#L3[45]\d$/);
});

visit("a click or keys show definitions and uses", `${FILE}#L150`, {}, async ({ page, see, press, texts }) => {
  await page.click("#L150 >> text=parse_config");
  await see("#panel h1:has-text('parse_config')");
  assert.deepEqual(await texts("#panel .sum"), ["1 definition", "8 references"]);
  await press("Escape", "ArrowLeft", "Enter");
  await see("#panel a:focus:has-text('use_150')");
  await press("Escape");
  await see("#L150:focus");
});

const NIGHT = "/file?repo=bank&path=night.go";

visit("the panel shows certainties and filters references", NIGHT, {}, async ({ page, see, texts }) => {
  const filter = (label) => page.click(`#panel .filters a:text-is('${label}')`).then(() => see(`#panel [aria-current]:text-is('${label}'):focus`));
  await page.click("#L6 >> text=Lock");
  await see("#panel .names .tag.resolved");
  assert.deepEqual(await texts("#panel h2 :is(.path, .tag)"), ["night.go", "resolved", "other.go", "name match", "vault.go", "resolved", "day.go", "resolved"]);
  await filter("at least resolved");
  assert.deepEqual(await texts("#panel .path"), ["night.go", "vault.go", "day.go"]);
  await filter("bank");
  assert.deepEqual(await texts("#panel .path"), ["night.go", "vault.go"]);
  await page.click("#L7 >> text=Lock");
  await see("#panel .box:has-text('Defined in outside.org/guard, which is not indexed.')");
});

visit("the panel stays open while stepping through references in several files", NIGHT, {}, async ({ page, see, press, follow }) => {
  const isAt = (path, line) => Promise.all([see(`.bar h1:has-text('${path}')`), see(`#L${line}.on`), see(`#panel article:has-text('${path}') [aria-current]`)]);
  await page.click("#L6 >> text=Lock");
  await follow(() => page.click("#panel .row:has-text('unknown') code"));
  await isAt("other.go", 4);
  await follow(() => press("]"));
  await isAt("vault.go", 6);
  await follow(() => page.click("[aria-label='Next reference']"));
  await isAt("day.go", 6);
  await press("]");
  await see("#status:has-text('No more references')");
  await follow(() => press("["));
  await isAt("vault.go", 6);
  await press("Escape");
  await follow(() => page.reload());
  assert.equal(await page.isVisible("#panel"), false);
});

visit("a hover shows the signature and the doc comment", NIGHT, {}, async ({ page, see, press, texts }) => {
  const expected = ["func (v Vault) Lock(hours int)", "Lock closes the <b>door</b>.", "resolved bank · vault.go:6"];
  await page.hover("#L6 >> text=Lock");
  await see("#hover");
  assert.deepEqual(await texts("#hover > *"), expected);
  assert.deepEqual(await violations(page), []);
  await press("Escape");
  assert.equal(await page.isVisible("#hover"), false);
  await page.click("#L6 > a");
  await press("ArrowLeft");
  await see("#hover:has-text('closes the')");
});

visit("a definition that is on two branches is listed once", "/symbols?q=other+repo:bank", {}, async ({ texts }) => {
  assert.deepEqual(await texts("#summary, .names .tag"), ["1 definition", "function", "main", "later"]);
});

visit("outline, tree, breadcrumbs and branches", FILE, {}, async ({ page, see, follow, texts }) => {
  await page.click("#outline >> text=use_300");
  await see("#L300.on");
  await inView(page, "#L300");
  await page.click("#tree >> text=tests/");
  await follow(() => page.click("#tree >> text=config.rs"));
  await page.click(".branches summary");
  await follow(() => page.click(".branches >> text=dev"));
  await follow(() => page.click("h1 >> text=shop"));
  assert.deepEqual(await texts(".branches summary, #folder a"), ["Branch: dev", "docs/", "src/", "tests/"]);
});

visit("/ keeps the repo: filter and replaces the rest", "/tree?repo=shop", {}, async ({ page, press, open }) => {
  await press("/", "x");
  assert.equal(await page.inputValue("#q"), "repo:^shop$ x");
  for (const [query, expected] of [["repo:shop old words", "repo:shop x"], ["repo:shop", "repo:shop x"], ["repo:/a b/ old", "repo:/a b/ x"]]) {
    await open(`/?q=${encodeURIComponent(query)}`);
    await press("/", "x");
    assert.equal(await page.inputValue("#q"), expected);
  }
});

visit("a long tree shows the file that is open", "/file?repo=many&path=f399.c", {}, async ({ page }) => {
  await page.waitForFunction(() => document.querySelector("#tree").scrollTop > 0);
  await inView(page, "#tree [aria-current]");
});

visit("a permanent link outlives a push; blame and history", "/file?repo=shop&path=docs/notes.txt#L2", {}, async ({ page, see, press, follow, open, texts }) => {
  await press("y");
  const link = await addressOf(page);
  await open("/file?repo=shop&path=docs/notes.txt#L2");
  await page.click("#permanent");
  assert.equal(await addressOf(page), link);
  commit("shop", "Put a line on top", { "docs/notes.txt": "zeroth\nfirst\nsecond\n" });
  const head = git("shop", "rev-parse", "HEAD").toString().trim();
  await eventually("the push", async () => (await server.api("search?q=zeroth")).files.length && JSON.stringify(await server.api("repos/shop")).includes(head));
  await open(link.replace(/=\w{40}/g, `=${"1".repeat(40)}`));
  await see(".warn:has-text('This is the current version')");
  await open(link);
  assert.deepEqual(await texts(".on code"), ["second"]);
  await follow(() => page.click("text=Show the current version"));
  await follow(() => page.click("text=Blame"));
  assert.deepEqual(await texts(".origin a:not(.before)"), ["Put a line on top", "Begin"]);
  const [origin, row] = await Promise.all([page.locator(".origin").last().boundingBox(), page.locator("#L2").boundingBox()]);
  assert.ok(origin.y === row.y && origin.x + origin.width <= row.x + 1, "the commit is beside its first line");
  await follow(() => page.click("[aria-label='Blame before this change']"));
  assert.deepEqual(await texts(".origin a"), ["Begin"]);
  await follow(() => page.click("text=Show the current version"));
  await follow(() => page.click("text=History"));
  assert.deepEqual((await texts(".commit a")).map((it) => it.slice(9)), ["Put a line on top", "Begin"]);
  await follow(() => page.click("text=Begin"));
  assert.deepEqual(await texts(".added code"), ["first", "second"]);
  await follow(() => page.click(".diff .path"));
  assert.deepEqual(await texts("#source code"), ["first", "second"]);
  await open("/tree?repo=shop");
  await follow(() => page.click("#history >> text=Compare"));
  await page.fill("[name=base]", "HEAD~");
  await follow(() => press("Enter"));
  assert.deepEqual(await texts(".added code"), ["zeroth"]);
});

visit("a trend leads from a search to the matches at a date", "/?q=guard.Lock", {}, async ({ page, see, follow, open, texts }) => {
  await follow(() => page.click(".export >> text=Trend"));
  await see("svg.chart .s0 circle");
  assert.deepEqual((await texts(".trend td")).map((it) => it.trim()), ["bank", "0", "1", "+1"]);
  const csv = await page.request.get(new URL(await page.getAttribute("text=Download CSV", "href"), page.url()).href);
  assert.match(await csv.text(), /,"bank","'?\w{40}",1,1\r\n/);
  await follow(() => page.click(".trend td a"));
  await see("article.file .tag:has-text('commit ')");
  assert.deepEqual(await texts("article.file .path"), ["night.go"]);
  await open("/?q=unknown+repo:bank+rev:later~1");
  await follow(() => page.click("article.file .path"));
  await see("#source mark");
});

visit("t finds a file by a few letters", FILE, {}, async ({ page, see, press, follow }) => {
  await follow(() => press("t"));
  await see("#q:focus");
  await page.keyboard.type("smn");
  await follow(() => press("Enter"));
  assert.match(await addressOf(page), /path=src\/main.rs/);
});

visit("filters, repositories, languages and names are suggested", "/", {}, async ({ page, see, press }) => {
  for (const [typed, shown] of [["parse_", "parse_config"], ["rep", "repo:"], ["ho", "shop"], ["-lang:py", "Python"]]) {
    await page.keyboard.insertText(typed);
    await see(`#suggestions li:first-child:has-text('${shown}')`);
    await press("ArrowDown", "Enter");
  }
  assert.equal(await page.inputValue("#q"), "parse_config repo:^shop$ -lang:Python ");
});

visit("examples search; searches are remembered and saved", "/", {}, async ({ page, press, follow, open, texts }) => {
  await follow(() => page.click("text=sym:main"));
  await follow(() => page.click("#save"));
  await follow(() => page.click("main form button"));
  await page.fill("#q", "<b>x</b>");
  await follow(() => press("Enter"));
  await open("/");
  assert.deepEqual(await texts("#searches a"), ["<b>x</b>", "sym:main"]);
  await page.click("text=Clear recent");
  assert.deepEqual(await texts("#searches a"), []);
  assert.deepEqual(await texts("#saved a"), ["sym:main", "All saved searches…"]);
});

visit("the Diffs tab finds a removed line, and leads to its commit", "/?q=unknown", {}, async ({ page, see, follow }) => {
  execFileSync(process.env.AX_BIN, ["repos", "add", `${folder}/bank`, "--history", "all", "--wait", "--server", server.base]);
  await follow(() => page.click(".tabs a:text-is('Diffs')"));
  assert.equal(await page.locator("main mark:text-is('unknown')").count(), 2);
  await follow(() => page.click("main a:text-is('Move')"));
  await see("main :text('// Moved.')");
});

visit("a monitor is previewed, added and removed, and lists its events", "/monitors", {}, async ({ page, see, press, follow }) => {
  await page.fill("main [name=q]", "Vault repo:teller");
  await follow(() => press("Enter"));
  await see("#summary:has-text('1 of 1 recent commit')");
  await follow(() => page.click("text=Add this monitor"));
  await page.fill("main [name=name]", "<b>vaults</b>");
  await follow(() => press("Enter"));
  await see("h1:has-text('<b>vaults</b>')");
  commit("teller", "Explain", { "notes.txt": "Vault\n" });
  await eventually("the event", () => page.reload().then(() => page.locator("td:has-text('1 matching line added')").count()));
  assert.deepEqual(await violations(page), []);
  await follow(() => page.click("a:text-is('Remove')"));
  await follow(() => page.click("main form button"));
  await see("text=The monitor was removed.");
});

visit("without scripts", "/", { javaScriptEnabled: false }, async ({ page, see, press, follow }) => {
  await page.fill("#q", "needle");
  await follow(() => press("Enter"));
  await follow(() => page.click("text=Count all matches"));
  await see("#facets span:text-is('270')");
  await follow(() => page.click("text=Show more files"));
  await follow(() => page.click("#r25:target a.path"));
  await see("#L1:target mark");
  assert.equal(await page.locator(".scripted:visible").count(), 0);
});

const EVERY_PAGE = [
  "/docs", "/docs/errors.md", "/docs/guides/web-ui.md", "/docs?q=snapshot", "/docs/missing.md", "/nowhere",
  "/", "/?q=parse_config+lang:rust", "/?q=needle+select:repo", "/?q=lnag:c", "/?q=NEEDLE", "/symbols?q=parse", "/files?q=conf",
  "/name?symbol=parse_config", "/tree?repo=shop", "/log?repo=shop&path=src/main.rs", `${FILE}&blob=${"1".repeat(40)}`,
  "/log?repo=shop", "/commit?repo=shop", "/compare?repo=shop&base=HEAD~", "/compare?repo=shop&base=missing",
  "/?q=type:diff+Lock", "/?q=type:commit+Begin", "/monitors", "/monitors/add", "/monitors/preview?q=Lock", "/saved",
  "/trend", "/trend?q=lock", "/trend?q=lock&since=soon", "/?q=parse_config+rev:main~0",
  "/?q=type:question+where+is+the+config+parsed", "/?q=type:structural+$V.Lock($A)", "/ask",
  "/file?repo=shop&path=src/main.rs&q=parse&blame=true",
];

// A window of 1280 px has 640 at a zoom of 200 %.
for (const [width, colorScheme] of [[1280, "light"], [640, "dark"], [320, "light"]]) {
  visit(`axe finds nothing, and no page is wider than ${width} px, ${colorScheme}`, "/", { colorScheme, viewport: { width, height: 700 } }, async ({ page, see, press, open }) => {
    const faults = [];
    const check = async (what) => {
      faults.push(...(await violations(page)).map((it) => `${what}: ${it}`));
      if ((await page.evaluate(() => document.documentElement.scrollWidth)) > width) faults.push(`${what} is too wide`);
    };
    for (const path of EVERY_PAGE) await open(path).then(() => check(path));
    await press("Enter").then(() => see("#panel h1")).then(() => check("the panel"));
    await press("?").then(() => check("the keys"));
    await press("Escape", "/", "s").then(() => see("body:has(#suggestions li) .tabs")).then(() => check("suggestions"));
    assert.deepEqual(faults, []);
    const red = await page.evaluate(() => Number(getComputedStyle(document.body).backgroundColor.match(/\d+/)[0]));
    assert.equal(red < 128, colorScheme === "dark");
  });
}

test("the scripts have at most 60 KB", () => {
  const scripts = readdirSync("libs/web/assets").filter((name) => name.endsWith(".js"));
  assert.ok(Buffer.concat(scripts.map((name) => readFileSync(`libs/web/assets/${name}`))).length <= 60_000);
});
