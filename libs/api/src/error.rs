//! The body of an error response.

use ax_model::Fault;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The JSON of a fault. All fields are always present.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct FaultBody {
    /// Stable code.
    pub code: String,
    /// What is wrong, in one sentence.
    pub message: String,
    /// Parameter concerned; empty when there is none.
    pub field: String,
    /// `[start, end)` in bytes of the field's text.
    pub span: Option<(usize, usize)>,
    /// What to do about it.
    pub hint: String,
    /// Where the documentation explains the code.
    pub doc: String,
}

impl From<&Fault> for FaultBody {
    fn from(fault: &Fault) -> Self {
        Self {
            code: fault.code.as_str().to_owned(),
            message: fault.message.clone(),
            field: fault.field.clone(),
            span: fault.span,
            hint: fault.hint.clone(),
            doc: format!("docs/errors.md#{}", fault.code.as_str().to_lowercase()),
        }
    }
}
