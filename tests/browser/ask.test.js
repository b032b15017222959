// Question search, structural search, and the Ask page with a mock chat model. Set SCREENSHOTS to a folder to save screenshots.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { after, test } from "node:test";
import { STEP_TIMEOUT_MS, folder, launch, serve, violations } from "./support.js";

const QUESTION = "where do we retry failed requests?";
const ASK = `/ask?q=${encodeURIComponent(QUESTION)}`;
const FILE = "/file?repo=shop&path=client.py";
const MARKUP = '<img src="/x"><script>document.title = "x"</script> <a href="/x">link</a> &amp;';
const SOURCE = `import time


def retry_request(request):
    """Sends a failed request again."""
    for attempt in range(3):
        if request.send():
            break
        time.sleep(2 ** attempt)


def total_price(items):
    # Never call time.sleep(1) here.
    return sum(item.price for item in items)
`;

/** @type {(...args: string[]) => Buffer} */
const git = (...args) => execFileSync("git", ["-C", `${folder}/shop`, "-c", "user.name=Tester", "-c", "user.email=t@example.org", ...args]);

mkdirSync(`${folder}/shop`);
writeFileSync(`${folder}/shop/client.py`, SOURCE);
git("init", "-qb", "main");
git("add", ".");
git("commit", "-qm", "Begin");

const model = createServer().listen(0, "127.0.0.1");
await once(model, "listening");
let server = await serve({ shop: `${folder}/shop` }, 0, {
  AX_MODELS__CHAT_URL: `http://127.0.0.1:${model.address().port}/v1`,
  AX_MODELS__CHAT_MODEL: "mock-model",
});
const browser = await launch();
after(() => Promise.all([browser.close(), server.stop(), model.close()]));

/**
 * Waits for the next request to the model. The test then streams the reply.
 * @returns {Promise<{prompt: string, response: import("node:http").ServerResponse, send: (text: string) => void, finish: (text: string) => void}>}
 */
async function nextTurn() {
  const [request, response] = await once(model, "request", { signal: AbortSignal.timeout(STEP_TIMEOUT_MS) });
  const { messages } = await json(request);
  response.writeHead(200, { "content-type": "text/event-stream" });
  const event = (content, finish_reason) => `data: ${JSON.stringify({ choices: [{ delta: { content }, finish_reason }] })}\n\n`;
  return {
    prompt: messages.at(-1).content,
    response,
    send: (text) => response.write(event(text, null)),
    finish: (text) => response.end(`${event(text, "stop")}data: [DONE]\n\n`),
  };
}

/**
 * Opens a page. A script error on the page fails the test.
 * @param {import("node:test").TestContext} t
 * @param {string} path
 * @param {import("playwright-core").BrowserContextOptions} options
 */
