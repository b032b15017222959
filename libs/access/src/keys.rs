//! API keys that are declared in the configuration.

use crate::{KEY_PREFIX, Key, Scope, id_of_hash};
use ax_model::{Code, CodedError};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A `[keys.NAME]` section of the configuration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeclaredKey {
    /// One [`Key::hash`], or two during key rotation.
    pub hashes: Vec<String>,
    /// The operations that the key allows.
    pub scope: Scope,
    /// The first day (UTC) on which the key is rejected, as in `2027-06-30`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires: Option<String>,
    /// Globs that restrict the key to matching repositories.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub repositories: Vec<String>,
}

/// The declared keys, indexed by hash.
#[derive(Debug, Clone, Default)]
pub struct Keys(BTreeMap<String, Holder>);

/// The identity and permissions of a declared key.
#[derive(Debug, Clone)]
pub struct Holder {
    /// Name of the key.
    pub name: String,
    /// The operations that the key allows.
    pub scope: Scope,
    /// Globs that restrict the key to matching repositories.
    pub repositories: Vec<String>,
    expires_at_ms: Option<i64>,
}

impl Keys {
    /// Validates the declarations. Errors never quote a hash, in case the key itself was pasted by
    /// mistake.
    pub fn new(declared: &BTreeMap<String, DeclaredKey>) -> Result<Self, CodedError> {
        let mut keys = BTreeMap::new();
        for (name, key) in declared {
            let holder = Holder::of(name, key)?;
            for hash in key.hashes.iter().map(|hash| hash.trim().to_ascii_lowercase()) {
                if hash.starts_with(KEY_PREFIX) {
                    return Err(bad(
                        name,
                        "`hashes` contains the key instead of its hash, so the key is no longer \
                         secret",
                    ));
                } else if id_of_hash(&hash).is_none() {
                    return Err(bad(name, "an entry in `hashes` is truncated or mistyped"));
                } else if keys.insert(hash, holder.clone()).is_some() {
                    return Err(bad(name, "an entry in `hashes` is declared twice"));
                }
            }
        }
        Ok(Self(keys))
    }

    /// Returns the holder of `key`, or `None` if the key is not declared. Fails if it has expired.
    pub fn find(&self, key: &Key, now_ms: i64) -> Result<Option<&Holder>, CodedError> {
        match self.0.get(&key.hash()) {
            Some(holder) if holder.expires_at_ms.is_some_and(|end| end <= now_ms) => {
                Err(Key::refused(&format!("the key `{}` has expired", holder.name)))
            }
            holder => Ok(holder),
        }
    }

    /// Returns the holder with this name, unless its key has expired.
    pub fn named(&self, name: &str, now_ms: i64) -> Option<&Holder> {
        self.0
            .values()
            .find(|it| it.name == name && it.expires_at_ms.is_none_or(|end| end > now_ms))
    }
}

impl Holder {
    fn of(name: &str, key: &DeclaredKey) -> Result<Self, CodedError> {
        let checked = check_name(name).and_then(|()| key.scope.check_limit(&key.repositories));
        checked.map_err(|fault| bad(name, &fault.message))?;
        if !(1..=2).contains(&key.hashes.len()) {
            return Err(bad(name, "`hashes` must have one entry, or two during key rotation"));
        }
        let no_day = || bad(name, "`expires` must be a date, such as \"2027-06-30\"");
        let expires = key.expires.as_deref().map(|day| start_of_day(day).ok_or_else(no_day));
        Ok(Self {
            name: name.to_owned(),
            scope: key.scope,
            repositories: key.repositories.clone(),
            expires_at_ms: expires.transpose()?,
        })
    }
}

/// Checks that the name of a key or grant is safe to use in a path.
pub fn check_name(name: &str) -> Result<(), CodedError> {
    let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
    let bad = || {
        CodedError::new(
            Code::BadRequest,
            "the name must consist of one or more of a-z, A-Z, 0-9, `-` and `_`",
        )
        .in_field("name")
    };
    (is_plain && !name.is_empty()).then_some(()).ok_or_else(bad)
}

/// Parses a date such as `2027-06-30`, and returns its start (UTC) in Unix milliseconds.
pub fn start_of_day(day: &str) -> Option<i64> {
    format!("{}T00:00Z", day.trim()).parse::<Timestamp>().ok().map(|at| at.as_millisecond())
}

fn bad(name: &str, why: &str) -> CodedError {
    CodedError::new(Code::ConfigBadValue, format!("keys.{name}: {why}"))
        .in_field(format!("keys.{name}"))
        .hint("`ax keys generate NAME` prints a new key with its declaration")
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_MS: i64 = 86_400_000;

    fn key(secret: u8) -> Key {
        Key::new([0; 4], [secret; 32])
    }

    fn declare(hashes: &[String], expires: &str) -> Result<Keys, CodedError> {
        let key = DeclaredKey {
            hashes: hashes.to_vec(),
            scope: Scope::Ingest,
            expires: Some(expires.into()),
            repositories: Vec::new(),
        };
        Keys::new(&[("ci".to_owned(), key)].into())
    }

    #[test]
    fn both_keys_of_a_name_pass_until_they_expire() {
        let keys =
            declare(&[key(1).hash(), format!(" {}\n", key(2).hash().to_uppercase())], "1970-01-02")
                .unwrap();
        for sent in [key(1), key(2)] {
            let holder = keys.find(&sent, DAY_MS - 1).unwrap().unwrap();
            assert_eq!((holder.name.as_str(), holder.scope), ("ci", Scope::Ingest));
            assert_eq!(keys.find(&sent, DAY_MS).unwrap_err().code, Code::TokenNeeded);
        }
        assert!(keys.find(&key(3), 0).unwrap().is_none());
    }

    #[test]
    fn a_wrong_declaration_is_refused_and_not_repeated() {
        let hash = || key(1).hash();
        for (hashes, expires, why) in [
            (vec![], "2027-06-30", "one entry"),
            (vec![key(1).reveal()], "2027-06-30", "the key instead of its hash"),
            (vec![hash()[1..].to_owned()], "2027-06-30", "truncated"),
            (vec![hash(), hash()], "2027-06-30", "twice"),
            (vec![hash()], "30.6.2027", "a date"),
        ] {
            let message = declare(&hashes, expires).unwrap_err().message;
            assert!(message.contains(why) && !message.contains("0000"), "{message}");
        }
    }
}
