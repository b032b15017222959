//! Finds the tests that name each added or edited function, at the head of the change.

use super::{
    MAX_DEFINITIONS, Review, changed_file::ChangedFile, code_line, definitions::Declared,
    whole_word,
};
use ax_api::review::ChangedCode;
use ax_model::CodedError;
use ax_query::{Atom, Matcher, Query};
use std::collections::{BTreeSet, HashMap};

const MAX_TESTS: usize = 10;

impl Review<'_> {
    pub(super) async fn changed_code(&self, head: &str) -> Result<Vec<ChangedCode>, CodedError> {
        let code = self.files.iter().filter(|it| !ax_engine::is_test_path(it.path()));
        let mut edited: Vec<_> = code.flat_map(edited_functions).collect();
        self.truncate(&mut edited, MAX_DEFINITIONS, "changed functions were matched with tests");
        if edited.is_empty() {
            return Ok(Vec::new());
        }
        let names: BTreeSet<_> = edited.iter().map(|it| word(it)).collect();
        let query = Query::of(whole_word(names.clone(), "")?)
            .and(Matcher::whole(self.repo()).map(Atom::Repo));
        let (files, has_more) =
            self.search(format!("{query} file:/(?i)test|spec|e2e/ rev:{head}~0")).await?;
        if has_more {
            self.gap(
                ax_model::Code::LimitReached,
                "too many tests name the changed functions to read them all".to_owned(),
            );
        }
        let tests = files.iter().filter(|file| ax_engine::is_test_path(&file.path));
        let lines =
            tests.flat_map(|file| file.lines.iter().map(|it| (&*file.path, it.number, &*it.text)));
        let inline = self.files.iter().flat_map(|file| {
            (file.inline_tests.0..)
                .zip(file.inline_tests.1.lines())
                .map(|(number, text)| (file.path(), number, text))
        });
        let mut by_name: HashMap<_, Vec<_>> = HashMap::new();
        for (path, number, text) in lines.chain(inline).filter(|(.., text)| !is_comment(text)) {
            for name in
                text.split(is_separator).filter(|it| names.contains(it)).collect::<BTreeSet<_>>()
            {
                let found = by_name.entry(name).or_default();
                found.extend(
                    (found.len() < MAX_TESTS).then(|| code_line(self.repo(), path, number, text)),
                );
            }
        }
        let with_tests = |it: &Declared| ChangedCode {
            name: it.full_name(),
            path: it.path.clone(),
            line: (*it.lines.start()).into(),
            tests: by_name.get(word(it)).cloned().unwrap_or_default(),
        };
        Ok(edited.into_iter().map(with_tests).collect())
    }
}

fn edited_functions(file: &ChangedFile) -> Vec<&Declared> {
    let lines = || file.lines().filter(|it| !it.text.trim().is_empty() && !is_comment(it.text));
    let removed: BTreeSet<_> = lines().filter(|it| it.is_removed).map(|it| it.old).collect();
    let added: BTreeSet<_> = lines().filter(|it| !it.is_removed).map(|it| it.new).collect();
    let has_any =
        |it: &Declared, lines: &BTreeSet<u32>| lines.range(it.lines.clone()).next().is_some();
    let shortened: BTreeSet<_> = file
        .old
        .iter()
        .filter(|it| has_any(it, &removed))
        .map(|it| (it.full_name(), &it.signature))
        .collect();
    let is_edited = |it: &&Declared| {
        has_any(it, &added) || shortened.contains(&(it.full_name(), &it.signature))
    };
    file.new
        .iter()
        .filter(|definition| !super::changed_file::is_test(&definition.path))
        .filter(|it| it.is_function() && !word(it).is_empty())
        .filter(is_edited)
        .collect()
}

/// Returns the last word of the name, as in `valid` for Ruby's `valid?`.
fn word(function: &Declared) -> &str {
    function.called_name().rsplit(is_separator).find(|it| !it.is_empty()).unwrap_or_default()
}

fn is_separator(c: char) -> bool {
    !c.is_alphanumeric() && c != '_'
}

fn is_comment(line: &str) -> bool {
    ["//", "/*", "* ", "# ", "-- "].iter().any(|start| line.trim_start().starts_with(start))
}
