//! Builds a plugin project with its language's toolchain, and loads the result as a server would.

use crate::files::{file_error, read_text, write};
use ax_common::format_bytes;
use ax_model::{Code, CodedError, ContentHash};
use ax_plugins::{Compiler, Limits, Manifest, Package, sandbox::Program};
use ax_terminal::out::line;
use clap::Args;
use serde_json::{Value, json};
use std::{
    fs, io,
    path::{Path, PathBuf},
    process::Stdio,
    time::{Duration, Instant},
};
use tokio::process::Command;

/// File and directory names that are not treated as sources, at any depth.
const NO_SOURCES: [&str; 5] = ["target", "tests", "node_modules", "__pycache__", "Cargo.lock"];
/// Timeout for local calls. It is generous, so that a busy machine does not fail a fixture.
const CALL_TIMEOUT: Duration = Duration::from_secs(300);
const GET_RUST: &str = "install Rust and run `rustup target add wasm32-unknown-unknown`";
const GET_PYTHON: &str =
    "install it with `python3 -m venv .venv && .venv/bin/pip install -r requirements.txt`";
const GET_JAVASCRIPT: &str = "install it with `npm install`";

#[derive(Debug, Args)]
pub(super) struct ProjectArgs {
    /// The plugin's directory.
    #[arg(long = "in", default_value = ".", value_name = "DIR")]
    pub folder: PathBuf,
}

/// A plugin that is loaded into this process.
pub(super) struct Loaded {
    pub manifest: Manifest,
    pub program: Program,
    /// The time limit that a server would apply to each call.
    pub time: Duration,
}

pub(super) async fn build(args: &ProjectArgs, json: bool) -> Result<(), CodedError> {
    let began = Instant::now();
    let Package { manifest, digest, bytes } = args.build().await?;
    let path = args.output();
    match json {
        true => line(
            json!({"path": path, "manifest": manifest, "digest": digest, "num_bytes": bytes.len()}),
        ),
        false => line(format!(
            "Built {} in {:.1?}: {}, {}",
            manifest.id(),
            began.elapsed(),
            path.display(),
            format_bytes(bytes.len() as u64)
        )),
    }
    Ok(())
}

impl ProjectArgs {
    /// Returns the package, rebuilding it if the sources have changed.
    pub async fn package(&self) -> Result<Package, CodedError> {
        let noted = fs::read_to_string(self.folder.join("target/sources"));
        let is_current = noted.is_ok_and(|it| it == self.sources()) && !self.has("Cargo.toml"); // cargo does its own change detection
        match fs::read(self.output()) {
            Ok(bytes) if is_current => Package::read(bytes.into()),
            _ => self.build().await,
        }
    }

    /// Returns a fingerprint of the source files' paths, sizes and modification times.
    pub fn sources(&self) -> String {
        let is_source = |it: &walkdir::DirEntry| {
            let name = it.file_name().to_string_lossy();
            it.depth() == 0 || !(name.starts_with('.') || NO_SOURCES.contains(&&*name))
        };
        let files = walkdir::WalkDir::new(&self.folder)
            .follow_links(true)
            .sort_by_file_name()
            .into_iter()
            .filter_entry(is_source)
            .flatten();
        let facts = files.filter_map(|it| {
            let facts = fs::metadata(it.path()).ok().filter(fs::Metadata::is_file)?;
            Some(format!(
                "{:?} {} {:?}",
                it.path().strip_prefix(&self.folder),
                facts.len(),
                facts.modified()
            ))
        });
        ContentHash::of(facts.collect::<String>().as_bytes()).to_string()
    }

    /// Compiles and loads the plugin, using the policy from `AX_CONFIG` and the environment, or the
    /// default policy.
    pub async fn load(&self) -> Result<Loaded, CodedError> {
        let file = std::env::var_os("AX_CONFIG").filter(|it| !it.is_empty()).map(PathBuf::from);
        let (policy, package) = (
            ax_config::load(file.as_deref(), ax_config::variables())?.plugins,
            self.package().await?,
        );
        // Cache outside the project, so that machine code in a cloned repository is never run.
        let home = ax_client::logins::user_config_dir()
            .ok_or_else(|| CodedError::new(Code::ConfigUnreadable, "HOME is not set"))?;
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let compiler = Compiler::new(home.join("compiled"), &policy, cores).incremental();
        let compiled = match compiler.cached(&package.digest, &package.manifest).await {
            Some(cached) => cached,
            None => {
                note_if_long(&package);
                compiler.compile_and_keep(&package).await?
            }
        };
        let limits = policy.limits(&package.manifest);
        let program = Program::load(&compiled, Limits { time: CALL_TIMEOUT, ..limits })?;
        Ok(Loaded { manifest: package.manifest, program, time: limits.time })
    }

