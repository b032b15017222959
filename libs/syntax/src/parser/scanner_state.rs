//! Checks the state that the external scanners of Python and Ruby save after each token.
//!
//! Both can write one byte beyond tree-sitter's buffer, and Ruby's cannot restore a here-document
//! delimiter of more than 255 characters. The state depends on the parse, so a check of the text
//! would either miss cases or reject ordinary files. Instead, we use a copy of the grammar whose
//! `serialize` callback is wrapped.
#![allow(unsafe_code, reason = "tree-sitter has no safe way to wrap a scanner")]

use std::cell::Cell;
use std::ffi::{c_uint, c_void};
use std::sync::OnceLock;

use tree_sitter::Language;
use tree_sitter_language::LanguageFn;

/// `TREE_SITTER_SERIALIZATION_BUFFER_SIZE`.
const MAX_STATE_BYTES: usize = 1024;

pub(crate) const PYTHON: usize = 0;
pub(crate) const RUBY: usize = 1;

type Serialize = unsafe extern "C" fn(*mut c_void, *mut u8) -> c_uint;

/// The wrapped copy and the original callback of each grammar.
static WRAPPED: [OnceLock<(Language, Serialize)>; 2] = [const { OnceLock::new() }; 2];

thread_local! {
    /// Whether a scanner lost its state during this thread's current parse.
    pub(super) static HAS_OVERFLOWED: Cell<bool> = const { Cell::new(false) };
}

/// `TSLanguage` of tree-sitter's `parser.h`, in ABI version 14.
#[repr(C)]
struct Version14 {
    counts: [u32; 9],
    max_alias_sequence_length: u16,
    tables_and_lexers: [*const c_void; 15],
    keyword_capture_token: u16,
    scanner_fields: [*const c_void; 5],
    serialize: Option<Serialize>,
    deserialize: *const c_void,
    primary_state_ids: *const c_void,
}

/// `TSLanguage` in ABI version 15.
#[repr(C)]
struct Version15 {
    start: Version14,
    name_and_reserved_words: [*const c_void; 2],
    max_reserved_word_set_size: u16,
    supertype_count: u32,
    supertype_tables: [*const c_void; 3],
    metadata: [u8; 3],
}

/// Returns the checked copy of `grammar`, which `ID` names.
pub(crate) fn checked<const ID: usize>(grammar: LanguageFn) -> Language {
    let (language, _) = WRAPPED[ID].get_or_init(|| {
        let original = Language::new(grammar);
        let (version, original) = (original.abi_version(), original.into_raw());
        // SAFETY: The ABI version fixes the layout. The original is static and points only to static
        // data, and the copy is never freed, nor changed after it is shared.
        unsafe {
            let copy: *mut Version14 = match version {
                14 => Box::into_raw(Box::new(original.cast::<Version14>().read())),
                15 => Box::into_raw(Box::new(original.cast::<Version15>().read())).cast(),
                _ => panic!("the layout of tree-sitter's ABI version {version} is unknown"),
            };
            let inner = (*copy).serialize.replace(serialize::<ID>);
            (Language::from_raw(copy.cast()), inner.expect("the grammar has an external scanner"))
        }
    });
    language.clone()
}

/// Saves the scanner's state if it is valid. Otherwise, saves the empty state, which resets the scanner.
unsafe extern "C" fn serialize<const ID: usize>(scanner: *mut c_void, buffer: *mut u8) -> c_uint {
    let Some((_, inner)) = WRAPPED[ID].get() else { return 0 };
    let mut state = [0; MAX_STATE_BYTES + 16];
    // SAFETY: The scanner belongs to this grammar, and exceeds the limit by at most one byte.
    let length = unsafe { inner(scanner, state.as_mut_ptr()) };
    let fitting = state[..MAX_STATE_BYTES].get(..length as usize);
    let Some(state) = fitting.filter(|state| ID != RUBY || after_ruby_state(state) == Some(&[]))
    else {
        HAS_OVERFLOWED.set(true);
        return 0;
    };
    // SAFETY: tree-sitter's buffer has `MAX_STATE_BYTES` bytes.
    unsafe { buffer.copy_from_nonoverlapping(state.as_ptr(), state.len()) };
    length
}

/// Skips a state as Ruby's scanner reads it. Each count and length is one byte.
///
/// ```text
/// state = count literal[5]* count (flags[3] length delimiter)*
/// ```
fn after_ruby_state(state: &[u8]) -> Option<&[u8]> {
    let (&num_literals, rest) = state.split_first()?;
    let (&num_heredocs, rest) = rest.get(5 * usize::from(num_literals)..)?.split_first()?;
    (0..num_heredocs).try_fold(rest, |rest, _| rest.get(4 + usize::from(*rest.get(3)?)..))
}
