//! What every back end promises, on each of them: memory, a directory, S3, and doubles of two clouds over HTTP. What happens
//! when they break the promise is in `faults.rs` and `crashes.rs`.
//!
//! `make test-integrations` also runs these tests against MinIO, SeaweedFS and Azurite, in the module `external`.

mod answers;
mod collecting;
mod crashes;
mod faults;
mod frames;
mod objects;
mod outages;
mod places;
mod probing;
mod segments;
mod throttling;
mod writers;

/// Runs each function named on each back end, as a test of its own. The `repeated` functions make the same kinds of
/// request as the others, so they run on the cloud mocks only with `tests/run.sh --full`.
macro_rules! on_every_back_end {
    (always: $($module:ident :: $name:ident),*; repeated: $($more:ident :: $repeated:ident),*;) => {
        on_every_back_end! {
            $($module::$name,)*
            $(#[ignore = "repetition on another backend; `tests/run.sh --full` runs it"] $more::$repeated,)*
        }
    };
    ($($(#[$on_mocks:meta])? $module:ident :: $name:ident,)*) => {
        mod memory {
            $(#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
            async fn $name() { super::$module::$name(super::places::memory()).await })*
        }
        mod directory {
            $(#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
            async fn $name() { super::$module::$name(super::places::directory()).await })*
        }
        mod s3 {
            $(#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
            async fn $name() { super::$module::$name(super::places::s3().await).await })*
        }
        mod google {
            $(#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
            $(#[$on_mocks])?
            async fn $name() { super::$module::$name(super::places::google().await).await })*
        }
        mod azure {
            $(#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
            $(#[$on_mocks])?
            async fn $name() { super::$module::$name(super::places::azure().await).await })*
        }
        mod external {
            $(#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
            #[ignore = "run by `make test-integrations`, which starts the server"]
            async fn $name() { super::$module::$name(super::places::external()).await })*
        }
    };
}

on_every_back_end! {
    always:
        probing::passes_and_leaves_nothing_behind,
        writers::nobody_has_written_yet,
        writers::one_of_eight_wins_each_version,
        segments::goes_up_and_comes_down,
        segments::only_a_sound_one_is_copied_and_only_once,
        segments::is_never_overwritten,
        frames::frames_are_read_and_verified,
        collecting::keeps_what_the_policy_keeps;
    repeated:
        writers::the_greatest_epoch_wins_the_take_over,
        writers::a_life_with_two_owners,
        writers::taking_over_twice_is_once,
        writers::shards_do_not_see_each_other,
        segments::raw_and_packed_stand_side_by_side,
        segments::a_bad_object_is_refused,
        segments::a_wrong_local_file_never_appears,
        frames::segment_without_a_frame_table_is_read_and_repaired,
        objects::sets_changes_aside,
        objects::keeps_blobs_by_their_hash,
        objects::blobs_may_be_packed_or_not,
        objects::a_bad_blob_is_refused,
        collecting::a_stalled_writer_cannot_revive_a_name,
        collecting::two_collectors_do_no_harm;
}
