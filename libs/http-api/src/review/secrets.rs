//! Recognises credentials by their documented prefixes, so that false alarms are rare.

use super::changed_file::ChangedFile;
use ax_api::review::AddedSecret;
use regex::Regex;
use std::sync::LazyLock;

const KINDS: [(&str, &str); 11] = [
    ("AWS access key", r"\b(?:AKIA|ASIA)[A-Z0-9]{16}\b"),
    ("Google API key", r"\bAIza[\w-]{35}"),
    ("AutomatosX key", r"\baxk_[\w-]{30,}"),
    ("GitHub token", r"\b(?:gh[pours]_|github_pat_)[\w.-]{36,}"),
    ("GitLab token", r"\bglpat-[\w.-]{20,}"),
    ("package registry token", r"\bnpm_[[:alnum:]]{36}|\bpypi-[\w-]{50,}"),
    ("Stripe key", r"\b[rs]k_live_\w{20,}"),
    ("Slack token", r"\bxox[abp]-[\w-]{20,}"),
    ("model API key", r"\bsk-(?:ant|proj)-[\w-]{40,}"),
    ("private key", r"-----BEGIN [A-Z ]*PRIVATE KEY[ -~]*"),
    ("password in a URL", r"://[\w.%+-]*:[\w.!+=~-][\w.%!+=~$&*-]{7,}@"),
];

static ANY: LazyLock<Regex> = LazyLock::new(|| {
    let groups = KINDS.map(|(_, regex)| format!("({regex})"));
    Regex::new(&format!("(?-u){}", groups.join("|"))).expect("the regexes are valid")
});

pub(super) fn added(file: &ChangedFile) -> impl Iterator<Item = AddedSecret> {
    file.lines().filter(|line| !line.is_removed).filter_map(|line| {
        let is_placeholder = |text: &str| {
            ["example", ":password@", "xxxxxx"].iter().any(|it| text.to_lowercase().contains(it))
        };
        let found = ANY.captures_iter(line.text).find(|found| !is_placeholder(&found[0]))?;
        let (kind, _) = KINDS[found.iter().skip(1).position(|group| group.is_some())?];
        Some(AddedSecret {
            kind: kind.to_owned(),
            path: file.path().to_owned(),
            line: line.new.into(),
        })
    })
}

pub(super) fn is_in(text: &str) -> bool {
    ANY.is_match(text)
}

pub(super) fn masked(text: &str) -> String {
    ANY.replace_all(text, "(secret)").into_owned()
}
