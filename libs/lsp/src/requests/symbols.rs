//! Finds symbols by name, for `workspace/symbol` and for identifiers that are not indexed yet.

use super::{Context, cursor::Cursor, locations::Hit};
use crate::protocol::types::{SymbolInformation, symbol_kind};
use ax_api::{endpoints::FIND_SYMBOLS, navigate::SymbolBody};
use ax_cli::checkout::Checkout;
use ax_client::ApiError;
use ax_model::Code;
use ax_query::{Atom, Matcher};

/// Maximum number of symbols from each search. Editors search on every key press, and the file of
/// each result must be downloaded.
const MAX_SYMBOLS: u32 = 30;
/// Longer queries are not names.
const MAX_QUERY_BYTES: usize = 500;

impl Context<'_> {
    /// Finds the symbols whose names contain a text.
    pub(super) async fn symbols(&self, query: &str) -> Result<Vec<SymbolInformation>, ApiError> {
        let query = query.trim();
        if query.is_empty() || query.len() > MAX_QUERY_BYTES || query.contains(char::is_control) {
            return Ok(Vec::new());
        }
        let quoted = format!("\"{}\" case:no", query.replace('\\', "\\\\").replace('"', "\\\""));
        let symbols = self.search(&quoted, "", self.session.args.include_checkout).await?;
        let located = self.locate(symbols.iter().map(Hit::definition).collect()).await;
        let results = located.into_iter().map(|(index, location)| {
            let SymbolBody { name, kind, repo, container, .. } = &symbols[index];
            let container = container.as_ref().map(|name| format!(" {name}")).unwrap_or_default();
            SymbolInformation {
                name: name.clone(),
                kind: symbol_kind(kind, self.session.has_all_kinds),
                location,
                container_name: format!("{repo}{container}"),
            }
        });
        Ok(results.collect())
    }

    /// Finds the definitions that have the cursor's name and language, first in the checkouts.
    pub(super) async fn namesakes(&self, cursor: &Cursor) -> Result<Vec<SymbolBody>, ApiError> {
        if cursor.language.is_empty() || cursor.name.len() > MAX_QUERY_BYTES {
            return Ok(Vec::new());
        }
        let exact = format!("/^{}$/ case:yes", cursor.name.replace('$', "\\$"));
        let mut symbols =
            unless_unknown_language(self.search(&exact, &cursor.language, true).await)?;
        // A new name is often a local variable, which has nothing to do with variables elsewhere.
        symbols.retain(|symbol| !matches!(symbol.kind.as_str(), "variable" | "field"));
        Ok(symbols)
    }

    /// Searches the default branches of all other repositories, and optionally first the checkouts.
    async fn search(
        &self,
        name: &str,
        language: &str,
        with_checkouts: bool,
    ) -> Result<Vec<SymbolBody>, ApiError> {
        let mut queries: Vec<String> = Vec::new();
        let mut elsewhere = format!("{name} branch:HEAD");
        for checkout in &self.checkouts {
            let Some((repo, branch)) = filters(checkout) else { continue };
            let inside = format!("{name} {repo} {branch}");
            if with_checkouts && !queries.contains(&inside) {
                queries.push(inside);
            }
            elsewhere.push_str(&format!(" -{repo}"));
        }
        queries.push(elsewhere);
        let mut symbols = Vec::new();
        for query in queries {
            let request = self.api.call(FIND_SYMBOLS, []).query("q", query).query("lang", language);
            let request = request.query("limit", MAX_SYMBOLS);
            let found = request.query("timeout", self.server_timeout_ms()).send().await?.body;
            self.warn_if_partial(&found.summary);
            symbols.extend(found.symbols);
        }
        Ok(symbols)
    }
}

/// Gives an empty result if the server rejects the editor's name for a language.
pub fn unless_unknown_language<T: Default>(result: Result<T, ApiError>) -> Result<T, ApiError> {
    match result {
        Err(error) if error.is(Code::QueryBadValue) => Ok(T::default()),
        result => result,
    }
}

/// Returns the filters that select the repository and the branch of a checkout.
fn filters(checkout: &Checkout) -> Option<(Atom, Atom)> {
    let branch =
        if checkout.branch.is_empty() { Matcher::head() } else { Matcher::whole(&checkout.branch) };
    Some((Atom::Repo(Matcher::whole(&checkout.repo)?), Atom::Branch(branch?)))
}
