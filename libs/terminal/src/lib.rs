//! Terminal output for all commands: escaping of untrusted text, tables, colours and error reports.

pub mod files;
pub mod import_progress;
pub mod options;
pub mod out;
pub mod style;
pub mod table;
