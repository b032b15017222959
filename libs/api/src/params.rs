//! Strict parsing of query parameters. An unknown name or an out-of-range value is an error that
//! names the parameter, because a silently ignored typo such as `limt=10` is hard to debug.

use ax_model::{Code, CodedError, RepoName};
use percent_encoding::percent_decode;
use std::{collections::BTreeMap, time::Duration};

/// Maximum length of a URL's query string, in bytes. The search query has its own, lower limit.
pub const MAX_QUERY_STRING_BYTES: usize = 256 << 10;

/// The decoded query parameters of a request.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Params {
    values: BTreeMap<String, String>,
}

impl Params {
    /// Parses a query string, rejecting any parameter that is not in `known`.
    pub fn strict(raw: Option<&str>, known: &[&str]) -> Result<Self, CodedError> {
        let params = Self::lenient(raw)?;
        match params.values.keys().find(|name| !known.contains(&name.as_str())) {
            None => Ok(params),
            Some(name) => {
                Err(CodedError::new(Code::BadRequest, format!("unknown parameter `{name}`"))
                    .in_field(name)
                    .hint(format!("valid parameters: {}", known.join(", "))))
            }
        }
    }

    /// Parses a query string with any parameter names, since links to the web UI may carry
    /// third-party parameters.
    pub fn lenient(raw: Option<&str>) -> Result<Self, CodedError> {
        let raw = raw.unwrap_or_default();
        if raw.len() > MAX_QUERY_STRING_BYTES {
            let message = format!(
                "the query string is {} bytes long; the limit is {MAX_QUERY_STRING_BYTES}",
                raw.len()
            );
            return Err(CodedError::new(Code::TooLarge, message));
        }
        let mut values = BTreeMap::new();
        for pair in raw.split('&').filter(|pair| !pair.is_empty()) {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let name = decode(name, "")?;
            let value = decode(value, &name)?;
            if values.insert(name.clone(), value).is_some() {
                let message = format!("`{name}` is given twice");
                return Err(CodedError::new(Code::BadRequest, message).in_field(name));
            }
        }
        Ok(Self { values })
    }

    /// Returns the value of a parameter, or an empty string if it is absent.
    pub fn text(&self, name: &str) -> &str {
        self.values.get(name).map_or("", String::as_str)
    }

    /// Returns the value of a parameter that must be present but may be empty.
    pub fn given(&self, name: &str) -> Result<&str, CodedError> {
        let missing = || CodedError::new(Code::BadRequest, format!("`{name}` is missing"));
        self.values.get(name).map(String::as_str).ok_or_else(|| missing().in_field(name))
    }

    /// Returns the value of a parameter that must be present and non-empty.
    pub fn required(&self, name: &str) -> Result<&str, CodedError> {
        match self.given(name)? {
            "" => {
                Err(CodedError::new(Code::BadRequest, format!("`{name}` is empty")).in_field(name))
            }
            value => Ok(value),
        }
    }

    /// Parses an integer that must be at least `least`. Returns zero if the parameter is absent.
    pub fn number(&self, name: &str, least: u32) -> Result<u32, CodedError> {
        let Some(text) = self.values.get(name) else { return Ok(0) };
        match text.parse() {
            Ok(number) if number >= least => Ok(number),
            _ => Err(bad_value(
                name,
                text,
                &format!(
                    "an integer of at least {least}, within the limits in docs/reference/api.md"
                ),
            )),
        }
    }

    /// Parses a boolean that defaults to false. `name`, `name=true` and `name=1` all mean true.
    pub fn switch(&self, name: &str) -> Result<bool, CodedError> {
        self.switch_or(name, false)
    }

    /// Parses a boolean that defaults to `absent`.
    pub fn switch_or(&self, name: &str, absent: bool) -> Result<bool, CodedError> {
        match self.values.get(name).map(String::as_str) {
            None => Ok(absent),
            Some("false" | "0") => Ok(false),
            Some("" | "true" | "1") => Ok(true),
            Some(other) => Err(bad_value(name, other, "`true` or `false`")),
        }
    }

