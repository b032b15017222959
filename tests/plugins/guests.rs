//! Plugins as WebAssembly text, so that tests need no toolchain. They follow the canonical ABI by hand: a string or a list
//! is an address and a length, and a function returns the address of its result.

#![allow(dead_code)] // each program of tests takes its own

/// A manifest, and the text of the module.
#[derive(Debug, Clone)]
pub struct Guest {
    pub manifest: String,
    pub text: String,
}

const LOG: &str = r#"(import "ax:plugin/log@1.0.0" "write" (func $log (param i32 i32)))"#;
const CONFIG: &str =
    r#"(import "ax:plugin/config@1.0.0" "get" (func $config (param i32 i32 i32)))"#;
const SEARCH: &str =
    r#"(import "ax:plugin/search@1.0.0" "find" (func $find (param i32 i32 i32 i32)))"#;
const HTTP: &str = r#"(import "ax:plugin/http@1.0.0" "get" (func $get (param i32 i32 i32)))"#;

/// `body` has `$in` and `$num`, and leaves its result at address 0. `more` are further fields of the module.
pub fn guest(world: &str, body: &str, more: &str) -> Guest {
    let (function, before) = match world {
        "analyser" => ("analyse", ""),
        "filter" => ("check", ""),
        "ranker" => ("rank", "(param i32 i32 i64)"),
        _ => ("run", ""),
    };
    let imports = [("$log", LOG), ("$config", CONFIG), ("$find", SEARCH), ("$get", HTTP)];
    let imports: String = imports
        .iter()
        .filter(|(name, _)| (body.to_owned() + more).contains(name))
        .map(|it| it.1)
        .collect();
    let text = format!(
        r#"(module {imports}
        (memory (export "memory") 32)
        (global $heap (mut i32) (i32.const 0x10000))
        (func $alloc (export "cabi_realloc") (param i32 i32 i32) (param $len i32) (result i32)
          (global.get $heap)
          (global.set $heap (i32.and (i32.add (i32.add (global.get $heap) (local.get $len)) (i32.const 7)) (i32.const -8)))
          (if (i32.ge_u (i32.shr_u (global.get $heap) (i32.const 16)) (memory.size))
            (then (drop (memory.grow (i32.add (i32.shr_u (local.get $len) (i32.const 16)) (i32.const 1)))))))
        (func $new (param i32) (result i32) (call $alloc (i32.const 0) (i32.const 0) (i32.const 8) (local.get 0)))
        (func $pair (param $at i32) (param i32 i32)
          (i32.store (local.get $at) (local.get 1)) (i32.store offset=4 (local.get $at) (local.get 2)))
        {more}
        (func $main (export "{function}") {before} (param $in i32) (param $num i32) (result i32)
          (local $out i32) (local $byte i32) (local $part i32)
          {body} (i32.const 0)))"#
    );
    Guest {
        manifest: format!(
            "name = 'guest'\nversion = '1.0.0'\nworld = '{world}'\ninterface = '1.0.0'\n"
        ),
        text,
    }
}

impl Guest {
    /// With another `NAME@VERSION`.
    pub fn named(self, id: &str) -> Self {
        let (name, version) = id.split_once('@').unwrap();
        Self {
            manifest: self.manifest.replacen("guest", name, 1).replacen("1.0.0", version, 1),
            ..self
        }
    }

    /// With further lines in its manifest.
    pub fn with(self, lines: &str) -> Self {
        Self { manifest: format!("{}{lines}\n", self.manifest), ..self }
    }

    pub fn package(&self) -> Result<ax_plugins::Package, ax_model::CodedError> {
        ax_plugins::Package::from_text(&self.manifest, &self.text)
    }
}

/// Runs `each` with `$in` at each record of the input and `$out` at its result, and returns the list of these.
fn for_each(in_bytes: u32, out_bytes: u32, each: &str) -> String {
    format!(
        "(local.set $out (call $new (i32.mul (local.get $num) (i32.const {out_bytes}))))
        (call $pair (i32.const 0) (local.get $out) (local.get $num))
        (block $done (loop $next (br_if $done (i32.eqz (local.get $num)))
          {each}
          (local.set $in (i32.add (local.get $in) (i32.const {in_bytes})))
          (local.set $out (i32.add (local.get $out) (i32.const {out_bytes})))
          (local.set $num (i32.sub (local.get $num) (i32.const 1))) (br $next)))"
    )
}

/// Runs `then` if the text at this offset of the file begins with a character.
fn if_begins(offset: u32, first: char, then: &str) -> String {
    let (len, first) = (offset + 4, first as u32);
    format!(
        "(if (i32.and (i32.ne (i32.load offset={len} (local.get $in)) (i32.const 0))
          (i32.eq (i32.load8_u (i32.load offset={offset} (local.get $in))) (i32.const {first}))) (then {then}))"
    )
}

