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
        let code = self.files.iter().filter(|file| !ax_engine::is_test_path(file.path()));
        let mut edited: Vec<_> = code.flat_map(edited_functions).collect();
        self.truncate(&mut edited, MAX_DEFINITIONS, "changed functions were matched with tests");
        if edited.is_empty() {
            return Ok(Vec::new());
        }
        let names: BTreeSet<_> = edited.iter().map(|function| word(function)).collect();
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
        let lines = tests
            .flat_map(|file| file.lines.iter().map(|line| (&*file.path, line.number, &*line.text)));
        let inline = self.files.iter().flat_map(|file| {
            (file.inline_tests.0..)
                .zip(file.inline_tests.1.lines())
                .map(|(number, text)| (file.path(), number, text))
        });
        let mut by_name: HashMap<_, Vec<_>> = HashMap::new();
        for (path, number, text) in lines.chain(inline).filter(|(.., text)| !is_comment(text)) {
            for name in text
                .split(is_separator)
                .filter(|name| names.contains(name))
                .collect::<BTreeSet<_>>()
            {
                let found = by_name.entry(name).or_default();
                found.extend(
                    (found.len() < MAX_TESTS).then(|| code_line(self.repo(), path, number, text)),
                );
            }
        }
        let with_tests = |function: &Declared| ChangedCode {
            name: function.full_name(),
            path: function.path.clone(),
            line: (*function.lines.start()).into(),
            tests: by_name.get(word(function)).cloned().unwrap_or_default(),
        };
        Ok(edited.into_iter().map(with_tests).collect())
    }
}

fn edited_functions(file: &ChangedFile) -> Vec<&Declared> {
    let lines =
        || file.lines().filter(|line| !line.text.trim().is_empty() && !is_comment(line.text));
    let removed: BTreeSet<_> =
        lines().filter(|line| line.is_removed).map(|line| line.old).collect();
    let added: BTreeSet<_> = lines().filter(|line| !line.is_removed).map(|line| line.new).collect();
    let has_any = |definition: &Declared, lines: &BTreeSet<u32>| {
        lines.range(definition.lines.clone()).next().is_some()
    };
    let shortened: BTreeSet<_> = file
        .old
        .iter()
        .filter(|definition| has_any(definition, &removed))
        .map(|definition| (definition.full_name(), &definition.signature))
        .collect();
    let is_edited = |definition: &&Declared| {
        has_any(definition, &added)
            || shortened.contains(&(definition.full_name(), &definition.signature))
    };
    file.new
        .iter()
        .filter(|definition| !super::changed_file::is_test(&definition.path))
        .filter(|definition| definition.is_function() && !word(definition).is_empty())
        .filter(is_edited)
        .collect()
}

/// Returns the last word of the name, as in `valid` for Ruby's `valid?`.
fn word(function: &Declared) -> &str {
    function.called_name().rsplit(is_separator).find(|part| !part.is_empty()).unwrap_or_default()
}

fn is_separator(c: char) -> bool {
    !c.is_alphanumeric() && c != '_'
}

fn is_comment(line: &str) -> bool {
    ["//", "/*", "* ", "# ", "-- "].iter().any(|start| line.trim_start().starts_with(start))
}
