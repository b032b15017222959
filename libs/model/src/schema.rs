//! What a generation fixes about its segments: their format and their tokenizer.

use crate::{Code, Fault};
use std::{fmt, str::FromStr};

/// The version of the segment format that this release writes and reads.
pub const SEGMENT_FORMAT: u32 = 1;

/// How texts are split into the words by which files are ranked. It never decides whether a file matches.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Tokenizer {
    /// Identifiers, and their parts by case, digits and underscores.
    #[default]
    Code,
    /// Besides, each two adjacent characters of Chinese, Japanese and Korean.
    Cjk,
}

impl Tokenizer {
    const ALL: [Self; 2] = [Self::Code, Self::Cjk];

    /// As it is typed and stored.
    pub fn name(self) -> &'static str {
        match self {
            Self::Code => "code",
            Self::Cjk => "cjk",
        }
    }
}

impl fmt::Display for Tokenizer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Tokenizer {
    type Err = Fault;

    fn from_str(name: &str) -> Result<Self, Fault> {
        let found = Self::ALL.into_iter().find(|it| it.name().eq_ignore_ascii_case(name.trim()));
        found.ok_or_else(|| {
            Fault::new(Code::BadRequest, format!("this release has no tokenizer `{name}`"))
                .in_field("tokenizer")
                .hint(format!("take one of: {}", Self::ALL.map(Self::name).join(", ")))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_read_as_people_type_it() {
        assert_eq!(" CJK\n".parse(), Ok(Tokenizer::Cjk));
        assert_eq!("code".parse(), Ok(Tokenizer::Code));
        assert_eq!("jieba".parse::<Tokenizer>().unwrap_err().hint, "take one of: code, cjk");
    }
}
