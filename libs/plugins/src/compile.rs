//! Compiles components in a resource-limited child process, because Wasmtime does not bound
//! compilation time or memory. The output is cached on local disk, signed with a per-machine key.
//!
//! Each machine compiles its own code. If machine code were shared through the object store, anyone
//! with write access could run arbitrary code in every process. It would also be incompatible with
//! other CPUs and releases.

use crate::{
    Manifest, Package, Policy, catalogue::MAX_INSTALLED, invalid, package::sha256_hex, printable,
    sandbox::Compiled, signature::secret_in,
};
use aws_lc_rs::hmac;
use ax_model::{Code, CodedError};
use ax_telemetry::blocking;
use nix::sys::resource::{Resource, setrlimit};
use std::{
    cmp::Reverse,
    fs,
    io::{self, Read, Write},
    path::PathBuf,
    process::Stdio,
    sync::Arc,
    time::{Duration, SystemTime},
};
use tokio::{io::AsyncWriteExt, process::Command, sync::Semaphore};

/// Number of cache files to retain. The least recently used are evicted.
const KEPT: usize = MAX_INSTALLED + 14;
const TAG_BYTES: usize = 32;

/// Compiles plugins by running `ax plugin compile`. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Compiler {
    folder: PathBuf,
    seconds: u64,
    max_bytes: u64,
    threads: usize,
    /// Allows one compilation at a time.
    turn: Arc<Semaphore>,
    /// Whether to cache each function's code for reuse by the plugin's next version.
    is_incremental: bool,
}

impl Compiler {
    /// Creates a compiler that uses `threads` threads and stores its key and cache in `folder`. The
    /// current executable must be `ax`.
    pub fn new(folder: PathBuf, policy: &Policy, threads: usize) -> Self {
        let (seconds, max_bytes) = (policy.compile_seconds, policy.compile_bytes);
        Self {
            folder,
            seconds,
            max_bytes,
            threads: threads.max(1),
            turn: Arc::new(Semaphore::new(1)),
            is_incremental: false,
        }
    }

    /// Enables incremental compilation for plugin authors: only changed functions are recompiled.
    #[must_use]
    pub fn incremental(self) -> Self {
        Self { is_incremental: true, ..self }
    }

    /// Returns the cached code for this digest and manifest, if it exists and its signature is
    /// valid.
    pub async fn cached(&self, digest: &str, manifest: &Manifest) -> Option<Compiled> {
        let (this, digest) = (self.clone(), with_manifest(digest, manifest));
        blocking(move || this.read(&digest).ok().map(Compiled)).await.ok()?
    }

    /// Compiles a package and caches the code. A failure to write the cache is only logged.
    pub async fn compile_and_keep(&self, package: &Package) -> Result<Compiled, CodedError> {
        let (compiled, this, digest) = (
            self.compile(package).await?,
            self.clone(),
            with_manifest(&package.digest, &package.manifest),
        );
        let keep = move || {
            if let Err(error) = this.write(&digest, &compiled.0) {
                tracing::warn!(%error, "cannot cache a compiled plugin; it will be recompiled at the next start");
            }
            compiled
        };
        Ok(blocking(keep).await?)
    }

    /// Compiles a package in a child process.
    pub async fn compile(&self, package: &Package) -> Result<Compiled, CodedError> {
        let _turn = self.turn.acquire().await;
        // The prefix ensures that this name cannot collide with a digest.
        let name = format!("functions-{}", package.manifest.name);
        let (this, cached) = (self.clone(), name.clone());
        let read = move || this.is_incremental.then(|| this.read(&cached).unwrap_or_default());
        let functions = blocking(read).await?;
        let running = self.run_child(package, functions.as_deref());
        let running = tokio::time::timeout(Duration::from_secs(self.seconds), running);
        let over = || {
            let (seconds, bytes) = (self.seconds, self.max_bytes);
            invalid(format!(
                "the plugin cannot be compiled within {seconds} s and {bytes} bytes of memory"
            ))
            .hint("raise `plugins.compile_seconds` or `plugins.compile_bytes`")
        };
        let ended = running.await.map_err(|_| over())?.map_err(|error| {
            CodedError::new(Code::PluginUnavailable, format!("the compiler cannot be run: {error}"))
        })?;
        match ended.status.code() {
            Some(0) => {
                let (code, functions) = parts(ended.stdout).ok_or_else(over)?;
                if let Some(functions) = functions {
                    let this = self.clone();
                    let _ = blocking(move || this.write(&name, &functions)).await; // best effort
                }
                Ok(Compiled(code))
            }
            Some(1) => Err(invalid(printable(String::from_utf8_lossy(&ended.stderr).trim()))),
            _ => Err(over()),
        }
    }

    async fn run_child(
        &self,
        package: &Package,
        functions: Option<&[u8]>,
    ) -> io::Result<std::process::Output> {
        // This is the running binary, even if an upgrade has since replaced it on disk.
        let mut command = Command::new("/proc/self/exe");
        let processor_seconds = self.seconds * self.threads as u64;
        command.args([
            "plugin",
            "compile",
            &processor_seconds.to_string(),
            &self.max_bytes.to_string(),
        ]);
        command.env_clear().env("RAYON_NUM_THREADS", self.threads.to_string()).kill_on_drop(true);
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        if let Some(mut input) = child.stdin.take() {
            for part in [&package.bytes[..], functions.unwrap_or_default(), &trailer(functions)] {
                let _ = input.write_all(part).await; // if the child exited, its status explains why
            }
        }
        child.wait_with_output().await
    }

