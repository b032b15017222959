//! Runs a compiled component within limits. Each call has an instance of its own, so that nothing stays from one caller
//! for the next, and a trap leaves nothing broken.

mod bulk;
mod failure;
mod functions;
mod imports;
mod limiter;
mod profile;
mod timer;

pub use failure::{Cause, Failure};
pub use imports::{Grants, Outside, Step};

use crate::{
    Limits, World,
    interface::{File, Findings, Hit, Input, Output, Question, Text, Verdict},
    invalid, printable,
};
use ax_model::Fault;
use functions::Functions;
use imports::Host;
use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    num::NonZeroUsize,
    sync::Arc,
    time::{Duration, Instant},
};
use wasmtime::{
    Config, Engine, Store, UpdateDeadline,
    component::{Component, Instance, InstancePre, TypedFunc},
};

/// Most frames of a stack in a profile.
const MAX_FRAMES: Option<NonZeroUsize> = NonZeroUsize::new(128);
/// Bytes of stack for a compilation, whose code does not depend on them.
const ANY_STACK: usize = 512 << 10;
/// No world has resources; these are a component's own.
const MAX_HANDLES: usize = 1000;

/// Machine code that [`Compiled::of`] has made of a component, in this or another process of this program.
pub struct Compiled(pub(crate) Vec<u8>);

/// A component that is ready to be called.
pub struct Program {
    prepared: InstancePre<Host>,
    limits: Limits,
}

/// How a call is made.
pub struct Call {
    /// What it may ask of the host.
    pub grants: Arc<Grants>,
    /// Answers its searches and requests.
    pub outside: Outside,
    /// Keep all its calls to the host, and not only its log.
    pub is_recorded: bool,
    /// Find out where its fuel goes. That takes a hundred times as long.
    pub is_profiled: bool,
}

/// How a call went.
#[derive(Debug)]
pub struct Run {
    /// What it returned, checked.
    pub output: Result<Output, Failure>,
    /// Fuel that it used.
    pub fuel: u64,
    /// Its time.
    pub took: Duration,
    /// Bytes of its memories at the end.
    pub memory_bytes: u64,
    /// Its calls to the host.
    pub steps: Vec<Step>,
    /// Fuel by stacks of functions, which are joined by `;`, the outermost first.
    pub stacks: BTreeMap<String, u64>,
}

impl Compiled {
    /// Compiles in this process. Time and memory for that have no bound, so that a server uses [`crate::Compiler`].
    pub fn of(component: &[u8]) -> Result<Self, Fault> {
        Self::by(&config(ANY_STACK), component).map_err(unfit)
    }

    /// The same, sooner: it takes the `functions` that an earlier call has returned, and returns those for the next.
    pub(crate) fn again(component: &[u8], functions: &[u8]) -> Result<(Self, Vec<u8>), Fault> {
        let (mut config, functions) = (config(ANY_STACK), Arc::new(Functions::new(functions)));
        config.enable_incremental_compilation(functions.clone()).map_err(unfit)?;
        Ok((Self::by(&config, component).map_err(unfit)?, functions.used()))
    }

    fn by(config: &Config, component: &[u8]) -> wasmtime::Result<Self> {
        Engine::new(config)?.precompile_component(&bulk::in_steps(component)?).map(Self)
    }

    /// Differs between machines and releases that cannot run one another's code.
    pub(crate) fn compatibility() -> Result<u64, Fault> {
        let mut hasher = DefaultHasher::new();
        let engine = Engine::new(&config(ANY_STACK)).map_err(unfit)?;
        (engine.precompile_compatibility_hash(), bulk::STEP).hash(&mut hasher);
        Ok(hasher.finish())
    }
}

impl Call {
    /// A plain call that reaches nothing outside.
    pub fn with(grants: Arc<Grants>) -> Self {
        let outside = Box::new(|_, _: &_, _| Err("nothing answers that here".to_owned()));
        Self { grants, outside, is_recorded: false, is_profiled: false }
    }
}

