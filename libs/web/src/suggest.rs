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
use ax_query::{Completion, Filter, FilterRow};
use ax_search::{
    lookups::{Lookups, NavigateOptions},
    root::{Root, sets::Sets},
};
use axum::response::Response;
use maud::html;
use std::time::Duration;

/// Maximum number of suggestions shown.
const SHOWN: usize = 6;

/// The replacement text, its label and its description.
type Suggestion = (String, String, String);

/// Renders the suggestions for the word `q`.
pub(super) async fn show(visit: Visit) -> Result<Response, CodedError> {
    let (root, word) = (&visit.state.root, visit.query().to_lowercase());
    let (minus, word) = word.split_at(usize::from(word.starts_with('-')));
    let found = match word.split_once(':') {
        Some((name, part)) => match Filter::find(name).map(Filter::row) {
            Some(row) => match row.completion {
                Completion::Repositories => repositories(root, part).await?,
                Completion::Sets => sets(root, part).await?,
                Completion::Languages => languages(part),
                Completion::SymbolNames => names(root, "sym:", part).await,
                Completion::Values(values) => {
                    let values =
                        values.iter().filter(|value| value.to_lowercase().starts_with(part));
                    values.map(|value| described(format!("{name}:{value}"), row)).collect()
                }
            },
            None => Vec::new(),
        },
        None => [filters(word), names(root, "", word).await].concat(),
    };
    Ok(layout::part(html! {
        @for (value, shown, kind) in found.iter().filter(|(value, ..)| value != visit.query()).take(SHOWN) {
            li role="option" data-value={ (minus) (Name(value)) } {
                (Name(shown)) " " small { (Name(kind)) }
            }
        }
    }))
}

/// Suggests each filter by the first of its names that starts with `word`.
fn filters(word: &str) -> Vec<Suggestion> {
    let suggest = |row: &FilterRow| {
        let name =
            row.names.iter().find(|name| name.starts_with(word) && !name.ends_with(".NAME"))?;
        Some(described(format!("{name}:"), row))
    };
    Filter::ALL.iter().filter_map(|filter| suggest(filter.row())).collect()
}

fn described(text: String, row: &FilterRow) -> Suggestion {
    (text.clone(), text, row.help.to_owned())
}

async fn repositories(root: &Root, part: &str) -> Result<Vec<Suggestion>, CodedError> {
    let best = root.best_repositories(part.trim_start_matches('^'), SHOWN as u32).await?;
    Ok(best
        .into_iter()
        .map(|repo| (repo_filter(&repo.name), repo.name, "repository".into()))
        .collect())
}

async fn sets(root: &Root, part: &str) -> Result<Vec<Suggestion>, CodedError> {
    let matching = Sets::new(root).sets().await?.into_iter().filter(|set| set.name.contains(part));
    Ok(matching.map(|set| (format!("set:{}", set.name), set.name, set.description)).collect())
}

/// Suggests languages. Those with a grammar come first, because they are the most common.
fn languages(part: &str) -> Vec<Suggestion> {
    let named = ax_syntax::find_language(part);
    let all = ax_syntax::languages().iter();
    let mut all: Vec<_> = all
        .filter(|language| {
            named == Some(language) || language.name.to_lowercase().starts_with(part)
        })
        .collect();
    all.sort_by_key(|language| (!language.has_definitions(), named != Some(language)));
    all.iter()
        .map(|language| (lang_filter(language.name), language.name.into(), "language".into()))
        .collect()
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
        .map(|symbol| {
            (format!("{filter}{}", ax_query::Pattern::text(&symbol.name)), symbol.name, symbol.kind)
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filters_are_completed_by_name_or_alias() {
        for (word, expected) in [("rev", "rev:"), ("typ", "type:"), ("fil", "file:")] {
            assert_eq!(filters(word)[0].0, expected);
        }
        assert_eq!(filters("field"), []);
    }
}
