//! The second stage: validates a workload and fills in defaults. Errors name the key and the values
//! that it accepts.

use super::{
    Arrivals, Baseline, Class, Corpus, Kind, Load, Pace, RequestMode, Setting, Source, Stage,
    Target, Thresholds, Workload,
    raw::{self, RawBaseline, RawClass, RawCorpus, RawLoad, RawStage, RawTarget, RawThresholds},
};
use ax_common::parse_duration;
use ax_model::{Code, CodedError};
use std::{path::PathBuf, time::Duration};

/// Maximum number of clients. Default process limits may not even allow this many sockets.
const MAX_CLIENTS: usize = 10_000;
/// Maximum duration of a run. Every query's latency is held in memory.
const MAX_DURATION: Duration = Duration::from_secs(100 * 3600);
/// Maximum number of words to sample.
const MAX_WORDS: usize = 100_000;

/// Reads a workload and applies the overrides in `settings`. `name` is the default workload name.
pub fn read(name: &str, text: &str, settings: &[Setting]) -> Result<Workload, CodedError> {
    let raw = raw::parse(text, settings)?;
    let corpus = corpus(raw.corpus);
    let target = target(raw.target, &corpus)?;
    if raw.queries.is_empty() {
        return Err(bad("queries", "at least one [[queries]] with `list`, `file` or `words`"));
    }
    let classes = raw.queries.into_iter().enumerate();
    let classes = classes.map(|(i, raw)| class(i, raw, &corpus)).collect::<Result<Vec<_>, _>>()?;
    for (i, class) in classes.iter().enumerate() {
        if classes[..i].iter().any(|other| other.name == class.name) {
            return Err(bad(&format!("queries.{i}.class"), "a unique class name"));
        }
    }
    Ok(Workload {
        name: raw.name.unwrap_or_else(|| name.to_owned()),
        target,
        baseline: raw.baseline.map(|raw| baseline(raw, &corpus)).transpose()?,
        corpus,
        classes,
        load: load(raw.load)?,
        thresholds: thresholds(raw.thresholds)?,
    })
}

fn target(raw: RawTarget, corpus: &Corpus) -> Result<Target, CodedError> {
    match (raw.url, raw.serve) {
        (Some(url), false) if url.starts_with("http://") || url.starts_with("https://") => {
            Ok(Target::Running { url: url.trim_end_matches('/').to_owned() })
        }
        (Some(_), false) => Err(bad("target.url", "a URL such as `http://127.0.0.1:7080`")),
        (None, true) if corpus.repos.is_empty() => Err(bad(
            "corpus.repos",
            "repositories to index (or `corpus.path`) when `target.serve = true`",
        )),
        (None, true) => Ok(Target::Serve),
        _ => Err(bad("target", "either `url = \"http://…\"` or `serve = true`")),
    }
}

fn corpus(raw: RawCorpus) -> Corpus {
    let path = raw.path.filter(|path| !path.is_empty());
    let repos = if raw.repos.is_empty() { path.iter().cloned().collect() } else { raw.repos };
    Corpus { label: raw.label.unwrap_or_default(), path: path.map(PathBuf::from), repos }
}

