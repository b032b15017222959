//! Qualified names after `sym:`, in searches and in lists of definitions.

use crate::common::{search, snapshot_of};
use ax_engine::{Origin, Snapshot, Stop, SymbolQuery};
use ax_query::Limits;

const FILES: [(&str, &[u8]); 8] = [
    (
        "key-value/src/store.rs",
        b"impl Store { fn open() {}\nfn open_at() {}\nfn reopen() {} }
        impl KeyStore { fn open() {} }\nmod a { mod b { fn c() {} } }
        mod z { mod b { fn c() {} } }\nfn c() {}\n",
    ),
    (
        "list/ops.go",
        b"package list\nfunc (l *List[T]) Push() {}\nfunc (s Set) Push() {}\nfunc New() {}\n",
    ),
    ("user.rb", b"class User\n  def save\n  end\nend\nclass Post\n  def save\n  end\nend\n"),
    ("x.php", b"<?php\nnamespace App\\Models;\nclass Order {\nfunction pay() {} }\n"),
    ("y.php", b"<?php\nnamespace App\\Views;\nclass Order {}\n"),
    ("b.cs", b"namespace Acme.Billing {\nclass Invoice {} }\n"),
    ("q.cc", b"namespace net {\nvoid Queue::pop() {} }\nvoid Queue::pop(int) {}\n"),
    ("shop/cart.py", b"class Cart:\n  def add(self): pass\ndef add(): pass\n"),
];

/// Returns `file:line` for each listed definition, in sorted order.
fn listed(snapshot: &Snapshot, query: &str) -> Vec<String> {
    let query = ax_query::parse(query, &Limits::default()).unwrap();
    let query = SymbolQuery::of(&query).unwrap();
    let found = snapshot.symbols(&query, &Origin::default(), 100, &Stop::never()).unwrap();
    let mut locations: Vec<_> =
        found.symbols.iter().map(|it| location(&it.path, it.line)).collect();
    locations.sort();
    locations
}

fn location(path: &str, line: u64) -> String {
    format!("{}:{line}", path.rsplit('/').next().unwrap())
}

#[test]
fn searches_and_lists_find_the_members_of_the_named_containers() {
    let folder = tempfile::tempdir().unwrap();
    let snapshot = snapshot_of(folder.path(), &FILES);
    for (name, expected) in [
        ("Store::open", "store.rs:1 store.rs:2"),
        ("^Store::open$", "store.rs:1"),
        ("store.open$", "store.rs:1"),
        ("Store::", "store.rs:1 store.rs:2 store.rs:3"),
        ("store::Store::open$", "store.rs:1"),
        ("Other::open", ""),
        ("Store::c", ""),
        ("b::c", "store.rs:5 store.rs:6"),
        ("a::b::c", "store.rs:5"),
        ("a::c", ""),
        ("key_value::store::c", "store.rs:7"),
        ("store::key_value::c", ""),
        ("List.Push", "ops.go:2"),
        ("list.Set.Push", "ops.go:3"),
        ("list.New", "ops.go:4"),
        ("User#save", "user.rb:2"),
        (r"App\Models\Order", "x.php:3"),
        (r"\App\Models\Order::pay", "x.php:4"),
        ("Acme.Billing", "b.cs:1"),
        ("cme.Bill", "b.cs:1"),
        ("Acme.Billing.Invoice", "b.cs:2"),
        ("Queue::pop", "q.cc:2 q.cc:3"),
        ("net::Queue::pop", "q.cc:2"),
        ("shop.cart.Cart.add", "cart.py:2"),
        ("Store::open symkind:function", ""),
    ] {
        let query = format!("sym:{name}");
        assert_eq!(listed(&snapshot, &query).join(" "), expected, "list of {query}");
        let mut found = Vec::new();
        for file in search(&snapshot, &query).files {
            found.extend(file.lines.iter().map(|line| location(&file.key.path, line.number)));
        }
        assert_eq!(found.join(" "), expected, "search for {query}");
    }
}

#[test]
fn negated_qualified_name_excludes_only_that_member() {
    let folder = tempfile::tempdir().unwrap();
    let snapshot = snapshot_of(folder.path(), &FILES);
    assert_eq!(listed(&snapshot, "sym:Push -sym:List.Push"), ["ops.go:3"]);
}
