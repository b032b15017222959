//! Functions of the C library that this program defines itself, so that the linker binds all of its code to them.
//!
//! # Safety
//!
//! Each function has the C signature of the one that it replaces, uses its pointers only as that one would, and gives
//! an answer which that one may give. Outside a simulation, and for what is not simulated, it calls the original.
//! `syscall` is variadic in C; Linux on x86-64 and AArch64 passes variadic integers like fixed ones, and arguments that
//! the caller left out are only passed on. A [`Gate`] orders memory between one thread's turn and the next. A thread
//! that is killed waits for ever, so that what others borrow from its stack stays valid.
#![allow(unsafe_code)] // replacing the C library cannot be done without it

use super::{CURRENT, EXIT, ThreadId, with};
use nix::{
    errno::Errno,
    libc::{self, c_int, c_long, c_uint, c_void, pthread_attr_t, pthread_t, timespec},
};
use std::{
    ffi::CStr,
    sync::atomic::{AtomicPtr, AtomicU32, Ordering},
    time::Duration,
};

type Routine = extern "C" fn(*mut c_void) -> *mut c_void;

/// Where a thread waits for its turn, in the real kernel.
#[derive(Default)]
pub(super) struct Gate(AtomicU32);

impl Gate {
    pub fn open(&self) {
        self.0.store(1, Ordering::Release);
        self.futex(libc::FUTEX_WAKE, 1);
    }

    pub fn pass(&self) {
        while self.0.swap(0, Ordering::Acquire) == 0 {
            self.futex(libc::FUTEX_WAIT, 0);
        }
    }

    fn futex(&self, op: c_int, value: usize) {
        let (word, op) = (self.0.as_ptr() as usize, (op | libc::FUTEX_PRIVATE_FLAG) as usize);
        unsafe { real_syscall(libc::SYS_futex, [word, op, value, 0, 0, 0]) };
    }
}

/// Rust's locks, channels and condition variables all wait through this.
#[unsafe(no_mangle)]
unsafe extern "C" fn syscall(
    number: c_long,
    a: usize,
    b: usize,
    c: usize,
    d: usize,
    e: usize,
    f: usize,
) -> c_long {
    match (CURRENT.get(), number) {
        (Some(me), libc::SYS_futex) => unsafe { futex(me, a, b as c_int, c as u32, d as _) },
        (Some(_), libc::SYS_getrandom) => unsafe { getrandom(a as _, b, 0) as c_long },
        _ => unsafe { real_syscall(number, [a, b, c, d, e, f]) },
    }
}

unsafe fn futex(me: ThreadId, word: usize, op: c_int, value: u32, time: *const timespec) -> c_long {
    let since = match op & !libc::FUTEX_PRIVATE_FLAG {
        libc::FUTEX_WAKE => return with(|it| it.wake(word, value as usize)) as c_long,
        libc::FUTEX_WAIT => super::now(),
        libc::FUTEX_WAIT_BITSET => Duration::ZERO,
        _ => return fail(Errno::ENOSYS).into(),
    };
    if unsafe { AtomicU32::from_ptr(word as _) }.load(Ordering::SeqCst) != value {
        return fail(Errno::EAGAIN).into();
    }
    let time = unsafe { time.as_ref() };
    let deadline = time.map(|time| since + Duration::new(time.tv_sec as u64, time.tv_nsec as u32));
    if super::wait(me, word, deadline) { 0 } else { fail(Errno::ETIMEDOUT).into() }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: libc::clockid_t, out: *mut timespec) -> c_int {
    let time = match (CURRENT.get(), clock) {
        (Some(me), libc::CLOCK_REALTIME) => super::calendar_time(me),
        (Some(_), _) => super::now(),
        (None, _) => {
            let arguments = [clock as usize, out as usize, 0, 0, 0, 0];
            return unsafe { real_syscall(libc::SYS_clock_gettime, arguments) } as c_int;
        }
    };
    let time = timespec { tv_sec: time.as_secs() as _, tv_nsec: time.subsec_nanos().into() };
    unsafe { out.write(time) };
    0
}

#[unsafe(no_mangle)]
unsafe extern "C" fn getrandom(out: *mut u8, len: usize, flags: c_uint) -> isize {
    if CURRENT.get().is_none() || len == 0 {
        let arguments = [out as usize, len, flags as usize, 0, 0, 0];
        return unsafe { real_syscall(libc::SYS_getrandom, arguments) } as isize;
    }
    unsafe { out.write_bytes(0, len) }; // a slice must be initialised
    super::fill_random(unsafe { std::slice::from_raw_parts_mut(out, len) });
    len as isize
}

