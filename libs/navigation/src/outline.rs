//! Lists the definitions in a file.

use super::{Navigator, SourceFile};
use ax_api::navigate::{OutlineBody, OutlineSymbolBody};
use ax_model::{Code, CodedError};
use ax_proto::search::{Missing, PlaceQuestion};
use ax_search::lookups::{Lookups, NavigateOptions};
use ax_syntax::{Budget, OutlineRow, find_language, outline, outline_rows};
use std::time::Instant;

/// Maximum number of entries in an outline.
const MAX_SYMBOLS: usize = 10_000;

impl Navigator {
    /// Lists the definitions in the file that `version` selects, each followed by its members.
    pub async fn outline(
        &self,
        version: &PlaceQuestion,
        options: &NavigateOptions,
    ) -> Result<OutlineBody, CodedError> {
        let deadline = Lookups::new(&self.root).resolve_options(options)?.deadline;
        let file = self.read(version, options).await?;
        let permit = self.resolvers.admission.enter(deadline).await?;
        let mut budget = Budget::default();
        budget.timeout = budget.timeout.min(deadline.saturating_duration_since(Instant::now()));
        let parse = move || {
            let _permit = permit;
            outline_body(&file, &budget)
        };
        let body = ax_telemetry::blocking(parse).await?;
        let unparsed = body
            .unparsed
            .as_ref()
            .map(|why| (Code::NotParsed, format!("there is no outline, because {why}")));
        let cut = body.more.then(|| {
            (Code::LimitReached, format!("only the first {MAX_SYMBOLS} definitions are listed"))
        });
        self.root.record(unparsed.or(cut).map(|(code, reason)| Missing {
            path: body.path.clone(),
            ..self.root.gap(&body.repo, code, reason)
        }));
        Ok(OutlineBody { coverage: self.root.coverage(), ..body })
    }
}

fn outline_body(file: &SourceFile, budget: &Budget) -> OutlineBody {
    let parsed =
        find_language(&file.language).map(|language| outline(language, &file.text, budget));
    let (definitions, unparsed) = match parsed {
        Some(Ok(Some(found))) => (found.definitions, None),
        Some(Err(error)) => (Vec::new(), Some(error.to_string())),
        _ => (Vec::new(), Some("the file's language has no grammar".to_owned())),
    };
    let rows = outline_rows(&definitions);
    OutlineBody {
        repo: file.repo.clone(),
        path: file.path.clone(),
        blob: file.blob.clone(),
        language: file.language.clone(),
        symbols: rows.iter().take(MAX_SYMBOLS).map(|row| symbol_body(file, row)).collect(),
        more: rows.len() > MAX_SYMBOLS,
        unparsed,
        ..OutlineBody::default()
    }
}

fn symbol_body(file: &SourceFile, row: &OutlineRow<'_>) -> OutlineSymbolBody {
    let (line, col) = file.position(row.start);
    let last_byte = row.definition.map_or(0, |definition| definition.whole_end.saturating_sub(1));
    OutlineSymbolBody {
        name: row.name.to_owned(),
        kind: row.definition.map_or("container", |definition| definition.kind.as_str()).to_owned(),
        container: row.definition.and_then(|definition| definition.container.clone()),
        depth: row.depth as u32,
        line,
        col,
        end_line: file.position(last_byte).0.max(line),
        signature: row.definition.map(|_| file.shown_line(line).0).unwrap_or_default(),
    }
}
