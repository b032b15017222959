//! Full disks. Writes and new folders below the folder of a full disk fail with ENOSPC.
//!
//! # Safety
//!
//! As in [`super::system`], each function has the C signature of the one that it replaces, and passes its pointers on.
#![allow(unsafe_code)] // replacing the C library cannot be done without it

use super::system::{fail, real_syscall};
use nix::{
    errno::Errno,
    libc::{self, c_char, c_int, c_long},
};
use std::{
    ffi::{CStr, OsStr},
    os::unix::ffi::OsStrExt,
    path::Path,
    sync::atomic::{AtomicU64, Ordering},
};

/// One bit for each machine.
static FULL: AtomicU64 = AtomicU64::new(0);
static REFUSED: AtomicU64 = AtomicU64::new(0);

/// Sets which machines have a full disk, as one bit for each. Returns the previous setting.
pub fn set_full_disks(machines: u64) -> u64 {
    FULL.swap(machines, Ordering::Relaxed)
}

/// The machines on which a write has failed since the last call, as one bit for each.
pub fn take_refused_writes() -> u64 {
    REFUSED.swap(0, Ordering::Relaxed)
}

fn refuses(path: &Path) -> bool {
    let machine = path.iter().find_map(|part| part.to_str()?.strip_prefix("disk")?.parse().ok());
    let bit = machine.map_or(0, |machine: u32| FULL.load(Ordering::Relaxed) & (1 << machine));
    REFUSED.fetch_or(bit, Ordering::Relaxed);
    bit != 0
}

unsafe fn write_unless_full(call: c_long, file: c_int, [a, b, c]: [usize; 3]) -> isize {
    if FULL.load(Ordering::Relaxed) != 0
        && std::fs::read_link(format!("/proc/self/fd/{file}")).is_ok_and(|path| refuses(&path))
    {
        return fail(Errno::ENOSPC) as isize;
    }
    unsafe { real_syscall(call, [file as usize, a, b, c, 0, 0]) as isize }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn write(file: c_int, bytes: *const u8, len: usize) -> isize {
    unsafe { write_unless_full(libc::SYS_write, file, [bytes as usize, len, 0]) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn writev(file: c_int, parts: *const libc::iovec, count: c_int) -> isize {
    unsafe { write_unless_full(libc::SYS_writev, file, [parts as usize, count as usize, 0]) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pwrite64(file: c_int, bytes: *const u8, len: usize, at: i64) -> isize {
    unsafe { write_unless_full(libc::SYS_pwrite64, file, [bytes as usize, len, at as usize]) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn mkdir(name: *const c_char, mode: libc::mode_t) -> c_int {
    let path = Path::new(OsStr::from_bytes(unsafe { CStr::from_ptr(name) }.to_bytes()));
    if FULL.load(Ordering::Relaxed) != 0 && !path.exists() && refuses(path) {
        return fail(Errno::ENOSPC);
    }
    let arguments = [libc::AT_FDCWD as usize, name as usize, mode as usize, 0, 0, 0];
    unsafe { real_syscall(libc::SYS_mkdirat, arguments) as c_int }
}