/// What a new thread is given.
struct Start {
    id: ThreadId,
    gate: &'static Gate,
    routine: Routine,
    argument: *mut c_void,
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_create(
    handle: *mut pthread_t,
    attributes: *const pthread_attr_t,
    routine: Routine,
    argument: *mut c_void,
) -> c_int {
    type Create =
        unsafe extern "C" fn(*mut pthread_t, *const pthread_attr_t, Routine, *mut c_void) -> c_int;
    static CREATE: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
    let create: Create = unsafe { original(c"pthread_create", &CREATE) };
    let Some(me) = CURRENT.get() else {
        return unsafe { create(handle, attributes, routine, argument) };
    };
    let (id, gate) = with(|scheduler| scheduler.add(me));
    let start = Box::into_raw(Box::new(Start { id, gate, routine, argument }));
    let error = unsafe { create(handle, attributes, run_in_turn, start.cast()) };
    if error == 0 {
        with(|scheduler| scheduler.started(id, unsafe { *handle } as usize));
    }
    error
}

extern "C" fn run_in_turn(start: *mut c_void) -> *mut c_void {
    let start = unsafe { Box::from_raw(start.cast::<Start>()) };
    start.gate.pass();
    CURRENT.set(Some(start.id));
    EXIT.with(|_| ());
    (start.routine)(start.argument)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_join(handle: pthread_t, result: *mut *mut c_void) -> c_int {
    type Join = unsafe extern "C" fn(pthread_t, *mut *mut c_void) -> c_int;
    static JOIN: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
    while let Some(me) = CURRENT.get()
        && with(|scheduler| scheduler.is_alive(handle as usize))
    {
        super::wait(me, handle as usize, None);
    }
    unsafe { original::<Join>(c"pthread_join", &JOIN)(handle, result) }
}

/// No thread is ever interrupted, so that none has to make way for one.
#[unsafe(no_mangle)]
extern "C" fn sched_yield() -> c_int {
    0
}

/// On a busy machine, a thread with a low priority would hold up all others.
#[unsafe(no_mangle)]
extern "C" fn setpriority(_which: c_uint, _who: libc::id_t, _niceness: c_int) -> c_int {
    0
}

/// Events of files come in real time. Without them ingest polls.
#[unsafe(no_mangle)]
extern "C" fn inotify_init1(_flags: c_int) -> c_int {
    fail(Errno::EMFILE)
}

/// Libraries size their pools by this. One core, so that a seed means the same on every machine.
#[unsafe(no_mangle)]
unsafe extern "C" fn sched_getaffinity(pid: libc::pid_t, len: usize, cores: *mut u8) -> c_int {
    unsafe { cores.write_bytes(0, len) };
    if CURRENT.get().is_some() && len > 0 {
        unsafe { cores.write(1) };
        return 0;
    }
    let arguments = [pid as usize, len, cores as usize, 0, 0, 0];
    unsafe { real_syscall(libc::SYS_sched_getaffinity, arguments) }.min(0) as c_int
}

/// Keeps this thread and its children on one of the cores that it may use: a turn passes more quickly within a core.
pub fn keep_to_core(number: usize) {
    const WORD: usize = usize::BITS as usize;
    let (mut allowed, mut only) = ([0usize; 16], [0usize; 16]);
    let len = size_of_val(&only);
    unsafe { sched_getaffinity(0, len, allowed.as_mut_ptr().cast()) };
    let mut cores = (0..len * 8).filter(|core| (allowed[core / WORD] >> (core % WORD)) & 1 == 1);
    if let Some(core) = cores.nth(number) {
        only[core / WORD] = 1 << (core % WORD);
        unsafe {
            real_syscall(libc::SYS_sched_setaffinity, [0, len, only.as_ptr() as usize, 0, 0, 0])
        };
    }
}

pub(super) unsafe fn real_syscall(number: c_long, [a, b, c, d, e, f]: [usize; 6]) -> c_long {
    type Syscall = unsafe extern "C" fn(c_long, ...) -> c_long;
    static SYSCALL: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
    unsafe { original::<Syscall>(c"syscall", &SYSCALL)(number, a, b, c, d, e, f) }
}

/// The C library's own function, whose type must be `F`. Not in a `OnceLock`, which may wait through [`syscall`].
pub(super) unsafe fn original<F>(name: &CStr, cache: &AtomicPtr<c_void>) -> F {
    let mut found = cache.load(Ordering::Relaxed);
    if found.is_null() {
        found = unsafe { libc::dlsym(libc::RTLD_NEXT, name.as_ptr()) };
        assert!(!found.is_null(), "the C library is linked dynamically");
        cache.store(found, Ordering::Relaxed);
    }
    unsafe { std::mem::transmute_copy(&found) }
}

pub(super) fn fail(errno: Errno) -> c_int {
    errno.set();
    -1
}