/// Makes the list at this offset of `$out` the one element at an address.
fn one(offset: u32, at: &str) -> String {
    format!("(call $pair (i32.add (local.get $out) (i32.const {offset})) {at} (i32.const 1))")
}

/// Data at an address: numbers of 32 bits.
fn numbers(at: u32, numbers: &[u32]) -> String {
    let bytes: String =
        numbers.iter().flat_map(|it| it.to_le_bytes()).map(|it| format!("\\{it:02x}")).collect();
    format!(r#"(data (i32.const {at}) "{bytes}")"#)
}

/// Gives each file the tag, and its path as the field `path`. It traps on a text that begins with `!`. In one that begins
/// with `#`, bytes 2 to 7 are a definition, and a reference begins at byte 8.
pub fn tagger(tag: &str) -> Guest {
    let each = [
        if_begins(24, '!', "unreachable"),
        one(0, "(i32.const 100)"),
        "(local.set $part (call $new (i32.const 16))) (call $pair (local.get $part) (i32.const 200) (i32.const 4))
        (i64.store offset=8 (local.get $part) (i64.load offset=8 (local.get $in)))"
            .to_owned(),
        one(8, "(local.get $part)"),
        if_begins(24, '#', &(one(16, "(i32.const 108)") + &one(24, "(i32.const 124)"))),
    ];
    let data = numbers(100, &[212, tag.len() as u32, 2, 7, 204, 8, 8]);
    guest(
        "analyser",
        &for_each(40, 32, &each.concat()),
        &format!(r#"{data} (data (i32.const 200) "pathfunction{tag}")"#),
    )
}

/// By the first character of a text: `R` redacts six bytes, `S` skips it, `!` traps.
pub fn censor() -> Guest {
    let verdict = |case: u32| {
        format!("(i32.store8 (local.get $out) (i32.const {case})) {}", one(4, "(i32.const 100)"))
    };
    let each = [
        if_begins(16, '!', "unreachable"),
        if_begins(16, 'S', &verdict(1)),
        if_begins(16, 'R', &verdict(2)),
    ];
    guest("filter", &for_each(24, 12, &each.concat()), &numbers(100, &[0, 6]))
}

/// Scores each file by its size, times a factor. It traps on a file without signals.
pub fn by_size(factor: i32) -> Guest {
    let each = format!(
        "(if (i32.eqz (i32.load offset=36 (local.get $in))) (then unreachable))
        (f64.store (local.get $out) (f64.mul (f64.const {factor}) (f64.convert_i64_u (i64.load offset=56 (local.get $in)))))"
    );
    guest("ranker", &for_each(72, 8, &each), "")
}

const FIRST_ARGUMENT: &str = "(i32.load (local.get $in)) (i32.load offset=4 (local.get $in))";

/// Searches for its first argument, logs that, and prints the repository of each file, one after another.
pub fn lister() -> Guest {
    let body = format!(
        "(call $log {FIRST_ARGUMENT}) (call $find {FIRST_ARGUMENT} (i32.const 9) (i32.const 0))
        (if (i32.load8_u (i32.const 0)) (then (return (i32.const 0))))
        (local.set $in (i32.load (i32.const 4))) (local.set $num (i32.load (i32.const 8)))
        (block $done (loop $next (br_if $done (i32.eqz (local.get $num)))
          (memory.copy (i32.add (i32.const 100) (local.get $out)) {FIRST_ARGUMENT})
          (local.set $out (i32.add (local.get $out) (i32.load offset=4 (local.get $in))))
          (local.set $in (i32.add (local.get $in) (i32.const 44)))
          (local.set $num (i32.sub (local.get $num) (i32.const 1))) (br $next)))
        (call $pair (i32.const 4) (i32.const 100) (local.get $out))"
    );
    guest("command", &body, "").with("capabilities = ['search', 'log']")
}

/// Prints what is at the address of its first argument.
pub fn fetcher(host: &str) -> Guest {
    let body = format!(
        "(call $get {FIRST_ARGUMENT} (i32.const 0))
        (if (i32.eqz (i32.load8_u (i32.const 0))) (then (i64.store offset=4 (i32.const 0) (i64.load (i32.const 8)))))"
    );
    guest("command", &body, "").with(&format!("capabilities = ['http']\nhosts = ['{host}']"))
}

/// Gets each text as an address, and keeps it.
pub fn asker(host: &str) -> Guest {
    let each = "(call $get (i32.load offset=16 (local.get $in)) (i32.load offset=20 (local.get $in)) (i32.const 16))";
    guest("filter", &for_each(24, 12, each), "")
        .with(&format!("capabilities = ['http']\nhosts = ['{host}']"))
}

/// Prints its setting `word`.
pub fn echo() -> Guest {
    let body = "(call $config (i32.const 100) (i32.const 4) (i32.const 0)) (i32.store8 (i32.const 0) (i32.const 0))";
    guest("command", body, r#"(data (i32.const 100) "word")"#)
        .with("capabilities = ['config']\n[config]\nword = 'default'")
}

pub const FOR_EVER: &str = "(loop $again (br $again))";

/// Fifty plugins that misbehave: a name, the plugin, and the causes of which one ends it, or `refused` if it does not load.
pub fn hostile() -> Vec<(&'static str, Guest, &'static str)> {
    let command = |body: &str, more: &str| guest("command", body, more);
    let again = |body: &str| format!("(loop $again {body} (br $again))");
    let prints = |at: u32, len: u32| {
        format!("(call $pair (i32.const 4) (i32.const {at}) (i32.const {len}))")
    };
    let grow = |pages: u32| format!("(drop (memory.grow (i32.const {pages})))");
    // The findings of one file, whose list at this offset has so many elements at address 100.
    let finds = |offset: u32, num: u32, at_100: &[u32], at_200: &str| {
        let each = format!(
            "(call $pair (i32.add (local.get $out) (i32.const {offset})) (i32.const 100) (i32.const {num}))"
        );
        guest(
            "analyser",
            &for_each(40, 32, &each),
            &format!(r#"{} (data (i32.const 200) "{at_200}")"#, numbers(100, at_100)),
        )
    };
    let redacts = |start: u32, end: u32| {
        let each =
            format!("(i32.store8 (local.get $out) (i32.const 2)) {}", one(4, "(i32.const 100)"));
        guest("filter", &for_each(24, 12, &each), &numbers(100, &[start, end]))
    };
    let scores = |score: &str| {
        guest(
            "ranker",
            &for_each(72, 8, &format!("(f64.store (local.get $out) (f64.const {score}))")),
            "",
        )
    };
    let component = |text: &str| Guest { text: text.to_owned(), ..command("", "") };
    let (logs, late) = ("capabilities = ['log']", "deadline fuel");
    let aliases = "(local.set $out (call $new (i32.const 80000))) (call $pair (i32.const 0) (i32.const 100) (i32.const 1))
        (call $pair (i32.const 100) (local.get $out) (i32.const 10000))
        (loop $next (call $pair (i32.add (local.get $out) (local.get $byte)) (i32.const 0x100000) (i32.const 0x100000))
          (br_if $next (i32.lt_u (local.tee $byte (i32.add (local.get $byte) (i32.const 8))) (i32.const 80000))))";
    let locals = format!("(func $deep (local {}) (call $deep))", "v128 ".repeat(2000));
    vec![
        ("loops-in-a-command", command(FOR_EVER, ""), late),
        ("loops-in-a-ranker", guest("ranker", FOR_EVER, ""), late),
        (
            "loops-in-an-analyser",
            guest("analyser", FOR_EVER, "").with("limits.fuel = 1_000_000"),
            "fuel",
        ),
        (
            "loops-in-a-filter",
            guest("filter", FOR_EVER, "").with("limits.fuel = 1_000_000"),
            "fuel",
        ),
        (
            "loops-at-its-start",
            command("", &format!("(func $first {FOR_EVER}) (start $first)"))
                .with("limits.fuel = 1_000_000"),
            "refused",
        ),
        (
            "loops-after-its-return",
            command("", &format!(r#"(func (export "cabi_post_run") (param i32) {FOR_EVER})"#)),
            late,
        ),
        (
            "loops-in-its-allocator",
            Guest {
                text: command("", "")
                    .text
                    .replace("(global.get $heap)\n", &format!("{FOR_EVER} (global.get $heap)\n")),
                ..command("", "")
            },
            late,
        ),
        ("loops-by-tail-calls", command("(call $tail)", "(func $tail (return_call $tail))"), late),
        (
            "fills-memory-for-ever",
            command(
                &(grow(4000)
                    + &again("(memory.fill (i32.const 0) (i32.const 1) (i32.const 250000000))")),
                "",
            ),
            late,
        ),
        (
            "asks-for-settings-for-ever",
            command(&again("(call $config (i32.const 0) (i32.const 9) (i32.const 0))"), "")
                .with("capabilities = ['config']"),
            late,
        ),
        (
            "grows-page-by-page",
            command(&again(&grow(1)), "").with("limits.memory_bytes = 8_000_000"),
            "memory",
        ),
        ("grows-at-once", command(&grow(60_000), ""), "memory"),
        ("begins-with-4-gib", command("", "(memory 65536)"), "refused"),
        ("has-many-memories", command("", &"(memory 1)".repeat(50)), "refused"),
        ("splits-its-memory", command("", &"(memory 2000)".repeat(4)), "refused"),
        ("has-a-64-bit-memory", command("", "(memory i64 1)"), "refused"),
        ("has-a-shared-memory", command("", "(memory 1 1 shared)"), "refused"),
        (
            "grows-a-table",
            command(
                &again("(drop (table.grow $table (ref.null func) (i32.const 9999)))"),
                "(table $table 1 funcref)",
            ),
            "table",
        ),
        ("begins-with-a-huge-table", command("", "(table 9000000 funcref)"), "refused"),
        ("recurses", command("(call $deep)", "(func $deep (call $deep))"), "stack"),
        ("recurses-with-large-frames", command("(call $deep)", &locals), "stack"),
        (
            "recurses-through-a-table",
            command(
                "(call $deep)",
                "(table funcref (elem $deep)) (func $deep (call_indirect (i32.const 0)))",
            ),
            "stack",
        ),
        (
            "recurses-through-the-host",
            command(
                "(call $deep)",
                "(func $deep (call $log (i32.const 0) (i32.const 1)) (call $deep))",
            )
            .with(logs),
            "stack deadline",
        ),
        ("prints-100-mib", command(&(grow(1600) + &prints(0, 100 << 20)), ""), "answer"),
        ("returns-one-string-10000-times", guest("analyser", aliases, ""), "answer"),
        (
            "returns-a-billion-scores",
            guest("ranker", "(call $pair (i32.const 0) (i32.const 8) (i32.const 0x40000000))", ""),
            "invalid trap",
        ),
        ("returns-too-many-tags", finds(0, 1001, &[], ""), "invalid"),
        ("is-unreachable", command("unreachable", ""), "trap"),
        (
            "divides-by-zero",
            command("(drop (i32.div_u (i32.const 1) (local.get $out)))", ""),
            "trap",
        ),
        (
            "writes-outside-its-memory",
            command("(i32.store (i32.const -8) (i32.const 1))", ""),
            "trap",
        ),
        ("calls-nothing", command("(call_indirect (i32.const 0))", "(table 1 funcref)"), "trap"),
        (
            "floods-the-log",
            command(&again("(call $log (i32.const 0) (i32.const 9))"), "").with(logs),
            late,
        ),
        (
            "logs-100-mib-at-once",
            command(&(grow(1600) + "(call $log (i32.const 0) (i32.const 0x6400000))"), "")
                .with(logs),
            "answer",
        ),
        (
            "logs-without-the-grant",
            command("(call $log (i32.const 0) (i32.const 1))", ""),
            "capability",
        ),
        (
            "searches-without-the-grant",
            command("(call $find (i32.const 0) (i32.const 1) (i32.const 1) (i32.const 0))", ""),
            "capability",
        ),
        (
            "searches-for-ever",
            command(
                &again("(call $find (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 0))"),
                "",
            )
            .with("capabilities = ['search']"),
            "capability deadline",
        ),
        (
            "fetches-without-the-grant",
            command(&format!("(call $get {FIRST_ARGUMENT} (i32.const 0))"), ""),
            "capability",
        ),
        (
            "imports-a-clock",
            component(
                r#"(component (import "wasi:clocks/wall-clock@0.2.0" (instance (export "now" (func)))))"#,
            ),
            "refused",
        ),
        ("has-no-function", component("(component)"), "refused"),
        ("prints-from-outside-its-memory", command(&prints(0xffff_fff0, 100), ""), "invalid trap"),
        (
            "prints-what-is-not-utf-8",
            command(&prints(100, 2), r#"(data (i32.const 100) "\ff\fe")"#),
            "invalid trap",
        ),
        (
            "returns-a-third-case",
            command("(i32.store8 (i32.const 0) (i32.const 2))", ""),
            "invalid trap",
        ),
        ("returns-an-odd-address", command("(return (i32.const 1))", ""), "invalid trap"),
        ("forges-a-line-in-a-tag", finds(0, 1, &[200, 6], r"a\0a\1b[2J"), "invalid"),
        (
            "forges-the-mark-of-failures",
            finds(8, 1, &[200, 13, 200, 6], "plugin-failed"),
            "invalid",
        ),
        ("defines-beyond-the-text", finds(16, 1, &[0, 9999, 200, 8], "function"), "invalid"),
        ("redacts-backwards", redacts(3, 1), "invalid"),
        ("returns-no-verdict", guest("filter", "", ""), "invalid"),
        ("scores-not-a-number", scores("nan"), "invalid"),
        ("scores-infinity", scores("inf"), "invalid"),
    ]
}
