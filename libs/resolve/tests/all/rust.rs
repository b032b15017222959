use crate::fixture::check;

#[test]
fn modules_and_crates() {
    check(
        r#"
--- Cargo.toml
[package]
name = "my-app"
[dependencies]
money = "1"
regex = "1"
--- src/lib.rs
#[macro_use]
mod util;
mod glue;
pub use util::Tester as Checker;
--- src/util.rs
macro_rules! check«=check» { ($e:expr) => { $e } }
pub struct Tester;
pub struct Regex;
impl Tester { pub fn new«=new»() -> Tester { Tester } }
--- src/glue/mod.rs
use crate::util::{self, Tester};
use regex::Regex«!»;
struct Reader;
impl Reader { fn new«=reader»() -> Self { Self::new«reader»() } }
fn go() { check«check»!(Tester::new«new»()); util::Tester::new«new»(); money::round«round»(); }
mod tests {
    use super::*;
    fn test() { assert!(Reader::new«reader»(), Vec::new«!»()); }
}
--- tests/api.rs
fn test() { my_app::Checker::new«new»(); }
--- money:Cargo.toml
[package]
name = "money"
--- money:src/lib.rs
pub fn round«=round»() {}
"#,
    );
}

#[test]
fn receivers_and_patterns() {
    check(
        r#"
--- src/lib.rs
mod more;
use std::sync::{Arc, Mutex};
pub struct Item { size«=field»: u32 }
pub struct Other { size: u32 }
enum Event { Added(Item), Moved { to«=to»: Item } }
trait Shape { fn area«=area»(&self) -> u32 { 0 } }
impl Shape for Item {}
impl Other { fn size(&self) {} fn area(&self) {} }
fn load() -> Result<Vec<Item>, ()> { todo!() }
fn each<F: Fn(&Item)>(visit: F) {}
fn run(shared: Arc<Mutex<Item>>, event: Event, shape: &dyn Shape) -> Result<(), ()> {
    let items«=first» = load()?;
    let items«=second» = items«first».iter().filter(|item| item.size«method»() > item.size«field»);
    println!("{items«second»:?} {}", shared.lock().unwrap().area«area»() + shape.area«area»());
    each(|item| { item.size«field»; });
    match event {
        Event::Added(item) if item.size«field» > 0 => {}
        Event::Moved { to«to»: target } => { target.size«method»(); }
    }
    Item { size«field»: 1 }.clone«!»();
}
--- src/more.rs
impl super::Item { pub fn size«=method»(&self) -> u32 { self.size«field» } }
"#,
    );
}

#[test]
fn conditions_macros_and_vectors() {
    check(
        r#"
--- src/lib.rs
macro_rules! must { ($e:expr) => { match $e { Ok(v) => v, Err(e) => panic!("{e}") } } }
struct File;
#[cfg(any(not(unix), target_os = "redox"))]
impl File { fn sync(&self) {} }
#[cfg(all(unix, not(target_os = "redox")))]
impl File { fn sync«=sync»(&self) {} }
fn open() -> std::io::Result<File> { todo!() }
fn run() {
    must!(open()).sync«sync»();
    let mut files = Vec::new();
    files.push(File);
    for file in &files { file.sync«sync»(); }
}
"#,
    );
}
