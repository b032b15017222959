//! The keys that a configuration declares.

use crate::{KEY_PREFIX, Key, key::is_hash};
use ax_model::{Code, Fault};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt};

/// What a key allows. Each includes those before it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Scope {
    /// To add remote repositories, and to remove repositories.
    Ingest,
    /// Every change.
    #[default]
    Admin,
}

/// `[keys.NAME]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeclaredKey {
    /// One [`Key::hash`], or two while the key is being replaced.
    pub hashes: Vec<String>,
    /// What it allows.
    pub scope: Scope,
    /// The first day, in UTC, on which it is refused, as in `2027-06-30`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires: Option<String>,
}

/// Keys by their hashes.
#[derive(Debug, Clone, Default)]
pub struct Keys(BTreeMap<String, Holder>);

#[derive(Debug, Clone)]
struct Holder {
    name: String,
    scope: Scope,
    expires_at_ms: Option<i64>,
}

impl Keys {
    /// Checks declarations. No error repeats a hash: somebody may have pasted the key in its place.
    pub fn new(declared: &BTreeMap<String, DeclaredKey>) -> Result<Self, Fault> {
        let mut keys = BTreeMap::new();
        for (name, key) in declared {
            let holder = Holder::of(name, key)?;
            for hash in key.hashes.iter().map(|hash| hash.trim().to_ascii_lowercase()) {
                if hash.starts_with(KEY_PREFIX) {
                    return Err(bad(
                        name,
                        "`hashes` has the key itself, which is no secret any more",
                    ));
                } else if !is_hash(&hash) {
                    return Err(bad(name, "one of its `hashes` is cut off or mistyped"));
                } else if keys.insert(hash, holder.clone()).is_some() {
                    return Err(bad(name, "one of its `hashes` is declared twice"));
                }
            }
        }
        Ok(Self(keys))
    }

    /// The name and the scope of the key that a caller has sent, if it allows what is `needed`.
    pub fn check(&self, sent: &str, needed: Scope, now_ms: i64) -> Result<(&str, Scope), Fault> {
        let refused = |code, why: &str| {
            Fault::new(code, why)
                .in_field("authorization")
                .hint("docs/secure.md#api-keys says how to get one")
        };
        let key = Key::parse(sent)
            .ok_or_else(|| refused(Code::TokenNeeded, "this key is cut off or mistyped"))?;
        let Holder { name, scope, expires_at_ms } = self.0.get(&key.hash()).ok_or_else(|| {
            refused(Code::TokenNeeded, "this key is not declared, or not any more")
        })?;
        if expires_at_ms.is_some_and(|end| end <= now_ms) {
            Err(refused(Code::TokenNeeded, &format!("the key `{name}` has expired")))
        } else if *scope < needed {
            Err(refused(
                Code::OutOfScope,
                &format!("this needs the scope `{needed}`; the key `{name}` has `{scope}`"),
            ))
        } else {
            Ok((name, *scope))
        }
    }
}

impl Holder {
    fn of(name: &str, key: &DeclaredKey) -> Result<Self, Fault> {
        if name.is_empty() || !name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c)) {
            return Err(bad(name, "a name is made of a-z, A-Z, 0-9, `-` and `_`"));
        }
        if !(1..=2).contains(&key.hashes.len()) {
            return Err(bad(
                name,
                "`hashes` has one entry, or two while the key is being replaced",
            ));
        }
        let start_of = |day: &str| format!("{}T00:00Z", day.trim()).parse::<Timestamp>();
        let expires = key.expires.as_deref().map(start_of).transpose();
        let expires = expires.map_err(|_| bad(name, "`expires` is a day, as in \"2027-06-30\""))?;
        Ok(Self {
            name: name.to_owned(),
            scope: key.scope,
            expires_at_ms: expires.map(|at| at.as_millisecond()),
        })
    }
}

impl fmt::Display for Scope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Ingest => "ingest",
            Self::Admin => "admin",
        })
    }
}

fn bad(name: &str, why: &str) -> Fault {
    Fault::new(Code::ConfigBadValue, format!("keys.{name}: {why}"))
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

    fn declare(hashes: &[String], expires: &str) -> Result<Keys, Fault> {
        let key = DeclaredKey {
            hashes: hashes.to_vec(),
            scope: Scope::Ingest,
            expires: Some(expires.into()),
        };
        Keys::new(&[("ci".to_owned(), key)].into())
    }

    #[test]
    fn both_keys_of_a_name_pass_within_scope_and_time() {
        let keys =
            declare(&[key(1).hash(), format!(" {}\n", key(2).hash().to_uppercase())], "1970-01-02")
                .unwrap();
        for sent in [key(1).reveal(), key(2).reveal()] {
            assert_eq!(keys.check(&sent, Scope::Ingest, DAY_MS - 1), Ok(("ci", Scope::Ingest)));
            assert_eq!(
                keys.check(&sent, Scope::Ingest, DAY_MS).unwrap_err().code,
                Code::TokenNeeded
            );
            assert_eq!(keys.check(&sent, Scope::Admin, 0).unwrap_err().code, Code::OutOfScope);
        }
        for sent in [key(3).reveal(), key(1).hash()] {
            assert_eq!(keys.check(&sent, Scope::Ingest, 0).unwrap_err().code, Code::TokenNeeded);
        }
    }

    #[test]
    fn a_wrong_declaration_is_refused_and_not_repeated() {
        let hash = || key(1).hash();
        for (hashes, expires, why) in [
            (vec![], "2027-06-30", "one entry"),
            (vec![key(1).reveal()], "2027-06-30", "the key itself"),
            (vec![hash()[1..].to_owned()], "2027-06-30", "cut off"),
            (vec![hash(), hash()], "2027-06-30", "twice"),
            (vec![hash()], "30.6.2027", "a day"),
        ] {
            let message = declare(&hashes, expires).unwrap_err().message;
            assert!(message.contains(why) && !message.contains("0000"), "{message}");
        }
    }
}
