//! Loads the configuration: reads the file, applies environment variables, and rejects unknown
//! keys.

use crate::{Config, check, secret_files, secrets};
use ax_model::{Code, CodedError};
use serde::Serialize;
use std::{
    ffi::{OsStr, OsString},
    path::Path,
};
use toml::{Table, Value};

/// Prefix of the environment variables that set keys: `AX_STORE__URL` sets `store.url`.
const PREFIX: &str = "AX_";

/// Tables that accept arbitrary keys: librdkafka properties, and the names of API keys.
const FREE_TABLES: &[&str] = &["changes.kafka", "keys"];

/// Loads and validates the configuration. The environment `variables` override the file.
pub fn load(
    file: Option<&Path>,
    variables: impl Iterator<Item = (String, OsString)>,
) -> Result<Config, CodedError> {
    load_with_defaults(&Config::default(), file, variables)
}

/// Loads the configuration like `load`, but with custom defaults. A key that is set explicitly
/// overrides `defaults`, even if its value equals the standard default.
pub fn load_with_defaults(
    defaults: &Config,
    file: Option<&Path>,
    variables: impl Iterator<Item = (String, OsString)>,
) -> Result<Config, CodedError> {
    load_layers(defaults, file, variables.collect())
}

/// This is not generic, so that callers do not compile the deserialiser again.
fn load_layers(
    defaults: &Config,
    file: Option<&Path>,
    variables: Vec<(String, OsString)>,
) -> Result<Config, CodedError> {
    let mut table = match file {
        Some(path) => read(path)?,
        None => Table::new(),
    };
    for (name, value) in variables {
        set_variable(&mut table, &name, &value)?;
    }
    refuse_unknown(&table, &known(), "")?;
    let mut whole = to_table(defaults);
    overlay(&mut whole, table);
    let mut config: Config = serde_path_to_error::deserialize(Value::Table(whole))
        .map_err(|error| wrong_type(&error.path().to_string(), error.inner().message()))?;
    secret_files::read(&mut config)?;
    check::validate(&config)?;
    Ok(config)
}

/// Returns the `AX_` environment variables of this process. All other variables are ignored, and
/// need not be valid UTF-8.
#[allow(clippy::disallowed_methods)] // the only place that reads configuration variables
pub fn variables() -> impl Iterator<Item = (String, OsString)> {
    let named =
        std::env::vars_os().filter_map(|(name, value)| Some((name.into_string().ok()?, value)));
    named.filter(|(name, _)| name.starts_with(PREFIX))
}

fn read(path: &Path) -> Result<Table, CodedError> {
    let unreadable = |reason: String| {
        CodedError::new(Code::ConfigUnreadable, format!("{}: {reason}", path.display()))
            .in_field("config")
    };
    let bytes = std::fs::read(path).map_err(|error| unreadable(error.to_string()))?;
    let text = ax_model::decode_saved_text(bytes).map_err(|error| unreadable(error.to_string()))?;
    text.parse().map_err(|error: toml::de::Error| {
        let fault = unreadable(error.message().to_owned());
        match error.span() {
            Some(span) => {
                let line = text[..span.start.min(text.len())].lines().count().max(1);
                fault.at(span.start, span.end).hint(format!("check line {line}"))
            }
            None => fault,
        }
    })
}

/// Returns the error for a wrongly typed value at `path`. The hint shows the default as an example.
fn wrong_type(path: &str, message: &str) -> CodedError {
    let message = match message.contains(ax_access::KEY_PREFIX) {
        true => {
            "found a plaintext API key; declare it with `hashes = [\"…\"]`, as printed by `ax \
             keys generate`"
        }
        false => message,
    };
    // The parser's message quotes the value, which would leak a secret.
    let is_secret = path.rsplit('.').next().is_some_and(secrets::is_secret) && path != "keys";
    let message =
        if is_secret { "expected a quoted string" } else { &ax_model::without_secrets(message) };
    let known = known();
    let (section, key) = path.split_once('.').unwrap_or((path, ""));
    let default = known.get(section).and_then(|section| section.get(key));
    let hint = match default {
        Some(default) if !default.is_table() => format!("the default is `{key} = {default}`"),
        _ => "`ax config show` prints every key with its default".to_owned(),
    };
    CodedError::new(Code::ConfigBadValue, format!("{path}: {message}")).in_field(path).hint(hint)
}

