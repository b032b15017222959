//! The global allocator and its settings.

use std::{ffi::c_char, sync::atomic::AtomicPtr};

/// Indexing allocates from many threads at once and must not block queries. The system allocator
/// also retains much more memory after a large import. jemalloc additionally supports heap
/// profiling (see `ax_server::roles::heap`).
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// The initial jemalloc settings. The `MALLOC_CONF` environment variable overrides them.
///
/// Live heap profiles need sampling from startup: one allocation per 4 MiB is recorded with its
/// stack (see docs/guides/load-testing.md for the cost). Freed pages are returned to the system after one second.
///
/// Setting `JEMALLOC_SYS_WITH_MALLOC_CONF` in `.cargo/config.toml` is not an alternative, because
/// `cargo install --git` does not read that file.
///
/// # Safety argument
///
/// jemalloc declares `const char *malloc_conf` for programs to define. An [`AtomicPtr`] has the
/// same layout as a pointer, the string is NUL-terminated and static, and neither is ever modified.
#[allow(unsafe_code)]
#[unsafe(export_name = "malloc_conf")]
static SETTINGS: AtomicPtr<c_char> = AtomicPtr::new(
    c"prof:true,prof_active:true,lg_prof_sample:22,background_thread:true,\
      dirty_decay_ms:1000,muzzy_decay_ms:0"
        .as_ptr()
        .cast_mut(),
);

#[cfg(test)]
mod tests {
    use jemalloc_pprof::PROF_CTL;

    /// Heap sampling must not depend on the build configuration of this repository.
    #[test]
    fn heap_sampling_is_enabled_in_every_build() {
        let control = PROF_CTL.as_ref().expect("the allocator has read the settings");
        let control = control.blocking_lock();
        assert!(control.activated());
        assert_eq!(control.lg_sample(), 22);
    }
}
