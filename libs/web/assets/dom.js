// Shared helpers for elements, clicks, requests, storage and status messages.

/** The server's sub-path, such as `/code`, or an empty string. */
export const BASE = new URL("..", import.meta.url).pathname.slice(0, -1);

/** @type {(selector: string, within?: ParentNode) => HTMLElement | null} */
export const one = (selector, within = document) => within.querySelector(selector);

/** @type {(selector: string, within?: ParentNode) => HTMLElement[]} */
export const all = (selector, within = document) => /** @type {HTMLElement[]} */ ([...within.querySelectorAll(selector)]);

/** @type {(link: Element) => URL} */
export const urlOf = (link) => new URL(link.getAttribute("href") ?? "", location.href);

export const box = /** @type {HTMLInputElement} */ (one("#q"));
export const form = /** @type {HTMLFormElement} */ (box.form);
export const main = /** @type {HTMLElement} */ (one("main"));

/**
 * Calls `start` now, and again whenever new results replace the page content.
 * @param {() => void} start
 */
export function onContent(start) {
  main.addEventListener("replaced", start);
  start();
}

/**
 * Intercepts clicks, except those that open a new tab. If the handler for a link fails, the browser
 * follows the link, so that the user sees the server's error page.
 * @param {string} selector
 * @param {(target: HTMLElement, event: MouseEvent) => unknown} handle
 */
export function onClick(selector, handle) {
  document.addEventListener("click", async (event) => {
    const target = event.target instanceof Element && event.target.closest(selector);
    if (!(target instanceof HTMLElement) || (target.matches("a") && (event.ctrlKey || event.metaKey))) return;
    event.preventDefault();
    if (target.ariaBusy) return;
    target.ariaBusy = "true";
    try {
      await handle(target, event);
    } catch (error) {
      if (target.matches("a")) location.assign(urlOf(target));
      else say(error);
    }
    target.ariaBusy = null;
  });
}

/**
 * Fetches and parses HTML. If the response is an error page, throws its message.
 * @param {URL | string} url
 * @param {AbortSignal} [signal]
 * @returns {Promise<Document>}
 */
export async function load(url, signal) {
  const answer = await fetch(url, { signal }).catch(() => Promise.reject(new Error("Could not reach the server.")));
  const page = new DOMParser().parseFromString(await answer.text(), "text/html");
  if (answer.ok) return page;
  throw new Error(one("[role=alert] p", page)?.textContent ?? `The server returned HTTP ${answer.status}.`);
}

/** A series of requests in which each request cancels the previous one. Late responses are dropped. */
export class Latest {
  #number = 0;
  #abort = new AbortController();

  /** @returns {void} */
  cancel() {
    this.#number++;
    this.#abort.abort();
    this.#abort = new AbortController();
  }

  /**
   * @param {URL | string} url
   * @param {number} [pause] Debounce delay in milliseconds.
   * @returns {Promise<Document | Error | null>} Null if the request was cancelled or superseded.
   */
  async load(url, pause = 0) {
    this.cancel();
    const number = this.#number;
    const { signal } = this.#abort;
    await new Promise((done) => setTimeout(done, pause));
    const answer = await load(url, signal).catch((/** @type {Error} */ error) => error);
    return number === this.#number ? answer : null;
  }
}

let silence = 0;

/**
 * Shows a status message for a few seconds.
 * @param {unknown} what
 * @param {boolean} [isSeen] If false, the message is only for screen readers.
 */
export function say(what, isSeen = true) {
  const status = /** @type {HTMLElement} */ (one("#status"));
  status.textContent = what instanceof Error ? what.message : String(what);
  status.className = isSeen ? "" : "unseen";
  clearTimeout(silence);
  silence = setTimeout(() => status.replaceChildren(), 6000);
}

/**
 * Focuses an element and scrolls it into view.
 * @param {HTMLElement | null | undefined} element
 * @param {ScrollLogicalPosition} [block]
 */
export function goTo(element, block = "nearest") {
  if (!element) return;
  if (element.tabIndex < 0) element.tabIndex = -1;
  element.focus({ preventScroll: true });
  element.closest("article")?.scrollIntoView({ block: "nearest" });
  element.scrollIntoView({ block });
}

/**
 * A value in browser storage. If storage is unavailable, the value lasts until the page is unloaded.
 * @template T
 * @param {string} name
 * @param {T} value The initial value.
 * @param {"localStorage" | "sessionStorage"} [storage]
 * @returns {{get: () => T, set: (value: T) => void}}
 */
export function kept(name, value, storage = "localStorage") {
  /** @type {(use: () => void) => T} */
  const attempt = (use) => {
    try {
      use();
    } catch {
      // Storage is disabled or full.
    }
    return value;
  };
  return {
    get: () => attempt(() => (value = JSON.parse(window[storage].getItem(`ax${BASE}.${name}`) ?? "null") ?? value)),
    set(next) {
      value = next;
      attempt(() => window[storage].setItem(`ax${BASE}.${name}`, JSON.stringify(next)));
    },
  };
}
