//! Limits the size of tree-sitter's parse stack.
//!
//! If a text ends with a deep and ambiguous stack, tree-sitter takes quadratic time and memory, in
//! one step that cannot be cancelled: 12 kB of `a<a<…` in Java take 400 MB. It also frees such a
//! stack recursively. The library does not report the stack's size, so we count the allocations
//! that have the size of a stack node.
#![allow(unsafe_code, reason = "tree-sitter's allocation hooks are C functions")]

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::ffi::c_void;
use std::sync::Once;

/// `sizeof(StackNode)` in tree-sitter's `stack.c`, on 64-bit targets. A test fails if it changes.
const NODE_BYTES: usize = 232;
/// Each unreduced token has a node, and so has each comment of an unbroken series. Freeing a node
/// can take 100 bytes of a thread's 2 MiB stack.
const MAX_NODES: usize = 10_000;
/// The first nodes are only counted. tree-sitter reuses nodes, so most texts need no more.
const UNTRACKED_NODES: usize = 1_000;

thread_local! {
    /// The number of nodes that the current parse has allocated, or `None` between parses.
    static NUM_ALLOCATED: Cell<Option<usize>> = const { Cell::new(None) };
    /// The addresses of the tracked nodes that have not been freed.
    static LIVE: RefCell<BTreeSet<usize>> = const { RefCell::new(BTreeSet::new()) };
}

unsafe extern "C" {
    safe fn malloc(size: usize) -> *mut c_void;
    fn free(pointer: *mut c_void);
}

/// Installs the allocation hooks. Each thread must call this before it uses tree-sitter.
pub(crate) fn install() {
    static INSTALLED: Once = Once::new();
    // SAFETY: Other threads wait here, and the hooks use the same allocator as the defaults.
    INSTALLED.call_once(|| unsafe {
        tree_sitter::ffi::ts_set_allocator(Some(allocate), None, None, Some(release));
    });
}

/// Counts this thread's stack nodes until it is dropped.
pub(super) struct StackLimit(());

impl StackLimit {
    pub(super) fn start() -> Self {
        NUM_ALLOCATED.set(Some(0));
        Self(())
    }

    pub(super) fn is_exceeded(&self) -> bool {
        UNTRACKED_NODES + LIVE.with_borrow(BTreeSet::len) > MAX_NODES
    }
}

impl Drop for StackLimit {
    fn drop(&mut self) {
        NUM_ALLOCATED.set(None);
        LIVE.take();
    }
}

fn is_tracking() -> bool {
    NUM_ALLOCATED.get() > Some(UNTRACKED_NODES)
}

extern "C" fn allocate(size: usize) -> *mut c_void {
    let pointer = malloc(size);
    // This aborts the process, as tree-sitter's default does.
    assert!(size == 0 || !pointer.is_null(), "tree-sitter failed to allocate {size} bytes");
    if size == NODE_BYTES {
        NUM_ALLOCATED.set(NUM_ALLOCATED.get().map(|count| count + 1));
        if is_tracking() {
            LIVE.with_borrow_mut(|live| live.insert(pointer.addr()));
        }
    }
    pointer
}

unsafe extern "C" fn release(pointer: *mut c_void) {
    if is_tracking() {
        LIVE.with_borrow_mut(|live| live.remove(&pointer.addr()));
    }
    // SAFETY: tree-sitter passes null, or a live pointer from the C allocator.
    unsafe { free(pointer) }
}
