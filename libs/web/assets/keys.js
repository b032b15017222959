// Single-key shortcuts. They are ignored in input fields and can be disabled (WCAG 2.1.4).
import { BASE, all, box, goTo, kept, onClick, onContent, one } from "./dom.js";
import { closePanel, copyLink, openName, stepLine, stepMatch, stepName } from "./file.js";
import { stepReference } from "./panel.js";

const areOn = kept("keys", true);
const dialog = /** @type {HTMLDialogElement} */ (one("#keys"));
/** Each of these lists is a single tab stop. The arrow keys move between its links. */
const LISTS = "#outline, #tree, #folder, #source";

/** @type {Record<string, () => unknown>} */
const KEYS = {
  "/": focusBox,
  "?": () => dialog.showModal(),
  j: () => step(1),
  k: () => step(-1),
  J: () => stepLine(1, true),
  K: () => stepLine(-1, true),
  o: () => (one(".row:focus") ? openName(true) : one("main a:focus")?.click()),
  n: () => stepMatch(1),
  p: () => stepMatch(-1),
  "]": () => stepReference(1),
  "[": () => stepReference(-1),
  t: () => location.assign(one("#finder")?.getAttribute("href") ?? `${BASE}/files`),
  y: copyLink,
};

/** @type {Record<string, () => unknown>} Shortcuts for a focused line. */
const IN_LINE = {
  Enter: () => openName(true),
  ArrowRight: () => stepName(1),
  ArrowLeft: () => stepName(-1),
  ArrowDown: () => step(1),
  ArrowUp: () => step(-1),
};

/** @type {Record<string, () => unknown>} Shortcuts for a focused link in a list. */
const IN_LIST = { ArrowDown: () => step(1), ArrowUp: () => step(-1) };

/** @returns {void} */
export function startKeys() {
  const choice = /** @type {HTMLInputElement} */ (one("#use-keys"));
  choice.checked = areOn.get();
  choice.addEventListener("change", () => areOn.set(choice.checked));
  onClick("#help", KEYS["?"]);
  document.addEventListener("keydown", onKey);
  onContent(() => {
    for (const link of all(LISTS).flatMap((list) => linksOf(list).slice(1))) link.tabIndex = -1;
    one("#L1")?.setAttribute("tabindex", "0");
  });
}

/** @param {KeyboardEvent} event */
function onKey(event) {
  const isChord = (event.ctrlKey || event.metaKey || event.altKey) && !event.getModifierState("AltGraph");
  const isInField = event.target instanceof Element && event.target.matches("input, textarea, select");
  if (isChord || dialog.open || isInField) return;
  const here = one(".row:focus") ? IN_LINE : one(`[data-result]:focus, :is(${LISTS}) a:focus`) ? IN_LIST : {};
  const act = event.key === "Escape" ? escape : ((!event.shiftKey && here[event.key]) || (areOn.get() && KEYS[event.key]));
  if (!act) return;
  event.preventDefault();
  act();
}

/** @returns {void} Selects the query except for leading `repo:` filters, so that typing stays in the repository. */
function focusBox() {
  const [filters] = /^(?:repo:(?:\/(?:\\.|[^\\/])*\/|"[^"]*"|\S+)(?: +|$))*/.exec(box.value) ?? [""];
  const isUnspaced = filters !== "" && !filters.endsWith(" ");
  if (isUnspaced) box.value += " ";
  box.focus();
  box.setSelectionRange(filters.length + Number(isUnspaced), box.value.length);
}

/** @returns {void} */
function escape() {
  one(".branches")?.removeAttribute("open");
  closePanel();
}

/** @type {(list: Element) => HTMLElement[]} */
const linksOf = (list) => all(list.matches("#source, #panel, main") ? "[data-result]" : "a", list);

/**
 * Moves by one link in the focused list. Outside a list, moves by one line of the file or by one result.
 * @param {number} by
 */
function step(by) {
  const focused = one("main a:focus, #panel:focus-within");
  const list = focused?.closest(`${LISTS}, #panel`);
  if (!list && one("#source")) return stepLine(by, false);
  const links = all("#folder, main").slice(-1).flatMap((whole) => linksOf(list ?? whole));
  const at = links.findIndex((link) => (link.closest("article, .names li") ?? link).matches(":focus-within"));
  goTo(links[Math.min(links.length - 1, Math.max(0, at + by))]);
}
