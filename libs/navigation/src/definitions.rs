//! Finds and describes the definition of the identifier at a cursor.

use super::{
    Cursor, Definition, Definitions, Description, Hover, Navigator, PROSE, PreciseDefinitions,
    may_refer, passes_filter, qualifier,
    session::{Session, candidate},
};
use ax_api::navigate::Certainty;
use ax_engine::{Origin, Symbol};
use ax_model::CodedError;
use ax_proto::search::SymbolQuestion;
use ax_query::{Atom, Expr, Pattern, Query};
use ax_resolve::{Resolution, Target, rank_name_matches};
use ax_search::lookups::{Lookups, NavigateAnswer, NavigateOptions};

/// Number of name matches that are ranked again. It is fixed, so that pages continue each other.
const RERANKED: u32 = 50;

impl Navigator {
    /// Finds the definitions of the identifier at the cursor. If `language` is not empty, returns
    /// only definitions in that language, even if it is unrelated to the cursor's.
    pub async fn definitions(
        &self,
        cursor: &Cursor,
        language: &str,
    ) -> Result<Definitions, CodedError> {
        self.find_definitions(&Session::new(self, cursor)?, language).await
    }

    /// Finds every definition that has exactly this name, on any branch. If `path` is not empty,
    /// omits the languages that a file with this path cannot refer to.
    pub async fn definitions_by_name(
        &self,
        name: &str,
        path: &str,
        options: &NavigateOptions,
    ) -> Result<Definitions, CodedError> {
        let question = SymbolQuestion { name: name.to_owned(), ..Default::default() };
        let language = ax_syntax::detect(path, b"").map_or("", |language| language.name);
        let origin = Origin { path: path.into(), language: language.into(), ..Origin::default() };
        let mut answer = Lookups::new(&self.root).symbols(question, &origin, options).await?;
        let is_related = |symbol: &Symbol| may_refer(language, &symbol.language);
        answer.summary.more &= answer.found.last().is_some_and(is_related);
        answer.found.retain(is_related);
        Ok(answer.into())
    }

    /// Describes the identifier at the cursor.
    pub async fn hover(&self, cursor: &Cursor) -> Result<Hover, CodedError> {
        let session = Session::new(self, cursor)?;
        let Definitions { found, external, summary, .. } =
            self.find_definitions(&session, "").await?;
        let definition = found.into_iter().next();
        let precise = match &self.precise {
            Some(index) => index.hover(&self.root, cursor).await?,
            None => None,
        };
        let certainty = match (&precise, &definition, &external) {
            (Some(_), ..) => Certainty::Precise,
            (None, Some(definition), _) => definition.certainty,
            (None, None, Some(_)) => Certainty::Resolved,
            (None, None, None) => Certainty::Name,
        };
        let mut description = precise.unwrap_or_default();
        // Never complete a precise description from a namesake.
        if let Some(found) = definition.as_ref().filter(|found| found.certainty >= certainty) {
            let from_text = session.describe(&found.symbol).await?;
            if description.signature.is_empty() {
                description.signature = from_text.signature;
            }
            if description.documentation.is_empty() {
                description.documentation = from_text.documentation;
            }
        }
        let summary = session.finish(summary, false);
        Ok(Hover { definition, description, certainty, external, summary })
    }

    /// Determines the definitions that references and implementations must lead to.
    pub(super) async fn targets(&self, session: &Session<'_>) -> Result<Resolution, CodedError> {
        let (precise, resolution) =
            futures::try_join!(self.precise_definitions(session.cursor), session.resolution())?;
        let Some(PreciseDefinitions { symbols, external }) = precise else { return Ok(resolution) };
        let precise: Vec<Target> = symbols.iter().map(target).collect();
        let is_precise = |found: &Target| {
            precise
                .iter()
                .any(|target| target.file == found.file && target.position == found.position)
        };
        Ok(match resolution {
            // The resolver's targets also say whether they are local.
            Resolution::Resolved(found) if found.iter().any(is_precise) => {
                Resolution::Resolved(found)
            }
            _ if !precise.is_empty() => Resolution::Resolved(precise),
            Resolution::External(library) => Resolution::External(library),
            _ => external.map_or(Resolution::Unresolved, Resolution::External),
        })
    }

