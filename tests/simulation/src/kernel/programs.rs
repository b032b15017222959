//! Child processes, which take no simulated time. A fetch from a `file://` remote runs one.
//!
//! # Safety
//!
//! As in [`super::system`], each function has the C signature of the one that it replaces, and passes its pointers on.
#![allow(unsafe_code)] // replacing the C library cannot be done without it

use super::{
    CURRENT,
    system::{fail, original},
};
use nix::{
    errno::Errno,
    libc::{self, c_char, c_int, c_void},
};
use std::{
    ffi::CStr,
    sync::{OnceLock, atomic::AtomicPtr},
};

static BEFORE_FETCH: OnceLock<fn() -> bool> = OnceLock::new();

/// Runs `connect` before each fetch. The fetch fails if `connect` returns false.
pub fn before_fetch(connect: fn() -> bool) {
    BEFORE_FETCH.get_or_init(|| connect);
}

#[unsafe(no_mangle)]
unsafe extern "C" fn posix_spawnp(
    pid: *mut libc::pid_t,
    program: *const c_char,
    actions: *const c_void,
    attributes: *const c_void,
    arguments: *const c_void,
    variables: *const c_void,
) -> c_int {
    type Pointer = *const c_void;
    type Spawn = unsafe extern "C" fn(
        *mut libc::pid_t,
        *const c_char,
        Pointer,
        Pointer,
        Pointer,
        Pointer,
    ) -> c_int;
    static SPAWN: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
    let is_fetch = unsafe { CStr::from_ptr(program) }.to_bytes().ends_with(b"git-upload-pack");
    if is_fetch && CURRENT.get().is_some() && BEFORE_FETCH.get().is_some_and(|connect| !connect()) {
        return libc::ECONNREFUSED;
    }
    unsafe {
        let spawn: Spawn = original(c"posix_spawnp", &SPAWN);
        spawn(pid, program, actions, attributes, arguments, variables)
    }
}

/// A killed process keeps its files open, and would never release the lock on a mirror.
#[unsafe(no_mangle)]
extern "C" fn flock(_file: c_int, _operation: c_int) -> c_int {
    fail(Errno::ENOLCK)
}
