//! `/api/v1/me` and `/api/v1/people`.

use super::{Call, HttpFault, PathParams, grants, shards::text_of};
use crate::access::{AccountBody, Audited, Credential};
use ax_access::{Rights, Rule, Scope};
use ax_model::{Code, Fault};
use ax_proto::access::Person;
use axum::{Json, response::IntoResponse};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

/// Who somebody is, and what they may do.
#[derive(Serialize, JsonSchema)]
pub(crate) struct CallerBody {
    pub name: String,
    /// `none`, `admin token`, `declared key`, `key`, `login`, `session` or `proxy`; empty for another person.
    pub credential: &'static str,
    /// `search`, `ingest`, `operator` or `admin`.
    pub scope: Scope,
    /// `null` for a service.
    pub person: Option<PersonBody>,
    /// The names of the grants that are for them.
    pub grants: Vec<String>,
    pub accounts: Vec<AccountBody>,
    /// Repositories that they may read; `null` for all.
    pub num_repositories: Option<usize>,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct PersonBody {
    id: String,
    name: String,
    subject: String,
    email: String,
    pub groups: Vec<String>,
    /// The last sign-in; zero once an admin has signed them out.
    seen_at_ms: i64,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct PeopleBody {
    people: Vec<PersonBody>,
}

pub(crate) async fn me(call: Call) -> Result<Json<CallerBody>, HttpFault> {
    let caller = &call.caller;
    let body = described(&call, caller.person.as_ref(), &caller.rights).await?;
    let scope = if caller.require(Scope::Search).is_ok() { body.scope } else { Scope::Search };
    Ok(Json(CallerBody {
        name: caller.name.clone(),
        credential: caller.credential.describe().0,
        scope,
        ..body
    }))
}

/// Ends the session of this request.
pub(super) async fn sign_out(call: Call) -> Result<Json<CallerBody>, HttpFault> {
    let (Credential::Login(id) | Credential::Cookie(id)) = &call.caller.credential else {
        let fault = Fault::new(Code::AccessConflict, "this request has no session to end");
        return Err(fault.hint("a key ends by `ax keys revoke`").into());
    };
    call.gate.end_session(&call.caller, id).await?;
    me(call).await
}

pub(super) async fn list(call: Call) -> Result<Json<PeopleBody>, HttpFault> {
    let mut people = everybody(&call, |_| true)?;
    people.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(Json(PeopleBody { people: people.iter().map(PersonBody::from).collect() }))
}

pub(super) async fn show(call: Call, path: PathParams) -> Result<Json<CallerBody>, HttpFault> {
    let person = named(&call, &path)?;
    let rights =
        call.gate.watch().map(|it| call.gate.rights_of(&it.read(), &person)).ok_or_else(unknown)?;
    Ok(Json(described(&call, Some(&person), &rights).await?))
}

pub(super) async fn remove(call: Call, path: PathParams) -> Result<impl IntoResponse, HttpFault> {
    let person = named(&call, &path)?;
    call.gate.sign_out_everywhere(&person).await?;
    Ok((
        Audited::with(json!({"name": person.name, "person": person.id})),
        Json(PersonBody::from(&person)),
    ))
}

async fn described(
    call: &Call,
    person: Option<&Person>,
    rights: &Rights,
) -> Result<CallerBody, Fault> {
    let grants = grants::all(call).into_iter().filter(|it| Rule::is_for_whom(&it.grant, person));
    Ok(CallerBody {
        name: person.map(|it| it.name.clone()).unwrap_or_default(),
        credential: "",
        scope: rights.scope,
        person: person.map(PersonBody::from),
        grants: grants.filter(|_| call.gate.is_required()).map(|it| it.name).collect(),
        accounts: person.map(|it| call.gate.accounts_of(&it.id)).unwrap_or_default(),
        num_repositories: call.gate.readable(rights).await?.count(),
    })
}

fn everybody(call: &Call, is_wanted: impl Fn(&Person) -> bool) -> Result<Vec<Person>, Fault> {
    call.caller.require(Scope::Admin)?;
    let Some(records) = call.gate.watch().map(|it| it.read()) else { return Ok(Vec::new()) };
    Ok(records.people.values().map(|it| &it.value).filter(|it| is_wanted(it)).cloned().collect())
}

fn named(call: &Call, path: &PathParams) -> Result<Person, Fault> {
    let name = text_of(path, "person").trim();
    let mut found = everybody(call, |it| {
        it.id == name || it.subject == name || it.name.eq_ignore_ascii_case(name)
    })?;
    match found.len() {
        0 | 1 => found.pop().ok_or_else(unknown),
        num => Err(Fault::new(Code::AccessConflict, format!("{num} people are called so"))
            .hint("take the id from `ax people`")),
    }
}

fn unknown() -> Fault {
    Fault::new(Code::NotFound, "no such person has signed in").hint("`ax people` lists who has")
}

impl From<&Person> for PersonBody {
    fn from(person: &Person) -> Self {
        let Person { id, name, subject, email, groups, seen_at_ms, .. } = person.clone();
        Self { id, name, subject, email, groups, seen_at_ms }
    }
}
