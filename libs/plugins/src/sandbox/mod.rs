//! Runs a compiled component under resource limits. Each call gets a fresh instance, so no state
//! leaks between callers and a trap cannot affect later calls.

mod bulk;
mod failure;
mod functions;
mod imports;
mod limiter;
mod profile;
mod timer;

pub use failure::{Cause, Failure};
pub use imports::{Grants, HostCallback, Step};

use crate::{
    Limits, World,
    interface::{File, Findings, Hit, Input, Output, Question, Text, Verdict},
    invalid, printable,
};
use ax_model::CodedError;
use functions::Functions;
use imports::Host;
use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    num::NonZeroUsize,
    ops::Deref,
    sync::Arc,
    time::{Duration, Instant},
};
use wasmtime::{
    Config, Engine, Store, UpdateDeadline,
    component::{Component, Instance, InstancePre, TypedFunc},
};

/// Maximum stack depth captured in a profile.
const MAX_FRAMES: Option<NonZeroUsize> = NonZeroUsize::new(128);
/// Placeholder stack size for compilation. The generated code does not depend on it.
const ANY_STACK: usize = 512 << 10;
/// Maximum number of resource handles. No world defines resources, so all are internal to the
/// component.
const MAX_HANDLES: usize = 1000;

/// Machine code produced by [`Compiled::of`], in this process or another running the same binary.
pub struct Compiled(pub(crate) Vec<u8>);

/// A component that is ready to be called.
pub struct Program {
    /// The trait object keeps Wasmtime's many types out of the `Send` checks and drop code of every
    /// crate that holds a plugin, which shortens their compilation.
    prepared: Box<dyn Deref<Target = InstancePre<Host>> + Send + Sync>,
    limits: Limits,
}

/// Options for a plugin call.
pub struct CallOptions {
    /// The resources that the plugin may access.
    pub grants: Arc<Grants>,
    /// Handles the plugin's searches and HTTP requests.
    pub outside: HostCallback,
    /// Whether to record all host calls, not just log lines.
    pub is_recorded: bool,
    /// Whether to profile fuel use. This makes the call about 100 times slower.
    pub is_profiled: bool,
}

/// The result and statistics of a call.
#[derive(Debug)]
pub struct Run {
    /// The validated output.
    pub output: Result<Output, Failure>,
    /// Fuel used.
    pub fuel: u64,
    /// Wall-clock duration.
    pub took: Duration,
    /// Total size of the instance's memories at the end of the call.
    pub memory_bytes: u64,
    /// The recorded host calls.
    pub steps: Vec<Step>,
    /// Fuel used per call stack. Keys are function names joined by `;`, outermost first.
    pub stacks: BTreeMap<String, u64>,
}

impl Compiled {
    /// Compiles in this process, with no time or memory limit. Servers should use
    /// [`crate::Compiler`] instead.
    pub fn of(component: &[u8]) -> Result<Self, CodedError> {
        Self::by(&config(ANY_STACK), component).map_err(unfit)
    }

    /// Compiles incrementally, reusing the `functions` cache from an earlier call. Returns the code
    /// and the updated cache.
    pub(crate) fn again(component: &[u8], functions: &[u8]) -> Result<(Self, Vec<u8>), CodedError> {
        let (mut config, functions) = (config(ANY_STACK), Arc::new(Functions::new(functions)));
        config.enable_incremental_compilation(functions.clone()).map_err(unfit)?;
        Ok((Self::by(&config, component).map_err(unfit)?, functions.used()))
    }

    fn by(config: &Config, component: &[u8]) -> wasmtime::Result<Self> {
        Engine::new(config)?.precompile_component(&bulk::in_steps(component)?).map(Self)
    }

    /// Returns a hash that differs between machines and releases whose code is incompatible.
    pub(crate) fn compatibility() -> Result<u64, CodedError> {
        let mut hasher = DefaultHasher::new();
        let engine = Engine::new(&config(ANY_STACK)).map_err(unfit)?;
        (engine.precompile_compatibility_hash(), bulk::STEP).hash(&mut hasher);
        Ok(hasher.finish())
    }
}

impl CallOptions {
    /// Creates default call options, with no access to search or HTTP.
    pub fn with(grants: Arc<Grants>) -> Self {
        // The frozen fixtures in `tests/plugins/published` contain this exact message.
        let outside = Box::new(|_, _: &_, _| Err("nothing answers that here".to_owned()));
        Self { grants, outside, is_recorded: false, is_profiled: false }
    }
}

impl Program {
    /// Loads the code without running it, and checks that it only imports our interfaces.
    pub fn load(compiled: &Compiled, limits: Limits) -> Result<Self, CodedError> {
        // Use a separate engine, because the stack size and the interruption epoch are per engine.
        let engine = Engine::new(&config(limits.stack_bytes as usize)).map_err(unfit)?;
        // SAFETY: these bytes are trusted as machine code. A `Compiled` only ever holds output from
        // `precompile_component`: from this process, from a child running the same binary, or from
        // a file whose signature was verified with our own key after it was read into memory.
        #[allow(unsafe_code)] // see the safety comment above
        let component = unsafe { Component::deserialize(&engine, &compiled.0) }.map_err(unfit)?;
        let prepared = imports::linker(&engine).and_then(|it| it.instantiate_pre(&component));
        let prepared = prepared.map_err(|error| {
            unfit(error).hint(
                "plugins can only import `ax:plugin`; files, sockets and clocks are not available",
            )
        })?;
        component.initialize_copy_on_write_image().map_err(unfit)?;
        Ok(Self { prepared: Box::new(Box::new(prepared)), limits })
    }

