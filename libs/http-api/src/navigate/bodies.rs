//! Converts navigation results to JSON response bodies.

use ax_api::navigate::{
    Certainty, NamesBody, OccurrenceBody, PlaceBody, ReferenceFileBody, SymbolBody,
};
use ax_engine::{NameAtPosition, Origin, Symbol};
use ax_navigation::{Cursor, Definition, ReferenceFile};
use ax_search::lookups::NavigateAnswer;

pub(super) fn parts(found: NavigateAnswer<Symbol>) -> (Vec<SymbolBody>, NamesBody) {
    (found.found.into_iter().map(symbol_body).collect(), found.summary.into())
}

pub(super) fn place_body(cursor: &Cursor) -> PlaceBody {
    let NameAtPosition { column, end_column, blob, origin, .. } = cursor.place.clone();
    let Origin { repo, path, language, .. } = origin;
    PlaceBody { repo, path, blob, language, line: cursor.line, col: column, end_col: end_column }
}

pub(super) fn definition_body(definition: Definition) -> SymbolBody {
    SymbolBody { certainty: definition.certainty, ..symbol_body(definition.symbol) }
}

fn symbol_body(symbol: Symbol) -> SymbolBody {
    SymbolBody {
        repo: symbol.repo,
        branch: symbol.branches.first().cloned().unwrap_or_default(),
        branches: symbol.branches,
        path: symbol.path,
        language: symbol.language,
        blob: symbol.blob,
        name: symbol.name,
        kind: symbol.kind,
        container: symbol.container,
        line: symbol.line,
        col: symbol.column,
        end_line: symbol.end_line,
        signature: symbol.signature,
        r#match: symbol.class.as_str().to_owned(),
        certainty: Certainty::Name,
    }
}

pub(super) fn reference_file_body(found: ReferenceFile) -> ReferenceFileBody {
    let ReferenceFile { file, certainties } = found;
    let occurrence = |(one, certainty): (ax_engine::Occurrence, Certainty)| OccurrenceBody {
        line: one.line,
        col: one.column,
        end_col: one.end_column,
        text: one.text,
        definition: one.is_definition,
        certainty,
    };
    ReferenceFileBody {
        repo: file.repo,
        branch: file.branches.first().cloned().unwrap_or_default(),
        branches: file.branches,
        path: file.path,
        language: file.language,
        blob: file.blob,
        precision: if file.by_syntax { "syntax" } else { "text" }.to_owned(),
        num_occurrences: file.num_occurrences,
        occurrences: file.occurrences.into_iter().zip(certainties).map(occurrence).collect(),
    }
}
