//! How a standby treats each type of record. The `standby` column of the record table declares this.

use super::FeedHeartbeat;
use crate::{
    Cluster, ClusterError, Record, Row, Table, record_table::COPY_RULES, replication::Replicated,
};
use bytes::Bytes;

/// The rule for one type of record that a standby copies.
#[derive(Clone, Copy)]
pub struct CopyRule {
    pub(crate) prefix: &'static str,
    /// The directory of the backup in the object store, if the type has one.
    pub backup: Option<&'static str>,
    /// Whether the standby also writes such records itself, and so never deletes one.
    pub is_merged: bool,
    /// Takes the standby's value and the primary's. Returns the value to store, if it is another
    /// than the standby's.
    pub resolve: fn(&Bytes, &Bytes) -> Option<Bytes>,
}

/// The encoded value of a key, or `None` if a standby does not copy that key.
#[derive(Clone, PartialEq)]
pub struct CopiedValue(pub Option<Bytes>);

impl CopyRule {
    /// Returns the rule for a key and the record's ID, or `None` if a standby does not copy it.
    pub fn find(key: &str) -> Option<(&'static Self, &str)> {
        COPY_RULES.iter().flatten().find_map(|rule| Some((rule, key.strip_prefix(rule.prefix)?)))
    }

    pub(crate) const fn unnumbered<R: Record>() -> Self {
        let resolve: fn(&Bytes, &Bytes) -> Option<Bytes> = |_, primary| Some(primary.clone());
        Self { prefix: R::PREFIX, backup: None, is_merged: false, resolve }
    }

    /// The higher number wins, so a primary that was restored from a backup undoes no revocation.
    pub(crate) const fn numbered<R: Replicated>() -> Self {
        let resolve: fn(&Bytes, &Bytes) -> Option<Bytes> = |own, primary| {
            let number =
                |value: &Bytes| R::decode(value.clone()).map_or(0, |record| record.number());
            (number(primary) >= number(own)).then(|| primary.clone())
        };
        Self { prefix: R::PREFIX, backup: Some(R::KIND), is_merged: false, resolve }
    }
}

impl Row for CopiedValue {
    const KEY_PREFIX: &'static str = "";

    fn parse(key: &str, value: &Bytes) -> Result<Self, ClusterError> {
        let is_wanted = CopyRule::find(key).is_some() || key.starts_with(FeedHeartbeat::PREFIX);
        Ok(Self(is_wanted.then(|| value.clone())))
    }
}

impl Cluster {
    /// Returns a live copy of the records that a standby copies and of the [`FeedHeartbeat`], by
    /// their full keys. It uses one watch, so the rows always reflect one revision.
    pub fn copied_records(&self) -> Table<CopiedValue> {
        self.view()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_proto::access::{ApiKey, Person, Session};

    fn resolve<R: Record>(own: &R, primary: &R) -> Option<R> {
        let key = own.key();
        let (rule, _) = CopyRule::find(&key).unwrap();
        let stored = (rule.resolve)(&own.encode_to_vec().into(), &primary.encode_to_vec().into());
        stored.map(|value| R::decode(value).unwrap())
    }

    #[test]
    fn older_version_in_the_primary_does_not_undo_a_revocation() {
        let key = |number, revoked| ApiKey { number, revoked, ..ApiKey::default() };
        assert_eq!(resolve(&key(1, false), &key(2, true)), Some(key(2, true)));
        assert_eq!(resolve(&key(2, true), &key(1, false)), None);
    }

    #[test]
    fn sign_out_in_the_primary_overrides_a_later_visit_to_the_standby() {
        let person =
            |number, signed_out_at_ms| Person { number, signed_out_at_ms, ..Person::default() };
        assert_eq!(resolve(&person(7, 0), &person(5, 5)), Some(person(8, 5)));
        assert_eq!(resolve(&person(8, 5), &person(5, 5)), None);
        assert_eq!(resolve(&person(8, 5), &person(9, 5)), Some(person(9, 5)));
    }

    #[test]
    fn sessions_stay_in_their_region() {
        assert!(CopyRule::find(&Session::default().key()).is_none());
    }
}
