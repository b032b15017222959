// Shows a model's answer while it arrives. The answer is untrusted, so it only ever becomes text nodes.
import { BASE, main, one } from "./dom.js";

/** @typedef {{type: string, text: string, link?: string, problem?: string, truncated?: boolean, num_tokens?: number}} AskEvent */

let running = new AbortController();

/** @type {(tag: string, properties: object) => HTMLElement} */
const element = (tag, properties) => Object.assign(document.createElement(tag), properties);

/** @type {(text: string, className?: string) => unknown} */
const report = (text, className = "note") => Object.assign(one("#outcome") ?? {}, { textContent: text, className });

/** @returns {void} */
export function startAsk() {
  const form = one("#ask");
  if (!(form instanceof HTMLFormElement)) return;
  main.addEventListener("replaced", () => running.abort());
  form.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" || event.shiftKey || event.isComposing) return;
    event.preventDefault();
    form.requestSubmit();
  });
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    running.abort();
    running = new AbortController();
    const { signal } = running;
    for (const id of ["#steps", "#answer"]) one(id)?.replaceChildren();
    report("Waiting for the model…");
    one("#answer")?.setAttribute("aria-busy", "true");
    await ask(form, signal).catch((error) => signal.aborted || report(`The answer failed: ${error.message}`, "box bad"));
    if (!signal.aborted) one("#answer")?.removeAttribute("aria-busy");
  });
}

/**
 * @param {HTMLFormElement} form
 * @param {AbortSignal} signal
 */
async function ask(form, signal) {
  const body = new URLSearchParams();
  new FormData(form).forEach((value, name) => body.set(name, String(value)));
  const response = await fetch(form.action, { method: "POST", body, signal, headers: { accept: "text/event-stream" } });
  if (!response.ok || !response.body) {
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    throw new Error(one("[role=alert] p", page)?.textContent ?? `the server returned HTTP ${response.status}; reload the page`);
  }
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const lines = (rest + part.value).split("\n");
    rest = lines.pop() ?? "";
    if (lines.some((line) => line.startsWith("data:") && show(JSON.parse(line.slice(5))))) return;
  }
  throw new Error("the connection was lost; try again");
}

/**
 * @param {AskEvent} event
 * @returns {boolean} Whether the answer is complete.
 */
function show({ type, text, link, problem, truncated, num_tokens }) {
  if (type === "error") throw new Error(text);
  if (type === "done") report(truncated ? "The token limit cut the answer short." : `Done, with ${num_tokens} tokens.`);
  else if (type === "step") one("#steps")?.append(element("li", { textContent: text }));
  // A new tab keeps the answer, which is not stored anywhere.
  else one("#answer")?.append(link ? element("a", { href: BASE + link, target: "_blank", textContent: text }) : text);
  if (problem) one("#answer")?.append(" ", element("span", { className: "tag name", textContent: problem }));
  return type === "done";
}
