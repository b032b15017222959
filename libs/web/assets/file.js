// The file page: line selection, match navigation, permanent links and the selection of symbols.
import { all, goTo, onClick, one, say, urlOf } from "./dom.js";
import { hideHover, showHover } from "./hover.js";
import { hidePanel, showPanel, startPanel } from "./panel.js";

/** @type {() => RegExp} Matches names by the rules of the file's language. */
const namePattern = () => new RegExp(one("#source")?.dataset.pattern ?? "[]", "gu");

/** The line where the selection started, and the line where it ends now. */
let [anchor, current] = [0, 0];
/** The UTF-16 offset of the selected symbol in the current line, or negative if there is none. */
let column = -1;

/** @type {(number: number) => HTMLElement | null} */
const row = (number) => document.getElementById(`L${number}`);
/** @type {(within: Element) => number} */
const numberOf = (within) => Number(within.closest(".row")?.id.slice(1));
/** @type {(line?: number) => RegExpExecArray[]} */
const names = (line = current) => [...(one(`#L${line} code`)?.textContent ?? "").matchAll(namePattern())];
/** @type {(line: number, name: RegExpExecArray) => string} Returns the URL of the page about a symbol. */
const addressOf = (line, name) => {
  const col = Array.from(name.input.slice(0, name.index + name[0].length)).length;
  return `${one("#source")?.dataset.name}&line=${line}&col=${col}&symbol=${encodeURIComponent(name[0])}`;
};

/** @returns {void} */
export function startFile() {
  if (!one(".viewer")) return;
  addEventListener("hashchange", followHash);
  onClick("#source .row > a", (link, { shiftKey }) => {
    select(shiftKey && anchor ? anchor : numberOf(link), numberOf(link));
    pin();
  });
  onClick("#source code", onCode);
  onClick("[data-step]", (button) => stepMatch(Number(button.dataset.step)));
  onClick("#permanent", copyLink);
  onClick("#close-panel", closePanel);
  document.addEventListener("mousemove", onPointer);
  startPanel();
  if (location.hash) followHash();
  else stepMatch(1);
  showInTree();
}

/** @returns {Promise<void>} Centres the open file in the tree, once the tree is rendered. */
async function showInTree() {
  const [tree, here] = [one("#tree"), one("#tree [aria-current]")];
  if (!tree || !here) return;
  await Promise.allSettled(tree.getAnimations({ subtree: true }).map((it) => it.finished));
  if (getComputedStyle(tree).position === "sticky") tree.scrollTop = here.offsetTop - tree.clientHeight / 2;
}

/** @returns {void} */
function followHash() {
  const [, from, to] = /^#L(\d+)(?:C\d+)?(?:-L?(\d+))?/.exec(location.hash) ?? [];
  if (from && !row(Number(from))) say(`Line ${from} is past the last line shown.`);
  else if (from) select(Math.min(Number(to ?? from), all("#source .row").length), Number(from), "center");
}

/**
 * @param {number} from
 * @param {number} to
 * @param {ScrollLogicalPosition} [block]
 */
function select(from, to, block) {
  if (!row(to)) return;
  [anchor, current, column] = [from, to, -1];
  const [first, last] = [Math.min(from, to), Math.max(from, to)];
  for (const old of all(".row.on")) old.classList.remove("on");
  for (let number = first; number <= last; number++) row(number)?.classList.add("on");
  for (const link of all("a[data-lines]")) {
    link.dataset.file ??= urlOf(link).href;
    link.setAttribute("href", link.dataset.file + link.dataset.lines?.replace("FROM", `${first}`).replace("TO", `${last}`));
  }
  CSS.highlights?.delete("name");
  hideHover();
  goTo(row(to), block);
  history.replaceState(null, "", first === last ? `#L${first}` : `#L${first}-L${last}`);
}

/** @returns {URL} The page URL, now pinned to this version because users copy it from the address bar. */
function pin() {
  const url = new URL(location.href);
  for (const name of ["commit", "blob"]) url.searchParams.delete(name);
  for (const link of all("#permanent")) urlOf(link).searchParams.forEach((value, name) => url.searchParams.set(name, value));
  url.search = url.search.replaceAll("%2F", "/");
  history.replaceState(null, "", url);
  return url;
}

/** @returns {Promise<void>} */
export async function copyLink() {
  if (!one("#permanent")) return;
  const url = pin();
  // The clipboard API is only available over HTTPS.
  const isCopied = await navigator.clipboard?.writeText(url.href).then(() => true, () => false);
  say(isCopied ? "Permanent link copied." : "The address bar now shows a permanent link.");
}

