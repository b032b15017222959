//! Reads the indexed CODEOWNERS files, for the `owner:` filter.

use crate::{Result, Snapshot, Stop, grams::Units, snapshot::LiveSegment};
use ax_proto::search::{OwnerRules, RepositoryOwners};
use ax_query::{CODEOWNERS_PATHS, grams::plan_in_either_case, owner_rules};

/// A larger CODEOWNERS file assigns no owners, as on GitHub.
const MAX_FILE_BYTES: usize = 3 << 20;

impl Snapshot {
    /// Lists the repositories that have documents here and that `is_wanted` accepts, sorted by name.
    /// Each has the rules for `owners` from the first CODEOWNERS file that this snapshot has on its
    /// default branch. The result is incomplete if `stop` fires.
    pub fn code_owners(
        &self,
        owners: &[&str],
        is_wanted: &dyn Fn(&str) -> bool,
        stop: &Stop,
    ) -> Result<Vec<RepositoryOwners>> {
        let mut found = Vec::new();
        for part in &self.parts {
            let (mut repositories, files) = part.codeowners_files(is_wanted, stop);
            for owner in owners.iter().take_while(|_| !files.is_empty() && !stop.is_due()) {
                part.add_owner_rules(owner, &files, &mut repositories, stop)?;
            }
            found.append(&mut repositories);
        }
        found.sort_by(|a, b| (&a.repo, a.location).cmp(&(&b.repo, b.location)));
        found.dedup_by(|a, b| a.repo == b.repo);
        Ok(found)
    }
}

/// A CODEOWNERS file in a segment.
struct CodeownersFile {
    /// The index of its repository in the accompanying list.
    repository: usize,
    path: &'static str,
    doc: u32,
}

impl LiveSegment {
    /// Returns the segment's visible repositories without their rules, and the files to read.
    fn codeowners_files(
        &self,
        is_wanted: &dyn Fn(&str) -> bool,
        stop: &Stop,
    ) -> (Vec<RepositoryOwners>, Vec<CodeownersFile>) {
        let (keys, docs) = (&self.segment.keys, &self.segment.docs);
        let mut on_head = self.repositories.on_head(&self.segment);
        let (mut repositories, mut files) = (Vec::new(), Vec::new());
        for (number, repo) in (0u32..).zip(&docs.strings.repos).take_while(|_| !stop.is_due()) {
            let is_visible = self.mask.as_ref().is_none_or(|mask| mask.repos.has(number));
            if !is_visible || !is_wanted(repo) {
                continue;
            }
            let first = CODEOWNERS_PATHS.into_iter().enumerate().find_map(|(location, path)| {
                let key = keys.seek(format!("{repo}\0{path}").as_bytes(), 0).ok()?;
                let doc = keys.docs(key).find(|doc| self.live.has(*doc) && on_head(*doc))?;
                Some((location, CodeownersFile { repository: repositories.len(), path, doc }))
            });
            let (location, file) = first.unzip();
            files.extend(file.filter(|file| docs.text(file.doc).len() <= MAX_FILE_BYTES));
            let location = location.unwrap_or(CODEOWNERS_PATHS.len()) as u32;
            repositories.push(RepositoryOwners { repo: repo.clone(), location, rules: Vec::new() });
        }
        (repositories, files)
    }

    /// Reads only the files that may name `owner`, according to the trigram index.
    fn add_owner_rules(
        &self,
        owner: &str,
        files: &[CodeownersFile],
        repositories: &mut [RepositoryOwners],
        stop: &Stop,
    ) -> Result<()> {
        let candidates = self.docs_with(&plan_in_either_case(owner.as_bytes()))?;
        let may_name_owner = |doc: u32| match &candidates {
            Units::All => true,
            Units::Some(docs) => docs.binary_search(&doc).is_ok(),
        };
        let files: Vec<&CodeownersFile> =
            files.iter().filter(|file| may_name_owner(file.doc)).collect();
        self.segment.request_texts(files.iter().map(|file| file.doc));
        for file in files.into_iter().take_while(|_| !stop.is_due()) {
            let text = self.segment.text(file.doc)?;
            let rules = owner_rules(file.path, &String::from_utf8_lossy(&text), owner);
            if !rules.is_empty() {
                let rules = OwnerRules { owner: owner.to_owned(), rules };
                repositories[file.repository].rules.push(rules);
            }
        }
        Ok(())
    }
}
