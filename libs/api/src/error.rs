//! The body of an error response.

use ax_model::CodedError;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// An error response. All fields are always present.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(!default)]
pub struct FaultBody {
    /// Stable error code.
    pub code: String,
    /// One-sentence description of the error.
    pub message: String,
    /// The parameter or field that caused the error. Empty if there is none.
    pub field: String,
    /// Location of the error in the field's value, as `[start, end)` byte offsets.
    pub span: Option<(usize, usize)>,
    /// Advice on how to fix the error.
    pub hint: String,
    /// Link to the documentation of the error code.
    pub doc: String,
}

impl From<&CodedError> for FaultBody {
    fn from(fault: &CodedError) -> Self {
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
