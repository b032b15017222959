//! Messages, enums and services of `.proto` files, and the plugin interface in `.wit` files, as far as others rely on them.

use anyhow::Context as _;
use regex::Regex;
use std::{collections::BTreeMap, fs, path::Path};

/// The members of each declaration by its full name: field numbers and types, enum values, and RPC
/// signatures.
pub type Contracts = BTreeMap<String, BTreeMap<String, String>>;

/// Everything that the `.proto` and `.wit` files below `folder` declare.
pub fn read(folder: &Path) -> anyhow::Result<Contracts> {
    let mut contracts = Contracts::new();
    for entry in walkdir::WalkDir::new(folder) {
        let entry = entry?;
        let parse_file = match entry.path().extension().and_then(|ending| ending.to_str()) {
            Some("proto") => parse,
            Some("wit") => parse_wit,
            _ => continue,
        };
        let text = fs::read_to_string(entry.path())?;
        parse_file(&text, &mut contracts).with_context(|| entry.path().display().to_string())?;
    }
    Ok(contracts)
}

fn parse(text: &str, contracts: &mut Contracts) -> anyhow::Result<()> {
    let comments = Regex::new(r"(?s)//[^\n]*|/\*.*?\*/").unwrap();
    let text = comments.replace_all(text, "");
    let package = Regex::new(r"package ([\w.]+);").unwrap();
    let package = package.captures(&text).context("it has no package")?[1].to_owned();
    // The names of the enclosing blocks. A `oneof` adds no name.
    let mut scope: Vec<Option<String>> = Vec::new();
    let mut rest = &*text;
    while let Some(end) = rest.find(['{', '}', ';']) {
        let words: Vec<&str> = rest[..end].split_whitespace().collect();
        let open = scope.iter().flatten().cloned();
        let place = std::iter::once(package.clone()).chain(open).collect::<Vec<_>>().join(".");
        if let Some((name, what)) = member(&words).filter(|_| !scope.is_empty()) {
            contracts.entry(place).or_default().insert(name, what);
        }
        match &rest[end..=end] {
            "{" => scope.push(match words.as_slice() {
                ["message" | "enum" | "service", name, ..] => Some((*name).to_owned()),
                _ => None,
            }),
            "}" => drop(scope.pop()),
            _ => {}
        }
        rest = &rest[end + 1..];
    }
    Ok(())
}

/// Adds the imports, types and functions of each world and interface. Each type is one entry, because a
/// compiled plugin no longer links if a record or a variant changes in any way.
fn parse_wit(text: &str, contracts: &mut Contracts) -> anyhow::Result<()> {
    let text = Regex::new(r"//[^\n]*")?.replace_all(text, "");
    // Only the major version is part of the name: a later minor version must still offer everything.
    let package = Regex::new(r"package ([\w:-]+@\d+)")?;
    let package = package.captures(&text).context("it has no package")?[1].to_owned();
    let blocks = Regex::new(r"(?s)(?:world|interface) ([\w-]+) \{(.*?)\n\}")?;
    let items = Regex::new(r"(\w[^:;{}]*)(?:\{[^}]*\}|[^;{}]*;)")?;
    anyhow::ensure!(blocks.is_match(&text), "it has no world or interface");
    let normalize = |part: &str| part.split_whitespace().collect::<Vec<_>>().join(" ");
    for block in blocks.captures_iter(&text) {
        let members = contracts.entry(format!("{package}/{}", &block[1])).or_default();
        for item in items.captures_iter(&block[2]) {
            members.insert(normalize(&item[1]), normalize(&item[0]));
        }
    }
    Ok(())
}

/// `repeated string a = 1` as `("1", "repeated string a")`, and `rpc Call(Q) returns (A)` as `("Call", "Q -> A")`.
fn member(words: &[&str]) -> Option<(String, String)> {
    let statement = words.join(" ");
    match words.first()? {
        &"rpc" => {
            let call = Regex::new(r"rpc (\w+) ?\( ?(.*?) ?\) returns ?\( ?(.*?) ?\)").unwrap();
            let call = call.captures(&statement)?;
            Some((call[1].to_owned(), format!("{} -> {}", &call[2], &call[3])))
        }
        &"option" | &"reserved" => None,
        _ => {
            let (what, number) = statement.split_once('=')?;
            let number = number.trim().split([' ', '[']).next()?;
            let what = what.trim().trim_start_matches("optional ");
            Some((number.to_owned(), what.to_owned()))
        }
    }
}

/// Lists the declarations in `then` that are missing or changed in `now`.
pub fn gone(then: &Contracts, now: &Contracts) -> Vec<String> {
    let mut gone = Vec::new();
    for (message, members) in then {
        for (name, was) in members {
            match now.get(message).and_then(|members| members.get(name)) {
                Some(is) if is == was => {}
                is => gone.push(format!(
                    "{message} {name}: was `{was}`, is `{}`",
                    is.map_or("", |is| is)
                )),
            }
        }
    }
    gone
}

#[test]
fn contracts_are_read() {
    let text = "syntax = \"proto3\";\npackage a.v1;\n// message No { int32 a = 1; }\nmessage M {\n  reserved 9;\n  repeated\n   string a = 1;\n\
                oneof b { M c = 2; }\n  map<string, M> d = 3 [deprecated = true];\n  message In { optional bool e = 1; }\n}\n\
                enum E { E_NONE = 0; }\nservice S {\n  rpc Call(M)\n    returns (stream a.v1.M);\n  rpc Other(M) returns (M) {}\n}\n";
    let mut contracts = Contracts::new();
    parse(text, &mut contracts).unwrap();
    let flat: Vec<_> = contracts
        .iter()
        .flat_map(|(of, members)| members.iter().map(move |(at, what)| format!("{of} {at} {what}")))
        .collect();
    let wanted = [
        "a.v1.E 0 E_NONE",
        "a.v1.M 1 repeated string a",
        "a.v1.M 2 M c",
        "a.v1.M 3 map<string, M> d",
        "a.v1.M.In 1 bool e",
        "a.v1.S Call M -> stream a.v1.M",
        "a.v1.S Other M -> M",
    ];
    assert_eq!(flat, wanted);
}

#[test]
fn wit_imports_types_and_functions_are_read() {
    let text = "package a:b@1.2.0;\n/// No world here {\nworld w {\n  import log;\n  record r {\n    /// A field.\n    x: u32,\n  }\n\
                export run: func(r: r) -> string;\n}\n";
    let mut contracts = Contracts::new();
    parse_wit(text, &mut contracts).unwrap();
    let members = &contracts["a:b@1/w"];
    assert_eq!(members.len(), 3);
    assert_eq!(members["import log"], "import log;");
    assert_eq!(members["record r"], "record r { x: u32, }");
    assert_eq!(members["export run"], "export run: func(r: r) -> string;");
}