    async fn build(&self) -> Result<Package, CodedError> {
        let (sources, text) = (self.sources(), read_text(&self.folder.join("plugin.toml")));
        let text = text.map_err(|fault| {
            fault.hint(
                "run this command in a plugin's directory, or pass one with --in; to create a \
                 plugin, run `ax plugin new`",
            )
        })?;
        let world = Manifest::parse(&text)?.world.name();
        write(&self.folder.join("target/sources"), "")?;
        let package = if self.has("Cargo.toml") {
            Package::from_code(&text, self.by_cargo().await?)?
        } else if self.has("app.py") {
            let arguments = format!("-d wit -w {world} componentize --stub-wasi app -o");
            Package::from_code(
                &text,
                self.by_tool(".venv/bin/componentize-py", &arguments, GET_PYTHON).await?,
            )?
        } else if self.has("plugin.js") {
            let arguments =
                format!("plugin.js -w wit -n {world} -d stdio random clocks http fetch-event -o");
            Package::from_code(
                &text,
                self.by_tool("node_modules/.bin/componentize-js", &arguments, GET_JAVASCRIPT)
                    .await?,
            )?
        } else if self.has("plugin.wat") {
            Package::from_text(&text, &read_text(&self.folder.join("plugin.wat"))?)?
        } else {
            return Err(file_error(&self.folder)(
                "no Cargo.toml, app.py, plugin.js or plugin.wat found",
            ));
        };
        write(&self.output(), &package.bytes)?;
        write(&self.folder.join("target/sources"), sources)?;
        Ok(package)
    }

    async fn by_cargo(&self) -> Result<Vec<u8>, CodedError> {
        let arguments = "build --release --target wasm32-unknown-unknown --message-format json-render-diagnostics";
        let printed = self.run(Path::new("cargo"), arguments, GET_RUST).await;
        let printed = printed
            .map_err(|fault| fault.hint(format!("if the crate `core` is not found, {GET_RUST}")))?;
        let messages = printed.lines().filter_map(|it| serde_json::from_str::<Value>(it).ok());
        let mut files = messages.filter_map(|it| it["filenames"].as_array().cloned()).flatten();
        let module = files.rfind(|it| it.as_str().is_some_and(|it| it.ends_with(".wasm")));
        let module = module.ok_or_else(|| {
            file_error(&self.folder)(
                "cargo did not produce a WebAssembly module; set crate-type = [\"cdylib\"] in \
                 Cargo.toml",
            )
        })?;
        let path = Path::new(module.as_str().unwrap_or_default());
        fs::read(path).map_err(file_error(path))
    }

    /// Builds with the tool at `local` in the plugin's directory, falling back to the one on
    /// `PATH`.
    async fn by_tool(
        &self,
        local: &str,
        arguments: &str,
        how_to_get: &str,
    ) -> Result<Vec<u8>, CodedError> {
        let program = match std::path::absolute(self.folder.join(local)) {
            Ok(own) if own.exists() => own,
            _ => Path::new(local).file_name().unwrap_or_default().into(),
        };
        eprintln!("Bundling the plugin with its interpreter; this takes several seconds");
        self.run(&program, &format!("{arguments} target/code.wasm"), how_to_get).await?;
        let path = self.folder.join("target/code.wasm");
        fs::read(&path).map_err(file_error(&path))
    }

    /// Runs a build tool and returns its standard output. Standard error is inherited.
    async fn run(
        &self,
        program: &Path,
        arguments: &str,
        how_to_get: &str,
    ) -> Result<String, CodedError> {
        let mut command = Command::new(program);
        command
            .args(arguments.split(' '))
            .current_dir(&self.folder)
            .stdout(Stdio::piped())
            .kill_on_drop(true);
        let ended =
            async { command.spawn()?.wait_with_output().await }.await.map_err(
                |error| match error.kind() {
                    io::ErrorKind::NotFound => {
                        file_error(program)("command not found").hint(how_to_get)
                    }
                    _ => file_error(program)(error),
                },
            )?;
        match ended.status.success() {
            true => Ok(String::from_utf8_lossy(&ended.stdout).into_owned()),
            false => Err(file_error(program)("the build failed; see the errors above")),
        }
    }

    fn has(&self, file: &str) -> bool {
        self.folder.join(file).is_file()
    }

    fn output(&self) -> PathBuf {
        self.folder.join("target/plugin.wasm")
    }
}

/// Prints a time estimate for large packages. One core compiles about half a megabyte per second.
pub(super) fn note_if_long(package: &Package) {
    let num_bytes = package.bytes.len() as u64;
    if num_bytes > 2 << 20 {
        eprintln!(
            "Compiling {}; the first compilation takes about {} s on one core",
            format_bytes(num_bytes),
            num_bytes >> 19
        );
    }
}
