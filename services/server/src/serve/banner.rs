//! The banner that `ax serve` prints once it accepts requests: its address, its data directory and
//! a sample query.

use ax_config::Config;

/// A word that occurs in almost all source code.
const FIRST_QUERY: &str = "return";

/// Returns the banner. `program` is the name or path that the user started `ax` with, since `ax` may not be on the `PATH`.
pub fn text(config: &Config, program: &str) -> String {
    let scheme = if config.query.certificate_file.is_empty() { "http" } else { "https" };
    let server = format!("{scheme}://{}", config.query.listen);
    format!(
        "search page  {server}/\ndata         {}\ntry          {} search --server {} {FIRST_QUERY}",
        config.cluster.data.display(),
        shell_word(program),
        shell_word(&server),
    )
}

/// Quotes `word` if a shell would otherwise split or expand it.
fn shell_word(word: &str) -> String {
    if word.chars().all(|c| c.is_ascii_alphanumeric() || "-_./:".contains(c)) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listening_on(address: &str) -> Config {
        let mut config = Config::default();
        config.query.listen = address.to_owned();
        config.cluster.data = ".ax-data".into();
        config
    }

    #[test]
    fn banner_has_the_address_and_a_command_to_try() {
        assert_eq!(
            text(&listening_on("127.0.0.1:7090"), "target/release/ax"),
            "search page  http://127.0.0.1:7090/\n\
             data         .ax-data\n\
             try          target/release/ax search --server http://127.0.0.1:7090 return"
        );
    }

    #[test]
    fn command_is_quoted_for_a_shell_and_uses_https_with_a_certificate() {
        let mut config = listening_on("[::1]:7080");
        config.query.certificate_file = "server.pem".to_owned();
        let banner = text(&config, "Jo's code/ax");
        let command = r"'Jo'\''s code/ax' search --server 'https://[::1]:7080' return";
        assert!(banner.ends_with(command), "{banner}");
    }
}
