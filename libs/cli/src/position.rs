//! The position argument of `ax def` and `ax refs`.

use crate::{cat::readings, checkout::Checkout};
use ax_client::{ApiError, Reply, Request};
use ax_model::Code;
use ax_terminal::out::visible;
use serde::de::DeserializeOwned;

/// A position that is written as `FILE:LINE:COLUMN`.
#[derive(Debug, PartialEq)]
pub(crate) struct Position<'a> {
    file: &'a str,
    line: u32,
    column: u32,
}

impl<'a> Position<'a> {
    /// Returns `None` unless `text` ends with two numbers.
    pub(crate) fn parse(text: &'a str) -> Option<Self> {
        let mut parts = text.rsplitn(3, ':');
        let (column, line) = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?);
        Some(Self { file: parts.next()?, line, column })
    }

    /// Returns the branch that the position names for `repo`, or an empty string.
    pub(crate) fn branch_in(&self, repo: &str) -> &'a str {
        let reading = readings(self.file).into_iter().find(|(name, ..)| *name == repo);
        reading.and_then(|(_, branch, _)| branch).unwrap_or_default()
    }

    /// Adds the position to a request and sends it. With a `checkout`, the file is a local path.
    /// Otherwise, it is `REPO:PATH` or `REPO@BRANCH:PATH`.
    pub(crate) async fn send<'c, T: DeserializeOwned>(
        &self,
        checkout: Option<&Checkout>,
        request: impl Fn() -> Request<'c, (), T>,
    ) -> Result<Reply<T>, ApiError> {
        let local = checkout.and_then(|checkout| checkout.repository_path(self.file));
        let files = match (checkout, &local) {
            (None, _) => readings(self.file),
            (Some(it), Some(path)) => vec![(&*it.repo, Some(&*it.branch), path.as_str())],
            (Some(_), None) => {
                let message = format!("{} is outside the checkout", visible(self.file));
                return Err(ApiError::Aborted(message));
            }
        };
        let mut first_error = None;
        for (repo, branch, path) in files {
            let request = request().query("repo", repo).query("path", path);
            let request = request.query("line", self.line).query("col", self.column);
            match request.query_opt("branch", branch).send().await {
                Err(error) if error.is(Code::UnknownRepository) => {
                    first_error = first_error.or(Some(error));
                }
                result => return result,
            }
        }
        Err(first_error.unwrap_or_else(usage))
    }
}

/// Returns the error for an argument that is not a position.
pub(crate) fn usage() -> ApiError {
    let message = "expected a position: REPO:PATH:LINE:COLUMN, or PATH:LINE:COLUMN with --local";
    ApiError::Aborted(message.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_text_that_ends_with_two_numbers_is_a_position() {
        let expected = Position { file: "host:8443/shop:a.rs", line: 3, column: 14 };
        assert_eq!(Position::parse("host:8443/shop:a.rs:3:14"), Some(expected));
        for name in ["parse", "Store::open", "shop:a.rs:3", "3:14"] {
            assert_eq!(Position::parse(name), None, "{name}");
        }
    }
}
