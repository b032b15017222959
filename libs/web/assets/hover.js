// The hover on a file page, which shows a symbol's signature and doc comment.
import { BASE, Latest, main } from "./dom.js";

/** Time in milliseconds that the pointer or the selection must rest on a symbol. */
const PAUSE = 350;
/** Minimum distance in pixels from the edge of the window. */
const MARGIN = 8;

const requests = new Latest();
const hover = Object.assign(document.createElement("div"), { id: "hover", role: "tooltip", tabIndex: 0 });
/** The URL for the symbol that is shown or being loaded, or an empty string. */
let shown = "";

/**
 * @param {string} address The URL of the page about the symbol.
 * @param {Range} range The symbol's text.
 */
export async function showHover(address, range) {
  if (address === shown) return;
  hideHover();
  shown = address;
  const answer = await requests.load(`${BASE}/part/hover${new URL(address, location.href).search}`, PAUSE);
  if (!(answer instanceof Document) || !answer.body.children.length) return;
  hover.replaceChildren(...answer.body.children);
  hover.style.left = "0"; // so that the previous position does not limit the width
  main.append(hover);
  const [name, { clientWidth, clientHeight }] = [range.getBoundingClientRect(), document.documentElement];
  // The hover touches the name, so that the pointer can move onto it.
  const top = name.bottom + hover.offsetHeight < clientHeight ? name.bottom : name.top - hover.offsetHeight;
  hover.style.top = `${top + scrollY}px`;
  hover.style.left = `${Math.max(MARGIN, Math.min(name.left, clientWidth - hover.offsetWidth - MARGIN)) + scrollX}px`;
}

/** @returns {void} */
export function hideHover() {
  if (!shown) return;
  shown = "";
  requests.cancel();
  hover.remove();
}