    async fn find_definitions(
        &self,
        session: &Session<'_>,
        language: &str,
    ) -> Result<Definitions, CodedError> {
        // The name matches are fetched in any case, and concurrently. They are the fallback, and
        // their summary has the version and the state of every shard.
        let (certain, by_name) =
            futures::try_join!(self.certain_definitions(session), session.name_matches(language))?;
        let (mut found, external) = certain;
        found.retain(|definition| passes_filter(&definition.symbol.language, language));
        let is_fallback = found.is_empty() && external.is_none();
        if is_fallback {
            found = with_certainty(by_name.found, Certainty::Name);
        }
        if is_fallback && found.is_empty() {
            // A symbol query records the unparsed files that have the name.
            let pattern = Pattern::text(&session.cursor.place.name);
            let query = Query::of(Expr::Atom(Atom::Sym { pattern, kinds: Vec::new() })).to_string();
            Lookups::new(&self.root)
                .symbols(
                    SymbolQuestion { query, ..Default::default() },
                    &Origin::default(),
                    &session.first(1),
                )
                .await
                .ok();
        }
        let (found, more) = session.options.page(found);
        let more = more || (is_fallback && by_name.summary.more && !found.is_empty());
        let summary = session.finish(by_name.summary, more);
        Ok(Definitions { found, external, limited: false, summary })
    }

    /// Returns the precise or resolved definitions, or the library that the name comes from.
    async fn certain_definitions(
        &self,
        session: &Session<'_>,
    ) -> Result<(Vec<Definition>, Option<String>), CodedError> {
        if let Some(found) = self.precise_definitions(session.cursor).await? {
            return Ok((with_certainty(found.symbols, Certainty::Precise), found.external));
        }
        Ok(match session.resolution().await? {
            Resolution::Resolved(targets) => (session.definitions(&targets).await, None),
            Resolution::External(library) => (Vec::new(), Some(library)),
            Resolution::Unresolved => (Vec::new(), None),
        })
    }

    async fn precise_definitions(
        &self,
        cursor: &Cursor,
    ) -> Result<Option<PreciseDefinitions>, CodedError> {
        let Some(index) = &self.precise else { return Ok(None) };
        let found = index.definitions(&self.root, cursor).await?;
        Ok(found.filter(|found| !found.symbols.is_empty() || found.external.is_some()))
    }
}

impl Session<'_> {
    async fn resolution(&self) -> Result<Resolution, CodedError> {
        let (file, position) = (self.cursor.file_id(), self.cursor.position());
        Ok(match self.resolve(move |resolver, _| resolver.definitions(&file, position)).await? {
            // The library may be in the part of the index that could not be read.
            Resolution::External(_) if !self.is_complete() => Resolution::Unresolved,
            resolution => resolution,
        })
    }

    /// Finds the definitions with the cursor's name, up to the end of the requested page.
    async fn name_matches(&self, language: &str) -> Result<NavigateAnswer<Symbol>, CodedError> {
        let (name, origin) = (self.cursor.place.name.clone(), &self.cursor.place.origin);
        let question = SymbolQuestion { name, language: language.to_owned(), ..Default::default() };
        let options = self.first(self.options.shard_limit() + RERANKED);
        let mut answer = Lookups::new(self.root).symbols(question, origin, &options).await?;
        if !language.is_empty() || PROSE.contains(&origin.language.as_str()) {
            return Ok(answer);
        }
        let is_related = |symbol: &Symbol| may_refer(&origin.language, &symbol.language);
        // Shards list unrelated languages last, so no useful match follows such a definition.
        answer.summary.more &= answer.found.last().is_some_and(is_related);
        let rest = answer.found.split_off(answer.found.len().min(RERANKED as usize));
        rank_name_matches(&self.cursor.file_id(), &origin.language, &mut answer.found, candidate);
        qualifier::members_first(self.cursor, &mut answer.found);
        answer.found.extend(rest.into_iter().filter(is_related));
        Ok(answer)
    }

    /// Reads the signature and the doc comment of a definition.
    async fn describe(&self, symbol: &Symbol) -> Result<Description, CodedError> {
        let at = candidate(symbol);
        let hover = self.resolve(move |resolver, _| resolver.hover(&at.file, at.position)).await?;
        let ax_resolve::Hover { mut signature, documentation } = hover.unwrap_or_default();
        if signature.is_empty() {
            signature.clone_from(&symbol.signature);
        }
        Ok(Description { signature, documentation })
    }
}

impl From<NavigateAnswer<Symbol>> for Definitions {
    /// Marks the results of a symbol search as name matches.
    fn from(answer: NavigateAnswer<Symbol>) -> Self {
        let found = with_certainty(answer.found, Certainty::Name);
        Self { found, summary: answer.summary, ..Self::default() }
    }
}

pub(super) fn with_certainty(symbols: Vec<Symbol>, certainty: Certainty) -> Vec<Definition> {
    symbols.into_iter().map(|symbol| Definition { symbol, certainty }).collect()
}

fn target(symbol: &Symbol) -> Target {
    let ax_resolve::Candidate { file, language, kind, container, position } = candidate(symbol);
    let (name, signature) = (symbol.name.clone(), symbol.signature.clone());
    let end_line = symbol.end_line;
    Target { file, language, name, kind, container, position, end_line, signature, is_local: false }
}
