//! The `/debug/heap` endpoint, which reports memory use by function for `ax perf inspect --heap`.
//!
//! jemalloc samples one allocation per 4 MiB, and retains its stack trace until it is freed. A
//! profile therefore shows all live memory, regardless of when it was allocated. A counting wrapper
//! around the allocator would give the total, but not the functions responsible.

use ax_http_api::HttpError;
use ax_model::{Code, CodedError};
use axum::{Json, Router, routing::post};
use jemalloc_pprof::{PROF_CTL, StackProfile};
use serde::Serialize;
use std::{collections::HashMap, ffi::c_void};

/// Name prefixes of functions that allocate on behalf of their caller. Stacks are truncated at that
/// caller.
const ALLOCATING: &[&str] = &[
    "_rj",
    "je_",
    "prof_",
    "imalloc",
    "arena_",
    "malloc",
    "calloc",
    "realloc",
    "__r",
    "alloc",
    "core::",
    "std::",
    "hashbrown::",
    "bytes::",
    "T as alloc::",
    "T as core::",
    "tikv_jemallocator",
];

#[derive(Debug, Serialize)]
struct Heap {
    /// Folded stacks, one `a;b;c BYTES` per line, with the outermost frame first.
    stacks: String,
    /// Live bytes, estimated from the samples.
    bytes: u64,
}

/// Returns the `/debug/heap` route. The caller must add access control.
pub fn routes() -> Router {
    Router::new().route("/debug/heap", post(heap))
}

async fn heap() -> Result<Json<Heap>, HttpError> {
    let profile = ax_telemetry::blocking(take_profile).await;
    Ok(Json(profile.map_err(|error| unavailable(&error.to_string()))??))
}

fn take_profile() -> Result<Heap, CodedError> {
    let control = PROF_CTL.as_ref();
    let control = control.ok_or_else(|| unavailable("allocation sampling is disabled"))?;
    let profile = control.blocking_lock().dump_profile();
    let folded = fold(&profile.map_err(|error| unavailable(&error.to_string()))?);
    Ok(Heap { bytes: folded.values().sum(), stacks: ax_flamegraph::write(&folded) })
}

fn fold(profile: &StackProfile) -> ax_flamegraph::Folded {
    let mut names = HashMap::new();
    let mut folded = ax_flamegraph::Folded::new();
    for (stack, _) in profile.iter() {
        let mut frames: Vec<&str> = Vec::with_capacity(stack.addrs.len());
        for address in &stack.addrs {
            names.entry(*address).or_insert_with(|| functions_at(*address));
        }
        frames.extend(stack.addrs.iter().flat_map(|address| &names[address]).map(String::as_str));
        let is_own = |frame: &&str| {
            let name = frame.trim_start_matches(['<', '&']);
            !ALLOCATING.iter().any(|start| name.starts_with(start))
        };
        let end = frames.iter().rposition(is_own).map_or(frames.len(), |last| last + 1);
        *folded.entry(frames[..end].join(";")).or_default() += stack.weight as u64;
    }
    folded
}

/// Returns the functions at a return address, outermost first. Inlining can produce several.
fn functions_at(address: usize) -> Vec<String> {
    let mut found = Vec::new();
    backtrace::resolve(address as *mut c_void, |symbol| {
        let name = symbol.name().map_or_else(|| "[unknown]".to_owned(), |name| format!("{name:#}"));
        found.push(name.replace(';', ","));
    });
    if found.is_empty() {
        found.push("[unknown]".to_owned());
    }
    found.reverse();
    found
}

fn unavailable(why: &str) -> CodedError {
    CodedError::new(Code::ProfilerUnavailable, format!("cannot take a heap profile: {why}"))
        .hint("start the process without `MALLOC_CONF`, or include `prof:true` in it")
}
