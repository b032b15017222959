//! Autocompletion for the search box: filters, their values, repositories, sets, languages and
//! symbols.

use crate::{
    Visit,
    facets::{lang_filter, repo_filter},
    html::Name,
    layout,
};
use ax_engine::Origin;
use ax_model::CodedError;
use ax_proto::search::SymbolQuestion;
use ax_search::{
    lookups::{Lookups, NavigateOptions},
    root::{Root, sets::Sets},
};
use axum::response::Response;
use maud::html;
use std::time::Duration;

/// Maximum number of suggestions shown.
const SHOWN: usize = 6;

/// The name and description of each filter, and its values if it has only a few.
const FILTERS: &[(&str, &str, &str)] = &[
    ("repo", "filter by repository", ""),
    ("file", "filter by file path", ""),
    ("lang", "filter by language", ""),
    ("branch", "filter by branch", "HEAD"),
    ("sym", "symbol definitions", ""),
    ("symkind", "symbol kind", "function method class struct enum trait interface constant type"),
    ("content", "match contents, not paths", ""),
    ("case", "case sensitivity", "yes no"),
    ("sort", "sort order", "recency path size"),
    ("select", "result type", "repo file lang"),
    ("size", "file size", ">100k <10k"),
    ("archived", "archived repositories", "no only"),
    ("fork", "forks", "no only"),
    ("set", "named set of repositories", ""),
    ("owner", "owner in CODEOWNERS", "*"),
];

/// The replacement text, its label and its description.
type Suggestion = (String, String, String);

/// Renders the suggestions for the word `q`.
pub(super) async fn show(visit: Visit) -> Result<Response, CodedError> {
    let (root, word) = (&visit.state.root, visit.query().to_lowercase());
    let (minus, word) = word.split_at(usize::from(word.starts_with('-')));
    let found = match word.split_once(':') {
        Some(("repo" | "r", part)) => repositories(root, part).await?,
        Some(("set", part)) => sets(root, part).await?,
        Some(("lang" | "language" | "l", part)) => languages(part),
        Some(("sym" | "symbol", part)) => names(root, "sym:", part).await,
        Some(_) => filters(word),
        None => [filters(word), names(root, "", word).await].concat(),
    };
    Ok(layout::part(html! {
        @for (value, shown, kind) in found.iter().filter(|it| it.0 != visit.query()).take(SHOWN) {
            li role="option" data-value={ (minus) (Name(value)) } {
                (Name(shown)) " " small { (Name(kind)) }
            }
        }
    }))
}

fn filters(word: &str) -> Vec<Suggestion> {
    let each = FILTERS.iter().flat_map(|(name, meaning, values)| {
        let values = if word.contains(':') { values } else { "" };
        values.split(' ').map(move |value| (format!("{name}:{value}"), meaning))
    });
    each.filter(|(text, _)| text.starts_with(word))
        .map(|(text, meaning)| (text.clone(), text, meaning.to_string()))
        .collect()
}

async fn repositories(root: &Root, part: &str) -> Result<Vec<Suggestion>, CodedError> {
    let best = root.best_repositories(part.trim_start_matches('^'), SHOWN as u32).await?;
    Ok(best.into_iter().map(|it| (repo_filter(&it.name), it.name, "repository".into())).collect())
}

async fn sets(root: &Root, part: &str) -> Result<Vec<Suggestion>, CodedError> {
    let matching = Sets::new(root).sets().await?.into_iter().filter(|set| set.name.contains(part));
    Ok(matching.map(|set| (format!("set:{}", set.name), set.name, set.description)).collect())
}

/// Suggests languages. Those with a grammar come first, because they are the most common.
fn languages(part: &str) -> Vec<Suggestion> {
    let named = ax_syntax::find_language(part);
    let all = ax_syntax::languages().iter();
    let mut all: Vec<_> =
        all.filter(|it| named == Some(it) || it.name.to_lowercase().starts_with(part)).collect();
    all.sort_by_key(|it| (!it.has_definitions(), named != Some(it)));
    all.iter().map(|it| (lang_filter(it.name), it.name.into(), "language".into())).collect()
}

async fn names(root: &Root, filter: &str, part: &str) -> Vec<Suggestion> {
    if part.len() < 2 || !part.chars().all(|c| c.is_alphanumeric() || c == '_') {
        return Vec::new();
    }
    let question = SymbolQuestion { query: format!("sym:^{part}"), ..Default::default() };
    let options =
        NavigateOptions { limit: 200, timeout: Duration::from_millis(500), ..Default::default() };
    let mut found = Lookups::new(root)
        .symbols(question, &Origin::default(), &options)
        .await
        .unwrap_or_default()
        .found;
    found.dedup_by(|a, b| a.name == b.name);
    found
        .into_iter()
        .map(|it| (format!("{filter}{}", ax_query::Pattern::text(&it.name)), it.name, it.kind))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_suggested_value_is_valid() {
        for (name, _, values) in FILTERS {
            for value in values.split(' ').map(|it| if it.is_empty() { "c" } else { it }) {
                let query = ax_query::parse(&format!("sym:x {name}:{value}"), &Default::default());
                ax_engine::check_names(&query.unwrap()).unwrap();
            }
        }
    }
}