impl Program {
    /// Loads the code, and checks that it imports nothing but our interfaces. Runs none of it.
    pub fn load(compiled: &Compiled, limits: Limits) -> Result<Self, Fault> {
        // An engine of its own: the size of the stack is an engine's, and so is the epoch that ends its calls.
        let engine = Engine::new(&config(limits.stack_bytes as usize)).map_err(unfit)?;
        // SAFETY: these bytes are trusted as machine code. A `Compiled` is only made of what `precompile_component` has
        // returned: here, in a child that runs this program, or in a file whose signature by our own key was verified
        // after it was read into this memory.
        #[allow(unsafe_code)] // as argued above
        let component = unsafe { Component::deserialize(&engine, &compiled.0) }.map_err(unfit)?;
        let prepared = imports::linker(&engine).and_then(|it| it.instantiate_pre(&component));
        let prepared = prepared.map_err(|error| {
            unfit(error).hint(
                "a plugin imports nothing but `ax:plugin`: there are no files, sockets or clocks",
            )
        })?;
        component.initialize_copy_on_write_image().map_err(unfit)?;
        Ok(Self { prepared, limits })
    }

    /// The limits of each call.
    pub fn limits(&self) -> Limits {
        self.limits
    }

    /// Starts an instance, and checks that it has the function of a world. Blocks.
    pub fn check(&self, world: World, grants: Arc<Grants>) -> Result<(), Fault> {
        // The first instance may take longer than a ranker has.
        let limits = Limits { time: self.limits.time.max(Duration::from_secs(2)), ..self.limits };
        let (checked, _) = self.enter(limits, Call::with(grants), |store, instance| match world {
            World::Analyser => analyse(store, instance).map(drop),
            World::Filter => check(store, instance).map(drop),
            World::Ranker => rank(store, instance).map(drop),
            World::Command => run(store, instance).map(drop),
        });
        checked.map_err(|failure| {
            invalid(format!(
                "it does not start as a plugin of the world `{}`: {failure}",
                world.name()
            ))
        })
    }

    /// Calls it. Blocks.
    pub fn call(&self, input: &Input, call: Call) -> Run {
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
        call: Call,
        work: impl FnOnce(&mut Store<Host>, Instance) -> wasmtime::Result<T>,
    ) -> (Result<T, Failure>, Store<Host>) {
        let (engine, deadline) = (self.prepared.engine(), Instant::now() + limits.time);
        // A profile looks at the stack at every function and loop, where the epoch is checked.
        let epochs = u64::from(!call.is_profiled);
        let mut store = Store::new(engine, Host::new(call, limits, deadline));
        store.limiter(|host| &mut host.limiter);
        store.set_hostcall_fuel(limits.answer_bytes as usize);
        store.set_max_component_handles(MAX_HANDLES);
        store.set_epoch_deadline(epochs);
        store.epoch_deadline_callback(move |mut store| {
            store.data().require_time()?;
            profile::sample(&mut store);
            Ok(UpdateDeadline::Continue(epochs))
        });
        let _alarm = timer::set(engine, deadline);
        let instance =
            store.set_fuel(limits.fuel).and_then(|()| self.prepared.instantiate(&mut store));
        let done = instance.and_then(|instance| work(&mut store, instance));
        // Code without a function or a loop does not look at the clock.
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

/// The same code gives the same results, and takes the same fuel, on every machine.
fn config(stack_bytes: usize) -> Config {
    let mut config = Config::new();
    config.consume_fuel(true).epoch_interruption(true).max_wasm_stack(stack_bytes);
    config.cranelift_nan_canonicalization(true).relaxed_simd_deterministic(true);
    config.wasm_memory64(false).wasm_backtrace_max_frames(MAX_FRAMES);
    config
}

fn unfit(error: wasmtime::Error) -> Fault {
    invalid(printable(&format!("{error:#}")))
}
