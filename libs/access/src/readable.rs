//! The repositories that a request may read.

use ax_model::{Code, Fault};
use ax_proto::search as pb;
use bytes::Bytes;

/// Names a set of repositories. It depends on the names in the set alone.
pub type Digest = [u8; 32];
/// Stands for a repository's name in a set.
pub(crate) type Id = [u8; 16];

/// All repositories, or a set of them. Only a [`crate::Catalogue`] makes a set. Cheap to clone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Readable {
    /// `None` for everything.
    set: Option<Set>,
    epoch: u64,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Set {
    /// Sorted.
    ids: Bytes,
    digest: Digest,
}

impl Readable {
    /// For admins, and for everybody where there is no sign-in.
    pub fn everything() -> Self {
        Self { set: None, epoch: 0 }
    }

    /// For who is not known yet.
    pub fn nothing() -> Self {
        Self::of_sorted(Bytes::new())
    }

    pub(crate) fn of_sorted(ids: Bytes) -> Self {
        Self { set: Some(Set { digest: blake3::hash(&ids).into(), ids }), epoch: 0 }
    }

    /// The same, as of a revision of coordination.
    pub fn at(self, epoch: u64) -> Self {
        Self { epoch, ..self }
    }

    /// The revision of coordination that it was made at.
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// Whether a repository may be read.
    pub fn has(&self, name: &str) -> bool {
        self.set.as_ref().is_none_or(|set| contains(set.ids.as_chunks().0, id_of(name)))
    }

    /// `None` for everything.
    pub fn digest(&self) -> Option<Digest> {
        self.set.as_ref().map(|set| set.digest)
    }

    /// The number of repositories; `None` for everything.
    pub fn count(&self) -> Option<usize> {
        self.set.as_ref().map(|set| set.ids.len() / size_of::<Id>())
    }

    /// The memory that it takes.
    pub fn num_bytes(&self) -> u64 {
        (size_of::<Self>() + self.set.as_ref().map_or(0, |set| set.ids.len())) as u64
    }

    /// The message for a leaf: `with_ids`, or else for one that has the set already.
    pub fn to_message(&self, with_ids: bool) -> pb::Readable {
        let Some(Set { ids, digest }) = &self.set else {
            return pb::Readable { everything: true, ..Default::default() };
        };
        let (digest, ids) = (Bytes::copy_from_slice(digest), with_ids.then(|| ids.clone()));
        pb::Readable { everything: false, digest, ids, epoch: self.epoch }
    }

    /// Reads the field of a call. `known` looks up a set that came before. A missing field is an error.
    pub fn from_message(
        message: Option<&pb::Readable>,
        known: impl FnOnce(&Digest) -> Option<Self>,
    ) -> Result<Self, Fault> {
        let bad = |why| Fault::new(Code::BadRequest, why).in_field("readable");
        let message =
            message.ok_or_else(|| bad("the call does not say what its caller may read"))?;
        if *message == Self::everything().to_message(false) {
            return Ok(Self::everything());
        }
        let damaged = || bad("the set of repositories does not have its digest");
        let digest = Digest::try_from(&*message.digest).map_err(|_| damaged())?;
        let set = match (known(&digest), &message.ids) {
            (Some(set), _) => set,
            // A copy, or the set would keep the whole buffer of the connection.
            (None, Some(ids)) => Self::of_sorted(Bytes::copy_from_slice(ids)),
            (None, None) => return Err(Fault::new(Code::UnknownSet, Code::UnknownSet.meaning())),
        };
        (set.digest() == Some(digest)).then(|| set.at(message.epoch)).ok_or_else(damaged)
    }
}

/// Interpolation search: ids are spread evenly, and a binary search among 100,000 mostly waits for memory.
fn contains(ids: &[Id], id: Id) -> bool {
    let Some(last) = ids.len().checked_sub(1) else { return false };
    let (wanted, value) = (u128::from_be_bytes(id), |at: usize| u128::from_be_bytes(ids[at]));
    let place = |value: u128| (((value >> 64) * ids.len() as u128) >> 64) as usize;
    let mut at = place(wanted);
    for _ in 0..3 {
        at = (at + place(wanted)).saturating_sub(place(value(at))).min(last);
    }
    while at > 0 && value(at) > wanted {
        at -= 1;
    }
    while at < last && value(at) < wanted {
        at += 1;
    }
    value(at) == wanted
}

pub(crate) fn id_of(name: &str) -> Id {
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
            let mut ids: Vec<_> = (0..size).map(|it| id_of(&it.to_string())).collect();
            ids.sort_unstable();
            let set = Readable::of_sorted(ids.concat().into());
            assert!((0..2 * size + 9).all(|it| set.has(&it.to_string()) == (it < size)), "{size}");
        }
    }

    #[test]
    fn no_message_but_one_means_everything() {
        let set = Readable::of_sorted(id_of("a").to_vec().into()).at(7);
        let read = |message: Option<pb::Readable>| {
            Readable::from_message(message.as_ref(), |_| None).map_err(|fault| fault.code)
        };
        assert!(set.has("a") && !set.has("b") && !Readable::nothing().has("a"));
        for readable in [set.clone(), Readable::nothing(), Readable::everything()] {
            assert_eq!(read(Some(readable.to_message(true))), Ok(readable));
        }
        assert_eq!(read(Some(set.to_message(false))), Err(Code::UnknownSet));
        let other = pb::Readable { ids: Some(id_of("b").to_vec().into()), ..set.to_message(false) };
        for message in [None, Some(pb::Readable::default()), Some(other)] {
            assert_eq!(read(message), Err(Code::BadRequest));
        }
    }
}