    /// Returns the per-call limits.
    pub fn limits(&self) -> Limits {
        self.limits
    }

    /// Instantiates the component, and checks that it exports the function for `world`. This call
    /// blocks.
    pub fn check(&self, world: World, grants: Arc<Grants>) -> Result<(), CodedError> {
        // The first instantiation may take longer than a ranker's timeout.
        let limits = Limits { time: self.limits.time.max(Duration::from_secs(2)), ..self.limits };
        let (checked, _) =
            self.enter(limits, CallOptions::with(grants), |store, instance| match world {
                World::Analyser => analyse(store, instance).map(drop),
                World::Filter => check(store, instance).map(drop),
                World::Ranker => rank(store, instance).map(drop),
                World::Command => run(store, instance).map(drop),
            });
        checked.map_err(|failure| {
            invalid(format!(
                "the component cannot be started as a plugin for the `{}` world: {failure}",
                world.name()
            ))
        })
    }

    /// Calls the plugin, blocking until it returns.
    pub fn call(&self, input: &Input, call: CallOptions) -> Run {
        let began = Instant::now();
        let (output, mut store) =
            self.enter(self.limits, call, |store, instance| invoke(store, instance, input));
        let checked = |it: Output| {
            it.check(input).map(|()| it).map_err(|why| Failure::new(Cause::Invalid, why))
        };
        let output = output.and_then(checked);
        let fuel = self.limits.fuel - store.get_fuel().unwrap_or(0);
        let host = store.data_mut();
        Run {
            output,
            fuel,
            took: began.elapsed(),
            memory_bytes: host.limiter.memory_bytes,
            steps: std::mem::take(&mut host.steps),
            stacks: host.profile.take().map(|it| it.finish(fuel)).unwrap_or_default(),
        }
    }

    fn enter<T>(
        &self,
        limits: Limits,
        call: CallOptions,
        work: impl FnOnce(&mut Store<Host>, Instance) -> wasmtime::Result<T>,
    ) -> (Result<T, Failure>, Store<Host>) {
        let (engine, deadline) = (self.prepared.engine(), Instant::now() + limits.time);
        // An epoch deadline of zero runs the callback at every function entry and loop iteration,
        // which lets the profiler sample the stack.
        let epochs = u64::from(!call.is_profiled);
        let mut store = Store::new(engine, Host::new(call, limits, deadline));
        store.limiter(|host| &mut host.limiter);
        store.set_hostcall_fuel(limits.answer_bytes as usize);
        store.set_max_component_handles(MAX_HANDLES);
        store.set_epoch_deadline(epochs);
        store.epoch_deadline_callback(move |mut store| {
            store.data().require_time()?;
            if let Some(mut profile) = store.data_mut().profile.take() {
                profile.sample(&store, || imports::fuel_used(&store));
                store.data_mut().profile = Some(profile);
            }
            Ok(UpdateDeadline::Continue(epochs))
        });
        let _alarm = timer::set(engine, deadline);
        let instance =
            store.set_fuel(limits.fuel).and_then(|()| self.prepared.instantiate(&mut store));
        let done = instance.and_then(|instance| work(&mut store, instance));
        // Check the deadline again, because code with no calls or loops never checks the epoch.
        let done = done.and_then(|done| Ok(store.data().require_time().map(|()| done)?));
        (done.map_err(|error| Failure::of(&error, &limits)), store)
    }
}

type Export<P, R> = wasmtime::Result<TypedFunc<P, (R,)>>;

fn analyse<'a>(store: &mut Store<Host>, of: Instance) -> Export<(&'a [File],), Vec<Findings>> {
    of.get_typed_func(store, "analyse")
}

fn check<'a>(store: &mut Store<Host>, of: Instance) -> Export<(&'a [Text],), Vec<Verdict>> {
    of.get_typed_func(store, "check")
}

fn rank<'a>(store: &mut Store<Host>, of: Instance) -> Export<(&'a Question, &'a [Hit]), Vec<f64>> {
    of.get_typed_func(store, "rank")
}

fn run<'a>(
    store: &mut Store<Host>,
    of: Instance,
) -> Export<(&'a [String],), Result<String, String>> {
    of.get_typed_func(store, "run")
}

fn invoke(store: &mut Store<Host>, of: Instance, input: &Input) -> wasmtime::Result<Output> {
    Ok(match input {
        Input::Analyse(files) => Output::Findings(analyse(store, of)?.call(store, (files,))?.0),
        Input::Check(texts) => Output::Verdicts(check(store, of)?.call(store, (texts,))?.0),
        Input::Rank { question, hits } => {
            Output::Scores(rank(store, of)?.call(store, (question, hits))?.0)
        }
        Input::Run(arguments) => run(store, of)?
            .call(store, (arguments,))?
            .0
            .map_or_else(Output::Refused, Output::Printed),
    })
}

/// Builds a deterministic engine configuration: results and fuel use are the same on every machine.
fn config(stack_bytes: usize) -> Config {
    let mut config = Config::new();
    config.consume_fuel(true).epoch_interruption(true).max_wasm_stack(stack_bytes);
    config.cranelift_nan_canonicalization(true).relaxed_simd_deterministic(true);
    config.wasm_memory64(false).wasm_backtrace_max_frames(MAX_FRAMES);
    config
}

fn unfit(error: wasmtime::Error) -> CodedError {
    invalid(printable(&format!("{error:#}")))
}
