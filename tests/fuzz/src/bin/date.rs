//! The target `date` (see `parsers.rs`).
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| ax_fuzz::parsers::date(data));
