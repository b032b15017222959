//! Identifies the branches and files that a registration selects.

use ax_proto::cluster::Registration;

/// Hashes the branch patterns and path rules. The result is never zero. Processes of different
/// releases compare the values.
pub fn selection_hash(registration: &Registration) -> u32 {
    let paths = registration.paths.clone().unwrap_or_default();
    let ignore_files = if paths.use_ignore_files == Some(true) { "ignore" } else { "" };
    let lists =
        [&registration.branches, &paths.include, &paths.exclude].map(|list| list.join("\n"));
    ax_model::tag_hash(&format!("{}\0{ignore_files}", lists.join("\0"))).max(1)
}
