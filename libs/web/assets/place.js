// Restores a list after Back: the expanded results, the focused link and its scroll position.
import { all, kept, one } from "./dom.js";
import { expand } from "./results.js";

/** @typedef {{address: string, expanded: string[], link: string, top: number}} Place */

/** Maximum number of pages to remember. */
const MOST = 30;

/** Number of frames during which the scroll position is corrected. */
const FRAMES = 5;

const places = kept("places", /** @type {Place[]} */ ([]), "sessionStorage");

/** @returns {Promise<void>} */
export async function keepPlace() {
  document.addEventListener("click", remember, { capture: true });
  addEventListener("pagehide", remember);
  addEventListener("pageshow", (event) => event.persisted && restore());
  const [visit] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType("navigation"));
  if (visit?.type !== "navigate") await restore();
}

/** @param {Event} event */
function remember(event) {
  const used = event.target instanceof Element ? event.target : one("main a:focus");
  const link = used?.closest("article")?.querySelector("[data-result]") ?? used?.closest("main a");
  if (!link || one("#source")) return; // the URL of a file page already records the line
  const expanded = all("article.expanded").map((it) => it.id);
  const place = { address: location.href, expanded, link: link.getAttribute("href") ?? "", top: link.getBoundingClientRect().top };
  history.scrollRestoration = "manual"; // the browser's offset from the top relies on estimated heights
  places.set([place, ...places.get().filter((it) => it.address !== place.address)].slice(0, MOST));
}

/** @returns {Promise<void>} */
async function restore() {
  const place = places.get().find((it) => it.address === location.href);
  if (!place) return;
  await Promise.allSettled(all("article:not(.expanded)").filter((it) => place.expanded.includes(it.id)).map(expand));
  const link = all("main a").find((it) => it.getAttribute("href") === place.link);
  if (!link) return;
  link.focus({ preventScroll: true });
  // Results have estimated heights until they are near the viewport.
  for (let frame = 0; frame < FRAMES; frame++) {
    scrollBy(0, link.getBoundingClientRect().top - place.top);
    await new Promise(requestAnimationFrame);
  }
}
