//! General data structures and low-level helpers that know nothing about search.

pub(crate) mod bit_set;
pub(crate) mod leb128;
pub(crate) mod memo_cache;
pub(crate) mod mmap;
pub(crate) mod name_trigrams;
pub(crate) mod prefetch;
