//! The editor's folders and open documents, and the indexed repositories that they belong to.

use crate::{
    cache::{Cache, Origin},
    protocol::{types::DocumentParams, uri},
};
use ax_cli::checkout::Checkout;
use ax_client::{ApiError, Client};
use parking_lot::Mutex;
use serde_json::Value;
use std::{
    collections::HashMap,
    fs::File,
    io::Read,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant},
};

/// How long a directory's repository and branch are cached. Finding them runs git several times.
const CHECKOUT_TTL: Duration = Duration::from_secs(60);
/// Maximum size of a file that is read from disk.
const MAX_FILE_BYTES: u64 = 32 << 20;

/// A file as the editor sees it.
#[derive(Debug, Clone)]
pub struct Document {
    pub text: Arc<str>,
    /// The editor's name for the language. Empty if the file is not open.
    pub language_id: String,
    /// Set for a copy in the cache. It is read on opening, because another process may prune the
    /// copy.
    pub origin: Option<Origin>,
}

/// The state that the editor's notifications describe.
pub struct Workspace {
    folders: Mutex<Vec<PathBuf>>,
    documents: Mutex<HashMap<PathBuf, Document>>,
    checkouts: Mutex<HashMap<PathBuf, (Instant, Option<Checkout>)>>,
    cache: Arc<Cache>,
}

impl Workspace {
    /// Creates a workspace from the parameters of `initialize`.
    pub fn new(params: &Value, cache: Arc<Cache>) -> Self {
        let mut folders = folder_paths(&params["workspaceFolders"]);
        if folders.is_empty() {
            folders.extend(params["rootUri"].as_str().and_then(uri::to_path));
        }
        let (documents, checkouts) = (Mutex::default(), Mutex::default());
        Self { folders: Mutex::new(folders), documents, checkouts, cache }
    }

    /// Applies a notification. Unknown and malformed notifications are ignored.
    pub fn apply(&self, method: &str, params: Value) {
        if method == "workspace/didChangeWorkspaceFolders" {
            let removed = folder_paths(&params["event"]["removed"]);
            let mut folders = self.folders.lock();
            folders.retain(|folder| !removed.contains(folder));
            return folders.extend(folder_paths(&params["event"]["added"]));
        }
        let Ok(params) = serde_json::from_value::<DocumentParams>(params) else { return };
        let DocumentParams { text_document: item, mut content_changes } = params;
        let Some(path) = uri::to_path(&item.uri) else { return };
        let mut documents = self.documents.lock();
        match (method, documents.get_mut(&path), content_changes.pop()) {
            ("textDocument/didOpen", ..) => {
                let (text, origin) = (item.text.into(), self.cache.origin(&path));
                documents.insert(path, Document { text, language_id: item.language_id, origin });
            }
            ("textDocument/didChange", Some(open), Some(change)) => open.text = change.text.into(),
            ("textDocument/didClose", ..) => drop(documents.remove(&path)),
            _ => {}
        }
    }

    /// Returns the document if it is open.
    pub fn open_document(&self, path: &Path) -> Option<Document> {
        self.documents.lock().get(path).cloned()
    }

    /// Returns the open document, or else reads the file. Returns `None` if it is not a text file.
    pub fn document(&self, path: &Path) -> Option<Document> {
        self.open_document(path).or_else(|| {
            let mut bytes = Vec::new();
            // Opening a named pipe would block.
            let file = path.is_file().then(|| File::open(path).ok())??;
            file.take(MAX_FILE_BYTES).read_to_end(&mut bytes).ok()?;
            let text = ax_model::decode_saved_text(bytes).ok()?.into();
            Some(Document { text, language_id: String::new(), origin: self.cache.origin(path) })
        })
    }

    /// Returns the paths of the open documents.
    pub fn open_paths(&self) -> Vec<PathBuf> {
        self.documents.lock().keys().cloned().collect()
    }

    /// Returns the indexed checkouts that contain the editor's folders.
    pub async fn folder_checkouts(&self, api: &Client) -> Result<Vec<Checkout>, ApiError> {
        let folders = self.folders.lock().clone();
        let mut checkouts = Vec::new();
        for folder in folders {
            checkouts.extend(self.checkout(api, &folder).await?);
        }
        Ok(checkouts)
    }

    /// Returns the indexed checkout that contains a directory.
    pub async fn checkout(
        &self,
        api: &Client,
        directory: &Path,
    ) -> Result<Option<Checkout>, ApiError> {
        let real = directory.ancestors().find_map(|path| path.canonicalize().ok());
        let Some(directory) = real.filter(|path| !self.cache.contains(path)) else {
            return Ok(None);
        };
        {
            let mut known = self.checkouts.lock();
            known.retain(|_, (found_at, _)| found_at.elapsed() < CHECKOUT_TTL);
            if let Some((_, checkout)) = known.get(&directory) {
                return Ok(checkout.clone());
            }
        }
        let checkout = Checkout::containing(api, &directory).await?;
        self.checkouts.lock().insert(directory, (Instant::now(), checkout.clone()));
        Ok(checkout)
    }

    /// Converts a path without symbolic links to the path that the editor uses. Otherwise the editor
    /// would open a second buffer for a file in a folder that it reaches through a link.
    pub fn editor_path(&self, real: PathBuf) -> PathBuf {
        let folders = self.folders.lock().clone();
        let through = |folder: &PathBuf| {
            Some(folder.join(real.strip_prefix(folder.canonicalize().ok()?).ok()?))
        };
        folders.iter().find_map(through).unwrap_or(real)
    }
}

fn folder_paths(folders: &Value) -> Vec<PathBuf> {
    let folders = folders.as_array().into_iter().flatten();
    folders.filter_map(|folder| uri::to_path(folder["uri"].as_str()?)).collect()
}
