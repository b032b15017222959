// The tour on the start page. It is offered until the user dismisses it, and again at `/#tour`.
import { all, box, kept, onClick, onContent, one } from "./dom.js";

const isDismissed = kept("tour-dismissed", false);

/** The index of the visible step. Step 0 is the offer. */
let current = 0;

/** @returns {void} */
export function startTour() {
  onContent(() => {
    current = 0;
    one("#tour")?.toggleAttribute("hidden", isDismissed.get() && location.hash !== "#tour");
  });
  onClick("#tour-next", () => show(current + 1));
  onClick("#tour-back", () => show(current - 1));
  onClick("#tour-close", () => {
    isDismissed.set(true);
    one("#tour")?.toggleAttribute("hidden", true);
    box.focus();
  });
}

/**
 * Shows a step and focuses it, so that a screen reader reads it.
 * @param {number} index
 */
function show(index) {
  const steps = all("#tour .step");
  const isLast = index === steps.length - 1;
  current = index;
  steps.forEach((step, at) => step.toggleAttribute("hidden", at !== index));
  one("#tour-back")?.toggleAttribute("hidden", index <= 1);
  one("#tour-next")?.toggleAttribute("hidden", isLast);
  one("#tour-next")?.replaceChildren("Next");
  one("#tour-close")?.replaceChildren(isLast ? "Finish" : "Dismiss");
  steps[index].focus();
}
