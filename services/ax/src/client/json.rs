//! Fields of the API's answers. One that is missing is empty, as from an older server.

use serde_json::Value;

/// A field that is text.
pub fn text(value: &Value, name: &str) -> String {
    value[name].as_str().unwrap_or_default().to_owned()
}

/// A field that is a number.
pub fn number(value: &Value, name: &str) -> u64 {
    value[name].as_u64().unwrap_or(0)
}

/// The items of a field that is a list.
pub fn rows<'a>(value: &'a Value, name: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    value[name].as_array().into_iter().flatten()
}

/// A field that is a list of texts, with commas between them.
pub fn texts(value: &Value, name: &str) -> String {
    rows(value, name).filter_map(Value::as_str).collect::<Vec<_>>().join(", ")
}
