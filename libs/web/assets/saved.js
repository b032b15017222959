// The searches that are stored in the browser: recent ones, and saved ones that the server cannot store.
import { box, form, kept, main, onClick, onContent, one } from "./dom.js";

/** Maximum number of recent searches. */
const MOST = 8;

/** Search URLs, newest first. */
const recent = kept("recent", /** @type {string[]} */ ([]));
const saved = kept("saved", /** @type {string[]} */ ([]));

/** @type {(address: string) => string} */
const queryOf = (address) => new URL(address, location.href).searchParams.get("q") ?? "";
/** @type {(query: string) => string} */
const addressOf = (query) => `${form.getAttribute("action")}?${new URLSearchParams({ q: query.trim() })}`;
/** @type {() => string} */
const here = () => addressOf(queryOf(location.href));

/** @returns {void} */
export function startSaved() {
  // A query that was typed but not submitted is recorded only if the user opens a result.
  form.addEventListener("submit", () => note(addressOf(box.value)));
  main.addEventListener("click", () => one("#save") && note(here()));
  onClick("#save", () => {
    const monitors = one("#monitors")?.getAttribute("href");
    if (monitors && form.getAttribute("action")?.endsWith("/") && !saved.get().includes(here())) {
      const query = new URLSearchParams({ name: queryOf(location.href) });
      return location.assign(monitors.replace(/monitors$/, `saved/add?${query}`));
    }
    saved.set(saved.get().includes(here()) ? saved.get().filter((it) => it !== here()) : [here(), ...saved.get()]);
    show();
  });
  onClick("#searches button", () => {
    recent.set([]);
    show();
    box.focus();
  });
  onContent(show);
  addEventListener("pageshow", (event) => event.persisted && show());
}

/** @param {string} address */
function note(address) {
  if (queryOf(address)) recent.set([...new Set([address, ...recent.get()])].slice(0, MOST));
}

/** @returns {void} */
function show() {
  one("#save")?.setAttribute("aria-pressed", String(saved.get().includes(here())));
  const forget = Object.assign(document.createElement("button"), { className: "quiet", textContent: "Clear recent" });
  one("#searches")?.replaceChildren(line("Saved in this browser", saved.get()), line("Recent", recent.get(), forget));
}

/** @type {(title: string, addresses: string[], end?: Node) => Node | string} */
const line = (title, addresses, end) => {
  const links = addresses.map((href) => Object.assign(document.createElement("a"), { href, textContent: queryOf(href) }));
  const line = Object.assign(document.createElement("p"), { className: "chips" });
  line.append(title, ...links, end ?? "");
  return links.length > 0 ? line : "";
};
