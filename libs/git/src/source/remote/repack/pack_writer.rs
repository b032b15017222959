//! Writes a pack from loose objects and other packs. It copies existing deltas, and computes none.
//!
//! The format is described in `gitformat-pack(5)`.

use super::{FULL_PACK_BYTES, contains, ignore_missing};
use gix::{
    ObjectId,
    odb::pack::{
        Bundle, bundle,
        data::{Version, entry::Header, header},
    },
    progress::Discard,
    zlib::{Compression, stream::deflate},
};
use std::{
    collections::HashMap,
    fs::{self, File},
    io::{self, BufReader, BufWriter, Write},
    os::unix::fs::FileExt,
    path::Path,
    sync::atomic::{AtomicBool, Ordering},
};

/// Maximum length of a delta chain, as in git. Merging packs joins their chains.
const MAX_DEPTH: u32 = 50;
/// The directory of an unfinished pack, in the mirror.
pub(super) const SCRATCH: &str = "repack";

/// Adds a pack to the mirror, with as many of `packs` and `loose` as fit.
pub(super) fn write(
    repo: &gix::Repository,
    packs: &[Bundle],
    loose: &[ObjectId],
    stop: &AtomicBool,
) -> io::Result<()> {
    let scratch = repo.git_dir().join(SCRATCH);
    ignore_missing(fs::remove_dir_all(&scratch))?;
    fs::create_dir(&scratch)?;
    let result = PackWriter::create(repo, &scratch, stop).and_then(|mut writer| {
        writer.fill(packs, loose)?;
        writer.install(&scratch)
    });
    result.and(fs::remove_dir_all(&scratch))
}

struct PackWriter<'a> {
    repo: &'a gix::Repository,
    stop: &'a AtomicBool,
    out: BufWriter<File>,
    num_bytes: u64,
    written: HashMap<ObjectId, Written>,
}

#[derive(Clone, Copy)]
struct Written {
    offset: u64,
    /// The length of the object's delta chain.
    depth: u32,
}

impl<'a> PackWriter<'a> {
    fn create(repo: &'a gix::Repository, scratch: &Path, stop: &'a AtomicBool) -> io::Result<Self> {
        let mut out = BufWriter::new(File::create(scratch.join("draft"))?);
        out.write_all(&[0; header::SIZE])?; // The header needs the number of objects.
        Ok(Self { repo, stop, out, num_bytes: header::SIZE as u64, written: HashMap::new() })
    }

    fn fill(&mut self, packs: &[Bundle], loose: &[ObjectId]) -> io::Result<()> {
        for pack in packs {
            if self.num_bytes < FULL_PACK_BYTES {
                self.copy_pack(pack)?;
            }
        }
        for id in loose {
            if self.num_bytes < FULL_PACK_BYTES && !self.written.contains_key(id) {
                self.add_whole(*id)?;
            }
        }
        Ok(())
    }

    /// Copies the objects that are not written yet. Packs overlap, because a fetch adds the bases of
    /// its deltas.
    fn copy_pack(&mut self, Bundle { pack, index }: &Bundle) -> io::Result<()> {
        let mut objects = Vec::from_iter(index.iter().map(|entry| (entry.pack_offset, entry.oid)));
        objects.sort_unstable();
        let id_at = |offset| {
            Some(objects[objects.binary_search_by_key(&offset, |object| object.0).ok()?].1)
        };
        for (place, &(offset, id)) in objects.iter().enumerate() {
            if self.written.contains_key(&id) {
                continue;
            }
            let entry = pack.entry(offset).map_err(io::Error::other)?;
            let end = objects.get(place + 1).map_or(pack.pack_end() as u64, |next| next.0);
            let data = pack.entry_slice(entry.data_offset..end);
            let data = data.ok_or_else(|| io::Error::other("a pack is truncated"))?;
            let base = match entry.header {
                Header::OfsDelta { base_distance } => {
                    offset.checked_sub(base_distance).and_then(id_at)
                }
                Header::RefDelta { base_id } => Some(base_id),
                whole => {
                    self.add(id, (whole, entry.decompressed_size), data, 0)?;
                    continue;
                }
            };
            match base.and_then(|base| self.written.get(&base)).copied() {
                Some(base) if base.depth < MAX_DEPTH => {
                    let delta = Header::OfsDelta { base_distance: self.num_bytes - base.offset };
                    self.add(id, (delta, entry.decompressed_size), data, base.depth + 1)?;
                }
                _ => self.add_whole(id)?,
            }
        }
        Ok(())
    }

    fn add_whole(&mut self, id: ObjectId) -> io::Result<()> {
        let object = self.repo.find_object(id).map_err(io::Error::other)?;
        let header = match object.kind {
            gix::objs::Kind::Commit => Header::Commit,
            gix::objs::Kind::Tree => Header::Tree,
            gix::objs::Kind::Blob => Header::Blob,
            gix::objs::Kind::Tag => Header::Tag,
        };
        let mut compressed = deflate::Write::new(Vec::new(), Compression::DEFAULT);
        compressed.write_all(&object.data)?;
        compressed.flush()?;
        self.add(id, (header, object.data.len() as u64), &compressed.into_inner(), 0)
    }

    fn add(
        &mut self,
        id: ObjectId,
        (header, decompressed_size): (Header, u64),
        compressed: &[u8],
        depth: u32,
    ) -> io::Result<()> {
        if self.stop.load(Ordering::Relaxed) {
            return Err(io::Error::other("the fetch was cancelled"));
        }
        self.written.insert(id, Written { offset: self.num_bytes, depth });
        let header_size = header.write_to(decompressed_size, &mut self.out)?;
        self.out.write_all(compressed)?;
        self.num_bytes += (header_size + compressed.len()) as u64;
        Ok(())
    }

    /// Completes, indexes and verifies the pack, and then moves it into the mirror.
    fn install(self, scratch: &Path) -> io::Result<()> {
        let (draft, hash) = (scratch.join("draft"), self.repo.object_hash());
        let file = self.out.into_inner()?;
        let num_objects = u32::try_from(self.written.len()).map_err(io::Error::other)?;
        file.write_all_at(&header::encode(Version::V2, num_objects), 0)?;
        let checksum =
            gix::hash::bytes_of_file(&draft, self.num_bytes, hash, &mut Discard, self.stop);
        file.write_all_at(checksum.map_err(io::Error::other)?.as_slice(), self.num_bytes)?;
        let indexed = Bundle::write_to_directory(
            &mut BufReader::new(File::open(&draft)?),
            Some(scratch),
            &mut Discard,
            self.stop,
            None::<gix::objs::find::Never>,
            hash,
            bundle::write::Options { thread_limit: Some(1), ..Default::default() },
        );
        let Some(pack) = indexed.map_err(io::Error::other)?.to_bundle() else { return Ok(()) };
        let pack = pack.map_err(io::Error::other)?;
        // The index has the hashes of the actual contents.
        if let Some(id) = self.written.keys().find(|id| !contains(&pack, id)) {
            return Err(io::Error::other(format!("the object {id} is corrupt")));
        }
        // The index goes last, because readers find a pack by its index.
        for path in [pack.pack.path(), pack.index.path()] {
            File::open(path)?.sync_all()?;
            let name = path.file_name().unwrap_or_default();
            fs::rename(path, self.repo.git_dir().join("objects/pack").join(name))?;
        }
        Ok(())
    }
}
