//! `/api/v1/x/NAME`: runs a command plugin. Its searches use the caller's permissions.

use crate::{
    CallerContext, HttpError, PathParams, path_params::path_param, request_body::parse_json_body,
};
use ax_model::{Code, CodedError};
use ax_plugins::{
    Searcher, Slot, World,
    api::{CommandRequest, OutputBody},
    interface::{Answer, Found, Input, Line, Output},
    sandbox::Cause,
};
use ax_proto::search::{FileMatch, SearchOptions};
use ax_search::root::Root;
use ax_telemetry::in_background;
use axum::{Json, extract::Request};
use std::time::Instant;
use tokio::{runtime::Handle, sync::Semaphore};

/// Limits concurrent commands per process, since each may use all the memory that the policy
/// allows.
static TURNS: Semaphore = Semaphore::const_new(4);
const MAX_FILES: u32 = 1000;
const LINES_PER_FILE: u32 = 20;

pub(super) async fn run(
    call: CallerContext,
    path: PathParams,
    request: Request,
) -> Result<Json<OutputBody>, HttpError> {
    let CommandRequest { arguments } =
        parse_json_body(request, r#"{"arguments": ["one", "two"]}"#).await?;
    let name = path_param(&path, "plugin");
    let slot = find(&call.root, name)?;
    let (plugin, searcher) = (slot.plugin()?.clone(), searcher(call.root.clone(), slot));
    let turns = async { (plugin.turns.clone().acquire_owned().await, TURNS.acquire().await) };
    let turn = tokio::time::timeout(plugin.limits().time, turns).await;
    let turn =
        turn.map_err(|_| CodedError::new(Code::Overloaded, "too many commands are running"))?;
    // Run at low priority, so that searches get the CPU first.
    let called = in_background("ax-command", ax_telemetry::Priority::Low, move || {
        let _turn = turn;
        Ok::<_, CodedError>(plugin.call(&Input::Run(arguments), Some(searcher)))
    });
    let fault = match called.await? {
        Ok(Output::Printed(output)) => {
            return Ok(Json(OutputBody { output, coverage: call.root.coverage() }));
        }
        Ok(Output::Refused(why)) => {
            CodedError::new(Code::CommandRefused, format!("{name}: {why:.2000}"))
        }
        Ok(_) => CodedError::new(Code::Internal, Code::Internal.meaning()),
        Err(failure) => {
            let code = if failure.cause == Cause::Budget {
                Code::PluginUnavailable
            } else {
                Code::PluginFailed
            };
            CodedError::new(code, format!("command `{name}` failed: {failure}"))
        }
    };
    Err(fault.into())
}

fn find(root: &Root, name: &str) -> Result<Slot, CodedError> {
    let loading = || CodedError::new(Code::NotReady, "this node is still loading its plugins");
    let state = root.plugins()?.now().ok_or_else(loading)?;
    state.catalogue.as_ref().map_err(CodedError::clone)?;
    state.of(World::Command).find(|slot| slot.manifest.name == name).cloned().ok_or_else(|| {
        let names: Vec<_> =
            state.of(World::Command).map(|slot| slot.manifest.name.as_str()).collect();
        let hint = if names.is_empty() {
            "no command plugins are installed".to_owned()
        } else {
            format!("available commands: {}", names.join(", "))
        };
        CodedError::new(Code::UnknownPlugin, "unknown command").hint(hint)
    })
}

fn searcher(root: Root, slot: Slot) -> Searcher {
    let runtime = Handle::current();
    Box::new(move |query, limit, deadline| {
        if limit > MAX_FILES {
            return Err(format!("limit {limit} exceeds the maximum of {MAX_FILES}"));
        }
        let left =
            deadline.saturating_duration_since(Instant::now()).min(root.limits().default_timeout);
        let timeout_ms = (left.as_millis() as u32).max(1);
        let options = SearchOptions {
            limit,
            timeout_ms,
            max_lines_per_file: LINES_PER_FILE,
            ..Default::default()
        };
        slot.count_search();
        // `timeout:` and `count:` in the query override the options, so enforce both limits here
        // too.
        let searching = async {
            tokio::time::timeout_at(
                deadline.into(),
                ax_search::search::Searcher::new(&root).search_auxiliary(query, options),
            )
            .await
        };
        let late = |_| Err(CodedError::new(Code::QueryDeadline, "the search timed out"));
        let answer = runtime.block_on(searching).unwrap_or_else(late).map_err(|fault| {
            root.record_failure(&fault); // the plugin may ignore the error

            fault.to_string()
        })?;
        let is_whole = answer.summary.is_some_and(|summary| !summary.more && !summary.partial);
        let complete = is_whole && answer.files.len() <= MAX_FILES as usize;
        Ok(Answer {
            files: answer.files.into_iter().take(MAX_FILES as usize).map(found).collect(),
            complete,
        })
    })
}

fn found(file: FileMatch) -> Found {
    let FileMatch { repo, path, language, labels, lines, num_matched_lines, .. } = file;
    let matched = lines.into_iter().filter(|line| !line.ranges.is_empty());
    let lines = matched.map(|line| Line { number: line.number as u32, text: line.text }).collect();
    Found { repo, path, language, labels, lines, matched_lines: num_matched_lines as u32 }
}