async function open(t, path, options = {}) {
  const [page, errors] = [await browser.newPage({ baseURL: server.base, ...options }), []];
  t.after(() => page.close().then(() => assert.deepEqual(errors, [])));
  page.setDefaultTimeout(STEP_TIMEOUT_MS);
  page.on("pageerror", (error) => errors.push(error.message));
  const see = (selector) => page.waitForSelector(selector, { state: "attached" });
  const ready = () => see(options.javaScriptEnabled === false ? "main" : "[data-ready]");
  await page.goto(path).then(ready);
  return {
    page,
    see,
    follow: (selector) => Promise.all([page.waitForEvent("load"), page.click(selector)]).then(ready),
    texts: (selector) => page.locator(selector).allTextContents(),
    submit: async () => (await Promise.all([nextTurn(), page.click("#ask button", { noWaitAfter: true })]))[0],
    screenshot: (name) => process.env.SCREENSHOTS && page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}.png` }),
  };
}

test("a question is offered as type:question, which shows the best function", async (t) => {
  const { follow, texts, screenshot } = await open(t, `/?q=${encodeURIComponent(QUESTION)}`);
  await follow(`.advice a:has-text('type:question ${QUESTION}')`);
  await screenshot("question");
  assert.deepEqual(await texts(".tabs [aria-current]"), ["Question"]);
  assert.deepEqual(await texts("#r0 .row > a"), ["4", "5", "6", "7", "8", "9"]);
});

test("the Structure tab matches code but not comments, and shows the parsed pattern", async (t) => {
  const { page, follow, texts, screenshot } = await open(t, `/?q=${encodeURIComponent("lang:python time.sleep($A)")}`);
  await follow(".tabs a:text-is('Structure')");
  await screenshot("structure");
  assert.deepEqual(await texts(".tabs [aria-current]"), ["Structure"]);
  assert.equal((await texts("#r0 mark")).join(""), "time.sleep(2 ** attempt)");
  assert.match(await page.textContent(".advice"), /Parsed in Python as .*call/);
});

test("Enter submits the question, and the answer appears while it streams", async (t) => {
  const { page, see, follow } = await open(t, `/?q=type:question+${encodeURIComponent(QUESTION)}`);
  await follow(".tabs a:text-is('Ask')");
  assert.equal(await page.inputValue("#question"), QUESTION);
  const [turn] = await Promise.all([nextTurn(), page.press("#question", "Enter")]);
  assert.match(turn.prompt, /def retry_request/);
  await see("#steps li:has-text('search_code')");
  turn.send("The client ");
  await see("#answer[aria-busy]:has-text('The client')");
  turn.finish("retries.");
  await see("#outcome:has-text('Done')");
  assert.equal(await page.textContent("#answer:not([aria-busy])"), "The client retries.");
});

for (const javaScriptEnabled of [true, false]) {
  const mode = javaScriptEnabled ? "with JavaScript" : "without JavaScript";

  test(`HTML from the model stays text, ${mode}`, async (t) => {
    const { page, see, texts, submit } = await open(t, ASK, { javaScriptEnabled });
    (await submit()).finish(`${MARKUP} End.`);
    await see("#answer:has-text('End.')");
    assert.deepEqual(await texts("#answer"), [`${MARKUP} End.`]);
    assert.equal(await page.locator("#answer *").count(), 0);
  });

  test(`a valid citation links to its lines, and invented citations are marked, ${mode}`, async (t) => {
    const { page, see, texts, submit, screenshot } = await open(t, ASK, { javaScriptEnabled });
    const turn = await submit();
    turn.send("The client sends a request up to three times [shop:cli");
    turn.finish("ent.py:4-9].\n\nSee [shop:backoff.py:1-2] and [shop:client.py:90-99] for the delays.");
    await see("#answer:not([aria-busy]):has-text('delays.')");
    if (javaScriptEnabled) await screenshot("ask");
    assert.deepEqual(await texts("#answer a"), ["[shop:client.py:4-9]"]);
    assert.deepEqual(await texts("#answer .tag"), ["not in the index", "the file has no such lines"]);
    const cited = await open(t, await page.getAttribute("#answer a", "href"));
    assert.deepEqual(await cited.texts(".row.on > a"), ["4", "5", "6", "7", "8", "9"]);
  });

  test(`a cut stream is reported, and a retry replaces the partial answer, ${mode}`, async (t) => {
    const { page, see, texts, submit } = await open(t, ASK, { javaScriptEnabled });
    const turn = await submit();
    turn.send("The client");
    turn.response.end();
    assert.match(await page.textContent("#outcome:has-text('The answer failed')"), /before the answer was complete/);
    assert.deepEqual(await texts("#answer"), ["The client"]);
    (await submit()).finish("Recovered.");
    await see("#answer:text-is('Recovered.')");
    assert.doesNotMatch(await page.textContent("#outcome"), /failed/);
  });
}

test("Explain sends only the selected lines", async (t) => {
  const { page, see, follow, submit } = await open(t, `${FILE}#L12-L14`);
  await follow("#explain");
  assert.match(await page.textContent("#ask label"), /shop:client.py, lines 12 to 14/);
  const turn = await submit();
  turn.finish("It adds prices.");
  assert.match(turn.prompt, /def total_price/);
  assert.doesNotMatch(turn.prompt, /request\.send/);
  await see("#answer:has-text('It adds prices.')");
});

test("a search that replaces the Ask page cancels the request to the model", async (t) => {
  const { page, submit } = await open(t, ASK);
  const { response } = await submit();
  // This deadline is shorter than the server's time limit, which would also close the connection.
  await Promise.all([once(response, "close", { signal: AbortSignal.timeout(STEP_TIMEOUT_MS / 2) }), page.fill("#q", "price")]);
});

for (const [width, colorScheme] of [[1280, "light"], [320, "dark"]]) {
  test(`an answer is accessible and fits ${width} px, ${colorScheme}`, async (t) => {
    const { page, see, submit } = await open(t, ASK, { colorScheme, viewport: { width, height: 700 } });
    (await submit()).finish(`See [shop:client.py:4-9], [shop:backoff.py:1] and ${"long".repeat(60)}.`);
    await see("#outcome:has-text('Done')");
    assert.deepEqual(await violations(page), []);
    assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= width);
  });
}

// This test is last, because it replaces the server.
test("without a model, there is no Ask tab, Explain link or form", async (t) => {
  await server.stop();
  server = await serve({ shop: `${folder}/shop` });
  const { page, follow, texts } = await open(t, FILE);
  assert.deepEqual(await texts("#explain"), []);
  await page.goto(ASK);
  assert.deepEqual(await texts("#ask"), []);
  await follow("text=search with a question");
  assert.deepEqual(await texts(".tabs [aria-current]"), ["Question"]);
  assert.deepEqual(await texts(".tabs a:text-is('Ask')"), []);
});