/**
 * @param {number} by
 * @param {boolean} isRange
 */
export function stepLine(by, isRange) {
  const top = Math.max(0, one(".bar")?.getBoundingClientRect().bottom ?? 0);
  /** @type {(part: Element | null) => boolean} */
  const isSeen = (part) => !!part && part.getBoundingClientRect().bottom > top && part.getBoundingClientRect().top < innerHeight;
  const first = !isSeen(row(current)) && all(".block").filter(isSeen).flatMap((block) => all(".row", block)).find(isSeen);
  if (first) select(numberOf(first), numberOf(first));
  else select(isRange && anchor ? anchor : current + by, current + by);
}

/** @param {number} by */
export function stepMatch(by) {
  const lines = [...new Set(all("#source mark").map(numberOf))];
  const next = by > 0 ? (lines.find((it) => it > current) ?? lines[0]) : (lines.findLast((it) => it < current) ?? lines.at(-1));
  if (!next) return;
  select(next, next, "center");
  say(`Match ${lines.indexOf(next) + 1} of ${lines.length}`, false);
}

/** @param {number} by */
export function stepName(by) {
  const next = by > 0 ? names().find((it) => it.index > column) : names().findLast((it) => column < 0 || it.index < column);
  if (!next) return;
  chooseName(next);
  showHover(addressOf(current, next), rangeOf(current, next));
}

/** @param {RegExpExecArray} name */
function chooseName(name) {
  column = name.index;
  CSS.highlights?.set("name", new Highlight(rangeOf(current, name)));
  say(name[0], false);
}

/** @type {(line: number, name: RegExpExecArray) => Range} */
function rangeOf(line, name) {
  const texts = document.createTreeWalker(one(`#L${line} code`) ?? document, NodeFilter.SHOW_TEXT);
  const [range, end] = [new Range(), name.index + name[0].length];
  for (let at = 0, text; at < end && (text = texts.nextNode()); at += text.textContent?.length ?? 0) {
    const length = text.textContent?.length ?? 0;
    if (at <= name.index) range.setStart(text, Math.min(name.index - at, length));
    range.setEnd(text, Math.min(end - at, length));
  }
  return range;
}

/** @param {MouseEvent} event Shows the hover for the symbol under the pointer, except in keywords, strings and comments. */
function onPointer({ target, buttons, clientX: x, clientY: y }) {
  if (!(target instanceof Element) || target.closest("#hover")) return;
  const caret = !buttons && target.closest("#source code") && !target.matches(".k, .s, .c") && document.caretPositionFromPoint?.(x, y);
  if (!caret) return hideHover();
  const line = numberOf(target);
  const name = nameAt(line, columnAt(caret.offsetNode, caret.offset, line));
  const range = name && rangeOf(line, name);
  // The caret is also next to a name when the pointer is beyond the end of the line.
  if (range && x <= range.getBoundingClientRect().right) showHover(addressOf(line, name), range);
  else hideHover();
}

/** @type {(line: number, at: number) => RegExpExecArray | undefined} */
const nameAt = (line, at) => names(line).find((it) => it.index <= at && at <= it.index + it[0].length);

/** @type {(node: Node, offset: number, line?: number) => number} Converts a DOM position to a column. */
const columnAt = (node, offset, line = current) => {
  const before = new Range();
  before.setStart(one(`#L${line} code`) ?? node, 0);
  before.setEnd(node, offset);
  return before.toString().length;
};

/** @param {HTMLElement} code */
async function onCode(code) {
  const { isCollapsed, anchorNode, anchorOffset } = /** @type {Selection} */ (getSelection());
  if (!isCollapsed || !anchorNode || !code.contains(anchorNode)) return;
  select(numberOf(code), numberOf(code));
  column = columnAt(anchorNode, anchorOffset);
  await openName(false);
}

/**
 * Shows the definitions and references of the selected symbol. If no symbol is selected, uses the
 * line's first match, or else its first function.
 * @param {boolean} takesFocus
 */
export async function openName(takesFocus) {
  const usual = one(`#L${current} mark`) ?? one(`#L${current} .f`);
  if (column < 0) column = usual ? columnAt(usual, 0) : (names()[0]?.index ?? -1);
  const name = nameAt(current, column);
  if (!name) return;
  chooseName(name);
  hideHover();
  const panel = await showPanel(addressOf(current, name));
  if (!panel) return;
  row(current)?.scrollIntoView({ block: "nearest" });
  if (takesFocus) goTo(one("[data-result]", panel) ?? panel);
}

/** @returns {void} */
export function closePanel() {
  hideHover();
  if (hidePanel()) goTo(row(current));
}