/// Writes `AX_SECTION__KEY=value` into the table, converting the value to the key's type.
fn set_variable(table: &mut Table, name: &str, value: &OsStr) -> Result<(), CodedError> {
    let Some(path) = name.strip_prefix(PREFIX) else { return Ok(()) };
    let path = path.to_lowercase();
    let Some((section, key)) = path.split_once("__") else {
        return refuse_lookalike(name, &path);
    };
    let value = value.to_str().ok_or_else(|| {
        CodedError::new(Code::ConfigBadValue, format!("the value of {name} is not valid UTF-8"))
            .in_field(name)
    })?;
    let known = known();
    let kind = known.get(section).and_then(|section| section.get(key));
    let typed = parse_as(value, kind).ok_or_else(|| {
        CodedError::new(
            Code::ConfigBadValue,
            format!("`{value}` has the wrong type for {section}.{key}"),
        )
        .in_field(name)
    })?;
    let section = table.entry(section).or_insert_with(|| Value::Table(Table::new()));
    if let Value::Table(section) = section {
        section.insert(key.to_owned(), typed);
    }
    Ok(())
}

/// Rejects a variable that has one underscore where two are required, because it would be silently
/// ignored. Other variables without a double underscore are left alone: orchestrators set variables
/// named after each service.
fn refuse_lookalike(name: &str, path: &str) -> Result<(), CodedError> {
    let known = known();
    let sections = known.iter().filter_map(|(name, keys)| Some((name, keys.as_table()?)));
    let mut keys = sections.flat_map(|(name, keys)| keys.keys().map(move |key| (name, key)));
    match keys.find(|(section, key)| format!("{section}_{key}") == path) {
        None => Ok(()),
        Some((section, key)) => {
            let right = format!("{PREFIX}{}__{}", section.to_uppercase(), key.to_uppercase());
            Err(CodedError::new(
                Code::ConfigUnknownKey,
                format!("`{name}` does not match any setting"),
            )
            .in_field(name)
            .hint(format!("did you mean {right}, with two underscores?")))
        }
    }
}

/// Parses `text` as the type of `kind`. The value of an unknown key stays a string, and the key is
/// rejected later.
fn parse_as(text: &str, kind: Option<&Value>) -> Option<Value> {
    Some(match kind {
        Some(Value::Integer(_)) => Value::Integer(text.parse().ok()?),
        Some(Value::Boolean(_)) => Value::Boolean(text.parse().ok()?),
        Some(Value::Array(_)) => Value::Array(
            text.split(',')
                .map(str::trim)
                .filter(|item| !item.is_empty())
                .map(Value::from)
                .collect(),
        ),
        _ => Value::String(text.to_owned()),
    })
}

/// Returns all known keys with their defaults.
pub(super) fn known() -> Table {
    to_table(&Config::default())
}

fn to_table(config: &Config) -> Table {
    let mut bytes = toml::ser::Buffer::new();
    let written = config.serialize(toml::Serializer::new(&mut bytes));
    assert!(written.is_ok(), "the configuration should serialise to TOML");
    bytes.to_string().parse().unwrap_or_default()
}

/// Recursively merges `given` into `there`, overwriting existing values.
fn overlay(there: &mut Table, given: Table) {
    for (key, value) in given {
        match (there.get_mut(&key), value) {
            (Some(Value::Table(there)), Value::Table(given)) => overlay(there, given),
            (_, value) => drop(there.insert(key, value)),
        }
    }
}

fn refuse_unknown(given: &Table, known: &Table, at: &str) -> Result<(), CodedError> {
    if FREE_TABLES.contains(&at) {
        return Ok(());
    }
    for (key, value) in given {
        let path = if at.is_empty() { key.clone() } else { format!("{at}.{key}") };
        match (value, known.get(key)) {
            (Value::Table(given), Some(Value::Table(known))) => {
                refuse_unknown(given, known, &path)?;
            }
            (Value::Table(given), None) if let Some(known) = known_of_named(at) => {
                refuse_unknown(given, &known, &path)?;
            }
            (_, Some(_)) => {}
            (_, None) => return Err(unknown_key(key, known, &path)),
        }
    }
    Ok(())
}

/// Returns the valid keys of a named table such as `[grants.NAME]`.
fn known_of_named(section: &str) -> Option<Table> {
    match section {
        "connections" => Some(crate::connections::known()),
        "grants" => Table::try_from(ax_proto::access::Grant::default()).ok(),
        "code_hosts" => Table::try_from(ax_auth::CodeHostSection::default()).ok(),
        _ => None,
    }
}

fn unknown_key(key: &str, known: &Table, path: &str) -> CodedError {
    let nearest = known.keys().min_by_key(|known| strsim::damerau_levenshtein(known, key));
    let fault = CodedError::new(Code::ConfigUnknownKey, format!("unknown setting `{path}`"))
        .in_field(path.to_owned());
    match nearest {
        Some(nearest) => {
            let full = path.strip_suffix(key).unwrap_or_default();
            fault.hint(format!("did you mean `{full}{nearest}`?"))
        }
        None => fault,
    }
}

#[cfg(test)]
mod tests;
