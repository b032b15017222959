// The only script of the manual. It scrolls the table of contents to the current page.
const contents = document.querySelector("#_contents");
const current = contents?.querySelector("[aria-current]");
if (contents && current instanceof HTMLElement) contents.scrollTop = current.offsetTop - contents.clientHeight / 2;
document.documentElement.dataset.ready = "";
