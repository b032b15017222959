//! A table reports which of its rows have changed.

use ax_cluster::{Cluster, Cursor, Registration};
use ax_coordination::{
    Expect,
    embedded::{EmbeddedConfig, EmbeddedStore},
};
use std::sync::Arc;

#[tokio::test]
async fn table_reports_the_keys_that_were_set_or_removed() {
    let folder = tempfile::tempdir().unwrap();
    let store = EmbeddedStore::open(EmbeddedConfig::new(folder.path().to_owned())).await.unwrap();
    let cluster = Cluster::new(Arc::new(store));
    let row = |name: &str| Registration { name: name.to_owned(), ..Default::default() };
    for name in ["removed", "unchanged"] {
        cluster.put(&row(name), Expect::Any, None).await.unwrap();
    }
    let (mut table, mut cursor) = (cluster.table::<Registration>(), Cursor::default());
    table.loaded().await;
    assert_eq!(table.changes(&mut cursor).1, None);

    cluster.delete::<Registration>("removed", Expect::Any).await.unwrap();
    cluster.put(&row("added"), Expect::Any, None).await.unwrap();
    while !table.rows().contains_key("added") {
        table.changed().await;
    }
    let (rows, keys) = table.changes(&mut cursor);
    assert_eq!(rows.keys().collect::<Vec<_>>(), ["added", "unchanged"]);
    assert_eq!(keys.unwrap(), ["removed", "added"]);
}
