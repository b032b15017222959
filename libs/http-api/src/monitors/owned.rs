//! Stores the records that belong to a caller: monitors and saved searches.

use crate::{CallerContext, coordination::require_cluster};
use ax_access::Scope;
use ax_cluster::{
    Rows, Table,
    monitors::{Monitor, Owner, SavedSearch, derive_id},
    replication::{Replicated, next_number},
};
use ax_model::{Code, CodedError};
use ax_search::cluster_view::ClusterView;
use std::time::Duration;

const MAX_NAME_CHARS: usize = 100;
const MAX_QUERY_BYTES: usize = 4096;
const MAX_PER_OWNER: usize = 100;
const MAX_RECORDS: usize = 10_000;
/// How long to wait for this node's copy of the records to load, or to include a change.
const SEEN_WITHIN: Duration = Duration::from_secs(5);

pub(crate) trait Owned: Replicated {
    const NOUN: &'static str;
    fn table(view: &ClusterView) -> &Table<Self>;
    /// Returns `None` for a tombstone.
    fn owner(&self) -> Option<&Owner>;
    fn name(&self) -> &str;
    fn tombstone(id: String, number: u64) -> Self;
}

macro_rules! owned {
    ($record:ident, $noun:literal, $table:ident) => {
        impl Owned for $record {
            const NOUN: &'static str = $noun;
            fn table(view: &ClusterView) -> &Table<Self> {
                &view.$table
            }
            fn owner(&self) -> Option<&Owner> {
                self.owner.as_ref()
            }
            fn name(&self) -> &str {
                &self.name
            }
            fn tombstone(id: String, number: u64) -> Self {
                Self { id, number, removed: true, ..Self::default() }
            }
        }
    };
}

owned!(Monitor, "monitor", monitors);
owned!(SavedSearch, "saved search", saved_searches);

pub(crate) async fn rows<R: Owned>(view: Option<&ClusterView>) -> Result<Rows<R>, CodedError> {
    let Some(view) = view else { return Ok(Rows::default()) };
    tokio::time::timeout(SEEN_WITHIN, R::table(view).loaded()).await.map_err(|_| {
        CodedError::new(Code::CoordinationUnavailable, "the coordination store is unavailable")
    })
}

/// Checks whether the caller owns a record, or is an admin.
pub(crate) fn may_manage(call: &CallerContext, record: &impl Owned) -> bool {
    call.caller.owns(record.owner())
        || record.owner().is_some() && call.caller.require(Scope::Admin).is_ok()
}

pub(super) async fn find<R: Owned>(call: &CallerContext, id: &str) -> Result<R, CodedError> {
    let all = rows::<R>(call.cluster.as_deref()).await?;
    all.get(id).filter(|record| may_manage(call, *record)).cloned().ok_or_else(not_found::<R>)
}

/// Validates a name and the length of a query, and returns the trimmed name.
pub(super) fn check_name(name: &str, query: &str) -> Result<String, CodedError> {
    let name = name.trim();
    if !(1..=MAX_NAME_CHARS).contains(&name.chars().count()) || name.contains(char::is_control) {
        let message = format!("the name must be one line of 1 to {MAX_NAME_CHARS} characters");
        return Err(CodedError::new(Code::BadRequest, message).in_field("name"));
    }
    if query.len() > MAX_QUERY_BYTES {
        let message =
            format!("the query has {} bytes; the maximum is {MAX_QUERY_BYTES}", query.len());
        return Err(CodedError::new(Code::QueryTooLarge, message).in_field("query"));
    }
    Ok(name.to_owned())
}

/// Adds or replaces the caller's record with this name. `build` receives the record's ID, its new
/// version number, and the record that it replaces.
pub(super) async fn save<R: Owned>(
    call: &CallerContext,
    name: &str,
    may_replace: bool,
    build: impl Fn(String, u64, Option<R>) -> R,
) -> Result<R, CodedError> {
    let (all, owner) = (rows::<R>(call.cluster.as_deref()).await?, call.caller.as_owner());
    let id = derive_id(&[&owner.id, name]);
    let change = |there: Option<R>| {
        let number = next_number(there.as_ref());
        let there = there.filter(|record| record.owner().is_some());
        match &there {
            Some(old) if may_replace && call.caller.owns(old.owner()) => {}
            Some(old) => {
                let fault = CodedError::new(
                    Code::SetExists,
                    format!("{} `{}` already exists", R::NOUN, old.name()),
                );
                return Err(fault
                    .in_field("name")
                    .hint("choose another name, or replace the existing one"));
            }
            None => check_room(call, &all, &owner)?,
        }
        Ok(Some(build(id.clone(), number, there)))
    };
    update(call, &id, change).await
}

pub(super) async fn remove<R: Owned>(call: &CallerContext, id: &str) -> Result<R, CodedError> {
    let record = find::<R>(call, id).await?;
    update(call, id, |there| Ok(Some(R::tombstone(id.to_owned(), next_number(there.as_ref())))))
        .await?;
    Ok(record)
}

fn check_room<R: Owned>(
    call: &CallerContext,
    all: &Rows<R>,
    owner: &Owner,
) -> Result<(), CodedError> {
    let owners = || all.values().filter_map(R::owner);
    let is_limited = call.caller.require(Scope::Admin).is_err();
    let limit = if owners().count() >= MAX_RECORDS {
        format!("{MAX_RECORDS} in total")
    } else if is_limited && owners().filter(|other| other.id == owner.id).count() >= MAX_PER_OWNER {
        format!("{MAX_PER_OWNER} for each user")
    } else {
        return Ok(());
    };
    Err(CodedError::new(
        Code::BadRequest,
        format!("cannot add a {}: the limit is {limit}", R::NOUN),
    )
    .hint("remove one first"))
}

/// Changes a record, and waits until this node sees the change.
async fn update<R: Owned>(
    call: &CallerContext,
    id: &str,
    change: impl Fn(Option<R>) -> Result<Option<R>, CodedError>,
) -> Result<R, CodedError> {
    let stored = require_cluster(call)?.update(id, change).await?;
    let (stored, view) = stored.zip(call.cluster.as_ref()).ok_or_else(not_found::<R>)?;
    let (mut table, number) = (R::table(view).clone(), stored.value.number());
    let seen = async move {
        while table.rows().get(id).is_none_or(|record| record.number() < number) {
            table.changed().await;
        }
    };
    let _ = tokio::time::timeout(SEEN_WITHIN, seen).await; // the change is stored in any case
    Ok(stored.value)
}

pub(super) fn not_found<R: Owned>() -> CodedError {
    CodedError::new(Code::NotFound, format!("{} not found", R::NOUN))
}
