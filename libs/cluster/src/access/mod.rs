//! The records of who may do what. Query nodes write them and follow them with an [`AccessWatch`]; coordinators
//! [`keep`] them.
//!
//! | record | copy in the object store | after a loss |
//! |---|---|---|
//! | grant, key, person | yes | restored |
//! | session | no | people sign in again |
//! | account at a code host | no, since it has tokens | people link it again |
//! | last use of a key, change at a code host | no | nothing |

mod keep;
mod watch;

pub use keep::keep;
pub use watch::{AccessRecords, AccessWatch, Map};

pub use ax_coordination::{Expect, Revision};

use crate::{Record, replication::Replicated};
use ax_proto::access::{ApiKey, HostAccount, HostChange, KeyUse, NamedGrant, Person, Session};

/// What all their keys begin with, so that one watch has them in the order of their writes.
const PREFIX: &str = "access/";

/// How long a change at a code host is kept. No listing that it puts in doubt may count for longer.
pub const HOST_CHANGE_MS: i64 = 2 * 86_400_000;

macro_rules! records {
    ($($record:ident $folder:literal |$it:ident| $id:expr;)+) => {$(
        impl Record for $record {
            const PREFIX: &'static str = concat!("access/", $folder, "/");
            fn id(&self) -> String {
                let $it = self;
                $id
            }
        }
    )+};
}

records! {
    NamedGrant "grants" |it| it.name.clone();
    ApiKey "keys" |it| it.id.clone();
    Person "people" |it| it.id.clone();
    KeyUse "uses" |it| it.id.clone();
    Session "sessions" |it| it.id.clone();
    HostAccount "accounts" |it| format!("{}/{}", it.person, it.host);
    HostChange "changes" |it| format!("{}/{}/{}/{}", it.server, it.account, it.repository, it.is_loss);
}

impl Replicated for NamedGrant {
    const KIND: &'static str = "grants";
    fn number(&self) -> u64 {
        self.number
    }
}

impl Replicated for ApiKey {
    const KIND: &'static str = "keys";
    fn number(&self) -> u64 {
        self.number
    }
}

impl Replicated for Person {
    const KIND: &'static str = "people";
    fn number(&self) -> u64 {
        self.number
    }
}
