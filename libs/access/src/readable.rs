//! The set of repositories that a request may read.

use ax_model::{Code, CodedError};
use ax_proto::search as pb;
use bytes::Bytes;
use std::sync::Arc;

/// A hash that identifies a set of repositories. It depends only on the names in the set.
pub type Digest = [u8; 32];
/// The truncated hash of a repository name, which represents the repository in a set.
pub(crate) type Id = [u8; 16];

/// Either all repositories, or a set compiled by a [`crate::Catalogue`]. Cheap to clone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Readable {
    /// `None` means all repositories.
    set: Option<Set>,
    epoch: u64,
}

#[derive(Debug, Clone)]
struct Set {
    /// The concatenated ids, in sorted order.
    ids: Bytes,
    digest: Digest,
    /// The sorted names, if the set is small and was compiled on this node.
    names: Option<Arc<[Arc<str>]>>,
}

impl PartialEq for Set {
    fn eq(&self, other: &Self) -> bool {
        self.digest == other.digest
    }
}

impl Eq for Set {}

/// A list of repository names in which the members of a set can be found without reading the whole list.
#[derive(Debug)]
pub struct NameIndex(Vec<(Id, u32)>);

impl NameIndex {
    /// Indexes `names` by their position.
    pub fn new<'a>(names: impl Iterator<Item = &'a str>) -> Self {
        let mut ids: Vec<_> = names.map(hash_name).zip(0..).collect();
        ids.sort_unstable();
        Self(ids)
    }

    /// Returns the number of names.
    pub fn num_names(&self) -> usize {
        self.0.len()
    }
}

impl Readable {
    /// Returns unrestricted access, for admins and for all callers when sign-in is disabled.
    pub fn everything() -> Self {
        Self { set: None, epoch: 0 }
    }

    /// Returns the empty set, for a caller who has not been authenticated yet.
    pub fn nothing() -> Self {
        Self::from_sorted(Bytes::new())
    }

    pub(crate) fn from_sorted(ids: Bytes) -> Self {
        Self { set: Some(Set { digest: blake3::hash(&ids).into(), ids, names: None }), epoch: 0 }
    }

    /// Adds the sorted names of the members.
    pub(crate) fn with_names(mut self, names: Arc<[Arc<str>]>) -> Self {
        self.set.iter_mut().for_each(|set| set.names = Some(names.clone()));
        self
    }

    /// Returns the sorted names of the members, if they are known. A set of very many repositories has none, and
    /// neither does a set from another node.
    pub fn names(&self) -> Option<&[Arc<str>]> {
        self.set.as_ref()?.names.as_deref()
    }

    /// Calls `visit` with the position of each readable name in `index`. Iterates over the shorter of the two.
    pub fn for_each_in(&self, index: &NameIndex, mut visit: impl FnMut(u32)) {
        let Some(set) = &self.set else { return index.0.iter().for_each(|(_, at)| visit(*at)) };
        let (ids, entries) = (set.ids.as_chunks().0, &index.0);
        if ids.len() >= entries.len() {
            return entries
                .iter()
                .filter(|(id, _)| contains(ids, *id))
                .for_each(|(_, at)| visit(*at));
        }
        for id in ids {
            let Some(first) = find(entries.len(), |at| entries[at].0, *id) else { continue };
            entries[first..]
                .iter()
                .take_while(|entry| entry.0 == *id)
                .for_each(|(_, at)| visit(*at));
        }
    }

    /// Tags the set with the coordination store revision that it was computed from.
    pub fn at(self, epoch: u64) -> Self {
        Self { epoch, ..self }
    }

