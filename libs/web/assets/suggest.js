// The suggestion list under the search box, which completes the word before the caret.
import { BASE, Latest, all, box, goTo, onClick, one } from "./dom.js";

const list = /** @type {HTMLElement} */ (one("#suggestions"));
const requests = new Latest();
let chosen = -1;

/** @returns {void} */
export function startSuggestions() {
  box.role = "combobox";
  box.ariaAutoComplete = "list";
  box.setAttribute("aria-controls", list.id);
  show([]);
  box.addEventListener("input", update);
  box.addEventListener("keydown", onKey);
  box.addEventListener("blur", () => show([]));
  list.addEventListener("mousedown", (event) => event.preventDefault()); // keep the focus in the search box
  onClick("#suggestions li", take);
}

/** @type {() => string} */
const word = () => box.value.slice(0, box.selectionStart ?? 0).split(/[\s(]/).pop() ?? "";

/** @returns {Promise<void>} */
async function update() {
  choose(-1);
  if (!word() || location.pathname === `${BASE}/files`) return show([]);
  const answer = await requests.load(`${BASE}/part/suggestions?${new URLSearchParams({ q: word() })}`, 60);
  if (answer) show(answer instanceof Error ? [] : all("li", answer));
}

/** @param {HTMLElement[]} options */
function show(options) {
  requests.cancel();
  list.replaceChildren(...options);
  list.hidden = options.length === 0;
  box.ariaExpanded = String(!list.hidden);
  choose(-1);
}

/** @param {number} place */
function choose(place) {
  chosen = place;
  all("li", list).forEach((option, at) => Object.assign(option, { id: `option-${at}`, ariaSelected: String(at === place) }));
  box.setAttribute("aria-activedescendant", place < 0 ? "" : `option-${place}`);
}

/** @param {HTMLElement} option */
function take(option) {
  const [value, caret] = [option.dataset.value ?? "", box.selectionStart ?? 0];
  box.setRangeText(value.endsWith(":") ? value : `${value} `, caret - word().length, caret, "end");
  box.dispatchEvent(new Event("input"));
}

/** @param {KeyboardEvent} event */
function onKey(event) {
  const [options, key] = [all("li", list), event.isComposing ? "" : event.key];
  if (key === "ArrowDown" && list.hidden) goTo(one("[data-result]"));
  else if (key === "ArrowDown") choose((chosen + 1) % options.length);
  else if (key === "ArrowUp" && chosen >= 0) choose(chosen - 1);
  else if ((key === "Enter" || key === "Tab") && chosen >= 0) take(options[chosen]);
  else if (key === "Escape" && !list.hidden) show([]);
  else if (key === "Escape") box.blur();
  else return;
  event.preventDefault();
}
