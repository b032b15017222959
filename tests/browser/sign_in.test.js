// Signing in and out at a real provider, the package oidc-provider; the account page; and `ax login`.
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { after, test } from "node:test";
import axe from "axe-core";
import Provider from "oidc-provider";
import { STEP_TIMEOUT_MS, eventually, folder, freePort, launch, serve } from "./support.js";

const [port, providerPort] = [await freePort(), await freePort()];
// Another site than the server's, as a provider is.
const [base, issuer] = [`http://127.0.0.1:${port}`, `http://localhost:${providerPort}`];
const SECRET = "a secret: with + and %";
const ADMIN = { AX_TOKEN: "the-admin-token-of-these-tests" };
const groups = { ann: ["web"], bob: [] };

const oidc = new Provider(issuer, {
  clients: [{ client_id: "ax", client_secret: SECRET, redirect_uris: [`${base}/auth/callback`] }],
  jwks: { keys: [generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" })] },
  cookies: { keys: ["of the provider"] },
  pkce: { required: () => true },
  claims: { email: ["email", "email_verified"], groups: ["groups"] },
  ttl: Object.fromEntries(["AccessToken", "Grant", "IdToken", "Interaction", "Session"].map((name) => [name, 600])),
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, email: `${sub}@example.org`, email_verified: true, groups: groups[sub] }) }),
});
const provider = oidc.listen(providerPort, "127.0.0.1");
/** All secrets that the provider and the server have given out. */
const secrets = [SECRET];
oidc.on("grant.success", ({ body, oidc: { params } }) => secrets.push(body.access_token, body.id_token, params.code, params.code_verifier));

for (const repo of ["web", "hidden"]) {
  mkdirSync(`${folder}/${repo}`);
  writeFileSync(`${folder}/${repo}/a.txt`, `needle of ${repo}\n`);
}
writeFileSync(`${folder}/ax.toml`, '[grants.web]\ngroups = ["web"]\nrepositories = ["web"]\n');
const server = await serve({ web: `${folder}/web`, hidden: `${folder}/hidden` }, port, {
  AX_CONFIG: `${folder}/ax.toml`,
  AX_CLUSTER__ADMIN_TOKEN: ADMIN.AX_TOKEN,
  AX_ACCESS__URL: base,
  AX_ACCESS__AUDIT_LOG: `${folder}/audit.log`,
  AX_OIDC__ISSUER: issuer,
  AX_OIDC__CLIENT_ID: "ax",
  AX_OIDC__CLIENT_SECRET: SECRET,
  AX_TELEMETRY__LOG_FILTER: "debug",
});
const browser = await launch();
after(() => Promise.all([browser.close(), server.stop(), provider.close()]));

const env = { ...process.env, AX_SERVER: base, AX_TOKEN: "", XDG_CONFIG_HOME: `${folder}/home` };
function ax(command, variables = {}) {
  const { stdout, stderr } = spawnSync(process.env.AX_BIN, command.split(" "), { env: { ...env, ...variables }, encoding: "utf8" });
  return stdout + stderr;
}

/** A browser that wants to open a page, and signs in for it. */
async function signedIn(t, name, path, options = {}) {
  const page = await browser.newPage({ baseURL: base, ...options });
  t.after(() => page.close());
  page.setDefaultTimeout(STEP_TIMEOUT_MS);
  // The provider's own pages have a font from elsewhere.
  await page.route((url) => ![base, issuer].includes(url.origin), (route) => route.abort());
  await page.goto(path);
  await page.fill("[name=login]", name);
  await page.fill("[name=password]", "any");
  await page.click("button:text('Sign-in')");
  await page.click("button:text('Continue')");
  await page.waitForURL(`${base}${path}`);
  return page;
}

async function look(page, name) {
  if (process.env.PICTURES) await page.screenshot({ path: `${process.env.PICTURES}/${name}.png`, fullPage: true });
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => window.axe.run({ preload: false }));
  assert.deepEqual(violations.map((it) => `${it.id}: ${it.nodes[0].html}`), []);
}

