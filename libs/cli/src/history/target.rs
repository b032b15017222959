//! The argument `REPO[@REV][:PATH]`.

use crate::cat::readings;
use ax_api::endpoints::GET_REPOSITORY;
use ax_client::{ApiError, Client, Request};
use ax_model::Code;

/// A repository, with a revision and a path that may be empty.
#[derive(Debug, Clone, Copy)]
pub(super) struct Target<'a> {
    pub repo: &'a str,
    pub rev: &'a str,
    pub path: &'a str,
}

impl<'a> Target<'a> {
    /// Splits `text` at the end of an existing repository's name, which may contain `@` or `:`.
    pub async fn find(api: &Client, text: &'a str) -> Result<Self, ApiError> {
        let (mut all, name) = (readings(text), text.trim_end_matches(':'));
        all.push((name, None, ""));
        all.extend(name.rsplit_once('@').map(|(repo, rev)| (repo, Some(rev), "")));
        all.retain(|(repo, ..)| !repo.is_empty());
        for (repo, rev, path) in all {
            match api.call(GET_REPOSITORY, [repo]).send().await {
                Ok(_) => return Ok(Self { repo, rev: rev.unwrap_or_default(), path }),
                Err(error) if error.is(Code::UnknownRepository) || error.is(Code::BadRequest) => {}
                Err(error) => return Err(error),
            }
        }
        Err(ApiError::Aborted(format!(
            "`{}` does not start with the name of a repository; run `ax repos` to list the names",
            ax_terminal::out::visible(text)
        )))
    }

    /// Adds the target to a request.
    pub fn select<'c, T>(self, request: Request<'c, (), T>) -> Request<'c, (), T> {
        request.query("repo", self.repo).query("rev", self.rev).query("path", self.path)
    }
}
