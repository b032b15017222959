//! Parses CODEOWNERS files. Bitbucket's syntax is nearly GitHub's, and Gitea's has regexes.
//!
//! | syntax | GitHub | GitLab |
//! |---|---|---|
//! | `src/main.c` | only at the root | at any depth |
//! | `/docs` | a file, or everything in a directory | only a file |
//! | `[a-c]` in a pattern | literal text | a character class |
//! | `!pattern` | the line is skipped | excludes the files from the section |
//! | `[Name] @owner` | an ordinary line | starts a section with default owners |
//! | `# text` after the owners | a comment | more owners, if it names any |
//! | a malformed owner | the line is skipped | the owner is ignored |

use super::{
    ANYONE, is_owner,
    locations::{Syntax, syntax_at},
};
use std::collections::BTreeMap;

/// Maximum number of one owner's rules in Gitea's syntax, because each needs a compiled regex.
const MAX_REGEX_RULES: usize = 1000;
/// A line with a longer pattern is skipped, which bounds the cost of matching one rule.
const MAX_PATTERN_BYTES: usize = 4096;

/// The rules of one section, in the output format of [`owner_rules`].
#[derive(Default)]
struct Section {
    rules: String,
    exclusions: String,
}

/// Reduces the CODEOWNERS file at `path` to the rules that decide which files `owner` owns. The
/// owner `*` stands for any owner. Returns an empty string if no rule names the owner.
///
/// Nodes exchange the result, so its format must stay compatible. Each section ends with an empty
/// line. Every other line is `+` (owned) or `-` (not owned), followed by a glob for the whole path,
/// or is `~` (owned if it matches) or `!` (owned unless it matches), followed by a regex. A last
/// line of `?`, which matches no path, means that further rules were omitted.
pub fn owner_rules(path: &str, text: &str, owner: &str) -> String {
    let lines = text.trim_start_matches('\u{feff}').lines().map(str::trim);
    let lines: Vec<&str> =
        lines.filter(|line| !line.is_empty() && !line.starts_with('#')).collect();
    let sections = match syntax_at(path).unwrap_or_else(|| detect_syntax(&lines)) {
        Syntax::GitHub => vec![github_section(&lines, owner, |word| word)],
        Syntax::Bitbucket => vec![github_section(&lines, owner, without_strategy)],
        Syntax::GitLab => gitlab_sections(&lines, owner),
        Syntax::Gitea => vec![gitea_section(&lines, owner)],
    };
    let mut output = String::new();
    for section in sections.iter().filter(|section| !section.rules.is_empty()) {
        // An exclusion overrides every rule of its section, so it goes last.
        output.push_str(&section.rules);
        output.push_str(&section.exclusions);
        output.push('\n');
    }
    output
}

/// Checks whether the result of [`owner_rules`] lacks some of the owner's rules.
pub fn omits_owner_rules(rules: &str) -> bool {
    rules.ends_with("\n?\n\n")
}

impl Section {
    fn add_rule(&mut self, glob: &str, is_owned: bool) {
        // Rules before the owner's first rule cannot override it.
        if is_owned || !self.rules.is_empty() {
            push_line(&mut self.rules, is_owned, glob);
        }
    }
}

fn push_line(output: &mut String, is_owned: bool, glob: &str) {
    output.push(if is_owned { '+' } else { '-' });
    output.push_str(glob);
    output.push('\n');
}

fn detect_syntax(lines: &[&str]) -> Syntax {
    // `.*` alone is not enough, because it is also common in globs such as `README.*`.
    if lines.iter().any(|line| line.contains(r".*\\.")) {
        Syntax::Gitea
    } else if lines.iter().any(|line| line.starts_with('!') || heading(line).is_some()) {
        Syntax::GitLab
    } else {
        Syntax::GitHub
    }
}

/// Removes Bitbucket's strategy for choosing reviewers, as in `@teams/web:random(2)`.
pub(super) fn without_strategy(word: &str) -> &str {
    word.split_once(':').map_or(word, |(owner, _)| owner)
}

