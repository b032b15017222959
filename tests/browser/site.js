// site.js DIRECTORY [/PAGE.html...]: checks the static site that `make docs` builds, or only the given pages. Every link
// must work, and axe must find nothing.
import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { extname, join } from "node:path";
import { STEP_TIMEOUT_MS, launch, violations } from "./support.js";

const [site, ...chosen] = process.argv.slice(2);
const TYPES = { ".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml" };
/** These pages are also checked in the dark theme and on a narrow screen. */
const SAMPLES = ["/index.html", "/errors.html", "/reference/api.html"];

const server = createServer((request, response) => {
  const file = join(site, new URL(request.url, "http://localhost").pathname);
  if (!extname(file) || !existsSync(file)) return response.writeHead(404).end();
  response.setHeader("content-type", TYPES[extname(file)] ?? "application/octet-stream").end(readFileSync(file));
});
await once(server.listen(0, "127.0.0.1"), "listening");
const base = `http://127.0.0.1:${server.address().port}`;
const [browser, problems] = [await launch(), new Set()];

async function newPage(options) {
  const page = await browser.newPage({ baseURL: base, reducedMotion: "reduce", ...options });
  page.setDefaultTimeout(STEP_TIMEOUT_MS);
  page.on("pageerror", (error) => problems.add(`${page.url()}: ${error.message}`));
  page.on("request", (request) => request.url().startsWith(base) || problems.add(`${page.url()} loads ${request.url()}`));
  return page;
}

async function checkAccessibility(page, name) {
  for (const violation of await violations(page)) problems.add(`${name}: ${violation}`);
}

async function checkLinks(page, name) {
  const links = await page.$$eval("main a[href], main img", (all) => all.map((it) => it.href ?? it.src));
  for (const { pathname, hash } of links.filter((link) => link.startsWith(base)).map((link) => new URL(link))) {
    const file = join(site, pathname);
    const hasAnchor = () => readFileSync(file, "utf8").includes(`id="${decodeURIComponent(hash.slice(1))}"`);
    if (!existsSync(file) || (hash && !hasAnchor())) problems.add(`${name}: dead link to ${pathname}${hash}`);
  }
}

const page = await newPage({});
await page.goto("/index.html");
assert.match(await page.textContent(".menu-title"), /^AutomatosX \d+\.\d+\.\d+/);
const listed = await page.$$eval(".chapter a[href]", (links) => links.map((link) => link.pathname));
assert.ok(listed.includes("/errors.html"));
const paths = chosen.length > 0 ? chosen : listed;
for (const path of paths) {
  await page.goto(path);
  await checkLinks(page, path);
  await checkAccessibility(page, path);
}

await page.goto("/secure.html#changes", { waitUntil: "commit" });
await page.waitForURL("**/guides/tls.html#changes");

for (const [colorScheme, width] of [["light", 320], ["dark", 1280]]) {
  const page = await newPage({ colorScheme, viewport: { width, height: 700 } });
  for (const path of SAMPLES) await page.goto(path).then(() => checkAccessibility(page, `${path}, ${colorScheme}, ${width} px`));
  await page.goto("/index.html?search=snapshot");
  await page.waitForSelector("#mdbook-searchresults a");
  await checkAccessibility(page, `search results, ${colorScheme}`);
  await page.click("#mdbook-theme-toggle");
  await checkAccessibility(page, `theme menu, ${colorScheme}`);
  await page.press("button[aria-label='Table of contents']", "Enter");
  await page.waitForSelector(`#mdbook-sidebar[aria-hidden=${width >= 1080}]`, { state: "attached" });
}

await browser.close();
server.close();
console.log([...problems, `${paths.length} pages, ${problems.size} problems`].join("\n"));
process.exitCode = problems.size > 0 ? 1 : 0;
