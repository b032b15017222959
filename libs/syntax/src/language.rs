//! The `Language` type, the list of all languages, and lookup by name.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::LazyLock;
use std::time::Duration;

use linguist::definitions;

use crate::grammar::{self, Grammar};
use crate::identifiers::{IdentifierRules, PLAIN};
use crate::language_names::{MORE_NAMES, USUAL};
use crate::language_row::{Declarations, ModuleUnit, NameResolution, Scanner, Symbols};
use crate::language_table::TABLE;
use crate::{c_family, scanners};

/// Dialects that linguist does not group with their language.
const DIALECTS: [(&str, &str); 5] =
    [("HiveQL", "SQL"), ("PLSQL", "SQL"), ("PLpgSQL", "SQL"), ("SQLPL", "SQL"), ("TSQL", "SQL")];

/// A programming or text language. Languages are compared by name.
#[derive(Debug)]
pub struct Language {
    /// The display name, which is also stored in indexes.
    pub name: &'static str,
    /// Alternative names.
    pub aliases: Vec<&'static str>,
    /// File extensions, in lower case and without the dot. Languages may share an extension.
    pub extensions: Vec<String>,
    /// Exact file names.
    pub file_names: Vec<&'static str>,
    /// Interpreter names in a `#!` line, without version numbers.
    pub interpreters: Vec<&'static str>,
    /// The parent language, which this one also matches as. For example, TSX belongs to TypeScript.
    pub group: Option<&'static str>,
    /// How navigation resolves names.
    pub name_resolution: NameResolution,
    pub(crate) symbols: Symbols,
    pub(crate) grammar: Option<Grammar>,
}

impl Language {
    /// Checks whether [`outline`](crate::outline) can extract definitions for this language.
    pub fn has_definitions(&self) -> bool {
        !matches!(self.symbols, Symbols::None)
    }

    /// Checks whether definitions come from a scanner in this crate instead of a grammar.
    pub fn has_scanner(&self) -> bool {
        matches!(self.symbols, Symbols::Scanner(_))
    }

    /// Checks whether the language has a grammar, which highlighting and structural search need.
    pub fn has_grammar(&self) -> bool {
        self.grammar.is_some()
    }

    /// Returns the syntax of declarations, if navigation follows declared types with generic rules.
    pub fn declarations(&self) -> Option<Declarations> {
        let NameResolution::DeclaredTypes(syntax) = self.name_resolution else { return None };
        Some(syntax)
    }

    /// Checks whether a search for `wanted` matches files in this language.
    ///
    /// A component matches both JavaScript and TypeScript, because the index stores one language
    /// for each file, and so does not record the language of its scripts.
    pub fn counts_as(&self, wanted: &Language) -> bool {
        self == wanted
            || self.group == Some(wanted.name)
            || DIALECTS.contains(&(self.name, wanted.name))
            || (self.is_component() && matches!(wanted.name, "JavaScript" | "TypeScript"))
    }

    /// Checks whether files in this language are markup with embedded scripts.
    pub(crate) fn is_component(&self) -> bool {
        matches!(self.name, "Svelte" | "Vue")
    }

    /// Estimates the time that [`outline`](crate::outline) takes for `num_bytes` of text on one
    /// modern core. Returns zero if the language is not supported.
    pub fn outline_time(&self, num_bytes: usize) -> Duration {
        let nanos = match self.symbols {
            Symbols::None => 0,
            Symbols::Query(_) => grammar::NANOS_PER_BYTE,
            Symbols::Scanner(Scanner::CFamily) => c_family::NANOS_PER_BYTE,
            Symbols::Scanner(Scanner::Perl | Scanner::Sql) => scanners::NANOS_PER_BYTE,
        };
        Duration::from_nanos(nanos.saturating_mul(num_bytes as u64))
    }
}

impl PartialEq for Language {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for Language {}

/// Returns all known languages, sorted by name: github-linguist's, plus a few more.
pub fn languages() -> &'static [Language] {
    static ALL: LazyLock<Vec<Language>> = LazyLock::new(|| {
        let mut all = BTreeMap::new();
        for (name, known) in definitions::LANGUAGES.iter() {
            let extensions = known.extensions.iter().flatten();
            let language = Language {
                aliases: texts(&known.aliases),
                extensions: extensions
                    .map(|extension| extension.trim_start_matches('.').to_lowercase())
                    .collect(),
                file_names: texts(&known.filenames),
                interpreters: texts(&known.interpreters),
                group: known.group.as_deref().filter(|group| group != name),
                ..from_table(name)
            };
            all.insert(name.as_str(), language);
        }
        for more in MORE_NAMES {
            let language = all.entry(more.name).or_insert_with(|| from_table(more.name));
            language.aliases.extend(more.aliases);
            language.extensions.extend(more.extensions.iter().map(|name| (*name).to_owned()));
            language.file_names.extend(more.file_names);
            language.interpreters.extend(more.interpreters);
        }
        all.into_values().collect()
    });
    &ALL
}

