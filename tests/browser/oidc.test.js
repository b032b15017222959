// How the server handles the differences between identity providers. Each test configures the package oidc-provider
// to behave like one of them, and follows the redirects without a browser.
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { test } from "node:test";
import Provider from "oidc-provider";
import { eventually, folder, freePort, serve } from "./support.js";

const keys = [generateKeyPairSync("rsa", { modulusLength: 2048 }), generateKeyPairSync("ec", { namedCurve: "P-521" })];
const NO_GROUPS_WARNING = "sent no groups claim";
const GRANTS = `
grants.by-address = { users = ["ada@example.org"], role = "admin" }
grants.by-group = { groups = ["sre"], role = "operator" }
`;
const serverLog = () => readFileSync(`${folder}/server.log`, "utf8");

/**
 * Starts a provider and a server, and returns a function that signs a user in.
 * `client` is the server's registration at the provider, and `settings` are variables of the server.
 */
async function start(t, { client = {}, settings = {}, userInfoFails = false } = {}) {
  const [port, providerPort] = [await freePort(), await freePort()];
  const [base, issuer] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${providerPort}`];
  let claims = {};
  const oidc = new Provider(issuer, {
    clients: [{ client_id: "ax", client_secret: "secret", redirect_uris: [`${base}/auth/callback`], ...client }],
    jwks: { keys: keys.map((pair) => pair.privateKey.export({ format: "jwk" })) },
    enabledJWA: { idTokenSigningAlgValues: ["RS256", "ES512"] },
    cookies: { keys: ["of the provider"] },
    features: { devInteractions: { enabled: false }, jwtUserinfo: { enabled: true } },
    conformIdTokenClaims: false,
    scopes: ["openid", "email", "groups"],
    claims: { openid: ["sub", "hd"], email: ["email", "email_verified"], groups: ["groups"] },
    ttl: Object.fromEntries(["AccessToken", "Grant", "IdToken", "Interaction", "Session"].map((name) => [name, 600])),
    findAccount: (_, sub) => ({ accountId: sub, claims: (use) => ({ sub, ...claims[use] }) }),
  });
  const handle = oidc.callback();
  const provider = createServer(async (request, response) => {
    if (userInfoFails && request.url === "/me") return response.writeHead(503).end();
    if (!request.url.startsWith("/interaction/")) return handle(request, response);
    const grant = new oidc.Grant({ accountId: "1", clientId: "ax" });
    grant.addOIDCScope((await oidc.interactionDetails(request, response)).params.scope);
    return oidc.interactionFinished(request, response, { login: { accountId: "1" }, consent: { grantId: await grant.save() } });
  }).listen(providerPort, "127.0.0.1");
  t.after(() => provider.close());

  for (const name of ["data", "server.log"]) rmSync(`${folder}/${name}`, { recursive: true, force: true });
  writeFileSync(`${folder}/ax.toml`, GRANTS);
  const server = await serve({}, port, {
    AX_CONFIG: `${folder}/ax.toml`,
    AX_CLUSTER__ADMIN_TOKEN: "the-admin-token-of-these-tests",
    AX_ACCESS__URL: base,
    AX_OIDC__ISSUER: issuer,
    AX_OIDC__CLIENT_ID: "ax",
    AX_OIDC__CLIENT_SECRET: "secret",
    ...settings,
  });
  t.after(() => server.stop());
  await eventually("the server is ready", async () => (await fetch(`${base}/readyz`)).ok);
  return (idToken, userInfo = idToken) => {
    claims = { id_token: idToken, userinfo: userInfo };
    return followSignIn(base);
  };
}

/** Returns the last response of a sign-in, and the scope of the resulting session if there is one. */
async function followSignIn(base) {
  const cookies = new Map();
  const get = (url) => fetch(url, { redirect: "manual", headers: { cookie: [...cookies.values()].join("; ") } });
  let url = `${base}/auth/login?next=/account`;
  for (let redirects = 0; redirects < 12; redirects++) {
    const response = await get(url);
    for (const line of response.headers.getSetCookie()) cookies.set(line.split("=")[0], line.split(";")[0]);
    const [page, location] = [await response.text(), response.headers.get("location")];
    if (!location) {
      const { scope } = await (await get(`${base}/api/v1/me`)).json();
      return { status: response.status, path: new URL(url).pathname, page, scope };
    }
    url = new URL(location, url).href;
  }
  throw new Error("the sign-in redirects in a loop");
}

const ada = { email: "ada@example.org", groups: [] };
const verifiedAda = { ...ada, email_verified: true };

test("the user info verifies the address in the ID token, as with Okta", async (t) => {
  const signIn = await start(t);
  assert.equal((await signIn(ada, verifiedAda)).scope, "admin");
  assert.equal((await signIn({ email: ada.email }, verifiedAda)).scope, "admin");
  assert.equal((await signIn(ada, { ...verifiedAda, email: "bob@example.org" })).scope, "search");
});

test("trust_email does not accept an address that the user info calls unverified", async (t) => {
  const signIn = await start(t, { settings: { AX_OIDC__TRUST_EMAIL: "true" } });
  assert.equal((await signIn(ada)).scope, "admin");
  assert.equal((await signIn(ada, { ...ada, email_verified: false })).scope, "search");
});

test("unavailable user info fails a sign-in only if the ID token is incomplete", async (t) => {
  const signIn = await start(t, { userInfoFails: true });
  assert.equal((await signIn({ ...ada, groups: ["sre"] })).scope, "operator");
  assert.equal((await signIn({ email: ada.email })).status, 502);
});

test("groups are read from signed user info", async (t) => {
  const signIn = await start(t, { client: { userinfo_signed_response_alg: "RS256" } });
  assert.equal((await signIn({}, { groups: ["sre"] })).scope, "operator");
});

test("an ID token signed with ES512 is rejected with the algorithm's name", async (t) => {
  const signIn = await start(t, { client: { id_token_signed_response_alg: "ES512" } });
  assert.match((await signIn(verifiedAda)).page, /AX-A019.*ES512.*not supported/);
});

test("a groups scope that the client lacks is dropped, as with Keycloak", async (t) => {
  const signIn = await start(t, { client: { scope: "openid email" } });
  const { scope, path } = await signIn(verifiedAda);
  assert.deepEqual([scope, path], ["admin", "/account"]);
});

for (const [name, options] of Object.entries({
  "another default scope": { client: { scope: "openid" } },
  "a configured scope": { client: { scope: "openid email" }, settings: { AX_OIDC__SCOPES: "email,groups" } },
})) {
  test(`the rejection of ${name} is reported`, async (t) => {
    const signIn = await start(t, options);
    assert.match((await signIn(verifiedAda)).page, /AX-A018.*invalid_scope/);
  });
}

test("a missing groups claim is logged, and an empty list is not", async (t) => {
  const signIn = await start(t);
  await signIn(verifiedAda);
  assert.equal((await signIn({ email: "bob@example.org", email_verified: true })).scope, "search");
  const warnings = () => serverLog().split("\n").filter((line) => line.includes(NO_GROUPS_WARNING));
  await eventually("the warning is logged", async () => warnings().some((line) => line.includes("bob@example.org")));
  assert.equal(warnings().length, 1);
});

test("only users with the required claim and email domain sign in, as with Google", async (t) => {
  const settings = { AX_OIDC__GROUPS_CLAIM: "", AX_OIDC__REQUIRED_CLAIMS: "hd=example.org", AX_OIDC__ALLOWED_EMAIL_DOMAINS: "example.org" };
  const signIn = await start(t, { settings });
  const personal = { email: ada.email, email_verified: true };
  const member = { ...personal, hd: "example.org" };
  assert.equal((await signIn(member)).scope, "admin");
  assert.equal((await signIn(personal, member)).scope, "admin");
  for (const [claims, reason] of [
    [personal, "`hd` claim is missing"],
    [{ ...member, hd: "example.com" }, "no accepted value"],
    [{ ...member, email_verified: false }, "no verified email address"],
    [{ ...member, email: "bob@example.com" }, "`example.com` is not allowed"],
  ]) {
    const { status, page, scope } = await signIn(claims);
    assert.deepEqual([status, scope], [403, undefined]);
    assert.ok(page.includes("AX-A018") && page.includes(reason), page);
  }
  await eventually("the refusal is logged", async () => /was refused.*bob@example.com|bob@example.com.*was refused/.test(serverLog()));
  assert.ok(!serverLog().includes(NO_GROUPS_WARNING));
});
