//! `/api/v1/me` and `/api/v1/people`: the current caller, and the users who have signed in.

use crate::{CallerContext, HttpError, PathParams, grants, path_params::path_param, reply::Reply};
use ax_access::{Rights, Rule, Scope};
use ax_api::access::{CallerBody, PeopleBody, PersonBody};
use ax_auth::{Audited, Credential};
use ax_model::{Code, CodedError};
use ax_proto::access::Person;
use axum::{Extension, Json};
use serde_json::json;

/// Returns the caller's identity, scope and grants.
pub async fn me(call: CallerContext) -> Result<Json<CallerBody>, HttpError> {
    let caller = &call.caller;
    let body = described(&call, caller.person.as_ref(), &caller.rights).await?;
    let scope = if caller.require(Scope::Search).is_ok() { body.scope } else { Scope::Search };
    Ok(Json(CallerBody {
        name: caller.name.clone(),
        credential: caller.credential.describe().0.to_owned(),
        scope,
        ..body
    }))
}

/// Ends the caller's session.
pub(super) async fn sign_out(call: CallerContext) -> Result<Json<CallerBody>, HttpError> {
    let (Credential::Login(id) | Credential::Cookie(id)) = &call.caller.credential else {
        let fault = CodedError::new(
            Code::AccessConflict,
            "this request is not authenticated with a session",
        );
        return Err(fault.hint("to revoke an API key, run `ax keys revoke`").into());
    };
    call.gate.end_session(&call.caller, id).await?;
    me(call).await
}

pub(super) async fn list(call: CallerContext) -> Result<Json<PeopleBody>, HttpError> {
    let mut people = everybody(&call, |_| true)?;
    people.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(Json(PeopleBody { people: people.iter().map(PersonBody::from).collect() }))
}

pub(super) async fn show(
    call: CallerContext,
    path: PathParams,
) -> Result<Json<CallerBody>, HttpError> {
    let person = named(&call, &path)?;
    let rights = call
        .gate
        .watch()
        .map(|watch| call.gate.user_permissions(&watch.read(), &person))
        .ok_or_else(unknown)?;
    Ok(Json(described(&call, Some(&person), &rights).await?))
}

pub(super) async fn remove(
    call: CallerContext,
    path: PathParams,
) -> Result<impl Reply<PersonBody>, HttpError> {
    let person = named(&call, &path)?;
    call.gate.sign_out_everywhere(&person).await?;
    Ok((
        Extension(Audited::with(json!({"name": person.name, "person": person.id}))),
        Json(PersonBody::from(&person)),
    ))
}

async fn described(
    call: &CallerContext,
    person: Option<&Person>,
    rights: &Rights,
) -> Result<CallerBody, CodedError> {
    let grants =
        grants::all(call).into_iter().filter(|named| Rule::is_for_whom(&named.grant, person));
    Ok(CallerBody {
        name: person.map(|person| person.name.clone()).unwrap_or_default(),
        credential: String::new(),
        scope: rights.scope,
        person: person.map(PersonBody::from),
        grants: grants.filter(|_| call.gate.is_required()).map(|grant| grant.name).collect(),
        accounts: person.map(|person| call.gate.list_accounts(&person.id)).unwrap_or_default(),
        num_repositories: call.gate.readable(rights).await?.count(),
    })
}

fn everybody(
    call: &CallerContext,
    is_wanted: impl Fn(&Person) -> bool,
) -> Result<Vec<Person>, CodedError> {
    call.caller.require(Scope::Admin)?;
    let Some(records) = call.gate.watch().map(|watch| watch.read()) else { return Ok(Vec::new()) };
    Ok(records
        .people
        .values()
        .map(|stored| &stored.value)
        .filter(|person| is_wanted(person))
        .cloned()
        .collect())
}

fn named(call: &CallerContext, path: &PathParams) -> Result<Person, CodedError> {
    let name = path_param(path, "person").trim();
    let mut found = everybody(call, |person| {
        person.id == name || person.subject == name || person.name.eq_ignore_ascii_case(name)
    })?;
    match found.len() {
        0 | 1 => found.pop().ok_or_else(unknown),
        num => Err(CodedError::new(Code::AccessConflict, format!("{num} users match this name"))
            .hint("use the ID shown by `ax people`")),
    }
}

fn unknown() -> CodedError {
    CodedError::new(Code::NotFound, "no such user has signed in")
        .hint("run `ax people` to list the users who have signed in")
}
