//! Converts repository records to and from protobuf messages.
//!
//! The change stream and segments each have their own message, with the same fields but different
//! field numbers. This is a macro because the message types are defined outside this crate.

/// Defines `repository_to_message` and `repository_from_message`, given the message types for a
/// repository, a branch and a branch origin. The caller handles the name field, if there is one.
#[macro_export]
macro_rules! repository_conversions {
    ($message:ident, $branch:ident, $origin:ident) => {
        fn repository_to_message(info: &$crate::RepositoryInfo) -> $message {
            let branch = |head: &$crate::BranchHead| $branch {
                name: head.name.clone(),
                commit: head.commit.clone(),
            };
            let origin = |origin: &$crate::BranchOrigin| $origin {
                number: origin.number,
                branch: origin.branch.clone(),
                from: origin.from.clone(),
            };
            let mut message = $message {
                source: info.source.clone(),
                default_branch: info.default_branch.clone(),
                branches: info.branches.iter().map(branch).collect(),
                branches_left_out: info.branches_left_out.clone(),
                num_files: info.num_files,
                num_bytes: info.num_bytes,
                num_skipped: info.num_skipped,
                spread: info.spread,
                committed_at_ms: info.committed_at_ms,
                indexed_at_ms: info.indexed_at_ms,
                num_additions: info.history.number,
                rewritten: info.history.rewritten,
                origins: info.history.origins.iter().map(origin).collect(),
                is_copy: info.is_copy,
                ..Default::default()
            };
            $crate::copy_facts!(info.facts => message);
            message
        }

        fn repository_from_message(
            name: $crate::RepoName,
            message: $message,
        ) -> $crate::RepositoryInfo {
            let mut facts = $crate::RepositoryFacts::default();
            $crate::copy_facts!(message => facts);
            let branch = |head: $branch| $crate::BranchHead { name: head.name, commit: head.commit };
            let origin = |origin: $origin| $crate::BranchOrigin {
                number: origin.number,
                branch: origin.branch,
                from: origin.from,
            };
            $crate::RepositoryInfo {
                name,
                source: message.source,
                default_branch: message.default_branch,
                branches: message.branches.into_iter().map(branch).collect(),
                history: $crate::BranchHistory {
                    number: message.num_additions,
                    rewritten: message.rewritten,
                    origins: message.origins.into_iter().map(origin).collect(),
                },
                branches_left_out: message.branches_left_out,
                num_files: message.num_files,
                num_bytes: message.num_bytes,
                num_skipped: message.num_skipped,
                spread: message.spread,
                committed_at_ms: message.committed_at_ms,
                indexed_at_ms: message.indexed_at_ms,
                facts,
                is_copy: message.is_copy,
            }
        }
    };
}
