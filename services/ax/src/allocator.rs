//! The allocator of the whole process, and its settings.

use std::{ffi::c_char, sync::atomic::AtomicPtr};

/// Indexing allocates from many threads at once, and queries must not wait for it; the system's
/// allocator keeps much more memory after a large import. This one tells who holds what: `roles::heap`.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// The settings that jemalloc starts with; the variable `MALLOC_CONF` can change them.
///
/// A live heap profile needs samples from the start: one allocation per 4 MiB, with its stack (docs/perf.md has
/// what that costs). Freed pages go back to the system after a second.
///
/// Rejected: `JEMALLOC_SYS_WITH_MALLOC_CONF` in `.cargo/config.toml`, which `cargo install --git` does not read.
///
/// # Safety argument
///
/// jemalloc declares `const char *malloc_conf` for programs to define. An [`AtomicPtr`] is laid out as a
/// pointer, the text ends with a zero byte and lives as long as the program, and nobody writes to either.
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

    /// What broke: a binary built outside the repository took no samples.
    #[test]
    fn samples_are_taken_however_the_program_is_built() {
        let control = PROF_CTL.as_ref().expect("the allocator has read the settings");
        let control = control.blocking_lock();
        assert!(control.activated());
        assert_eq!(control.lg_sample(), 22);
    }
}
