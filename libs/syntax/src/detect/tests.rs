use std::collections::HashMap;

use super::*;
use crate::language_names::USUAL;
use crate::{find_language, languages};

fn check(path: &str, head: &str, expected: Option<&str>) {
    let found = detect(path, head.as_bytes()).map(|language| language.name);
    assert_eq!(found, expected, "{path} {head:?}");
}

#[test]
fn files_are_detected() {
    check("src/main.rs", "", Some("Rust"));
    check("a/b/MAIN.RS", "", Some("Rust"));
    check("Makefile", "", Some("Makefile"));
    check("deep/Dockerfile", "", Some("Dockerfile"));
    check("api.dockerfile", "", Some("Dockerfile"));
    check("index.d.ts", "", Some("TypeScript"));
    check("a.cmake.in", "", Some("CMake"));
    check("view.tsx", "", Some("TSX"));
    check("strings.ts", "<?xml version=\"1.0\"?><TS>", Some("XML"));
    check("vmlinux.lds.S", "", Some("Linker Script"));
    check("entry.S", "", Some("Assembly"));
    check("Makefile.am", "", Some("Makefile"));
    check("src/Makefile.in", "", Some("Makefile"));
    check(
        "area.m",
        "function a = area(r)\n% AREA of a circle\na = pi * r^2;\nend\n",
        Some("MATLAB"),
    );
    check("site.pp", "class ntp {\n  package { 'ntp': ensure => present }\n}\n", Some("Puppet"));
    check("Account.cls", "public with sharing class Account {\n}\n", Some("Apex"));
    check("config.inc", "<?php\n$x = 1;\n", Some("PHP"));
    check("noextension", "", None);
    check("x.unknownext", "", None);
    check("", "", None);
    check("dir/", "", None);
    check(".", "", None);
}

#[test]
fn headers_tell_c_from_cpp() {
    check("a.h", "#include <stdio.h>\nstruct foo { int x; };\n", Some("C"));
    check("a.h", "struct foo {\n\t/* private: for the core */\n\tint x;\n};\n", Some("C"));
    check("a.h", "#pragma once\nnamespace foo {\n}\n", Some("C++"));
    check("a.h", "#pragma once\nstruct foo {\n public:\n  int x;\n};\n", Some("C++"));
    check("a.h", "#import <Foundation/Foundation.h>\n@interface Foo\n@end\n", Some("Objective-C"));
}

#[test]
fn shebangs_are_read() {
    check("tool", "#!/bin/sh\n", Some("Shell"));
    check("tool", "#!/usr/bin/env python3.11\n", Some("Python"));
    check("tool", "#!/usr/bin/env -S NODE_ENV=x node --flag\n", Some("JavaScript"));
    check("tool", "#! /usr/bin/perl -w\n", Some("Perl"));
    check("tool", "#!/opt/bin/lua5.4", Some("Lua"));
    check("tool", "#!\n", None);
    check("tool", "#!/usr/bin/env\n", None);
    check("tool.py", "#!/bin/sh\n", Some("Python"));
}

#[test]
fn languages_are_found_by_any_name() {
    for (name, expected) in [
        ("rs", "Rust"),
        ("rust", "Rust"),
        ("Rust", "Rust"),
        (".rs", "Rust"),
        (" RUST ", "Rust"),
        ("c", "C"),
        ("h", "C"),
        ("cpp", "C++"),
        ("c++", "C++"),
        ("c#", "C#"),
        ("cs", "C#"),
        ("golang", "Go"),
        ("bash", "Shell"),
        ("py", "Python"),
        ("tsx", "TSX"),
        ("objective-c", "Objective-C"),
        ("emacs lisp", "Emacs Lisp"),
        ("Emacs-Lisp", "Emacs Lisp"),
        ("m", "Objective-C"),
        ("protocol buffers", "Protocol Buffer"),
        ("pl/sql", "PLSQL"),
    ] {
        assert_eq!(find_language(name).map(|language| language.name), Some(expected), "{name}");
    }
    assert_eq!(find_language("klingon"), None);
    assert_eq!(find_language(""), None);
    assert_eq!(find_language("."), None);
}

#[test]
fn no_name_stands_for_two_languages() {
    let mut owners = HashMap::new();
    for language in languages() {
        for name in language.aliases.iter().chain([&language.name]) {
            let other = owners.insert(name.to_lowercase(), language.name);
            assert!(other.is_none_or(|other| other == language.name), "{name}: {other:?}");
        }
    }
}

#[test]
fn every_name_and_alias_finds_its_language() {
    for language in languages() {
        assert_eq!(find_language(language.name), Some(language));
        for alias in &language.aliases {
            assert_eq!(find_language(alias), Some(language), "{alias}");
        }
    }
    assert!(languages().len() >= 800);
    assert!(languages().windows(2).all(|pair| pair[0].name < pair[1].name));
}

#[test]
fn shared_extensions_select_their_default_language() {
    for (extension, name) in USUAL {
        let found = usual(extension).map(|language| language.name);
        assert_eq!(found, Some(*name), "{extension}");
    }
}

#[test]
fn dialects_count_as_their_language() {
    let counts =
        |name, wanted| find_language(name).unwrap().counts_as(find_language(wanted).unwrap());
    assert!(counts("tsx", "typescript") && counts("fish", "shell") && counts("rust", "rs"));
    assert!(!counts("typescript", "tsx") && !counts("c++", "c"));
    for component in ["vue", "svelte"] {
        assert!(counts(component, "typescript") && counts(component, "javascript"));
        assert!(counts(component, component) && !counts("typescript", component));
        assert!(!counts(component, "tsx"));
    }
    assert!(!counts("vue", "svelte"));
    for dialect in ["hiveql", "plsql", "plpgsql", "sqlpl", "tsql"] {
        assert!(counts(dialect, "sql") && !counts("sql", dialect), "{dialect}");
    }
}
