//! The directories and the environment in which a tutorial runs.

use crate::{Error, page::Metadata, ports::Ports};
use std::{
    collections::BTreeMap,
    env,
    ffi::OsString,
    fs, io,
    os::unix::fs::{PermissionsExt as _, symlink},
    path::{Path, PathBuf},
};
use tempfile::TempDir;

/// The variable that holds the root directory. It identifies the processes of one run.
pub const MARKER: &str = "TUTORIAL_ROOT";

const GIT_CONFIG: &str = "[user]\nname = Tutorial Reader\nemail = reader@shop.example\n\
                          [init]\ndefaultBranch = main\n";

/// The default addresses, as the page shows them.
const ADDRESSES: [(&str, &str); 8] = [
    ("AX_SERVER", "http://127.0.0.1:7080"),
    ("AX_CLUSTER_PORT", "7080"),
    ("AX_QUERY__LISTEN", "127.0.0.1:7080"),
    ("AX_QUERY__GRPC_LISTEN", "127.0.0.1:7081"),
    ("AX_INGEST__LISTEN", "127.0.0.1:7083"),
    ("AX_INDEXER__LISTEN", "127.0.0.1:7084"),
    ("AX_COORDINATOR__LISTEN", "127.0.0.1:7085"),
    ("AX_COORDINATION__LISTEN", "127.0.0.1:7086"),
];

/// A tutorial that requires one of these programs gets the user's toolchain settings.
const BUILD_TOOLS: [&str; 3] = ["cargo", "npm", "pip"];
/// Toolchain directories, with their defaults in the user's real home directory.
const TOOLCHAIN_DIRECTORIES: [(&str, &str); 3] =
    [("CARGO_HOME", ".cargo"), ("RUSTUP_HOME", ".rustup"), ("XDG_CACHE_HOME", ".cache")];
/// Variables that select toolchains, package mirrors, proxies and CA certificates.
const TOOLCHAIN_VARIABLES: &[&str] = &[
    "AX_CACHE",
    "CURL_CA_BUNDLE",
    "GOPROXY",
    "HTTPS_PROXY",
    "HTTP_PROXY",
    "JAVA_HOME",
    "NODE_EXTRA_CA_CERTS",
    "NPM_CONFIG_REGISTRY",
    "PIP_CERT",
    "PIP_INDEX_URL",
    "RUSTUP_TOOLCHAIN",
    "SSL_CERT_DIR",
    "SSL_CERT_FILE",
    "http_proxy",
    "https_proxy",
    "npm_config_registry",
];

/// A temporary directory, which is deleted on drop, and the variables that point into it.
#[derive(Debug)]
pub struct Scratch {
    root: TempDir,
    pub ports: Ports,
    /// The complete environment of the tutorial's shell.
    pub variables: BTreeMap<&'static str, OsString>,
}

impl Scratch {
    /// Creates the directories and reserves the ports.
    pub fn create(metadata: &Metadata) -> Result<Self, Error> {
        let ports = Ports::reserve().ok_or(Error::NoPorts)?;
        let root = tempfile::Builder::new().prefix("ax-tutorial-").tempdir()?;
        for directory in ["scratch", "home", "bin", "tmp", "steps"] {
            fs::create_dir(root.path().join(directory))?;
        }
        fs::write(root.path().join("home/.gitconfig"), GIT_CONFIG)?;
        // Pages call the binary `ax`, whatever its file is named.
        symlink(env::current_exe()?, root.path().join("bin/ax"))?;

        let mut variables = isolated_variables(root.path())?;
        variables
            .extend(ADDRESSES.map(|(name, value)| (name, OsString::from(ports.to_real(value)))));
        let builds = metadata.requires.iter().any(|tool| BUILD_TOOLS.contains(&tool.as_str()));
        if builds || metadata.needs_checkout {
            variables.extend(toolchain_variables());
        }
        if let Some(checkout) = find_checkout().filter(|_| metadata.needs_checkout) {
            variables.insert("CHECKOUT", checkout.into());
        }
        Ok(Self { root, ports, variables })
    }

    /// Returns the directory that contains everything else.
    pub fn root(&self) -> &Path {
        self.root.path()
    }
}

/// Describes each requirement of a tutorial that this machine does not meet.
pub fn missing_requirements(metadata: &Metadata) -> Vec<String> {
    let programs = metadata.requires.iter().map(String::as_str).chain(["bash"]);
    let absent = programs.filter(|program| !is_installed(program));
    let mut missing: Vec<String> = absent.map(|name| format!("`{name}` on the PATH")).collect();
    if metadata.needs_checkout && find_checkout().is_none() {
        missing.push("a source checkout of AutomatosX as the current directory".to_owned());
    }
    missing
}

fn is_installed(program: &str) -> bool {
    search_path().iter().any(|directory| {
        let file = fs::metadata(directory.join(program));
        file.is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
    })
}

fn search_path() -> Vec<PathBuf> {
    env::split_paths(&env::var_os("PATH").unwrap_or_default()).collect()
}

fn find_checkout() -> Option<PathBuf> {
    let current = env::current_dir().ok()?;
    let root = current.ancestors().find(|path| path.join("tests/cluster/cluster.sh").exists());
    root.map(Path::to_owned)
}

/// Builds the environment from nothing. A list of variables to remove would miss some credentials.
fn isolated_variables(root: &Path) -> io::Result<BTreeMap<&'static str, OsString>> {
    let path = env::join_paths([root.join("bin")].into_iter().chain(search_path()));
    Ok(BTreeMap::from([
        ("PATH", path.map_err(io::Error::other)?),
        ("LANG", env::var_os("LANG").unwrap_or_else(|| "C.UTF-8".into())),
        ("HOME", root.join("home").into()),
        ("TMPDIR", root.join("tmp").into()),
        ("GIT_CONFIG_NOSYSTEM", "1".into()),
        ("NO_PROXY", "127.0.0.1,localhost".into()),
        ("no_proxy", "127.0.0.1,localhost".into()),
        ("AX_BIN", root.join("bin/ax").into()),
        ("AX_CLUSTER", root.join("scratch/.cluster").into()),
        (MARKER, root.into()),
    ]))
}

fn toolchain_variables() -> impl Iterator<Item = (&'static str, OsString)> {
    let directories = TOOLCHAIN_DIRECTORIES.into_iter().filter_map(|(name, default)| {
        let in_home = || Some(env::home_dir()?.join(default).into_os_string());
        Some((name, env::var_os(name).or_else(in_home)?))
    });
    let others = TOOLCHAIN_VARIABLES.iter().filter_map(|&name| Some((name, env::var_os(name)?)));
    directories.chain(others)
}
