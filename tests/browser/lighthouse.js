// Prints Lighthouse's scores of the main pages, and the time from an answer to its first paint. Fails below 100.
// An empty page comes first: it shows what browser and machine take by themselves.
// For a phone, Lighthouse counts all work several times: as its manual advises for this machine, or SLOWDOWN times.
import { createServer } from "node:http";
import lighthouse, { desktopConfig } from "lighthouse";
import { PAGES, freePort, launch, serveOwn } from "./support.js";

const port = await freePort();
const [server, browser] = [await serveOwn(), await launch([`--remote-debugging-port=${port}`])];
const empty = await serveEmpty();
const cpuSlowdownMultiplier = Number(process.env.SLOWDOWN ?? (await advisedSlowdown()));
const phoneConfig = { extends: "lighthouse:default", settings: { throttling: { cpuSlowdownMultiplier } } };
console.log(`a phone counts as ${cpuSlowdownMultiplier} times as slow as this machine`);
for (const [name, path] of Object.entries({ empty, ...PAGES })) {
  const [url, isOurs] = [new URL(path, server.base).href, name in PAGES];
  console.log(`${name}: first paint ${await firstPaint(url)} ms after the answer (median of 9)`);
  for (const [device, config] of [["phone", phoneConfig], ["desktop", desktopConfig]]) {
    const { lhr } = await lighthouse(url, { port, onlyCategories: isOurs ? null : ["performance"] }, config);
    const categories = Object.values(lhr.categories);
    console.log(`  ${device} (benchmark index ${lhr.environment.benchmarkIndex}):`, categories.map((it) => `${it.id} ${Math.round(it.score * 100)}`).join(", "));
    for (const { id, weight } of categories.filter((it) => it.score < 1).flatMap((it) => it.auditRefs)) {
      const { score, displayValue, details } = lhr.audits[id];
      if (weight && score < 1) console.log("   ", id, displayValue ?? JSON.stringify(details?.items?.[0]));
      if (isOurs) process.exitCode = 1;
    }
  }
}
await Promise.all([browser.close(), server.stop()]);

/** By the classes of devices in Lighthouse's throttling guide. */
async function advisedSlowdown() {
  const { lhr } = await lighthouse(empty, { port, onlyCategories: ["performance"] });
  const index = lhr.environment.benchmarkIndex;
  return index >= 1500 ? 4 : index >= 800 ? 2 : 1;
}

async function serveEmpty() {
  const [port, html] = [await freePort(), '<!doctype html><link rel="icon" href="data:,"><p>Empty'];
  createServer((_, answer) => answer.setHeader("content-type", "text/html").end(html)).listen(port, "127.0.0.1").unref();
  return `http://127.0.0.1:${port}/`;
}

/** From the last byte of the answer, in a browser that has seen the page before and comes from the start page. */
async function firstPaint(url) {
  const [page, times] = [await browser.newPage(), []];
  await page.goto(url, { waitUntil: "networkidle" });
  for (let run = 0; run < 9; run++) {
    await page.goto(new URL("/", url).href, { waitUntil: "networkidle" });
    await page.goto(url, { waitUntil: "networkidle" });
    const time = await page.waitForFunction(
      () => performance.getEntriesByName("first-contentful-paint")[0]?.startTime - performance.getEntriesByType("navigation")[0].responseEnd,
    );
    times.push(Math.round(await time.jsonValue()));
  }
  await page.close();
  return times.sort((a, b) => a - b)[4];
}
