//! Unpacks small packs into loose objects.
//!
//! Each fetch adds a pack. Every object lookup searches all packs, and each pack needs a file handle
//! and a memory mapping. Small packs are therefore unpacked, as git does below `fetch.unpackLimit`,
//! so that a mirror rarely needs a repack.

use gix::{
    odb::{loose, pack::bundle},
    prelude::*,
};

/// Maximum number of objects in a pack to unpack. Packs from pushes are small, and those from
/// clones stay packed.
const UNPACK_LIMIT: u32 = 1000;

/// Unpacks a small pack. A crash midway leaves both the pack and the loose objects, which is
/// harmless.
pub fn unpack(repo: &gix::Repository, received: &bundle::write::Outcome) -> gix::Result<()> {
    let (Some(index), Some(data)) = (&received.index_path, &received.data_path) else {
        return Ok(()); // nothing was fetched
    };
    if received.index.num_objects > UNPACK_LIMIT {
        return Ok(());
    }
    let pack = gix::odb::pack::Bundle::at(index, repo.object_hash())?;
    let singles = loose::Store::at(repo.objects.store_ref().path(), repo.object_hash());
    for entry in pack.index.iter() {
        let object = repo.find_object(entry.oid)?;
        singles.write_buf(object.kind, &object.data)?;
    }
    for file in [Some(index), Some(data), received.keep_path.as_ref()].into_iter().flatten() {
        match std::fs::remove_file(file) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                return Err(gix::Error::from_error(error));
            }
            _ => {}
        }
    }
    Ok(())
}
