//! Per-function machine code cache for incremental compilation. When a Python or JavaScript plugin
//! is edited, nearly all functions belong to the interpreter and are unchanged.

use parking_lot::Mutex;
use std::{borrow::Cow, collections::HashMap};
use wasm_encoder::Encode;
use wasmparser::BinaryReader;
use wasmtime::CacheStore;

/// Machine code keyed by a hash of its compilation inputs. The contents are trusted.
#[derive(Debug)]
pub(super) struct Functions {
    before: HashMap<Vec<u8>, Vec<u8>>,
    /// The entries used by this compilation. Only these are saved, so stale entries do not pile up.
    now: Mutex<HashMap<Vec<u8>, Vec<u8>>>,
}

impl Functions {
    /// Restores the cache from the output of [`Functions::used`].
    pub(super) fn new(bytes: &[u8]) -> Self {
        let mut reader = BinaryReader::new(bytes, 0);
        let mut next = || {
            let len = reader.read_var_u32().ok()?;
            Some(reader.read_bytes(len as usize).ok()?.to_vec())
        };
        let before = std::iter::from_fn(|| Some((next()?, next()?))).collect();
        Self { before, now: Mutex::default() }
    }

    pub(super) fn used(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        for (key, code) in self.now.lock().iter() {
            key.encode(&mut bytes);
            code.encode(&mut bytes);
        }
        bytes
    }
}

impl CacheStore for Functions {
    fn get(&self, key: &[u8]) -> Option<Cow<'_, [u8]>> {
        let code = self.before.get(key)?;
        self.insert(key, code.clone());
        Some(code.into())
    }

    fn insert(&self, key: &[u8], code: Vec<u8>) -> bool {
        self.now.lock().insert(key.to_vec(), code);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sandbox::Compiled;

    #[test]
    fn only_a_changed_function_is_compiled_again() {
        let component = |number: u32| {
            let text = format!(
                r#"(component (core module (func (export "a") (result i32) (i32.const 1))
                  (func (export "b") (result i32) (i32.const {number}))))"#
            );
            wat::parse_str(text).unwrap()
        };
        let (_, first) = Compiled::again(&component(2), &[]).unwrap();
        let (code, second) = Compiled::again(&component(3), &first).unwrap();
        assert!(code.0 == Compiled::of(&component(3)).unwrap().0);
        let [first, second] = [first, second].map(|it| Functions::new(&it).before);
        assert_eq!(second.keys().filter(|key| !first.contains_key(*key)).count(), 1);
        assert_eq!(first.len(), second.len());
    }
}
