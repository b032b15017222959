// Results while somebody types. All that is typed up to Enter is one entry of the browser's history.
import { Latest, box, form, main, one, say } from "./dom.js";

/** Milliseconds between two keys of one burst. */
const PAUSE = 90;

const requests = new Latest();
let hasEntry = false;
let shown = page();

/** @returns {void} */
export function startLive() {
  box.addEventListener("input", (event) => (event instanceof InputEvent && event.isComposing) || update(PAUSE));
  box.addEventListener("compositionend", () => update(PAUSE));
  form.addEventListener("submit", submit);
  addEventListener("popstate", () => page() === shown || location.reload());
  addEventListener("pagehide", () => {
    hasEntry = false;
    requests.cancel();
  });
}

/** @returns {string} What tells one page from another, whatever line or length it is at. */
function page() {
  const params = new URLSearchParams(location.search);
  return [location.pathname, params.get("q")].join();
}

/** @returns {URL} */
function asked() {
  const url = new URL(form.action);
  new FormData(form).forEach((value, name) => url.searchParams.set(name, String(value)));
  return url;
}

/**
 * @param {number} pause
 * @returns {Promise<boolean>} Whether the results are those of what is typed.
 */
async function update(pause) {
  const url = asked();
  main.ariaBusy = "true";
  const answer = await requests.load(`${url}&typing=1`, pause);
  if (!answer) return false;
  main.ariaBusy = null;
  // Half a query is often none. The last results stay, but do not pass for its.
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
  if (url.pathname !== "/files") location[hasEntry ? "replace" : "assign"](url);
  else if (await update(0)) one("[data-result]")?.click();
}
