//! `ax plugin new`: creates a plugin from a template in `libs/plugin-cli/templates`.

use crate::files::write;
use ax_model::{Code, CodedError};
use ax_plugins::{Manifest, interface::WIT};
use ax_syntax::secrets::{TOKENS, TokenFormat};
use ax_terminal::out::line;
use clap::{Args, ValueEnum, builder::PossibleValuesParser};
use std::path::PathBuf;

/// The comment in the `secrets` template that is replaced by the rows of [`TOKENS`].
const TOKENS_MARKER: &str = "`ax plugin new` inserts the token formats here.";

struct Template {
    name: &'static str,
    manifest: &'static str,
    fixture: &'static str,
    rust: &'static str,
    python: &'static str,
    javascript: &'static str,
}

macro_rules! template {
    ($name:literal, $module:literal) => {
        Template {
            name: $name,
            manifest: include_str!(concat!("../templates/", $name, "/plugin.toml")),
            fixture: include_str!(concat!("../templates/", $name, "/example.json")),
            rust: include_str!(concat!("../templates/", $name, "/lib.rs")),
            python: include_str!(concat!("../templates/", $name, "/", $module, ".py")),
            javascript: include_str!(concat!("../templates/", $name, "/plugin.js")),
        }
    };
}

const TEMPLATES: [Template; 6] = [
    template!("team-owners", "team_owners"),
    template!("ticket-links", "ticket_links"),
    template!("licence-headers", "licence_headers"),
    template!("secrets", "redact_secrets"),
    template!("recency-ranker", "recency_ranker"),
    template!("count-by", "count_by"),
];

#[derive(Debug, Args)]
pub(super) struct NewArgs {
    /// Directory to create. The plugin is named after it.
    folder: PathBuf,
    /// Template to start from. The first three are analysers, followed by a filter, a ranker and a
    /// command.
    #[arg(long, default_value = "team-owners", ignore_case = true, value_parser = PossibleValuesParser::new(TEMPLATES.map(|it| it.name)))]
    template: String,
    /// Language to write the plugin in. Rust produces the smallest and fastest plugins.
    #[arg(long, default_value = "rust", ignore_case = true)]
    lang: Language,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Language {
    Rust,
    #[value(alias = "py")]
    Python,
    #[value(alias = "js")]
    Javascript,
}

pub(super) fn run(args: &NewArgs) -> Result<(), CodedError> {
    let NewArgs { folder, lang, .. } = args;
    let template = TEMPLATES
        .iter()
        .find(|it| it.name.eq_ignore_ascii_case(&args.template))
        .unwrap_or(&TEMPLATES[0]);
    let whole = std::path::absolute(folder).unwrap_or_default();
    let name = whole
        .file_name()
        .unwrap_or_default()
        .to_string_lossy()
        .to_lowercase()
        .replace(['_', ' '], "-");
    let manifest =
        template.manifest.replacen(&format!("{:?}", template.name), &format!("{name:?}"), 1);
    Manifest::parse(&manifest).map_err(|fault| {
        fault.hint("the plugin is named after its directory; choose a different directory name")
    })?;
    if folder.read_dir().is_ok_and(|mut entries| entries.next().is_some()) {
        return Err(CodedError::new(
            Code::BadRequest,
            format!("{} is not empty", folder.display()),
        )
        .hint("choose a different directory"));
    }
    let cargo = include_str!("../templates/rust.toml").replace("NAME", &name);
    let code = source_code(template, *lang);
    let sources = match lang {
        Language::Rust => vec![("src/lib.rs", &*code), ("Cargo.toml", &cargo)],
        Language::Python => vec![
            ("app.py", &*code),
            ("requirements.txt", include_str!("../templates/requirements.txt")),
        ],
        Language::Javascript => vec![
            ("plugin.js", &*code),
            ("host.d.ts", include_str!("../templates/host.d.ts")),
            ("package.json", include_str!("../templates/javascript.json")),
        ],
    };
    let common = [
        ("plugin.toml", &*manifest),
        ("tests/example.json", template.fixture),
        (".gitignore", "target\nnode_modules\n.venv\n__pycache__\n"),
    ];
    common.iter().chain(&sources).try_for_each(|(path, text)| write(&folder.join(path), text))?;
    WIT.iter().try_for_each(|(name, text)| write(&folder.join("wit").join(name), text))?;
    line(format!(
        "Created plugin {name}, with its source code in {}. Next steps:",
        folder.join(sources[0].0).display()
    ));
    line(format!("  cd {}", folder.display()));
    if folder.join("app.py").exists() {
        line("  python3 -m venv .venv && .venv/bin/pip install -r requirements.txt");
    } else if folder.join("plugin.js").exists() {
        line("  npm install");
    }
    line("  ax plugin test    # build the plugin and run tests/example.json");
    line("  ax plugin dev     # load it into a running `ax serve` on every save");
    Ok(())
}

/// Returns a template's code in one language, with the token formats filled in.
fn source_code(template: &Template, language: Language) -> String {
    let (code, comment, open, close) = match language {
        Language::Rust => (template.rust, "    //", "    (", ")"),
        Language::Python => (template.python, "    #", "    (", ")"),
        Language::Javascript => (template.javascript, "  //", "  [", "]"),
    };
    let mut rows = Vec::new();
    for TokenFormat { prefixes, min_length, punctuation, .. } in TOKENS {
        for prefix in prefixes {
            rows.push(format!("{open}{prefix:?}, {min_length}, {punctuation:?}{close},"));
        }
    }
    code.replace(&format!("{comment} {TOKENS_MARKER}"), &rows.join("\n"))
}
