// Search as you type. Everything typed before Enter shares one browser history entry.
import { BASE, Latest, box, form, main, one, say } from "./dom.js";

/** Debounce delay between keystrokes, in milliseconds. */
const PAUSE = 90;
/** A question can cost a request to the embeddings endpoint, so it waits for a longer pause. */
const QUESTION_PAUSE = 600;

const requests = new Latest();
let hasEntry = false;
let shown = page();

/** @returns {void} */
export function startLive() {
  box.addEventListener("input", (event) => (event instanceof InputEvent && event.isComposing) || update(typingPause()));
  box.addEventListener("compositionend", () => update(typingPause()));
  form.addEventListener("submit", submit);
  addEventListener("popstate", () => page() === shown || location.reload());
  addEventListener("pagehide", () => {
    hasEntry = false;
    requests.cancel();
  });
}

/** @returns {string} A key that identifies the page, ignoring the selected line and the result limit. */
function page() {
  const params = new URLSearchParams(location.search);
  return [location.pathname, params.get("q")].join();
}

/** @returns {number} */
function typingPause() {
  return /\btype:question\b/i.test(box.value) ? QUESTION_PAUSE : PAUSE;
}

/** @returns {URL} */
function asked() {
  const url = new URL(form.action);
  new FormData(form).forEach((value, name) => url.searchParams.set(name, String(value)));
  return url;
}

/**
 * @param {number} pause
 * @returns {Promise<boolean>} Whether the results now match the text in the search box.
 */
async function update(pause) {
  const url = asked();
  main.ariaBusy = "true";
  const answer = await requests.load(`${url}&typing=1`, pause);
  if (!answer) return false;
  main.ariaBusy = null;
  // A partly typed query is often invalid. Keep the previous results, but mark them as stale.
  main.classList.toggle("stale", answer instanceof Error);
  if (answer instanceof Error) {
    say(answer);
    return false;
  }
  history[hasEntry ? "replaceState" : "pushState"](null, "", url);
  [hasEntry, shown, document.title] = [true, page(), answer.title];
  main.replaceChildren(...(one("main", answer)?.childNodes ?? []));
  scrollTo(0, 0);
  say(one("#summary")?.textContent ?? "", false);
  main.dispatchEvent(new Event("replaced"));
  return true;
}

/** @param {SubmitEvent} event */
async function submit(event) {
  event.preventDefault();
  requests.cancel();
  const url = asked();
  if (url.pathname !== `${BASE}/files`) location[hasEntry ? "replace" : "assign"](url);
  else if (await update(0)) one("[data-result]")?.click();
}
