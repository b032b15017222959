//! The repositories or languages that a query selects, each with a link to its files.

use crate::{
    facets,
    html::{Html, plural},
};
use ax_proto::search::Group;
use ax_query::{Query, Select};

/// The list, most files first.
pub(super) fn list(html: &mut Html, query: &Query, groups: &[Group]) {
    html.raw("<ul class=\"groups\">");
    for (place, group) in groups.iter().enumerate() {
        html.fill("<li id=\"r{}\">", &[&place]);
        match files_of(query, &group.name) {
            Some(link) => {
                html.raw("<a data-result href=\"").link("/", &[("q", &link)]).raw("\">");
                html.name(&group.name).raw("</a>");
            }
            None => {
                html.raw("no known language");
            }
        }
        html.raw("<span>").number(group.num_files);
        html.raw(plural(group.num_files, " file", " files")).raw("</span></li>");
    }
    html.raw("</ul>");
}

/// The query for the files of one repository or language; `None` if no filter can select them.
fn files_of(query: &Query, name: &str) -> Option<String> {
    let filter = facets::filter_of(query.shape.select, name)?;
    let mut files = query.clone();
    files.shape.select = Select::default();
    files.shape.count = None; // it counted names, not files
    Some(facets::narrowed(&files.to_string(), &files, &filter))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(query: &str) -> Query {
        ax_query::parse(query, &ax_query::Limits::default()).unwrap()
    }

    #[test]
    fn a_name_leads_to_its_files() {
        let link = |query, name| files_of(&parse(query), name).unwrap();
        assert_eq!(link("select:repo a or b count:3", "r.x"), r"(a or b) repo:^r\.x$");
        assert_eq!(link("a select:lang sort:path", "C++"), "a sort:path lang:\"C++\"");
        assert_eq!(files_of(&parse("a select:lang"), ""), None);
    }
}
