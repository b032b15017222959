//! The segment settings that are fixed for a generation: the format and the tokenizer.

use crate::{Code, CodedError};
use std::{fmt, str::FromStr};

/// The segment format version that this release reads and writes.
pub const SEGMENT_FORMAT: u32 = 1;

/// The method used to split text into words for ranking. It never affects whether a file matches.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Tokenizer {
    /// Emits identifiers and their parts, split at case changes, digits and underscores.
    #[default]
    Code,
    /// Like `Code`, but also emits pairs of adjacent Chinese, Japanese and Korean characters.
    Cjk,
}

impl Tokenizer {
    const ALL: [Self; 2] = [Self::Code, Self::Cjk];

    /// Returns the name used in user input and in stored data.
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
    type Err = CodedError;

    fn from_str(name: &str) -> Result<Self, CodedError> {
        let found = Self::ALL.into_iter().find(|it| it.name().eq_ignore_ascii_case(name.trim()));
        found.ok_or_else(|| {
            CodedError::new(Code::BadRequest, format!("unknown tokenizer `{name}`"))
                .in_field("tokenizer")
                .hint(format!("use one of: {}", Self::ALL.map(Self::name).join(", ")))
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
        assert_eq!("jieba".parse::<Tokenizer>().unwrap_err().hint, "use one of: code, cjk");
    }
}