test("somebody signs in, finds what their group may read, and signs out", async (t) => {
  const page = await signedIn(t, "ann", "/?q=needle");
  const found = await page.textContent("main");
  assert.ok(found.includes("needle of web") && !found.includes("hidden"), found);
  const cookies = (await page.context().cookies(base)).filter((it) => it.name.startsWith("ax_"));
  assert.deepEqual(cookies.map((it) => [it.name, it.httpOnly, it.sameSite]), [["ax_session", true, "Lax"]]);
  const status = async (headers) => (await fetch(`${base}/api/v1/me`, { headers })).status;
  const cookie = { cookie: `ax_session=${cookies[0].value}` };
  assert.deepEqual([await status(cookie), await status({ authorization: `Bearer ${cookies[0].value}` })], [200, 401]);

  await page.click("#account:text('ann@example.org')");
  await page.click("button:text('Sign out')");
  await page.waitForSelector("h1:text('You are signed out')");
  await look(page, "signed-out");
  assert.equal(await status(cookie), 401);
  await page.click("text=sign out of your identity provider");
  await page.click("button:text('Yes, sign me out')");
  await page.waitForURL("**/success*");
  await page.goto("/?q=needle");
  await page.waitForSelector("[name=login]");
  const audited = readFileSync(`${folder}/audit.log`, "utf8").trim().split("\n").map((line) => JSON.parse(line));
  const done = audited.filter((it) => it.outcome === "done").map((it) => `${it.who} ${it.action}`);
  assert.deepEqual(done, ["ann@example.org GET /auth/callback", "ann@example.org POST /account/sign-out"]);

  const metrics = await fetch(`${base}/metrics`, { headers: { authorization: `Bearer ${ADMIN.AX_TOKEN}` } });
  const written = ["server.log", "audit.log"].map((name) => readFileSync(`${folder}/${name}`, "utf8")).join("") + (await metrics.text());
  assert.ok(secrets.length === 5 && written.includes("DEBUG"));
  assert.deepEqual([...secrets, cookies[0].value].filter((secret) => written.includes(secret)), []);
});

test("who has no grant is told so, and a callback that did not begin here signs nobody in", async (t) => {
  const page = await signedIn(t, "bob", "/");
  await page.waitForSelector("text=You do not have access to any repositories yet");
  await look(page, "nothing");
  await page.goto("/auth/login?next=//elsewhere.example/");
  assert.equal(new URL(page.url()).origin, base);
  assert.equal((await page.goto("/auth/callback?code=1&state=2")).status(), 403);
  await look(page, "refused");
  assert.match(ax("people sign-out bob@example.org", ADMIN), /Signed out .* and revoked their keys/);
  assert.equal((await page.request.get("/api/v1/me")).status(), 401);
});

test("a key is made and revoked on the page, without scripts", async (t) => {
  const page = await signedIn(t, "ann", "/account", { javaScriptEnabled: false });
  await page.fill("[name=name]", "agent");
  await page.click("button:text('Create key')");
  const key = { AX_TOKEN: await page.textContent("#secret") };
  assert.match(ax("search needle", key), /needle of web/);
  await page.click("button:text('Revoke')");
  await page.waitForSelector("td:text('revoked')");
  assert.match(ax("search needle", key), /AX-A014: the key `agent` was revoked/);
});

test("ax login is confirmed in the browser, and commands then work without a token", async (t) => {
  assert.match(ax("search needle"), /run `ax login`/);
  const login = spawn(process.env.AX_BIN, ["login"], { env });
  t.after(() => login.kill());
  let printed = "";
  login.stdout.on("data", (text) => (printed += text));
  const ended = once(login, "exit");
  await eventually("an address is printed", async () => /key=\S+\n/.test(printed));
  const page = await signedIn(t, "ann", `/account/login?key=${printed.match(/key=(\S+)/)[1].replace(":", "%3A")}`);
  await look(page, "login");
  await page.click("button:text('Approve')");
  assert.deepEqual(await ended, [0, null]);
  assert.equal(statSync(`${folder}/home/automatosx/logins.toml`).mode & 0o077, 0);
  assert.match(ax("whoami"), /ann@example.org[^]*1 repository/);
  assert.match(ax("keys create laptop"), /axk_/);
  assert.match(ax("status"), /AX-A017/);
  await page.goto("/account");
  await look(page, "account");
  assert.match(ax("logout"), /Signed out/);
  await page.reload();
  assert.equal(await page.locator("h2:text('CLI sessions')").count(), 0);
});
