//! The results of `select:` queries: repositories, languages or labels that link to their files.

use crate::{
    facets,
    html::{Name, address, quantity},
};
use ax_proto::search::Group;
use ax_query::{Query, Select};
use maud::{Markup, html};

/// Renders the groups, which are sorted by descending number of files.
pub(super) fn list(query: &Query, groups: &[Group]) -> Markup {
    html! {
        ul class="groups" {
            @for (place, group) in groups.iter().enumerate() {
                li id={ "r" (place) } {
                    @if let Some(files) = group_files_query(query, &group.name) {
                        a data-result href=(address("/", &[("q", &files)])) { (Name(&group.name)) }
                    } @else {
                        "Unknown language"
                    }
                    span { (quantity(group.num_files, "file", "files")) }
                }
            }
        }
    }
}

/// Returns the query for the files in one group, or `None` if no filter can select them.
fn group_files_query(query: &Query, name: &str) -> Option<String> {
    let filter = facets::facet_filter(query.shape.select, name)?;
    let mut files = query.clone();
    files.shape.select = Select::default();
    files.shape.count = None; // the limit applied to groups, not files
    Some(facets::narrowed(&files.to_string(), &files, &filter))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(query: &str) -> Query {
        ax_query::parse(query, &ax_query::Limits::default()).unwrap()
    }

    #[test]
    fn group_links_to_its_files() {
        let link = |query, name| group_files_query(&parse(query), name).unwrap();
        assert_eq!(link("select:repo a or b count:3", "r.x"), r"(a or b) repo:^r\.x$");
        assert_eq!(link("a select:lang sort:path", "C++"), "a sort:path lang:\"C++\"");
        assert_eq!(group_files_query(&parse("a select:lang"), ""), None);
    }
}
