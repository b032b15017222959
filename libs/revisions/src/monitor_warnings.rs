//! Warns about a monitor that probably cannot fire. It is saved anyway, because its repository or
//! branch may be created later.

use crate::MonitorQueries;
use ax_model::CodedError;
use ax_search::{
    branch_filters::branch_filters,
    query_parsing,
    revision::{RevisionSearch, has_matching_branch},
    root::{has_commits, index_state::IndexState},
};

impl MonitorQueries<'_> {
    /// Returns the reasons why a monitor's query is unlikely to match any push.
    pub async fn monitor_warnings(&self, typed: &str) -> Vec<String> {
        let found = Box::pin(MonitorQueries::new(&self.root.detached()).check_monitor(typed)).await;
        found.unwrap_or_else(|fault| {
            vec![format!("The query could not be checked: {}.", fault.message)]
        })
    }

    async fn check_monitor(&self, typed: &str) -> Result<Vec<String>, CodedError> {
        let (text, query) = self.monitor_query(typed).await?;
        let parsed = query_parsing::interpret(&text, self.root.deadline()).await?;
        let others = parsed
            .others
            .iter()
            .filter(|other| !other.is_part && ax_query::mentions_history(&other.query));
        let mut warnings: Vec<_> = others
            .take(1)
            .map(|other| {
                format!("The query may not mean what you intend. {}: {}", other.why, other.query)
            })
            .collect();
        let repos = RevisionSearch::new(self.root).searched_repositories(&query).await?;
        IndexState::new(self.root)
            .record_imports(|name| query.expr.may_match_repository(name))
            .await;
        if !repos.iter().any(has_commits) {
            let unless = if self.root.gaps().is_empty() { "" } else { " that can be searched now" };
            warnings.push(format!(
                "The query selects no git repository{unless}. Check its repo: and set: filters."
            ));
            return Ok(warnings);
        }
        for filter in branch_filters(&query) {
            if !repos.iter().any(|repo| has_matching_branch(repo, filter)) {
                warnings.push(format!(
                    "No selected repository has an indexed branch that matches branch:{}.",
                    filter.source()
                ));
            }
        }
        Ok(warnings)
    }
}