    /// Returns the cache path and signing key for a digest. The key is derived from the file name,
    /// so that one cache file cannot be substituted for another.
    fn place(&self, digest: &str) -> io::Result<(PathBuf, hmac::Key)> {
        let name =
            format!("{digest}-{:016x}.code", Compiled::compatibility().map_err(io::Error::other)?);
        let own = hmac::Key::new(hmac::HMAC_SHA256, &secret_in(&self.folder.join("key"))?);
        let key = hmac::Key::new(hmac::HMAC_SHA256, hmac::sign(&own, name.as_bytes()).as_ref());
        Ok((self.folder.join(name), key))
    }

    fn read(&self, digest: &str) -> io::Result<Vec<u8>> {
        let (path, key) = self.place(digest)?;
        let mut code = fs::read(&path)?;
        let tag = code.split_off(code.len().saturating_sub(TAG_BYTES));
        if hmac::verify(&key, &code, &tag).is_err() {
            tracing::warn!(?path, "a cached plugin has an invalid signature; recompiling it");
            return Err(io::ErrorKind::InvalidData.into());
        }
        let _ = fs::File::open(&path).and_then(|file| file.set_modified(SystemTime::now())); // for LRU eviction
        Ok(code)
    }

    fn write(&self, digest: &str, code: &[u8]) -> io::Result<()> {
        let (path, key) = self.place(digest)?;
        let mut file = tempfile::NamedTempFile::new_in(&self.folder)?;
        file.write_all(code)?;
        file.write_all(hmac::sign(&key, code).as_ref())?;
        file.persist(path)?;
        let mut files: Vec<_> =
            fs::read_dir(&self.folder)?.flatten().filter(|it| it.file_name() != "key").collect();
        files.sort_by_cached_key(|it| Reverse(it.metadata().and_then(|it| it.modified()).ok()));
        files.iter().skip(KEPT).try_for_each(|it| fs::remove_file(it.path()))
    }
}

/// Hashes the digest and manifest together, so that a cache hit also proves that the catalogue's
/// manifest belongs to the package.
fn with_manifest(digest: &str, manifest: &Manifest) -> String {
    sha256_hex(serde_json::json!([digest, manifest]).to_string().as_bytes())
}

/// Encodes the length of the function cache, or -1 if there is none. In both directions, the pipe
/// carries the component or its code, the optional function cache, and then this trailer.
fn trailer(functions: Option<&[u8]>) -> [u8; 8] {
    functions.map_or(-1, |it| it.len() as i64).to_le_bytes()
}

/// Splits a message into its payload and optional function cache, using the [`trailer`].
fn parts(mut bytes: Vec<u8>) -> Option<(Vec<u8>, Option<Vec<u8>>)> {
    let trailer = bytes.split_off(bytes.len().checked_sub(8)?);
    let Ok(len) = usize::try_from(i64::from_le_bytes(trailer.try_into().ok()?)) else {
        return Some((bytes, None));
    };
    let functions = bytes.split_off(bytes.len().checked_sub(len)?);
    Some((bytes, Some(functions)))
}

/// Runs in the child process, and compiles standard input to standard output. The kernel enforces
/// the resource limits even if the parent has died.
pub fn compile_as_child(processor_seconds: u64, max_bytes: u64) -> Result<(), String> {
    let bounds = [
        (Resource::RLIMIT_CPU, processor_seconds),
        (Resource::RLIMIT_DATA, max_bytes),
        (Resource::RLIMIT_CORE, 0),
    ];
    for (resource, most) in bounds {
        let _ = setrlimit(resource, most, most); // fails if the limit is already lower
    }
    let mut input = Vec::new();
    io::stdin().read_to_end(&mut input).map_err(|error| error.to_string())?;
    let compiled = match parts(input).ok_or("the input is truncated")? {
        (component, None) => Compiled::of(&component).map(|code| (code, None)),
        (component, Some(known)) => {
            Compiled::again(&component, &known).map(|(code, functions)| (code, Some(functions)))
        }
    };
    let (code, functions) = compiled.map_err(|fault| fault.message)?;
    let (mut out, functions) = (io::stdout(), functions.as_deref());
    let output = [&code.0[..], functions.unwrap_or_default(), &trailer(functions)];
    let written = output.iter().try_for_each(|part| out.write_all(part));
    written.and_then(|()| out.flush()).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_we_signed_under_that_name_is_read() {
        let (ours, theirs) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let [ours, theirs] =
            [&ours, &theirs].map(|it| Compiler::new(it.path().into(), &Policy::default(), 1));
        let path = |of: &Compiler, digest| of.place(digest).unwrap().0;
        ours.write("a", b"code").unwrap();
        assert_eq!(ours.read("a").unwrap(), b"code");
        fs::copy(path(&ours, "a"), path(&ours, "b")).unwrap();
        fs::copy(path(&ours, "a"), path(&theirs, "a")).unwrap();
        assert!(ours.read("b").is_err() && theirs.read("a").is_err());
        let signed = fs::read(path(&ours, "a")).unwrap();
        for at in 0..signed.len() {
            let mut flipped = signed.clone();
            flipped[at] ^= 1;
            for damaged in [&flipped[..], &signed[..at]] {
                fs::write(path(&ours, "a"), damaged).unwrap();
                assert!(ours.read("a").is_err(), "{at}");
            }
        }
    }
}
