//! `/api/v1/grants`: lists, adds and removes grants.

use crate::{
    CallerContext, HttpError, PathParams, path_params::path_param, reply::Reply,
    request_body::parse_json_body,
};
use ax_access::{Rule, Scope, check_name};
use ax_api::access::{GrantBody, GrantsBody, NewGrant};
use ax_auth::Audited;
use ax_cluster::replication::next_number;
use ax_model::{Code, CodedError};
use ax_proto::access::{Grant, NamedGrant};
use axum::{Extension, Json, extract::Request};
use serde_json::json;

pub(super) async fn list(call: CallerContext) -> Result<Json<GrantsBody>, HttpError> {
    call.caller.require(Scope::Admin)?;
    Ok(Json(GrantsBody { grants: all(&call), enforced: call.gate.is_required() }))
}

/// Returns the grants from the configuration, followed by those added through the API.
pub(super) fn all(call: &CallerContext) -> Vec<GrantBody> {
    let body = |name: &String, grant: &Grant, declared| GrantBody {
        name: name.clone(),
        declared,
        grant: grant.clone(),
    };
    let mut grants: Vec<_> =
        call.gate.declared_grants().iter().map(|(name, grant)| body(name, grant, true)).collect();
    if let Some(records) = call.gate.watch().map(|watch| watch.read()) {
        grants.extend(
            records
                .grants
                .iter()
                .filter_map(|(name, stored)| Some(body(name, stored.value.grant.as_ref()?, false))),
        );
    }
    grants
}

pub(super) async fn add(
    call: CallerContext,
    request: Request,
) -> Result<impl Reply<GrantBody>, HttpError> {
    let example = r#"{"name": "web", "grant": {"groups": ["web"], "repositories": ["github.com/acme/web-*"]}}"#;
    let NewGrant { name, grant, replace } = parse_json_body(request, example).await?;
    check_name(&name)?;
    refuse_declared(&call, &name)?;
    let grant = Rule::new(grant)?.grant;
    let put = |there: Option<NamedGrant>| {
        if !replace
            && there
                .as_ref()
                .and_then(|named| named.grant.as_ref())
                .is_some_and(|existing| *existing != grant)
        {
            let fault =
                CodedError::new(Code::AccessConflict, format!("grant `{name}` already exists"));
            return Err(fault
                .in_field("name")
                .hint("choose another name, or use --replace to overwrite it"));
        }
        Ok(Some(NamedGrant {
            name: name.clone(),
            grant: Some(grant.clone()),
            number: next_number(there.as_ref()),
        }))
    };
    call.gate.update(&name, put).await?;
    let body = GrantBody { name, declared: false, grant };
    Ok((Extension(Audited::with(json!(body))), Json(body)))
}

pub(super) async fn remove(
    call: CallerContext,
    path: PathParams,
) -> Result<impl Reply<GrantBody>, HttpError> {
    let name = path_param(&path, "grant");
    check_name(name)?;
    let before = parking_lot::Mutex::new(Grant::default());
    let remove = |there: Option<NamedGrant>| {
        let Some(grant) = there.as_ref().and_then(|named| named.grant.clone()) else {
            refuse_declared(&call, name)?;
            return Err(CodedError::new(Code::NotFound, "grant not found")
                .hint("run `ax grants` to list all grants"));
        };
        *before.lock() = grant;
        Ok(Some(NamedGrant {
            name: name.to_owned(),
            grant: None,
            number: next_number(there.as_ref()),
        }))
    };
    call.gate.update(name, remove).await?;
    let body = GrantBody { name: name.to_owned(), declared: false, grant: before.into_inner() };
    Ok((Extension(Audited::with(json!(body))), Json(body)))
}

fn refuse_declared(call: &CallerContext, name: &str) -> Result<(), CodedError> {
    let declared = || {
        CodedError::new(
            Code::AccessConflict,
            format!("grant `{name}` is declared in the configuration"),
        )
        .hint("change it in the configuration file or in the Helm chart's values")
    };
    if call.gate.declared_grants().contains_key(name) { Err(declared()) } else { Ok(()) }
}
