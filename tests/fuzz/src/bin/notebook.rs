//! The target `notebook` (see `parsers.rs`).
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| ax_fuzz::parsers::notebook(data));