/// In Gitea, every rule that matches adds its owners.
fn gitea_section(lines: &[&str], owner: &str) -> Section {
    let mut section = Section::default();
    let mut num_rules = 0;
    for (pattern, rest) in lines.iter().filter_map(|line| split_pattern(line)) {
        let words = rest.split('#').next().unwrap_or_default().split_whitespace();
        if includes(&Vec::from_iter(words.filter(|word| is_owner(word))), owner) {
            num_rules += 1;
            if num_rules > MAX_REGEX_RULES {
                section.rules += "?\n";
                break;
            }
            let (sign, pattern) =
                pattern.strip_prefix('!').map_or(('~', pattern), |rest| ('!', rest));
            // The file has its own level of escapes, so `\\.` stands for the regex `\.`.
            let parts = pattern.trim_start_matches('/').split(r"\\");
            let regex = Vec::from_iter(parts.map(|part| part.replace('\\', ""))).join(r"\");
            section.rules += &format!("{sign}^{regex}$\n");
        }
    }
    section
}

fn github_section(lines: &[&str], owner: &str, owner_name: fn(&str) -> &str) -> Section {
    let mut section = Section::default();
    for line in lines {
        let Some((pattern, rest)) = split_pattern(line) else { continue };
        let owners: Vec<&str> = rest
            .split_whitespace()
            .take_while(|word| !word.starts_with('#'))
            .map(owner_name)
            .collect();
        let is_supported = !pattern.starts_with('!') && !pattern.starts_with("\\#");
        if is_supported && owners.iter().copied().all(is_owner) {
            section.add_rule(&github_glob(pattern), includes(&owners, owner));
        }
    }
    section
}

fn gitlab_sections(lines: &[&str], owner: &str) -> Vec<Section> {
    // Sections with the same name are combined. The section before the first heading has no name.
    let mut sections: BTreeMap<String, Section> = BTreeMap::new();
    let mut section = sections.entry(String::new()).or_default();
    let mut is_default_owner = false;
    for line in lines {
        if let Some((name, rest)) = heading(line) {
            section = sections.entry(name.to_lowercase()).or_default();
            is_default_owner = includes(&gitlab_owners(rest), owner);
            continue;
        }
        if line.starts_with('[') || line.starts_with("^[") {
            continue; // a malformed heading
        }
        let Some((pattern, rest)) = split_pattern(line) else { continue };
        if let Some(excluded) = pattern.strip_prefix('!') {
            push_line(&mut section.exclusions, false, &gitlab_glob(excluded));
            continue;
        }
        let owners = gitlab_owners(rest);
        let is_owned = if owners.is_empty() { is_default_owner } else { includes(&owners, owner) };
        section.add_rule(&gitlab_glob(pattern), is_owned);
    }
    sections.into_values().collect()
}

/// Splits a heading such as `^[Name][2] @owner` into the section's name and the rest of the line.
fn heading(line: &str) -> Option<(&str, &str)> {
    let (name, rest) = line.strip_prefix('^').unwrap_or(line).strip_prefix('[')?.split_once(']')?;
    // `[id]/page.tsx` is a path.
    let ends = rest.is_empty() || rest.starts_with([' ', '\t', '[', ']']);
    (ends && !name.trim().is_empty()).then_some((name, rest))
}

/// Splits a line at its first unescaped space. Returns `None` if the pattern is too long.
fn split_pattern(line: &str) -> Option<(&str, &str)> {
    let mut is_escaped = false;
    let end = line.find(|c: char| {
        let ends = !is_escaped && c.is_ascii_whitespace();
        is_escaped = !is_escaped && c == '\\';
        ends
    });
    let end = end.unwrap_or(line.len());
    (end <= MAX_PATTERN_BYTES).then(|| line.split_at(end))
}

fn gitlab_owners(text: &str) -> Vec<&str> {
    let words = text.split([' ', '\t', ',', '#']);
    words.filter(|word| is_owner(word)).collect()
}

fn includes(owners: &[&str], owner: &str) -> bool {
    owners.iter().any(|named| owner == ANYONE || named.eq_ignore_ascii_case(owner))
}

fn github_glob(pattern: &str) -> String {
    let core = pattern.trim_matches('/').replace("\\[", "[").replace('[', "\\[");
    let start = if pattern.starts_with('/') || core.contains('/') { "" } else { "**/" };
    let end = if pattern.ends_with('/') || pattern.ends_with("/**") {
        "/**/*"
    } else if pattern.ends_with("/*") {
        "" // unlike in .gitignore, `docs/*` does not include subdirectories
    } else {
        "/**"
    };
    format!("{start}{core}{end}")
}

fn gitlab_glob(pattern: &str) -> String {
    let glob = pattern.strip_prefix('/').map_or_else(|| format!("**/{pattern}"), str::to_owned);
    if pattern.ends_with('/') {
        format!("{glob}**/*")
    } else {
        // GitLab uses Ruby's `fnmatch`, where `**` crosses directories only before a slash.
        glob.strip_suffix("**").map(|start| format!("{start}*")).unwrap_or(glob)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limit_on_regex_rules_applies_to_each_owner_and_is_reported() {
        let text = "a @many\n".repeat(MAX_REGEX_RULES) + "b @late\n";
        let rules = |owner| owner_rules(".gitea/CODEOWNERS", &text, owner);
        assert_eq!(rules("@late"), "~^b$\n\n");
        assert!(!omits_owner_rules(&rules("@many")));
        assert!(omits_owner_rules(&rules(ANYONE)));
    }
}
