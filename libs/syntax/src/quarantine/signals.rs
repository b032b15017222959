//! Records the text that a crashing thread was parsing, and then lets the crash proceed.
#![allow(unsafe_code, reason = "there is no safe way to handle SIGSEGV")]

use std::ffi::{CStr, CString, c_int, c_void};
use std::io::{self, Cursor, Write as _};
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;
use std::sync::OnceLock;

use nix::fcntl::{OFlag, open};
use nix::libc::siginfo_t;
use nix::sys::signal::{SaFlags, SigAction, SigHandler, SigSet, Signal, raise, sigaction};
use nix::sys::stat::Mode;

use super::{CURRENT, Fingerprint};

/// SIGBUS is left out, because it reports a failed read of a mapped file, which is not the text's fault.
const SIGNALS: [Signal; 4] = [Signal::SIGABRT, Signal::SIGSEGV, Signal::SIGILL, Signal::SIGFPE];

static FILE: OnceLock<CString> = OnceLock::new();
/// The previous action for each of [`SIGNALS`], such as Rust's report of a stack overflow.
static PREVIOUS: [OnceLock<SigAction>; SIGNALS.len()] = [const { OnceLock::new() }; SIGNALS.len()];

/// Installs the handler. Only the first call has an effect.
pub(super) fn install(file: &Path) -> io::Result<()> {
    if FILE.set(CString::new(file.as_os_str().as_bytes())?).is_err() {
        return Ok(());
    }
    // After a stack overflow, the handler needs the alternate stack that Rust gives each thread.
    let action =
        SigAction::new(SigHandler::SigAction(handle), SaFlags::SA_ONSTACK, SigSet::empty());
    for (signal, previous) in SIGNALS.into_iter().zip(&PREVIOUS) {
        // SAFETY: The handler does not allocate or lock, and makes only async-signal-safe calls.
        let _ = previous.set(unsafe { sigaction(signal, &action) }?);
    }
    Ok(())
}

extern "C" fn handle(number: c_int, info: *mut siginfo_t, _: *mut c_void) {
    let Some(index) = SIGNALS.iter().position(|signal| *signal as c_int == number) else { return };
    // SAFETY: The kernel passes valid information. A signal that was sent has a sender.
    let sender = unsafe { ((*info).si_code <= 0).then(|| (*info).si_pid()) };
    // A signal from another process, such as a watchdog, interrupts an arbitrary thread.
    if sender.is_none_or(|pid| pid.cast_unsigned() == std::process::id())
        && let Some((text, file)) = CURRENT.take().zip(FILE.get())
    {
        // SAFETY: The pointer is set only while a `guard` on this thread borrows the text.
        let _ = append(file, Fingerprint::new(unsafe { &*text }));
    }
    if let Some(previous) = PREVIOUS[index].get() {
        // SAFETY: This action was installed before.
        let _ = unsafe { sigaction(SIGNALS[index], previous) };
    }
    // A fault repeats by itself when the handler returns.
    if sender.is_some() {
        let _ = raise(SIGNALS[index]);
    }
}

fn append(file: &CStr, fingerprint: Fingerprint) -> io::Result<()> {
    let mut line = Cursor::new([0; 64]);
    writeln!(line, "{fingerprint}")?;
    let flags = OFlag::O_WRONLY | OFlag::O_CREAT | OFlag::O_APPEND;
    let file = open(file, flags, Mode::S_IRUSR | Mode::S_IWUSR)?;
    nix::unistd::write(file, &line.get_ref()[..line.position() as usize])?;
    Ok(())
}
