//! The locations of CODEOWNERS files.

/// Only the first file that exists is used. Nodes exchange indexes into this list, so add
/// new locations at the end.
const LOCATIONS: &[CodeownersLocation] = &[
    CodeownersLocation { path: ".github/CODEOWNERS", syntax: Some(Syntax::GitHub) },
    CodeownersLocation { path: "CODEOWNERS", syntax: None },
    CodeownersLocation { path: "docs/CODEOWNERS", syntax: None },
    CodeownersLocation { path: ".gitlab/CODEOWNERS", syntax: Some(Syntax::GitLab) },
    CodeownersLocation { path: ".gitea/CODEOWNERS", syntax: Some(Syntax::Gitea) },
    CodeownersLocation { path: ".forgejo/CODEOWNERS", syntax: Some(Syntax::Gitea) },
    CodeownersLocation { path: ".bitbucket/CODEOWNERS", syntax: Some(Syntax::Bitbucket) },
];

/// The paths of CODEOWNERS files, in order of precedence.
pub const CODEOWNERS_PATHS: [&str; LOCATIONS.len()] = {
    let (mut paths, mut index) = ([""; LOCATIONS.len()], 0);
    while index < paths.len() {
        paths[index] = LOCATIONS[index].path;
        index += 1;
    }
    paths
};

/// A location that the `owner:` filter reads.
#[derive(Debug, Clone, Copy)]
pub struct CodeownersLocation {
    /// The path in the repository.
    pub path: &'static str,
    /// `None` if several hosts use the location, so that the syntax must be detected.
    syntax: Option<Syntax>,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Syntax {
    GitHub,
    GitLab,
    Gitea,
    Bitbucket,
}

impl CodeownersLocation {
    /// Returns the location for a code host's row. Panics if `owner:` does not read `path`, which
    /// in a constant is a compile error.
    pub const fn at(path: &str) -> Self {
        let mut rest = LOCATIONS;
        while let [location, others @ ..] = rest {
            if location.path.eq_ignore_ascii_case(path) {
                return *location;
            }
            rest = others;
        }
        panic!("add this path to LOCATIONS in libs/query/src/owners/locations.rs")
    }
}

pub(super) fn syntax_at(path: &str) -> Option<Syntax> {
    LOCATIONS.iter().find(|location| location.path == path)?.syntax
}
