//! Parses the history of a sample repository. Each history is one text file:
//!
//! ```text
//! history = { commit } ;
//! commit  = "=== commit " BRANCH " | " TIME " | " AUTHOR " | " MESSAGE "\n" , { file } ;
//! file    = "=== file " PATH "\n" , { line } ;
//! ```
//!
//! A commit lists the files that it adds or replaces. A new branch starts from the tip of `main`.
//! The files are not stored one by one, because this project's linters and cargo would read them.

/// One commit of a sample repository.
#[derive(Debug)]
pub struct Commit<'a> {
    pub branch: &'a str,
    /// Unix time in seconds.
    pub time: i64,
    pub author: &'a str,
    pub message: &'a str,
    /// The path and the text of each file.
    pub files: Vec<(&'a str, &'a str)>,
}

/// Returns the commits, oldest first.
pub fn parse(history: &str) -> Result<Vec<Commit<'_>>, String> {
    history.split("=== commit ").skip(1).map(parse_commit).collect()
}

fn parse_commit(text: &str) -> Result<Commit<'_>, String> {
    let mut parts = text.split("=== file ");
    let header = parts.next().unwrap_or_default().trim_end();
    let fields: Vec<&str> = header.split(" | ").collect();
    let [branch, time, author, message] = fields[..] else {
        return Err(format!("invalid commit header `{header}`"));
    };
    let time = ax_common::time::parse(time)? / 1000;
    let files = parts.map(|file| file.split_once('\n').unwrap_or((file, ""))).collect();
    Ok(Commit { branch, time, author, message, files })
}
