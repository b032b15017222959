//! The names and texts. A test compares them with the table in ARCHITECTURE.md.

macro_rules! invariants {
    ($($name:ident $text:literal)+) => {
        /// Something that holds always.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Invariant {
            $(#[doc = $text] $name,)+
        }

        impl Invariant {
            /// All of them, in order.
            pub const ALL: &[Self] = &[$(Self::$name),+];

            /// Its name, as in `I8`.
            pub fn name(self) -> &'static str {
                match self { $(Self::$name => stringify!($name),)+ }
            }

            /// What it says, in Markdown.
            pub fn text(self) -> &'static str {
                match self { $(Self::$name => $text,)+ }
            }
        }
    };
}

invariants! {
    I1 "No acknowledged change is lost: a quiet index equals the fold of the stream up to the published offset"
    I2 "After a delete is visible, no older version of that key ever is again"
    I3 "Published offset ranges of a shard are contiguous and disjoint, per stream identity and rebuild number, as long as the stream loses no records"
    I4 "One writer per (shard, epoch); epochs never go back"
    I5 "A crash between any two steps replays, never skips"
    I6 "With a version token, reads are monotone and see the caller's own writes, across failover"
    I7 "Each shard's answer comes from exactly one manifest version, named in the response"
    I8 "Every response is complete, or says what is missing"
    I9 "No answer has anything of a repository that the caller may not read"
    I10 "The collector deletes nothing that a manifest, a reader, a snapshot or the retention needs"
    I11 "A restore at time T equals the model at T"
    I12 "At most one coordinator leader per term; stale terms are refused"
    I13 "No query mixes two generations"
    I14 "After faults heal, every shard is owned and lag reaches zero in bounded time"
    I15 "A flipped bit in any stored object is found before use, repaired while a sound copy is left, and never served"
    I16 "A plugin's fault changes no other query"
}

/// Evidence that an invariant does not hold.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}: {evidence}", invariant.name())]
pub struct Violation {
    /// Which one.
    pub invariant: Invariant,
    /// What was seen.
    pub evidence: String,
}

/// Makes a [`Violation`] from the name of an invariant and the arguments of `format!`.
#[macro_export]
macro_rules! violation {
    ($name:ident, $($evidence:tt)+) => {
        $crate::Violation { invariant: $crate::Invariant::$name, evidence: format!($($evidence)+) }
    };
}

/// Returns a [`Violation`] as the error unless a condition holds.
#[macro_export]
macro_rules! check {
    ($condition:expr, $($violation:tt)+) => {
        let holds: bool = $condition;
        if !holds {
            return Err($crate::violation!($($violation)+).into());
        }
    };
}
