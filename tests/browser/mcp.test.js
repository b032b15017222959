// MCP authorization: the official SDK's client signs in at a real provider, the package oidc-provider.
import assert from "node:assert/strict";
import { generateKeyPairSync, sign } from "node:crypto";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { after, test } from "node:test";
import { Client, StreamableHTTPClientTransport, UnauthorizedError } from "@modelcontextprotocol/client";
import Provider from "oidc-provider";
import { eventually, folder, freePort, serve } from "./support.js";

const [port, providerPort] = [await freePort(), await freePort()];
const [base, issuer] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${providerPort}`];
const resource = `${base}/mcp`;
const ADMIN_TOKEN = "the-admin-token-of-these-tests";
/** The MCP client's redirect URI. Nothing requests it, because `follow` stops there. */
const CALLBACK = `${issuer}/callback-of-the-agent`;
const newKey = () => generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey;
const key = newKey();
const claimsOf = (sub) => ({ email: `${sub}@example.org`, email_verified: true, groups: ["web"] });

const oidc = new Provider(issuer, {
  clients: [{ client_id: "ax", client_secret: "secret", redirect_uris: [`${base}/auth/callback`] }],
  jwks: { keys: [{ ...key.export({ format: "jwk" }), kid: "first" }] },
  cookies: { keys: ["of the provider"] },
  features: {
    devInteractions: { enabled: false },
    registration: { enabled: true },
    resourceIndicators: { getResourceServerInfo: (_, audience) => ({ audience, scope: "", accessTokenFormat: "jwt" }), useGrantedResource: () => true },
  },
  claims: { email: ["email", "email_verified"], groups: ["groups"] },
  ttl: Object.fromEntries(["AccessToken", "Grant", "IdToken", "Interaction", "Session"].map((name) => [name, 600])),
  extraTokenClaims: (_, token) => claimsOf(token.accountId),
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...claimsOf(sub) }) }),
});
let [account, numKeyFetches] = ["", 0];
const handle = oidc.callback();
const provider = createServer(async (request, response) => {
  if (request.url === "/jwks") numKeyFetches++;
  if (!request.url.startsWith("/interaction/")) return handle(request, response);
  const { params } = await oidc.interactionDetails(request, response);
  const grant = new oidc.Grant({ accountId: account, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  return oidc.interactionFinished(request, response, { login: { accountId: account }, consent: { grantId: await grant.save() } });
}).listen(providerPort, "127.0.0.1");

for (const repo of ["web", "hidden"]) {
  mkdirSync(`${folder}/${repo}`);
  writeFileSync(`${folder}/${repo}/a.txt`, `needle of ${repo}\n`);
}
writeFileSync(`${folder}/ax.toml`, '[grants.web]\ngroups = ["web"]\nrepositories = ["web"]\n');
let server = await serve({ web: `${folder}/web`, hidden: `${folder}/hidden` }, port, {
  AX_CONFIG: `${folder}/ax.toml`,
  AX_CLUSTER__ADMIN_TOKEN: ADMIN_TOKEN,
  AX_ACCESS__URL: base,
  AX_ACCESS__AUDIT_LOG: `${folder}/audit.log`,
  AX_OIDC__ISSUER: issuer,
  AX_OIDC__CLIENT_ID: "ax",
  AX_OIDC__CLIENT_SECRET: "secret",
  AX_OIDC__ALLOWED_EMAIL_DOMAINS: "example.org",
});
after(() => Promise.all([server.stop(), provider.close()]));

/** Signs in as `name` by following the redirects from `start`, and returns the last URL. */
async function follow(name, start) {
  account = name;
  const cookies = new Map();
  let url = new URL(start);
  for (let redirects = 0; redirects < 12; redirects++) {
    if (url.href.startsWith(CALLBACK)) return url;
    const response = await fetch(url, { redirect: "manual", headers: { cookie: [...cookies.values()].join("; ") } });
    for (const line of response.headers.getSetCookie()) cookies.set(line.split("=")[0], line.split(";")[0]);
    const [page, location] = [await response.text(), response.headers.get("location")];
    assert.ok(response.status < 400, page);
    if (!location) return url;
    url = new URL(location, url);
  }
  throw new Error("the sign-in redirects in a loop");
}

/** Returns an OAuth client for the SDK that knows nothing about the provider, and the state that it stores. */
function newAgent() {
  const saved = {};
  const authProvider = {
    redirectUrl: CALLBACK,
    clientMetadata: { redirect_uris: [CALLBACK], token_endpoint_auth_method: "none", grant_types: ["authorization_code"], scope: "openid" },
    redirectToAuthorization: (url) => void (saved.url = url),
  };
  for (const name of ["clientInformation", "tokens", "codeVerifier", "discoveryState"]) {
    authProvider[name] = () => saved[name];
    authProvider[`save${name[0].toUpperCase()}${name.slice(1)}`] = (value) => void (saved[name] = value);
  }
  return { saved, transport: () => new StreamableHTTPClientTransport(new URL(resource), { authProvider }) };
}

const newClient = () => new Client({ name: "test", version: "1" });
const SEARCH = { name: "search_code", arguments: { query: "needle" } };
const now = () => Math.floor(Date.now() / 1000);

/** Makes an access token as the provider would, with the given changes. */
function token(sub, changes = {}, header = {}, signingKey = key) {
  const claims = { iss: issuer, aud: resource, sub, iat: now(), exp: now() + 600, ...claimsOf(sub), ...changes };
  const parts = [{ alg: "RS256", typ: "at+jwt", kid: "first", ...header }, claims];
  const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  return `${signed}.${sign("sha256", Buffer.from(signed), signingKey).toString("base64url")}`;
}

async function search(bearer) {
  const response = await fetch(resource, {
    method: "POST",
    headers: { accept: "application/json, text/event-stream", "content-type": "application/json", ...(bearer && { authorization: `Bearer ${bearer}` }) },
    body: JSON.stringify({ jsonrpc: "2.0", id: 1, method: "tools/call", params: SEARCH }),
  });
  const text = await response.text();
  return { status: response.status, challenge: response.headers.get("www-authenticate"), text, repos: text.match(/(?<=needle of )\w+/g) ?? [] };
}

test("the SDK discovers the provider, signs in, and finds only what the user may read", async (t) => {
  const { saved, transport } = newAgent();
  const first = transport();
  await assert.rejects(newClient().connect(first), UnauthorizedError);
  assert.equal(saved.url.searchParams.get("resource"), resource);
  await first.finishAuth((await follow("ann", saved.url)).searchParams);
  const client = newClient();
  await client.connect(transport());
  t.after(() => client.close());
  const { text } = (await client.callTool(SEARCH)).content[0];
  assert.ok(text.includes("needle of web") && !text.includes("hidden"), text);

  assert.ok(saved.tokens.id_token);
  assert.equal((await search(saved.tokens.id_token)).status, 401);
  const headers = { authorization: `Bearer ${saved.tokens.access_token}` };
  assert.equal((await fetch(`${base}/api/v1/search?q=needle`, { headers })).status, 401);
});

test("invalid tokens are rejected with a challenge, and audited", async () => {
  const metadata = `resource_metadata="${base}/.well-known/oauth-protected-resource/mcp"`;
  assert.equal((await search()).challenge, `Bearer ${metadata}`);
  assert.deepEqual((await search(token("bob"))).repos, ["web"]);
  const numAudited = () => readFileSync(`${folder}/audit.log`, "utf8").split("\n").filter((line) => /POST \/mcp.*refused/.test(line)).length;
  const before = numAudited();
  const invalid = {
    "another audience": token("bob", { aud: `${base}/other` }),
    "the web UI's audience": token("bob", { aud: "ax" }),
    "another issuer": token("bob", { iss: `${issuer}/other` }),
    "an expired token": token("bob", { exp: now() - 120 }),
    "an ID token with our audience": token("bob", { nonce: "n" }, { typ: "JWT" }),
    "another signing key": token("bob", {}, {}, newKey()),
    "an opaque token": "opaque",
  };
  for (const [name, bearer] of Object.entries(invalid)) {
    const { status, challenge } = await search(bearer);
    assert.deepEqual([status, challenge], [401, `Bearer error="invalid_token", ${metadata}`], name);
  }
  assert.equal(numAudited() - before, Object.keys(invalid).length);
  const outsider = await search(token("bob", { email: "bob@example.com" }));
  assert.ok(outsider.status === 403 && outsider.text.includes("AX-A018"), outsider.text);
});

test("unknown key ids do not cause a fetch each", async () => {
  const [before, started] = [numKeyFetches, Date.now()];
  for (let n = 0; n < 20; n++) assert.equal((await search(token("bob", {}, { kid: `key-${n}` }))).status, 401);
  assert.ok(numKeyFetches - before <= 1 + (Date.now() - started) / 10_000);
});

test("groups come from the token, or else from the last sign-in to the web UI", async () => {
  const withoutGroups = () => search(token("cy", { groups: undefined }));
  assert.deepEqual((await search(token("cy"))).repos, ["web"]);
  const { status, repos } = await withoutGroups();
  assert.deepEqual([status, repos], [200, []]);
  await follow("cy", `${base}/auth/login`);
  assert.deepEqual((await withoutGroups()).repos, ["web"]);
  assert.deepEqual((await search(token("cy", { groups: [] }))).repos, []);
});

test("an admin signs out a user who has only used MCP", async () => {
  const old = token("dee");
  assert.equal((await search(old)).status, 200);
  const signOut = { method: "DELETE", headers: { authorization: `Bearer ${ADMIN_TOKEN}` } };
  await eventually("the user is known", async () => (await fetch(`${base}/api/v1/people/dee`, signOut)).ok);
  const refreshed = token("dee", { iat: now() + 1 });
  assert.deepEqual([(await search(old)).status, (await search(refreshed)).status], [401, 401]);
  await follow("dee", `${base}/auth/login`);
  assert.equal((await search(refreshed)).status, 200);
  assert.equal((await search(old)).status, 401);
});

test("without a provider, the SDK's error explains API keys", async () => {
  await server.stop();
  rmSync(`${folder}/data`, { recursive: true });
  server = await serve({}, port, { AX_CLUSTER__ADMIN_TOKEN: ADMIN_TOKEN, AX_ACCESS__REQUIRED: "true" });
  await eventually("the server is ready", async () => (await fetch(`${base}/readyz`)).ok);
  await assert.rejects(newClient().connect(newAgent().transport()), /Create an API key with `ax keys create`/);
  assert.match((await search(token("ann"))).challenge, /Send an API key/);
});
