//! Finds Java classes by their package.

use crate::{
    model::{FILE_SCOPE, Space},
    session::{Session, named},
    value::{Meaning, Module, Query, Value},
    words::is_in,
};

/// The most common names in `java.lang`, which are not looked up in the index.
const LANG: &str = "String Object Override Integer Long Boolean Double Class Exception \
    RuntimeException System Math StringBuilder SuppressWarnings Deprecated Throwable";
/// Names with which packages begin.
const ROOTS: &str = "java javax jakarta com org io net sun android";

impl Session<'_> {
    pub(super) fn java_member(&self, package: &str, query: Query<'_>) -> Meaning {
        if query.name.starts_with(char::is_lowercase) {
            let path = if package.is_empty() {
                query.name.to_owned()
            } else {
                format!("{package}.{}", query.name)
            };
            return Meaning::Value(Value::Module(Module::Named(path.into())));
        }
        self.java_class(package, query)
            .or_else(|| Meaning::Value(Value::library(package, query.name)))
    }

    fn java_class(&self, package: &str, query: Query<'_>) -> Meaning {
        let from = query.from;
        if package.starts_with("java.") && !from.package.starts_with("java.") {
            return Meaning::Unknown;
        }
        let directory = package.replace('.', "/");
        let within = |repo: Option<&str>| {
            let mut found = self.candidates(query.name, repo, &from.id, from);
            found.retain(|found| found.kind != "method" && found.kind != "field");
            // A file is almost always in the directory of its package.
            found.retain(|found| {
                let own = found.file.directory();
                own.ends_with(&directory)
                    || repo.is_some() && (own == from.id.directory() || directory.ends_with(own))
            });
            let files = self
                .files_with(found)
                .filter(|file| file.package == package || file.language.name != "Java");
            Meaning::best(files.map(|file| {
                Meaning::symbols(
                    named(&file, query.name)
                        .filter(|def| def.scope == FILE_SCOPE && def.kind.is_type()),
                )
            }))
        };
        within(Some(&from.id.repo))
            .or_else(|| if package.is_empty() { Meaning::Unknown } else { within(None) })
    }

    pub(super) fn java_global(&self, query: Query<'_>) -> Meaning {
        let file = query.from;
        let is_class = query.space != Space::Method && !query.name.starts_with(char::is_lowercase);
        if is_class && is_in(LANG, query.name) {
            return Meaning::standard(query.name);
        }
        let sibling =
            if is_class { self.java_class(&file.package, query) } else { Meaning::Unknown };
        let found = sibling.or_else(|| match self.wildcards(file, FILE_SCOPE, query) {
            // Any name could be a package within an imported package.
            Meaning::Value(Value::Module(_)) => Meaning::Unknown,
            found => found,
        });
        found.or_else(|| match query.space {
            Space::Method => Meaning::Unknown,
            _ if is_class && query.name.contains(char::is_lowercase) => {
                Meaning::standard(query.name)
            }
            _ if is_in(ROOTS, query.name) || query.space == Space::Type => {
                self.java_member("", query)
            }
            _ => Meaning::Unknown,
        })
    }
}
