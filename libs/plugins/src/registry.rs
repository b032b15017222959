//! The plugin registry in the object store. A change reads the newest catalogue and creates the
//! next one. If two writers race, one wins and the other retries. Components are stored before a
//! catalogue refers to them, so a crash leaves at most an orphaned component.
//!
//! ```text
//! catalogue := {"format":1,"sha256":"<of the bytes of BODY>","catalogue":BODY}
//! ```

use crate::{Catalogue, MAX_PACKAGE_BYTES, Package, bundled, package::sha256_hex};
use ax_model::{Code, CodedError};
use ax_store::Store;

/// Maximum attempts at a change that conflicts with other writers.
const MAX_RACES: usize = 10;

/// Reads the newest catalogue, starting from `known`, or from a store listing if it is `None`.
pub(crate) async fn newest(
    store: &Store,
    known: Option<&Catalogue>,
) -> Result<Catalogue, CodedError> {
    let mut newest = match known {
        Some(known) => known.clone(),
        None => match store.newest_catalogue().await? {
            0 => return Ok(Catalogue::default()),
            number => read(store, number)
                .await?
                .ok_or_else(|| damaged(number, "is listed but does not exist"))?,
        },
    };
    while let Some(next) = read(store, newest.number + 1).await? {
        newest = next;
    }
    Ok(newest)
}

/// Reads the newest catalogue, falling back to a store listing if the store has lost `known`.
pub(crate) async fn checked(
    store: &Store,
    known: Option<&Catalogue>,
) -> Result<Catalogue, CodedError> {
    let stored = match known {
        Some(known) if known.number > 0 => read(store, known.number).await?,
        _ => None,
    };
    newest(store, stored.as_ref()).await
}

/// Applies `change` to the newest catalogue, and returns the result.
pub(crate) async fn update(
    store: &Store,
    known: Option<&Catalogue>,
    change: impl Fn(&mut Catalogue) -> Result<(), CodedError>,
) -> Result<Catalogue, CodedError> {
    for _ in 0..MAX_RACES {
        let before = newest(store, known).await?;
        let mut after = before.clone().with_bundled();
        change(&mut after)?;
        if after == before {
            return Ok(after);
        }
        for package in bundled::all()
            .filter(|it| !before.releases.iter().any(|known| known.digest == it.digest))
        {
            store.put_component(&package.digest, package.bytes).await?;
        }
        after.number += 1;
        let body = serde_json::json!(after).to_string();
        if store
            .create_catalogue(after.number, format!("{}{body}}}", head(body.as_bytes())).into())
            .await?
        {
            return Ok(after);
        }
    }
    Err(CodedError::new(Code::Overloaded, "too many concurrent changes to the plugin catalogue"))
}

/// Fetches the package with the given digest.
pub(crate) async fn package(store: &Store, digest: &str) -> Result<Package, CodedError> {
    if let Some(package) = bundled::all().find(|it| it.digest == digest) {
        return Ok(package);
    }
    let bytes = store.component(digest, MAX_PACKAGE_BYTES as u64).await?;
    let lost = || {
        CodedError::new(
            Code::PluginUnavailable,
            format!("plugins/components/{digest}.wasm is missing or corrupt in the store"),
        )
    };
    Package::read(bytes.filter(|it| sha256_hex(it) == digest).ok_or_else(lost)?)
}

async fn read(store: &Store, number: u64) -> Result<Option<Catalogue>, CodedError> {
    let Some(bytes) = store.catalogue(number).await? else { return Ok(None) };
    let parts = bytes.strip_suffix(b"}").and_then(|it| it.split_at_checked(head(b"").len()));
    let body =
        parts.filter(|(before, body)| *before == head(body).as_bytes()).map(|(_, body)| body);
    let body =
        body.ok_or_else(|| damaged(number, "is corrupt, or was written by a newer release"))?;
    let catalogue: Catalogue = serde_json::from_slice(body)
        .map_err(|error| damaged(number, &format!("cannot be read: {error}")))?;
    Ok(Some(Catalogue { number, ..catalogue }))
}

fn head(body: &[u8]) -> String {
    format!(r#"{{"format":1,"sha256":"{}","catalogue":"#, sha256_hex(body))
}

pub(crate) fn damaged(number: u64, how: &str) -> CodedError {
    CodedError::new(
        Code::PluginUnavailable,
        format!("version {number} of the plugin catalogue {how}"),
    )
}
