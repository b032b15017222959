//! `/admin`: the cluster's problems, members, shards and quarantined changes.

use super::{
    Section,
    widgets::{ago, badge, failure, heading, table},
};
use crate::{
    Visit,
    html::{Name, number, quantity},
    layout::Tab,
    page,
};
use ax_api::{
    health::{describe_standby, troubles},
    status::{MemberBody, QuarantinedBody, ShardStatusBody, StatusBody},
};
use ax_http_api::HttpState;
use ax_model::CodedError;
use axum::{Router, response::Response};
use maud::{Markup, html};

pub(super) fn routes() -> Router<HttpState> {
    Router::new().route("/admin", page(Tab::Code, show))
}

async fn show(visit: Visit) -> Result<Response, CodedError> {
    let call = &visit.state;
    Section::Status.check(call)?;
    let status = call.status.brief_report().await;
    Ok(Section::Status.page(call, "Cluster status", &render(&status)))
}

fn render(status: &StatusBody) -> Markup {
    let members = html! { @for row in &status.members { (member(row, &status.leader)) } };
    let shards = html! { @for row in &status.shards { (shard(row)) } };
    html! {
        (heading("Cluster status", &Markup::default()))
        (problems(&troubles(status)))
        @if let Some(standby) = &status.standby {
            p class="box" { "This cluster is a " (describe_standby(standby)) "." }
        }
        (totals(status))
        @if !status.members.is_empty() {
            section class="box" {
                h2 { "Members" }
                (table("Members", &["Role", "ID", "State", "Version", "Started"], &members))
            }
        }
        section class="box" {
            h2 { "Shards" }
            p class="note" { "Lag is the number of changes that are not indexed yet." }
            (table("Shards", &["Shard", "State", "Lag", "Indexer", "Query nodes"], &shards))
        }
        @if !status.quarantined.is_empty() { (quarantine(&status.quarantined)) }
        p class="note" {
            "As seen by " (Name(&status.node.id)) ", version " (Name(&status.node.version)) "."
        }
    }
}

fn problems(all: &[String]) -> Markup {
    html! {
        @if all.is_empty() {
            p class="box" { b { "No problems found." } }
        } @else {
            section class="box bad" {
                h2 { (quantity(all.len() as u64, "problem", "problems")) }
                @for text in all { (failure(text)) }
            }
        }
    }
}

fn totals(status: &StatusBody) -> Markup {
    let lags =
        status.shards.iter().map(|shard| shard.published.as_ref().map(|published| published.lag));
    let lag: Option<u64> = lags.sum();
    let failing = status.repositories.iter().filter(|repo| !repo.failure.is_empty()).count();
    let figures = [
        ("Repositories", number((status.repositories.len() + status.num_omitted) as u64)),
        ("Failing imports", number(failing as u64)),
        ("Total lag", lag.map_or_else(|| "unknown".to_owned(), number)),
        ("Generation", status.generation.to_string()),
    ];
    html! {
        dl class="figures" {
            @for (title, figure) in figures { div class="box" { dt { (title) } dd { (figure) } } }
        }
    }
}

fn member(member: &MemberBody, leader: &str) -> Markup {
    let state = if !member.failure.is_empty() {
        badge("failing", true)
    } else if member.draining {
        badge("draining", false)
    } else if member.id == leader {
        badge("leader", false)
    } else {
        badge("running", false)
    };
    html! {
        tr {
            td { (Name(&member.role)) }
            td { (Name(&member.id)) }
            td { (state) }
            td { (Name(&member.version)) }
            td { (ago(member.started_at_ms)) }
        }
    }
}

fn shard(shard: &ShardStatusBody) -> Markup {
    let published = shard.published.as_ref();
    let state = match published {
        _ if !shard.load_failure.is_empty() => badge("not loaded", true),
        None => badge("unknown", false),
        Some(published) if !published.failure.is_empty() => badge("stalled", true),
        Some(published) if published.rebuild.is_some() => badge("rebuilding", true),
        Some(published) if !published.damaged_segments.is_empty() => badge("damaged", true),
        Some(published) if published.lag > 0 => badge("indexing", false),
        Some(_) => badge("up to date", false),
    };
    html! {
        tr {
            td { (shard.shard) }
            td { (state) }
            td { (published.map(|published| number(published.lag)).unwrap_or_default()) }
            td { @if shard.indexer.is_empty() { "none" } @else { (Name(&shard.indexer)) } }
            td { (Name(shard.replicas.join(", "))) }
        }
    }
}

fn quarantine(changes: &[QuarantinedBody]) -> Markup {
    let rows = html! {
        @for change in changes {
            tr {
                td { (change.shard) }
                td { (change.offset) }
                td class="wide" { (Name(&change.key)) }
                td class="wide" { (Name(&change.code)) ": " (Name(&change.reason)) }
            }
        }
    };
    html! {
        section class="box" {
            h2 { "Quarantined changes" }
            p { "To retry a change, run " code { "ax replay SHARD OFFSET" } "." }
            (table("Quarantined changes", &["Shard", "Offset", "Key", "Reason"], &rows))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_api::status::PublishedBody;

    fn shown(shards: &[Option<(u64, &str)>]) -> String {
        let mut status = StatusBody::default();
        status.node.ready = true;
        for shard in shards {
            let published = shard.map(|(lag, failure)| PublishedBody {
                lag,
                failure: failure.to_owned(),
                ..PublishedBody::default()
            });
            status.shards.push(ShardStatusBody { published, ..ShardStatusBody::default() });
        }
        render(&status).into_string()
    }

    #[test]
    fn stalled_shard_is_a_problem_and_its_lag_is_counted() {
        let page = shown(&[Some((1200, "AX-K001: x")), Some((34, ""))]);
        assert!(page.contains("<h2>1 problem</h2><p>shard 0 is stalled: AX-K001: x"), "{page}");
        assert!(page.contains("<dt>Total lag</dt><dd>1,234</dd>"), "{page}");
    }

    #[test]
    fn lag_is_unknown_if_a_shard_has_not_reported() {
        assert!(shown(&[Some((0, "")), None]).contains("<dt>Total lag</dt><dd>unknown</dd>"));
    }
}
