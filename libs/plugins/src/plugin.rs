//! A loaded plugin, with budget enforcement, metrics and logging for its calls.

use crate::{
    Capability, Limits, Manifest, Policy,
    budget::{Budget, BudgetState},
    http,
    interface::{Answer, Input, Output},
    printable,
    sandbox::{CallOptions, Cause, Failure, Grants, HostCallback, Program, Run},
};
use ax_proto::plugins::PluginUse;
use nix::sys::{
    resource::{UsageWho, getrusage},
    time::TimeValLike,
};
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::{
    collections::VecDeque,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{runtime::Handle, sync::Semaphore};

/// Number of recent calls recorded for a plugin on trial.
const KEPT_CALLS: usize = 20;
/// Maximum JSON size of a recorded call. Larger calls are not recorded.
const KEPT_BYTES: usize = 1 << 20;
/// Maximum attempts for a call that times out because it was starved of CPU.
const STARVED_TRIES: usize = 3;
/// Maximum concurrent calls to one command, so that it cannot starve other commands.
const COMMAND_TURNS: usize = 2;

/// A blocking search callback for commands. Takes a query, a limit and a deadline.
pub type Searcher = Box<dyn FnMut(&str, u32, Instant) -> Result<Answer, String> + Send>;

/// A loaded plugin. Calls in progress can finish even after the plugin has been replaced.
pub struct Plugin {
    /// Concurrency limit. Callers take a permit before running the plugin as a command.
    pub turns: Arc<Semaphore>,
    manifest: Manifest,
    program: Program,
    grants: Arc<Grants>,
    runtime: Handle,
    budget: Mutex<Budget>,
    used: Mutex<PluginUse>,
    /// Serialises the calls of a throttled analyser or filter.
    turn: Mutex<()>,
    /// Recent calls as fixtures, recorded while the plugin is on trial.
    calls: Option<Mutex<VecDeque<Value>>>,
}

impl Plugin {
    /// Creates a plugin. Must be called within a Tokio runtime, which runs its HTTP requests.
    pub fn new(manifest: Manifest, program: Program, grants: Arc<Grants>, policy: &Policy) -> Self {
        let budget = Mutex::new(Budget::new(policy, Instant::now()));
        let used = Mutex::default();
        Self {
            turns: Arc::new(Semaphore::new(COMMAND_TURNS)),
            manifest,
            program,
            grants,
            runtime: Handle::current(),
            budget,
            used,
            turn: Mutex::new(()),
            calls: None,
        }
    }

    /// Marks the plugin as on trial, which records its recent calls.
    pub(crate) fn on_trial(self) -> Self {
        Self { calls: Some(Mutex::default()), ..self }
    }

    /// Returns the per-call limits.
    pub fn limits(&self) -> Limits {
        self.program.limits()
    }

    /// Calls the plugin. This blocks, so it must not be called from an async task.
    pub fn call(&self, input: &Input, searcher: Option<Searcher>) -> Result<Output, Failure> {
        self.try_call(input, searcher).0
    }

    /// Calls the plugin, and also returns whether it timed out only because of CPU starvation.
    fn try_call(
        &self,
        input: &Input,
        searcher: Option<Searcher>,
    ) -> (Result<Output, Failure>, bool) {
        let is_of_queries = self.manifest.world.is_of_queries();
        let budget_state = self.budget_state();
        let is_refused = match budget_state {
            BudgetState::Throttled => {
                is_of_queries && !self.budget.lock().take_turn(Instant::now())
            }
            other => other == BudgetState::Off,
        };
        if is_refused {
            let failure = Failure::new(
                Cause::Budget,
                format!("the plugin is {}", self.why_not(budget_state)),
            );
            self.count_failure(&failure);
            return (Err(failure), false);
        }
        let _turn =
            (budget_state == BudgetState::Throttled && !is_of_queries).then(|| self.turn.lock());
        let (outside, is_recorded) = (self.outside(searcher), self.calls.is_some());
        let before = processor_time();
        let run = self.program.call(
            input,
            CallOptions { outside, is_recorded, ..CallOptions::with(self.grants.clone()) },
        );
        let time = processor_time().saturating_sub(before);
        self.count(&run);
        self.spend(input, &run, time);
        self.log(&run);
        self.keep(input, &run);
        let was_starved = was_starved(&run, time);
        (run.output, was_starved)
    }

    /// Returns the output for each file in `input`. If the batch fails, each file is retried alone
    /// with the same limits, so that its result does not depend on the other files. `None` means no
    /// result yet: time ran out, the plugin is off, or it was starved of CPU.
    pub fn call_for_each(
        &self,
        input: &Input,
        until: Option<Instant>,
    ) -> Vec<Option<Result<Output, Failure>>> {
        let call = |input: &Input| {
            let tries =
                (0..STARVED_TRIES).take_while(|_| until.is_none_or(|until| Instant::now() < until));
            let called =
                tries.map(|_| self.try_call(input, None)).find(|(_, was_starved)| !was_starved);
            called
                .map(|(output, _)| output)
                .filter(|it| !it.as_ref().is_err_and(|it| it.cause == Cause::Budget))
        };
        match call(input) {
            Some(Ok(output)) => output.each_alone().into_iter().map(|it| Some(Ok(it))).collect(),
            Some(Err(_)) if input.num_files() > 1 => input.each_alone().iter().map(call).collect(),
            // The batch may have timed out waiting for HTTP responses, so try each file alone.
            None if input.num_files() > 1 => {
                let alone = input.each_alone();
                let mut outcomes: Vec<_> = alone.iter().map_while(call).map(Some).collect();
                outcomes.resize(alone.len(), None);
                outcomes
            }
            other => vec![other; input.num_files()],
        }
    }

    /// Returns the reason why the plugin is switched off, or `None` if it is not.
    pub(crate) fn why_off(&self) -> Option<String> {
        (self.budget_state() == BudgetState::Off).then(|| self.why_not(BudgetState::Off))
    }

    /// Returns the plugin's state and usage statistics.
    pub(crate) fn used(&self) -> PluginUse {
        let state = self.budget_state().name().to_owned();
        PluginUse { state, ..self.used.lock().clone() }
    }

    /// Returns the recent calls, oldest first, if the plugin is on trial.
    pub(crate) fn last_calls(&self) -> Option<Vec<Value>> {
        Some(self.calls.as_ref()?.lock().iter().cloned().collect())
    }

    fn budget_state(&self) -> BudgetState {
        self.budget.lock().budget_state(Instant::now())
    }

    fn why_not(&self, budget_state: BudgetState) -> String {
        format!(
            "{} because it exceeded its budget",
            if budget_state == BudgetState::Off { "switched off" } else { "throttled" }
        )
    }

    fn outside(&self, mut searcher: Option<Searcher>) -> HostCallback {
        let (runtime, max_bytes) = (self.runtime.clone(), self.limits().answer_bytes);
        Box::new(move |capability, argument, deadline| {
            if capability == Capability::Http {
                let url = argument.as_str().unwrap_or_default();
                return runtime.block_on(http::get(url, max_bytes, deadline)).map(|it| json!(it));
            }
            let (query, limit) = (argument["query"].as_str(), argument["limit"].as_u64());
            let search = searcher.as_mut().ok_or("only command plugins can search")?;
            search(query.unwrap_or_default(), limit.unwrap_or(0) as u32, deadline)
                .map(|it| json!(it))
        })
    }

    fn count(&self, run: &Run) {
        let labels = [
            ("plugin", self.manifest.name.clone()),
            ("world", self.manifest.world.name().to_owned()),
        ];
        metrics::counter!("ax_plugin_calls_total", &labels).increment(1);
        metrics::counter!("ax_plugin_fuel_total", &labels).increment(run.fuel);
        metrics::histogram!("ax_plugin_call_seconds", &labels).record(run.took);
        let mut used = self.used.lock();
        used.calls += 1;
        used.fuel = used.fuel.saturating_add(run.fuel);
        used.micros += run.took.as_micros() as u64;
        used.memory_bytes = used.memory_bytes.max(run.memory_bytes);
        metrics::gauge!("ax_plugin_memory_bytes", &labels).set(used.memory_bytes as f64);
        if let Err(failure) = &run.output {
            used.failures += 1;
            used.reason.clone_from(&failure.message);
            self.count_failure(failure);
        }
    }

    fn count_failure(&self, failure: &Failure) {
        let (plugin, world, cause) =
            (self.manifest.name.clone(), self.manifest.world.name(), failure.cause.name());
        metrics::counter!("ax_plugin_failures_total", "plugin" => plugin, "world" => world, "cause" => cause).increment(1);
    }

    /// Charges a call to the budget. Imports may take as long as they need, so analysers and
    /// filters are only charged time for failed calls. A timeout from CPU starvation does not count
    /// as a failure, and neither does a batch that will be retried.
    fn spend(&self, input: &Input, run: &Run, time: Duration) {
        let failure = run.output.as_ref().err();
        let has_failed = failure.is_some() && !was_starved(run, time) && input.num_files() <= 1;
        let is_free = failure.is_none() && !self.manifest.world.is_of_queries();
        let time = if is_free { Duration::ZERO } else { time };
        let Some(why) = self.budget.lock().spend(time, has_failed, Instant::now()) else { return };
        let (plugin, state) = (&self.manifest.name, self.budget_state().name());
        if self.budget_state() == BudgetState::Off {
            tracing::error!(
                plugin,
                why,
                "a plugin was switched off; run `ax plugin enable` to restart it"
            );
        } else {
            tracing::warn!(plugin, state, why, "a plugin exceeded its budget");
        }
        let mut used = self.used.lock();
        used.reason = failure.map_or(why.clone(), |it| format!("{why}; last failure: {it}"));
    }

    fn log(&self, run: &Run) {
        let (plugin, may_log) = (&self.manifest.name, || self.budget.lock().take_line());
        for step in run.steps.iter().filter(|it| it.call == Capability::Log && may_log()) {
            tracing::info!(plugin, line = step.argument.as_str(), "plugin log message");
        }
        if let Some(failure) = run.output.as_ref().err().filter(|_| may_log()) {
            tracing::warn!(plugin, %failure, "a plugin call failed");
        }
    }

    /// Logs a skipped file. The reason comes from the plugin and may quote the file, so it is only
    /// logged if the plugin has the `log` capability.
    pub(crate) fn log_skip(&self, repo: &str, path: &str, reason: &str) {
        if self.budget.lock().take_line() {
            let reason =
                self.grants.capabilities.contains(&Capability::Log).then(|| printable(reason));
            tracing::info!(
                plugin = self.manifest.name,
                repo,
                path,
                reason,
                "a filter excluded a file's contents"
            );
        }
    }

    fn keep(&self, input: &Input, run: &Run) {
        let Some(calls) = &self.calls else { return };
        let call = json!({"input": input, "config": self.grants.config, "host": run.steps, "expected": run.output.as_ref().ok()});
        if call.to_string().len() <= KEPT_BYTES {
            let mut calls = calls.lock();
            calls.push_back(call);
            if calls.len() > KEPT_CALLS {
                calls.pop_front();
            }
        }
    }
}

fn was_starved(run: &Run, processor_time: Duration) -> bool {
    run.output.as_ref().is_err_and(|it| it.cause == Cause::Deadline)
        && processor_time < run.took / 2
}

/// Returns the CPU time used by this thread so far.
fn processor_time() -> Duration {
    let micros = getrusage(UsageWho::RUSAGE_THREAD)
        .map_or(0, |it| (it.user_time() + it.system_time()).num_microseconds());
    Duration::from_micros(micros.unsigned_abs())
}
