// The panel with a symbol's definitions and references. It opens again on the page of a result that the user follows.
import { Latest, all, kept, onClick, one, say, urlOf } from "./dom.js";

const requests = new Latest();
const NOTHING = { address: "", link: "", top: 0 };
/** The URL of the panel's content, the result that the user followed, and the panel's scroll position. */
const followed = kept("panel", NOTHING, "sessionStorage");
/** The URL of the panel's content. */
let shown = "";

/** @type {() => HTMLElement[]} */
const references = () => all("#panel .row > a");

/** @returns {Promise<void>} */
export async function startPanel() {
  one("#panel")?.addEventListener("click", remember);
  onClick("#panel [data-reference]", (button) => stepReference(Number(button.dataset.reference)));
  onClick("#panel :is(.filters, .more) a", async (link) => {
    const filter = all("#panel .filters").findIndex((it) => it.contains(link));
    const panel = await showPanel(urlOf(link).href);
    if (panel) (one("[aria-current]", all(".filters", panel)[filter] ?? panel) ?? panel).focus({ preventScroll: true });
  });
  const { address, link, top } = followed.get();
  if (!link || new URL(link).search !== location.search) return;
  one("#panel")?.removeAttribute("hidden"); // before the content arrives, so that the code does not move
  const panel = await showPanel(address);
  if (!panel) return;
  panel.scrollTop = top;
  mark(link);
}

/**
 * @param {string} address
 * @returns {Promise<HTMLElement | null>} The panel, or null if the request failed or was superseded.
 */
export async function showPanel(address) {
  const [answer, panel] = [await requests.load(address), one("#panel")];
  if (answer instanceof Error) say(answer);
  if (answer instanceof Error && !panel?.children.length) hidePanel();
  if (!(answer instanceof Document) || !panel) return null;
  const tools = Object.assign(document.createElement("div"), { className: "tools" });
  const button = (/** @type {object} */ properties) => tools.appendChild(Object.assign(document.createElement("button"), { className: "quiet" }, properties));
  button({ textContent: "↑", ariaLabel: "Previous reference" }).dataset.reference = "-1";
  button({ textContent: "↓", ariaLabel: "Next reference" }).dataset.reference = "1";
  button({ textContent: "Close", id: "close-panel" });
  panel.replaceChildren(tools, ...all("main > *", answer));
  panel.hidden = false;
  panel.scrollTop = 0;
  shown = address;
  return panel;
}

/** @returns {boolean} Whether the panel was open. */
export function hidePanel() {
  requests.cancel();
  const panel = one("#panel:not([hidden])");
  if (!panel) return false;
  followed.set(NOTHING);
  panel.hidden = true;
  return true;
}

/** @param {number} by */
export function stepReference(by) {
  if (!one("#panel:not([hidden])")) return;
  const links = references();
  const at = links.findIndex((link) => link.ariaCurrent);
  const next = at < 0 ? links.at(by > 0 ? 0 : -1) : links[at + by];
  if (next) next.click();
  else say(by > 0 && one("#panel .more") ? "Select Next page for more references." : "No more references.");
}

/** @param {Event} event */
function remember({ target }) {
  const link = target instanceof Element && (target.closest(".row")?.querySelector("a") ?? target.closest("[data-result]"));
  if (!link) return;
  mark(urlOf(link).href);
  followed.set({ address: shown, link: urlOf(link).href, top: one("#panel")?.scrollTop ?? 0 });
}

/** @param {string} address Highlights the reference that has this URL. */
function mark(address) {
  for (const link of references()) link.ariaCurrent = urlOf(link).href === address ? "location" : null;
  one("#panel .row > [aria-current]")?.scrollIntoView({ block: "nearest" });
}
