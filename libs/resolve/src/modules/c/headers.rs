//! Uses the `#include` lines of a file to choose the files in which to look for a name.

use std::collections::VecDeque;

use super::{LIBC, is_source};
use crate::{
    Candidate, FileId,
    model::Space,
    session::{Session, named},
    value::{File, Meaning, Query},
    words::is_in,
};

/// Maximum number of headers that are read for one name.
const MAX_HEADERS: usize = 6;
/// Maximum number of indexed definitions of one name that are examined.
const MAX_CANDIDATES: usize = 24;

/// Returns the paths in the `#include` lines of a text, without leading `../`.
pub(super) fn includes(text: &str) -> impl Iterator<Item = &str> {
    let directives = text.lines().filter_map(|line| line.trim_start().strip_prefix('#'));
    let paths = directives.filter_map(|line| {
        line.trim_start().strip_prefix("include")?.split(['"', '<', '>']).nth(1)
    });
    paths.map(|path| path.trim_start_matches(['.', '/']))
}

impl Session<'_> {
    /// Looks up a prototype or an `extern` variable whose definition is not in the index, because
    /// it is generated, written in assembly or part of a binary library.
    pub(super) fn declared_in_header(&self, query: Query<'_>) -> Meaning {
        let from = query.from;
        if query.space != Space::Value || is_in(LIBC, query.name) {
            return Meaning::Unknown;
        }
        let own =
            includes(&from.text).take(64).filter(|path| from.text.contains(&format!("{path}\"")));
        let headers = own.take(MAX_HEADERS).filter_map(|path| self.header(path, from));
        let mentioning = headers
            .filter(|header| self.text(header).is_some_and(|text| text.contains(query.name)));
        Meaning::best(mentioning.filter_map(|header| self.file(&header)).map(|header| {
            Meaning::symbols(named(&header, query.name).filter(|def| {
                def.is_global() && def.is_declaration && !def.kind.is_type() && !def.is_inactive
            }))
        }))
    }

    /// Returns the indexed definitions of a global name, the most likely first.
    pub(super) fn c_candidates(&self, query: Query<'_>) -> impl Iterator<Item = Candidate> {
        let from = query.from;
        let is_plausible = |found: &Candidate| match (&*found.kind, query.space) {
            ("field", _) => false,
            (kind, Space::Tag) => is_in("struct union enum class macro", kind),
            (kind, Space::Type) => !is_in("function method variable variant", kind),
            _ => true,
        };
        let mut found = self.candidates(query.name, Some(&from.id.repo), &from.id, from);
        found.retain(|found| is_plausible(found) && found.file != from.id);
        let included: Vec<_> = includes(&from.text).collect();
        // A header stands for the source file with the same name.
        let is_included = |paths: &[&str], file: &FileId| {
            let stem = file.path.rsplit_once('.').map_or("", |(stem, _)| stem);
            paths.iter().any(|path| {
                let own = path.rsplit_once('.').map_or(*path, |(own, _)| own);
                FileId::new("", stem).root_before(own).is_some()
            })
        };
        if found.is_empty() && !is_in(LIBC, query.name) {
            found = self.candidates(query.name, None, &from.id, from);
            let names: Vec<_> =
                included.iter().map(|path| path.rsplit('/').next().unwrap_or(path)).collect();
            found.retain(|found| {
                is_plausible(found) && found.file != from.id && is_included(&names, &found.file)
            });
        }
        // Reading a file to see `static` is much cheaper than parsing it.
        let is_static = |found: &Candidate| {
            let text = self.bytes(&found.file).unwrap_or_default();
            let mut lines = text.split(|byte| *byte == b'\n');
            lines
                .nth(found.position.line.saturating_sub(1) as usize)
                .is_some_and(|line| line.starts_with(b"static "))
        };
        let mut headers = found.iter().filter(|found| !is_source(&found.file));
        let is_ambiguous =
            headers.next().is_some_and(|first| headers.any(|other| other.file != first.file));
        let indirect =
            if is_ambiguous && !found.iter().any(|found| is_included(&included, &found.file)) {
                self.indirect_includes(from)
            } else {
                Vec::new()
            };
        let indirect: Vec<_> = indirect.iter().map(String::as_str).collect();
        found.sort_by_cached_key(|found| {
            let is_foreign = is_in(
                "tools samples scripts",
                found.file.path.split('/').next().unwrap_or_default(),
            ) && found.file.path.split('/').next()
                != from.id.path.split('/').next();
            let is_near = found.file.directory() == from.id.directory()
                || found.file.path.starts_with("include/");
            (
                found.kind == "method",
                is_foreign,
                !is_included(&included, &found.file),
                !is_included(&indirect, &found.file),
                !is_near,
            )
        });
        // Only a header or an included source file can lend its macros and types.
        found.retain(|found| {
            !is_source(&found.file)
                || !is_in("macro variant type", &found.kind)
                || is_included(&included, &found.file)
        });
        let is_hidden = move |found: &Candidate| {
            is_source(&found.file)
                && !included.iter().any(|path| found.file.root_before(path).is_some())
                && is_static(found)
        };
        found.into_iter().take(MAX_CANDIDATES).filter(move |found| !is_hidden(found))
    }

    /// Finds the nearest file that an `#include` line can name.
    fn header(&self, path: &str, from: &File) -> Option<FileId> {
        self.paths(path, Some(&from.id.repo), &from.id).into_iter().next()
    }

    /// Returns the paths that the first few headers of a file include.
    fn indirect_includes(&self, from: &File) -> Vec<String> {
        let mut all: Vec<String> = includes(&from.text).map(str::to_owned).collect();
        // A project's own headers usually come last.
        let mut pending: VecDeque<_> = all.iter().rev().cloned().collect();
        for _ in 0..MAX_HEADERS {
            let Some(path) = pending.pop_front() else { break };
            let header = self.header(&path, from);
            for next in includes(&header.and_then(|header| self.text(&header)).unwrap_or_default())
                .take(256)
            {
                if !all.iter().any(|known| known == next) {
                    all.push(next.to_owned());
                    pending.push_back(next.to_owned());
                }
            }
        }
        all
    }
}
