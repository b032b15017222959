//! The names and descriptions of the invariants. A test compares them with the table in
//! ARCHITECTURE.md.

macro_rules! invariants {
    ($($name:ident $text:literal)+) => {
        /// A property of the system that must always hold.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Invariant {
            $(#[doc = $text] $name,)+
        }

        impl Invariant {
            /// All invariants, in order.
            pub const ALL: &[Self] = &[$(Self::$name),+];

            /// Returns the name, such as `I8`.
            pub fn name(self) -> &'static str {
                match self { $(Self::$name => stringify!($name),)+ }
            }

            /// Returns the description, in Markdown.
            pub fn text(self) -> &'static str {
                match self { $(Self::$name => $text,)+ }
            }
        }
    };
}

invariants! {
    I1 "No acknowledged change is lost: an idle index equals the result of replaying the stream \
        up to the published offset"
    I2 "Once a delete is visible, no older version of that key becomes visible again"
    I3 "Published offset ranges of a shard are contiguous and disjoint, per stream identity and rebuild number, as long as the stream loses no records"
    I4 "One writer per (shard, epoch); epochs never decrease"
    I5 "A crash between any two steps causes work to be replayed, never skipped"
    I6 "With a version token, reads are monotonic and see the caller's own writes, even across \
        failover"
    I7 "Each shard's results come from exactly one manifest version, which the response identifies"
    I8 "Every response is either complete or reports which parts are missing"
    I9 "No response contains data from a repository that the caller may not read"
    I10 "Garbage collection deletes nothing that a manifest, a reader, a snapshot or the \
         retention policy needs"
    I11 "A restore to time T equals the reference model at T"
    I12 "At most one coordinator leader per term; stale terms are rejected"
    I13 "No query mixes two generations"
    I14 "After faults are resolved, every shard has an owner and lag reaches zero in bounded time"
    I15 "A flipped bit in any stored object is detected before use, repaired if an intact copy \
         exists, and never served"
    I16 "A plugin failure does not affect other queries"
    I17 "Every pushed commit that matches a monitor is delivered, always with the same event ID"
    I18 "No mirror answers with refs older than the newest version that the query node knows"
}

/// Evidence that an invariant does not hold.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}: {evidence}", invariant.name())]
pub struct Violation {
    /// The violated invariant.
    pub invariant: Invariant,
    /// A description of the observed behaviour.
    pub evidence: String,
}

/// Creates a [`Violation`] from an invariant name and `format!` arguments.
#[macro_export]
macro_rules! violation {
    ($name:ident, $($evidence:tt)+) => {
        $crate::Violation { invariant: $crate::Invariant::$name, evidence: format!($($evidence)+) }
    };
}

/// Returns early with a [`Violation`] error if the condition is false.
#[macro_export]
macro_rules! check {
    ($condition:expr, $($violation:tt)+) => {
        let holds: bool = $condition;
        if !holds {
            return Err($crate::violation!($($violation)+).into());
        }
    };
}
