// What all modules need: elements, clicks, requests, storage, and a line for messages.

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
 * Calls `start` now, and whenever other results have come.
 * @param {() => void} start
 */
export function onContent(start) {
  main.addEventListener("replaced", start);
  start();
}

/**
 * Handles clicks instead of the browser, but for those that open a new tab. If the handler of a link fails, the link is
 * followed, so that the server's page says what is wrong.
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
 * Fetches HTML. Fails with what the page of an error says.
 * @param {URL | string} url
 * @param {AbortSignal} [signal]
 * @returns {Promise<Document>}
 */
export async function load(url, signal) {
  const answer = await fetch(url, { signal }).catch(() => Promise.reject(new Error("The server does not answer.")));
  const page = new DOMParser().parseFromString(await answer.text(), "text/html");
  if (answer.ok) return page;
  throw new Error(one("[role=alert] p", page)?.textContent ?? `The server answers ${answer.status}.`);
}

/** Requests of which only the last counts: each has a number, and the answer to an earlier one is dropped. */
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
   * @param {number} [pause] Milliseconds in which a later request spares the server this one.
   * @returns {Promise<Document | Error | null>} Null if it is late.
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
 * Says something for a few seconds.
 * @param {unknown} what
 * @param {boolean} [isSeen] Else only screen readers say it.
 */
export function say(what, isSeen = true) {
  const status = /** @type {HTMLElement} */ (one("#status"));
  status.textContent = what instanceof Error ? what.message : String(what);
  status.className = isSeen ? "" : "unseen";
  clearTimeout(silence);
  silence = setTimeout(() => status.replaceChildren(), 6000);
}

/**
 * Gives the focus to an element, and brings it into view.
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
 * A value that the browser keeps. Where it refuses to, the value lasts as long as the page.
 * @template T
 * @param {string} name
 * @param {T} value At first.
 * @param {"localStorage" | "sessionStorage"} [storage]
 * @returns {{get: () => T, set: (value: T) => void}}
 */
export function kept(name, value, storage = "localStorage") {
  /** @type {(use: () => void) => T} */
  const attempt = (use) => {
    try {
      use();
    } catch {
      // switched off, or full
    }
    return value;
  };
  return {
    get: () => attempt(() => (value = JSON.parse(window[storage].getItem(`ax.${name}`) ?? "null") ?? value)),
    set(next) {
      value = next;
      attempt(() => window[storage].setItem(`ax.${name}`, JSON.stringify(next)));
    },
  };
}
