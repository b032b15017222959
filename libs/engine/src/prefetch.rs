//! Has the processor load bytes before they are read. A search jumps about in gigabytes, and would wait at each jump.

/// Bytes that are asked for in advance.
#[cfg(target_arch = "x86_64")]
pub(crate) const AHEAD: usize = 1024;

/// Asks for the beginning of bytes that are read soon.
#[cfg(target_arch = "x86_64")]
pub(crate) fn prefetch(bytes: &[u8]) {
    const CACHE_LINE: usize = 64;
    if let Some(sse) = pulp::core_arch::x86::Sse::try_new() {
        for line in bytes.chunks(CACHE_LINE).take(AHEAD / CACHE_LINE) {
            sse._mm_prefetch::<{ std::arch::x86_64::_MM_HINT_T0 }>(line.as_ptr().cast());
        }
    }
}

/// Stable Rust has no such instruction for other processors.
#[cfg(not(target_arch = "x86_64"))]
pub(crate) fn prefetch(_bytes: &[u8]) {}