    /// Returns the set of those `names` that are in this set.
    pub fn narrowed<'a>(&self, names: impl Iterator<Item = &'a str>) -> Self {
        let mut ids: Vec<Id> = names.filter(|name| self.has(name)).map(hash_name).collect();
        ids.sort_unstable();
        ids.dedup();
        Self::from_sorted(ids.into_flattened().into()).at(self.epoch)
    }

    /// Returns the coordination store revision that the set was computed from.
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// Checks whether the repository `name` may be read.
    pub fn has(&self, name: &str) -> bool {
        self.set.as_ref().is_none_or(|set| contains(set.ids.as_chunks().0, hash_name(name)))
    }

    /// Returns the digest of the set, or `None` if access is unrestricted.
    pub fn digest(&self) -> Option<Digest> {
        self.set.as_ref().map(|set| set.digest)
    }

    /// Returns the number of repositories, or `None` if access is unrestricted.
    pub fn count(&self) -> Option<usize> {
        self.set.as_ref().map(|set| set.ids.len() / size_of::<Id>())
    }

    /// Returns the size in memory, in bytes.
    pub fn num_bytes(&self) -> u64 {
        (size_of::<Self>()
            + self.set.as_ref().map_or(0, |set| set.ids.len())
            + self.names().map_or(0, size_of_val)) as u64
    }

    /// Encodes the set for a leaf. Without `with_ids`, the ids are omitted and the leaf must have
    /// the set cached.
    pub fn to_message(&self, with_ids: bool) -> pb::Readable {
        let Some(Set { ids, digest, .. }) = &self.set else {
            return pb::Readable { everything: true, ..Default::default() };
        };
        let (digest, ids) = (Bytes::copy_from_slice(digest), with_ids.then(|| ids.clone()));
        pb::Readable { everything: false, digest, ids, epoch: self.epoch }
    }

    /// Decodes the set from a request. `known` looks up a cached set by digest. A missing field is
    /// an error.
    pub fn from_message(
        message: Option<&pb::Readable>,
        known: impl FnOnce(&Digest) -> Option<Self>,
    ) -> Result<Self, CodedError> {
        let bad = |why| CodedError::new(Code::BadRequest, why).in_field("readable");
        let message = message.ok_or_else(|| {
            bad("the request does not specify which repositories the caller may read")
        })?;
        if *message == Self::everything().to_message(false) {
            return Ok(Self::everything());
        }
        let damaged = || bad("the set of readable repositories does not match its digest");
        let digest = Digest::try_from(&*message.digest).map_err(|_| damaged())?;
        let set = match (known(&digest), &message.ids) {
            (Some(set), _) => set,
            // Copy the ids, or the cached set would keep the connection's whole buffer alive.
            (None, Some(ids)) => Self::from_sorted(Bytes::copy_from_slice(ids)),
            (None, None) => {
                return Err(CodedError::new(Code::UnknownSet, Code::UnknownSet.meaning()));
            }
        };
        // Leaves cache sets by digest, so verify that the ids really hash to it.
        (set.digest() == Some(digest)).then(|| set.at(message.epoch)).ok_or_else(damaged)
    }
}

fn contains(ids: &[Id], id: Id) -> bool {
    find(ids.len(), |at| ids[at], id).is_some()
}

/// Returns the first position of `id` among `len` sorted ids, by interpolation search. Ids are uniformly
/// distributed, and a binary search of 100,000 ids is dominated by cache misses.
fn find(len: usize, id_at: impl Fn(usize) -> Id, id: Id) -> Option<usize> {
    let last = len.checked_sub(1)?;
    let (wanted, value) = (u128::from_be_bytes(id), |at: usize| u128::from_be_bytes(id_at(at)));
    // Estimate an index by scaling the top 64 bits of an id to the length. Correct the estimate
    // three times by the remaining distance, then finish with a linear scan.
    let place = |value: u128| (((value >> 64) * len as u128) >> 64) as usize;
    let mut at = place(wanted);
    for _ in 0..3 {
        at = (at + place(wanted)).saturating_sub(place(value(at))).min(last);
    }
    while at > 0 && value(at) >= wanted {
        at -= 1;
    }
    while at < last && value(at) < wanted {
        at += 1;
    }
    (value(at) == wanted).then_some(at)
}

pub(crate) fn hash_name(name: &str) -> Id {
    let mut id = Id::default();
    id.copy_from_slice(&blake3::hash(name.as_bytes()).as_bytes()[..size_of::<Id>()]);
    id
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_set_has_its_members_and_no_others() {
        for size in [0, 1, 2, 7, 3000] {
            let mut ids: Vec<_> = (0..size).map(|it| hash_name(&it.to_string())).collect();
            ids.sort_unstable();
            let set = Readable::from_sorted(ids.concat().into());
            assert!((0..2 * size + 9).all(|it| set.has(&it.to_string()) == (it < size)), "{size}");
        }
    }

    #[test]
    fn members_are_found_in_shorter_and_longer_lists() {
        let names: Vec<_> = (0..300).chain([21]).map(|number| number.to_string()).collect();
        let index = NameIndex::new(names.iter().map(String::as_str));
        for size in [0, 5, 2000] {
            let members: Vec<_> = (0..size).map(|number| (7 * number).to_string()).collect();
            let set = Readable::everything().narrowed(members.iter().map(String::as_str));
            let mut found = Vec::new();
            set.for_each_in(&index, |at| found.push(at as usize));
            found.sort_unstable();
            let expected: Vec<_> =
                (0..names.len()).filter(|at| members.contains(&names[*at])).collect();
            assert_eq!(found, expected);
        }
    }

    #[test]
    fn no_message_but_one_means_everything() {
        let set = Readable::from_sorted(hash_name("a").to_vec().into()).at(7);
        let read = |message: Option<pb::Readable>| {
            Readable::from_message(message.as_ref(), |_| None).map_err(|fault| fault.code)
        };
        assert!(set.has("a") && !set.has("b") && !Readable::nothing().has("a"));
        for readable in [set.clone(), Readable::nothing(), Readable::everything()] {
            assert_eq!(read(Some(readable.to_message(true))), Ok(readable));
        }
        assert_eq!(read(Some(set.to_message(false))), Err(Code::UnknownSet));
        let other =
            pb::Readable { ids: Some(hash_name("b").to_vec().into()), ..set.to_message(false) };
        for message in [None, Some(pb::Readable::default()), Some(other)] {
            assert_eq!(read(message), Err(Code::BadRequest));
        }
    }
}