fn class(number: usize, raw: RawClass, corpus: &Corpus) -> Result<Class, CodedError> {
    let key = |name: &str| format!("queries.{number}.{name}");
    let source = match (raw.list, raw.file, raw.words) {
        (Some(list), None, None) if !list.is_empty() => Source::List(list),
        (None, Some(file), None) => Source::File(PathBuf::from(file)),
        (None, None, Some(_)) if corpus.path.is_none() => {
            return Err(bad("corpus.path", "a directory to sample words from"));
        }
        (None, None, Some(num)) if (1..=MAX_WORDS).contains(&num) => Source::Words { num },
        (None, None, Some(_)) => {
            return Err(bad(&key("words"), &format!("1 to {MAX_WORDS}")));
        }
        _ => {
            let what = "exactly one of `list` (not empty), `file` and `words`";
            return Err(bad(&format!("queries.{number}"), what));
        }
    };
    let default_kind = if matches!(source, Source::Words { .. }) { "literal" } else { "query" };
    let kind = match raw.kind.as_deref().unwrap_or(default_kind) {
        "query" => Kind::Query,
        "literal" => Kind::Literal,
        "regex" => Kind::Regex,
        _ => return Err(bad(&key("kind"), "`query`, `literal` or `regex`")),
    };
    if kind == Kind::Query && raw.ignore_case.is_some() {
        return Err(bad(
            &key("ignore_case"),
            "no value when `kind = \"query\"`; use `case:` in the query instead",
        ));
    }
    let ask = match (raw.ask.as_deref().unwrap_or("page"), raw.limit) {
        ("page", limit @ (None | Some(1..=10_000))) => RequestMode::Page(limit.unwrap_or(50)),
        ("page", Some(_)) => return Err(bad(&key("limit"), "1 to 10000")),
        ("all", None) => RequestMode::All,
        ("web", None) => RequestMode::Web,
        ("mcp", None) => RequestMode::Mcp,
        ("count", None) => RequestMode::Count,
        ("symbols", None) => RequestMode::Symbols,
        ("definitions", None) => RequestMode::Definitions,
        ("references", None) => RequestMode::References,
        ("all" | "count" | "symbols" | "definitions" | "references" | "web" | "mcp", Some(_)) => {
            return Err(bad(&key("limit"), "no value unless `ask = \"page\"`"));
        }
        _ => {
            let what =
                "`page`, `all`, `count`, `symbols`, `definitions`, `references`, `web` or `mcp`";
            return Err(bad(&key("ask"), what));
        }
    };
    if ask.is_of_names() && (raw.kind.is_some() || raw.ignore_case.is_some()) {
        let what = "neither `kind` nor `ignore_case` when `ask` is `symbols`, `definitions` or \
                    `references`";
        return Err(bad(&key("kind"), what));
    }
    let max_lines = raw.max_lines.unwrap_or(0);
    if raw.max_lines.is_some()
        && (max_lines == 0 || !matches!(ask, RequestMode::Page(_) | RequestMode::All))
    {
        return Err(bad(
            &key("max_lines"),
            "a positive number; it is only valid when `ask` is `page` or `all`",
        ));
    }
    let weight = raw.weight.unwrap_or(1.0);
    if !(weight > 0.0 && weight.is_finite()) {
        return Err(bad(&key("weight"), "a positive number"));
    }
    let name = raw.class.unwrap_or_else(|| format!("class {}", number + 1));
    let case_sensitive = !raw.ignore_case.unwrap_or(false);
    Ok(Class { name, weight, source, kind, case_sensitive, ask, max_lines })
}

fn load(raw: RawLoad) -> Result<Load, CodedError> {
    let stages = stages(&raw)?;
    let rate = stages.first().map(|stage| stage.rate).or(raw.rate);
    let pace = match (raw.pace.as_deref().unwrap_or("closed"), rate) {
        ("closed", None) => Pace::Closed,
        ("closed", Some(_)) => return Err(bad("load.rate", "no value when `loop = \"closed\"`")),
        ("open", Some(rate)) if rate > 0.0 && rate <= 1e6 => {
            Pace::Open { rate, arrivals: arrivals(raw.arrivals.as_deref())? }
        }
        ("open", _) => return Err(bad("load.rate", "a positive number of queries per second")),
        _ => return Err(bad("load.loop", "`closed` or `open`")),
    };
    if pace == Pace::Closed && raw.arrivals.is_some() {
        return Err(bad("load.arrivals", "no value when `loop = \"closed\"`"));
    }
    // An open loop needs enough clients that queries rarely wait for one.
    let default_clients = if pace == Pace::Closed { 1 } else { 64 };
    let clients = raw.clients.unwrap_or(default_clients);
    if !(1..=MAX_CLIENTS).contains(&clients) {
        return Err(bad("load.clients", &format!("1 to {MAX_CLIENTS}")));
    }
    let least = Duration::from_millis(100);
    let duration = match stages.is_empty() {
        true => span("load.duration", raw.duration, "10s", least)?,
        false => stages.iter().map(|stage| stage.length).sum(),
    };
    Ok(Load {
        pace,
        stages,
        clients,
        warm_up: span("load.warm_up", raw.warm_up, "2s", Duration::ZERO)?,
        duration,
        timeout: span("load.timeout", raw.timeout, "10s", Duration::from_millis(1))?,
        cache: raw.cache.unwrap_or(false),
        seed: raw.seed.unwrap_or(1),
    })
}

