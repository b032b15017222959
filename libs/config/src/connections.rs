//! Validates `[connections.NAME]`. Token files are not read here: they exist only on ingest nodes,
//! which read them on each use.

use crate::Config;
use ax_model::{Code, CodedError};
use ax_proto::connections::{ConnectionSettings, Exclusions};
use toml::Table;

/// Returns a table with all valid keys of a connection.
pub fn known() -> Table {
    let all = ConnectionSettings {
        exclude: Some(Exclusions::default()),
        // These are not serialised while they are empty.
        include_paths: vec![String::new()],
        exclude_paths: vec![String::new()],
        history: "off".to_owned(),
        ..Default::default()
    };
    Table::try_from(all).unwrap_or_default()
}

/// Validates every connection. The error names the invalid key.
pub fn validate(config: &Config) -> Result<(), CodedError> {
    config.connections.iter().try_for_each(|(name, settings)| {
        let checked =
            ax_hosts::check_name(name).and_then(|()| ax_hosts::Settings::new(settings.clone()));
        checked.map(drop).map_err(|fault| CodedError {
            code: Code::ConfigBadValue,
            message: format!("connections.{name}.{}", fault.message),
            field: format!("connections.{name}.{}", fault.field),
            ..fault
        })
    })
}