    /// Parses a duration such as `500ms`, `5s` or a number of milliseconds. Returns zero if the
    /// parameter is absent.
    pub fn duration(&self, name: &str) -> Result<Duration, CodedError> {
        let Some(text) = self.values.get(name) else { return Ok(Duration::ZERO) };
        ax_common::parse_timeout(text, Some(Duration::from_millis(1)))
            .ok_or_else(|| bad_value(name, text, "a duration such as `500ms` or `5s`"))
    }
}

/// Decodes percent-encoded text. Invalid UTF-8 is rejected, because replacing it with U+FFFD would
/// change the search.
pub fn decode(text: &str, field: &str) -> Result<String, CodedError> {
    let spaced = text.replace('+', " ");
    let decoded = percent_decode(spaced.as_bytes()).decode_utf8();
    decoded.map(std::borrow::Cow::into_owned).map_err(|error| {
        CodedError::new(Code::NotUtf8, format!("invalid UTF-8 at byte {}", error.valid_up_to()))
            .in_field(field)
    })
}

fn bad_value(name: &str, given: &str, expected: &str) -> CodedError {
    let shown: String = given.chars().take(40).collect();
    CodedError::new(Code::QueryBadValue, format!("`{name}` is `{shown}`; expected {expected}"))
        .in_field(name)
}

/// Percent-encodes a path or the value of a parameter. Slashes are unchanged.
pub fn encode(text: &str) -> String {
    use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
    const RESERVED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'/').remove(b'.').remove(b'-').remove(b'_');
    utf8_percent_encode(text, RESERVED).to_string()
}

/// Parses a repository name from a request parameter.
pub fn parse_repo_name(name: &str) -> Result<RepoName, CodedError> {
    RepoName::new(name)
        .map_err(|error| CodedError::new(Code::BadRequest, error.to_string()).in_field("repo"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(raw: &str) -> Result<Params, CodedError> {
        Params::strict(Some(raw), &["q", "limit", "all", "timeout"])
    }

    #[test]
    fn decodes_browser_and_curl_query_strings() {
        let params = read("q=a+b%2Bc%20%C3%A9&limit=7&all").unwrap();
        assert_eq!(params.text("q"), "a b+c é");
        assert_eq!(params.number("limit", 1), Ok(7));
        assert_eq!(params.switch("all"), Ok(true));
        assert_eq!(params.switch_or("none", true), Ok(true));
        assert_eq!(read("all=0").unwrap().switch_or("all", true), Ok(false));
        assert_eq!(read("").unwrap().number("limit", 1), Ok(0));
        assert_eq!(read("q=100%").unwrap().text("q"), "100%");
    }

    #[test]
    fn parses_durations_with_units() {
        let time = |text: &str| read(&format!("timeout={text}")).unwrap().duration("timeout");
        assert_eq!(time("5s"), Ok(Duration::from_secs(5)));
        assert_eq!(time("1m"), Ok(Duration::from_secs(60)));
        assert_eq!(time("250ms"), Ok(Duration::from_millis(250)));
        assert_eq!(time("250"), Ok(Duration::from_millis(250)));
        for bad in ["", "0", "-1s", "5h", "99999999999999999999s"] {
            assert_eq!(time(bad).unwrap_err().code, Code::QueryBadValue, "{bad}");
        }
    }

    #[test]
    fn errors_name_the_invalid_parameter() {
        let code = |raw: &str| read(raw).map(|_| ()).unwrap_err();
        assert_eq!(code("limt=1").code, Code::BadRequest);
        assert_eq!(code("limt=1").field, "limt");
        assert_eq!(code("q=a&q=b").code, Code::BadRequest);
        assert_eq!(code("q=%ff").code, Code::NotUtf8);
        assert_eq!(code("q=%ff").field, "q");
        assert_eq!(code(&"x".repeat(10 << 20)).code, Code::TooLarge);
        for bad in ["-1", "0", "x", "4294967296", "1.5"] {
            let fault = read(&format!("limit={bad}")).unwrap().number("limit", 1).unwrap_err();
            assert_eq!((fault.code, fault.field.as_str()), (Code::QueryBadValue, "limit"), "{bad}");
        }
        assert_eq!(read("all=maybe").unwrap().switch("all").unwrap_err().code, Code::QueryBadValue);
    }
}
