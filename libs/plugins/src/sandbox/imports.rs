//! Host functions that plugins can import. All of them are linked, because interpreters import
//! their entire world. A call fails unless its capability has been granted.

use super::{CallOptions, Cause, Failure, limiter::Limiter, profile::Profile};
use crate::{
    Capability, Limits, http,
    interface::{Answer, Response, VERSION},
    printable,
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Instant,
};
use wasmtime::{Engine, StoreContextMut, component::Linker};

/// Maximum number of searches and HTTP requests per plugin call.
const MAX_OUTSIDE_CALLS: u32 = 100;
/// Maximum number of host calls recorded per plugin call.
const MAX_STEPS: usize = 1000;

/// The resources that a plugin may access.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Grants {
    /// The granted capabilities.
    pub capabilities: BTreeSet<Capability>,
    /// Hosts that `http` may contact.
    pub hosts: Vec<String>,
    /// Settings available through `config`.
    pub config: BTreeMap<String, String>,
}

/// A callback that runs a search or HTTP request before a deadline. It uses the JSON format of a
/// [`Step`].
pub type HostCallback = Box<dyn FnMut(Capability, &Value, Instant) -> Result<Value, String> + Send>;

/// One call to the host.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    /// The capability that was called.
    pub call: Capability,
    /// The log line, setting key, URL, or search `query` and `limit`.
    pub argument: Value,
    /// The host's response.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub answer: Value,
    /// The error, if the call failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// Fuel used before this call.
    #[serde(default)]
    pub fuel: u64,
}

/// Host-side state of one plugin call.
pub(super) struct Host {
    call: CallOptions,
    limits: Limits,
    deadline: Instant,
    num_lines: u64,
    num_outside: u32,
    pub(super) limiter: Limiter,
    pub(super) steps: Vec<Step>,
    pub(super) profile: Option<Profile>,
}

type Context<'a> = StoreContextMut<'a, Host>;

impl Host {
    pub(super) fn new(call: CallOptions, limits: Limits, deadline: Instant) -> Self {
        let (limiter, profile) = (Limiter::new(limits), call.is_profiled.then(Profile::default));
        Self {
            call,
            limits,
            deadline,
            num_lines: 0,
            num_outside: 0,
            limiter,
            steps: Vec::new(),
            profile,
        }
    }

    pub(super) fn require_time(&self) -> Result<(), Failure> {
        if Instant::now() < self.deadline {
            return Ok(());
        }
        Err(Failure::new(
            Cause::Deadline,
            format!("the plugin took longer than {:?}", self.limits.time),
        ))
    }

    fn require(&self, capability: Capability) -> Result<(), Failure> {
        if self.call.grants.capabilities.contains(&capability) {
            return self.require_time();
        }
        Err(Failure::new(
            Cause::Capability,
            format!("the plugin used the `{capability}` capability, which it has not been granted"),
        ))
    }
}

pub(super) fn linker(engine: &Engine) -> wasmtime::Result<Linker<Host>> {
    let mut linker = Linker::new(engine);
    let name = |capability: Capability| format!("ax:plugin/{capability}@{VERSION}");
    linker.instance(&name(Capability::Log))?.func_wrap("write", write)?;
    linker.instance(&name(Capability::Config))?.func_wrap("get", setting)?;
    linker.instance(&name(Capability::Search))?.func_wrap("find", find)?;
    linker.instance(&name(Capability::Http))?.func_wrap("get", get)?;
    Ok(linker)
}

pub(super) fn fuel_used(store: &Context<'_>) -> u64 {
    store.data().limits.fuel - store.get_fuel().unwrap_or(0)
}

fn write(mut store: Context<'_>, (line,): (String,)) -> wasmtime::Result<()> {
    let host = store.data_mut();
    host.require(Capability::Log)?;
    host.num_lines += 1;
    if host.num_lines <= host.limits.log_lines {
        keep(&mut store, Capability::Log, printable(&line).into(), Ok(Value::Null));
    }
    Ok(())
}

fn setting(mut store: Context<'_>, (key,): (String,)) -> wasmtime::Result<(Option<String>,)> {
    store.data().require(Capability::Config)?;
    let value = store.data().call.grants.config.get(&key).cloned();
    if store.data().call.is_recorded {
        keep(&mut store, Capability::Config, printable(&key).into(), Ok(json!(value)));
    }
    Ok((value,))
}

fn find(
    store: Context<'_>,
    (query, limit): (String, u32),
) -> wasmtime::Result<(Result<Answer, String>,)> {
    store.data().require(Capability::Search)?;
    ask(store, Capability::Search, json!({"query": query, "limit": limit}))
}

fn get(store: Context<'_>, (url,): (String,)) -> wasmtime::Result<(Result<Response, String>,)> {
    store.data().require(Capability::Http)?;
    let url = http::allowed(&url, &store.data().call.grants.hosts);
    let url = url.map_err(|why| Failure::new(Cause::Capability, why))?;
    ask(store, Capability::Http, url.as_str().into())
}

fn ask<T: DeserializeOwned>(
    mut store: Context<'_>,
    capability: Capability,
    argument: Value,
) -> wasmtime::Result<(Result<T, String>,)> {
    let host = store.data_mut();
    host.num_outside += 1;
    if host.num_outside > MAX_OUTSIDE_CALLS {
        let why =
            format!("the plugin made more than {MAX_OUTSIDE_CALLS} searches and HTTP requests");
        return Err(Failure::new(Cause::Capability, why).into());
    }
    let answer = (host.call.outside)(capability, &argument, host.deadline);
    host.require_time()?;
    if host.call.is_recorded {
        keep(&mut store, capability, argument, answer.clone());
    }
    Ok((answer.and_then(|it| serde_json::from_value(it).map_err(|error| error.to_string())),))
}

fn keep(store: &mut Context<'_>, call: Capability, argument: Value, answer: Result<Value, String>) {
    let (fuel, error) = (fuel_used(store), answer.as_ref().err().cloned());
    let steps = &mut store.data_mut().steps;
    if steps.len() < MAX_STEPS {
        steps.push(Step { call, argument, answer: answer.unwrap_or_default(), error, fuel });
    }
}
