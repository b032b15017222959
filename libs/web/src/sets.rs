//! The start page's list of repository sets. `admin/sets.rs` has the forms that change them.

use crate::html::{Name, address};
use ax_search::root::{Root, sets::Sets};
use maud::{Markup, html};

/// Maximum number of sets on the start page.
const SHOWN: usize = 20;

/// Renders the sets that the caller may use, or nothing if there are none.
pub(super) async fn sets_box(root: &Root) -> Markup {
    let sets = Sets::new(root).sets().await.unwrap_or_default();
    html! {
        @if !sets.is_empty() {
            section class="box" id="sets" {
                h2 { "Repository sets" }
                table class="list" {
                    @for set in sets.iter().take(SHOWN) {
                        tr { td { (link(&set.name)) } td { (Name(&set.description)) } }
                    }
                }
                @if sets.len() > SHOWN {
                    p class="note" { "Run " code { "ax sets" } " to list all sets." }
                }
            }
        }
    }
}

/// Renders a set's filter as a link to the list of its repositories.
pub(super) fn link(name: &str) -> Markup {
    let query = format!("set:{name} select:repo");
    let url = address("/", &[("q", query.as_str())]);
    html! { a href=(url) { code { "set:" (Name(name)) } } }
}
