//! Glob patterns for repository names.

use ax_model::{Code, CodedError};
use globset::{GlobBuilder, GlobSet, GlobSetBuilder};

const MAX_GLOBS: usize = 1000;
const MAX_GLOB_BYTES: usize = 512;
/// Braces can nest, and each level adds a level of nesting to the compiled regex.
const MAX_BRACES: usize = 16;

/// Case-insensitive globs, with the same syntax as in connections: `*` stops at a slash, and `**`
/// does not.
#[derive(Debug, Clone)]
pub struct Globs {
    set: GlobSet,
    /// Every matching name begins with one of these, in lower case.
    pub(crate) prefixes: Vec<String>,
}

impl Globs {
    /// Compiles the value of `repositories`. An empty list matches nothing.
    pub fn new(globs: &[String]) -> Result<Self, CodedError> {
        let bad = |why: String| {
            CodedError::new(Code::BadRequest, format!("repositories: {why}"))
                .in_field("repositories")
        };
        if globs.len() > MAX_GLOBS {
            return Err(bad(format!(
                "too many globs ({}); the maximum is {MAX_GLOBS}",
                globs.len()
            )));
        }
        let mut set = GlobSetBuilder::new();
        for glob in globs.iter().map(|it| it.trim()) {
            if !(1..=MAX_GLOB_BYTES).contains(&glob.len()) || glob.matches('{').count() > MAX_BRACES
            {
                return Err(bad(format!(
                    "each glob must be 1 to {MAX_GLOB_BYTES} bytes long and contain at most \
                     {MAX_BRACES} pairs of braces"
                )));
            }
            if glob.contains("://") || glob.ends_with('/') {
                let fault = bad("a glob must not contain `://` or end with `/`".to_owned());
                return Err(fault.hint(
                    "match repository names, as in `github.com/acme/*`; `ax repos` lists them",
                ));
            }
            let glob =
                GlobBuilder::new(glob).literal_separator(true).case_insensitive(true).build();
            set.add(glob.map_err(|error| bad(error.to_string()))?);
        }
        let set = set.build().map_err(|_| bad("the combined globs are too large".to_owned()))?;
        let prefix = |glob: &String| {
            let is_special = |c: char| !c.is_ascii() || "*?[{\\".contains(c);
            glob.trim().split(is_special).next().unwrap_or_default().to_ascii_lowercase()
        };
        let mut prefixes: Vec<_> = globs.iter().map(prefix).collect();
        prefixes.sort();
        prefixes.dedup_by(|longer, shorter| longer.starts_with(shorter.as_str()));
        Ok(Self { set, prefixes })
    }

    /// Checks whether any of the globs matches `name`.
    pub fn is_match(&self, name: &str) -> bool {
        self.set.is_match(name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_stays_within_its_owner() {
        let globs = Globs::new(&[" git.example/Acme/* ".into(), "lab/**".into()]).unwrap();
        for name in ["git.example/acme/api", "lab/a/b"] {
            assert!(globs.is_match(name), "{name}");
        }
        for name in ["git.example/acme/a/b", "git.example/acme-secret/api", "x/lab/a"] {
            assert!(!globs.is_match(name), "{name}");
        }
    }

    #[test]
    fn what_cannot_match_a_name_is_refused() {
        for glob in
            ["", "https://git.example/acme/*", "acme/", "a[", &"{a,".repeat(99), &"x".repeat(513)]
        {
            assert_eq!(Globs::new(&[glob.to_owned()]).unwrap_err().field, "repositories", "{glob}");
        }
    }
}