/// Validates the stages of an open loop, which determine its rate and duration.
fn stages(raw: &RawLoad) -> Result<Vec<Stage>, CodedError> {
    let Some(stages) = &raw.stages else { return Ok(Vec::new()) };
    if raw.rate.is_some() || raw.duration.is_some() || stages.is_empty() {
        return Err(bad(
            "load.stages",
            "at least one stage, without `load.rate` or `load.duration`",
        ));
    }
    let stage = |(number, stage): (usize, &RawStage)| {
        let key = |name: &str| format!("load.stages.{number}.{name}");
        if !(stage.rate > 0.0 && stage.rate <= 1e6) {
            return Err(bad(&key("rate"), "a positive number of queries per second"));
        }
        let least = Duration::from_millis(100);
        Ok(Stage {
            length: span(&key("for"), Some(stage.length.clone()), "", least)?,
            rate: stage.rate,
        })
    };
    stages.iter().enumerate().map(stage).collect()
}

fn thresholds(raw: RawThresholds) -> Result<Thresholds, CodedError> {
    let time = |name: &str, text: Option<String>| {
        let key = format!("thresholds.{name}");
        text.map(|text| span(&key, Some(text), "", Duration::from_micros(1))).transpose()
    };
    let share = |name: &str, share: Option<f64>| match share {
        Some(share) if !(0.0..=1.0).contains(&share) => {
            Err(bad(&format!("thresholds.{name}"), "a fraction from 0 to 1, such as 0.001"))
        }
        share => Ok(share),
    };
    Ok(Thresholds {
        p50: time("p50", raw.p50)?,
        p95: time("p95", raw.p95)?,
        p99: time("p99", raw.p99)?,
        max: time("max", raw.max)?,
        errors: share("errors", raw.errors)?,
        partial: share("partial", raw.partial)?,
        up_to_rate: raw.up_to_rate,
    })
}

fn arrivals(name: Option<&str>) -> Result<Arrivals, CodedError> {
    match name.unwrap_or("even") {
        "even" => Ok(Arrivals::Even),
        "poisson" => Ok(Arrivals::Poisson),
        _ => Err(bad("load.arrivals", "`even` or `poisson`")),
    }
}

fn span(
    key: &str,
    text: Option<String>,
    default: &str,
    least: Duration,
) -> Result<Duration, CodedError> {
    let text = text.unwrap_or_else(|| default.to_owned());
    let good = parse_duration(&text).filter(|span| (least..=MAX_DURATION).contains(span));
    good.ok_or_else(|| {
        bad(key, &format!("a duration from {least:?} to 100h, such as `500ms`, `10s` or `2m`"))
    })
}

fn baseline(raw: RawBaseline, corpus: &Corpus) -> Result<Baseline, CodedError> {
    if raw.tool != "ripgrep" {
        return Err(bad("baseline.tool", "`ripgrep`"));
    }
    let path = raw.path.map(PathBuf::from).or_else(|| corpus.path.clone());
    let path =
        path.ok_or_else(|| bad("baseline.path", "the directory to search, or `corpus.path`"))?;
    Ok(Baseline { path })
}

fn bad(key: &str, expected: &str) -> CodedError {
    CodedError::new(Code::ConfigBadValue, format!("{key}: expected {expected}")).in_field(key)
}
