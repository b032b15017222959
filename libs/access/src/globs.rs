//! Globs of repositories' names.

use ax_model::{Code, Fault};
use globset::{GlobBuilder, GlobSet, GlobSetBuilder};

const MAX_GLOBS: usize = 1000;
const MAX_GLOB_BYTES: usize = 512;
/// Braces may nest, and each level is one of a regular expression.
const MAX_BRACES: usize = 16;

/// Globs as connections have them: `*` ends at a slash, `**` does not, and case is ignored.
#[derive(Debug, Clone)]
pub struct Globs(GlobSet);

impl Globs {
    /// Compiles the value of `repositories`. Without a glob nothing matches.
    pub fn new(globs: &[String]) -> Result<Self, Fault> {
        let bad = |why: String| {
            Fault::new(Code::BadRequest, format!("repositories: {why}")).in_field("repositories")
        };
        if globs.len() > MAX_GLOBS {
            return Err(bad(format!("there are {} globs; the most is {MAX_GLOBS}", globs.len())));
        }
        let mut set = GlobSetBuilder::new();
        for glob in globs.iter().map(|it| it.trim()) {
            if !(1..=MAX_GLOB_BYTES).contains(&glob.len()) || glob.matches('{').count() > MAX_BRACES
            {
                return Err(bad(format!(
                    "a glob has 1 to {MAX_GLOB_BYTES} bytes, and at most {MAX_BRACES} braces"
                )));
            }
            if glob.contains("://") || glob.ends_with('/') {
                let fault =
                    bad("a glob is of names, which have no `://` and no `/` at their end"
                        .to_owned());
                return Err(fault.hint("as in `github.com/acme/*`; `ax repos` lists the names"));
            }
            let glob =
                GlobBuilder::new(glob).literal_separator(true).case_insensitive(true).build();
            set.add(glob.map_err(|error| bad(error.to_string()))?);
        }
        set.build().map(Self).map_err(|_| bad("the globs are too large together".to_owned()))
    }

    /// Whether one of them matches.
    pub fn is_match(&self, name: &str) -> bool {
        self.0.is_match(name)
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
