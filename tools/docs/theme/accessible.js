// Adds the roles, labels and tab stops that mdBook's template lacks. Patching the page is less to maintain than a copy of the template.
document.querySelector("#mdbook-menu-bar").role = "banner";
document.querySelector("#mdbook-search-wrapper").role = "search";
Object.assign(document.querySelector("#mdbook-searchbar"), { ariaLabel: "Search the manual", placeholder: "Search the manual" });
document.querySelector("#mdbook-searchbar").setAttribute("aria-describedby", "mdbook-searchresults-header");

// mdBook toggles the sidebar with the label of a hidden checkbox, which a keyboard cannot reach.
const toggleLabel = document.querySelector("#mdbook-sidebar-toggle");
const toggleButton = Object.assign(document.createElement("button"), { className: "icon-button", ariaLabel: "Table of contents" });
const toggleCheckbox = toggleLabel.control;
const showExpanded = () => (toggleButton.ariaExpanded = String(toggleCheckbox.checked));
toggleButton.append(...toggleLabel.childNodes);
toggleButton.addEventListener("click", () => toggleLabel.click());
toggleCheckbox.addEventListener("change", showExpanded);
toggleLabel.before(toggleButton);
toggleLabel.style.display = "none";
showExpanded();

// Offer one light and one dark theme. The others have too little contrast.
for (const name of ["rust", "coal", "ayu"]) document.querySelector(`#mdbook-theme-${name}`).parentElement.remove();

// A region that can scroll needs a tab stop. Inside it, the arrow keys must scroll and not turn the page.
for (const region of document.querySelectorAll("pre > code, .table-wrapper")) {
  region.tabIndex = 0;
  region.addEventListener("keydown", (event) => event.key.startsWith("Arrow") && event.stopPropagation());
}