fn texts(names: &'static Option<Vec<String>>) -> Vec<&'static str> {
    names.iter().flatten().map(String::as_str).collect()
}

/// Returns a language with the rules of its row, and without aliases or file names.
fn from_table(name: &'static str) -> Language {
    let row = find_row(name);
    Language {
        name,
        aliases: Vec::new(),
        extensions: Vec::new(),
        file_names: Vec::new(),
        interpreters: Vec::new(),
        group: None,
        name_resolution: row.map_or(NameResolution::ByName, |(_, resolution)| resolution),
        symbols: row.map_or(Symbols::None, |(index, _)| TABLE[index].symbols),
        grammar: row.and_then(|(index, _)| Grammar::in_row(index)),
    }
}

/// Returns the index of a language's row and its name resolution, without loading linguist's data.
fn find_row(name: &str) -> Option<(usize, NameResolution)> {
    TABLE.iter().enumerate().find_map(|(index, row)| {
        let (_, resolution) = row.languages.iter().find(|(known, _)| *known == name)?;
        Some((index, *resolution))
    })
}

impl IdentifierRules {
    /// Returns the rules for a [`Language::name`]. An unknown language gets only the common rules.
    pub fn for_language(name: &str) -> Self {
        find_row(name).map_or(PLAIN, |(index, _)| TABLE[index].identifiers)
    }
}

/// Checks whether a namespace or package declaration can apply to the rest of a file.
pub fn has_file_namespaces(language: &str) -> bool {
    find_row(language).is_some_and(|(index, _)| TABLE[index].has_file_namespaces)
}

/// Returns the unit within which a language's definitions can move without affecting their callers.
pub fn module_unit(language: &str) -> ModuleUnit {
    find_row(language).map_or(ModuleUnit::File, |(index, _)| TABLE[index].module)
}

/// A language, and the languages whose definitions it uses without bindings. The relation is
/// symmetric but not transitive: Swift and C are both related to Objective-C, but not to each other.
#[derive(Debug, Clone, Copy)]
pub struct RelatedLanguages<'a> {
    language: &'a str,
    family: &'static [&'static str],
}

impl<'a> RelatedLanguages<'a> {
    /// Looks up the languages that are related to a [`Language::name`].
    pub fn new(language: &'a str) -> Self {
        static FAMILIES: LazyLock<HashMap<&str, Vec<&str>>> = LazyLock::new(|| {
            let mut families = HashMap::<_, BTreeSet<_>>::new();
            for row in TABLE {
                row.family()
                    .for_each(|name| families.entry(name).or_default().extend(row.family()));
            }
            families.into_iter().map(|(name, family)| (name, Vec::from_iter(family))).collect()
        });
        Self { language, family: FAMILIES.get(language).map_or(&[], Vec::as_slice) }
    }

    /// Checks whether `other` is the language itself or a related language.
    pub fn contains(&self, other: &str) -> bool {
        self.language == other || self.family.contains(&other)
    }
}

/// A map from an extension, file name or interpreter to the languages that use it.
pub(crate) type Index = HashMap<&'static str, Vec<&'static Language>>;

/// Builds an index keyed by `names`. Each entry lists its languages sorted by name.
pub(crate) fn index<N: AsRef<str> + 'static>(
    names: fn(&'static Language) -> &'static [N],
) -> Index {
    let mut index = Index::new();
    for language in languages() {
        for name in names(language) {
            let known = index.entry(name.as_ref()).or_default();
            if known.last() != Some(&language) {
                known.push(language);
            }
        }
    }
    index
}

/// Returns the languages that use `extension`, which must be lower case and have no dot.
pub(crate) fn by_extension(extension: &str) -> &'static [&'static Language] {
    static INDEX: LazyLock<Index> =
        LazyLock::new(|| index(|language| language.extensions.as_slice()));
    INDEX.get(extension).map_or(&[], Vec::as_slice)
}

/// Returns the default language for an extension.
pub(crate) fn usual(extension: &str) -> Option<&'static Language> {
    let having = by_extension(extension);
    let named = USUAL.iter().find(|(known, _)| *known == extension);
    let named = named.and_then(|(_, name)| having.iter().find(|language| language.name == *name));
    let is_first =
        |language: &&&Language| language.extensions.first().is_some_and(|first| first == extension);
    named
        .or_else(|| having.iter().find(|language| language.grammar.is_some()))
        .or_else(|| having.iter().find(is_first))
        .or_else(|| having.first())
        .copied()
}

/// Finds a language by name, alias or extension. Ignores case and a leading dot, and treats spaces
/// and dashes as equivalent.
pub fn find_language(name: &str) -> Option<&'static Language> {
    static BY_NAME: LazyLock<HashMap<String, &'static Language>> = LazyLock::new(|| {
        let aliases = languages()
            .iter()
            .flat_map(|language| language.aliases.iter().map(move |name| (plain(name), language)));
        let names = languages().iter().map(|language| (plain(language.name), language));
        // Names take precedence over aliases, because later entries replace earlier ones.
        aliases.chain(names).collect()
    });
    // `lang:m` means files that end in `.m`, whereas `lang:M` means the language named M.
    if let Ok(place) = languages().binary_search_by_key(&name, |language| language.name) {
        return Some(&languages()[place]);
    }
    let name = plain(name);
    if USUAL.iter().any(|(extension, _)| *extension == name) {
        return usual(&name);
    }
    let found = |name: &str| BY_NAME.get(name).copied().or_else(|| usual(name));
    found(&name).or_else(|| found(name.strip_prefix('.')?))
}

/// Normalises a name for comparison.
fn plain(name: &str) -> String {
    name.trim().to_lowercase().replace(' ', "-")
}
