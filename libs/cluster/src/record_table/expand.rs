//! Turns the rows of the record table into code.

macro_rules! records {
    (@is_scoped generation) => { true };
    ($(
        $record:ident: $prefix:literal $(in $scope:ident)?, |$value:pat_param| $id:expr,
        backup: $backup:ident $(($($backup_args:tt)+))?,
        snapshot: $snapshot:ident $(($($snapshot_args:tt)+))?,
        standby: $standby:ident $(($resolve:ident))?;
    )+) => {
        $(
            impl HasTableRow for $record {}

            impl Record for $record {
                const PREFIX: &'static str = $prefix;
                $(const IS_OF_GENERATION: bool = records!(@is_scoped $scope);)?
                fn id(&self) -> String {
                    let $value = self;
                    $id
                }
            }

            backup!($record, $backup $(, $($backup_args)+)?);
        )+

        /// Runs the backups of all rows with `backup: automatic`. Never returns.
        pub(crate) async fn back_up_automatic_records(
            replicator: &Replicator,
            on_error: fn(&CodedError),
        ) {
            let tasks = [$(backup_task!($backup, replicator.keep_reconciled::<$record>(on_error))),+];
            futures::future::join_all(Vec::from_iter(tasks.into_iter().flatten())).await;
        }

        /// Visits every record type that has its own field in a snapshot's settings.
        pub async fn visit_snapshot_fields(
            visitor: &mut impl SnapshotVisitor,
        ) -> Result<(), CodedError> {
            $(snapshot!(visitor, $record, $snapshot $(, $($snapshot_args)+)?);)+
            Ok(())
        }

        /// The `standby` column.
        pub(crate) static COPY_RULES: &[Option<CopyRule>] =
            &[$(copy_rule!($record, $backup, $standby $(, $resolve)?)),+];

        #[cfg(test)]
        const PREFIXES: &[&str] = &[$($prefix),+];
    };
}

macro_rules! backup {
    ($record:ident, none) => {};
    (
        $record:ident, $mode:ident, $directory:literal, $number:ident
        $(, assign_number = $assign:ident $(, is_deleted = $is_deleted:ident)?)?
    ) => {
        impl Replicated for $record {
            const KIND: &'static str = $directory;
            fn number(&self) -> u64 {
                self.$number.into()
            }
            $(
                async fn assign_number(
                    replicator: &Replicator,
                    current: &Stored<Self>,
                ) -> Result<(), ReplicationError> {
                    replicator.$assign(current).await
                }
                $(async fn is_deleted(&self, replicator: &Replicator) -> Result<bool, ReplicationError> {
                    replicator.$is_deleted(self).await
                })?
            )?
        }
    };
}

macro_rules! backup_task {
    (automatic, $task:expr) => {
        Some($task.boxed())
    };
    ($(none)? $(custom)?, $task:expr) => {
        None
    };
}

macro_rules! snapshot {
    ($visitor:ident, $record:ident, none) => {};
    ($visitor:ident, $record:ident, custom) => {
        let _requires_a_backup = <$record as Replicated>::KIND;
    };
    ($visitor:ident, $record:ident, field, $field:ident) => {
        $visitor.visit::<$record>(|settings| &mut settings.$field, None).await?
    };
    ($visitor:ident, $record:ident, field, $field:ident, $redact:ident) => {
        $visitor.visit::<$record>(|settings| &mut settings.$field, Some($redact)).await?
    };
}

macro_rules! copy_rule {
    (@plain $record:ident, none) => { CopyRule::unnumbered::<$record>() };
    (@plain $record:ident, $backup:ident) => { CopyRule::numbered::<$record>() };
    ($record:ident, $backup:ident, none) => { None };
    ($record:ident, $backup:ident, copy) => { Some(copy_rule!(@plain $record, $backup)) };
    ($record:ident, $backup:ident, merge $(, $resolve:ident)?) => {
        Some(CopyRule {
            is_merged: true,
            $(resolve: $resolve,)?
            ..copy_rule!(@plain $record, $backup)
        })
    };
}

pub(super) use {backup, backup_task, copy_rule, records, snapshot};
