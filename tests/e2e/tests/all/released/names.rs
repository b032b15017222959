//! The metric names and error codes that alerts, dashboards and scripts rely on. `tests/tidy`
//! checks that the documentation agrees with the source.

use super::releases_folder;
use regex::Regex;
use std::{collections::BTreeSet, fs};

/// Every metric and every code that the documentation lists.
pub fn documented() -> anyhow::Result<BTreeSet<String>> {
    let docs = releases_folder().join("../../docs");
    let mut names = BTreeSet::new();
    for (file, pattern) in
        [("reference/metrics.md", r"\bax_[a-z0-9_]+"), ("errors.md", r"\bAX-[A-Z][0-9]{3}\b")]
    {
        let text = fs::read_to_string(docs.join(file))?;
        names.extend(Regex::new(pattern)?.find_iter(&text).map(|name| name.as_str().to_owned()));
    }
    Ok(names)
}
