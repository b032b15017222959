//! Lists a file's definitions with their signatures.

use ax_syntax::{Budget, Definition, Kind, OutlineError};
use regex::Regex;
use std::{
    ops::{Range, RangeInclusive},
    sync::LazyLock,
};

const MAX_SIGNATURE_BYTES: usize = 4_000;
const CONSTRUCTORS: [&str; 5] = ["__init__", "__new__", "__construct", "constructor", "initialize"];

#[derive(Debug, Clone)]
pub(super) struct Declared {
    pub name: String,
    pub container: Option<String>,
    pub kind: Kind,
    pub language: &'static str,
    pub path: String,
    /// From the name to the end of the body.
    pub lines: RangeInclusive<u32>,
    pub column: u32,
    /// The declaration without its body, its value or its comments.
    pub signature: String,
}

impl Declared {
    pub fn full_name(&self) -> String {
        self.container
            .as_ref()
            .map_or_else(|| self.name.clone(), |container| format!("{container}.{}", self.name))
    }

    /// Returns the name that callers write, which for a constructor is that of its class.
    pub fn called_name(&self) -> &str {
        self.container
            .as_ref()
            .filter(|_| CONSTRUCTORS.contains(&&*self.name))
            .unwrap_or(&self.name)
    }

    pub fn is_function(&self) -> bool {
        matches!(self.kind, Kind::Function | Kind::Method)
    }

    /// Checks whether the language prevents other repositories from using the definition.
    pub fn is_private(&self) -> bool {
        match self.language {
            "Go" => !self.name.starts_with(char::is_uppercase),
            "Rust" => {
                self.signature.starts_with("pub(")
                    || self.kind == Kind::Function && !self.signature.contains("pub ")
            }
            "C" => self.path.ends_with(".c") && self.signature.starts_with("static "),
            _ => self.signature.starts_with("private "),
        }
    }

    /// Checks whether other repositories could use the definition, but are not expected to.
    pub fn is_internal(&self) -> bool {
        let is_marked = |name: &str| name.starts_with('_') && !name.ends_with("__");
        self.language == "Python" && self.full_name().split('.').any(is_marked)
            || ax_engine::is_test_path(&self.path)
    }

    /// Returns the signature without the differences that cannot affect a caller.
    pub fn comparable(&self) -> String {
        static NOISE: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r"(^func \()\w+ |([(,]) ?(?:mut|final) |@Deprecated |@Override ")
                .expect("the regex is valid")
        });
        NOISE
            .replace_all(&self.signature, "$1$2")
            .trim_end_matches(',')
            .replace(' ', "")
            .replace(",)", ")")
            .replace(",>", ">")
            .replace(",]", "]")
            .replace('\'', "\"")
    }
}

pub(super) fn declared(path: &str, text: &str) -> Result<Vec<Declared>, OutlineError> {
    let Some(language) = ax_syntax::detect(path, text.as_bytes()) else { return Ok(Vec::new()) };
    let Some(outline) = ax_syntax::outline(language, text.as_bytes(), &Budget::default())? else {
        return Ok(Vec::new());
    };
    let starts: Vec<usize> =
        [0].into_iter().chain(text.match_indices('\n').map(|(at, _)| at + 1)).collect();
    let line_at = |offset: usize| starts.partition_point(|start| *start <= offset);
    let (mut all, mut function_end) = (Vec::new(), 0);
    for definition in outline.definitions {
        let line = line_at(definition.start);
        // Skip local definitions, and those in minified code.
        if definition.start < function_end
            || definition.kind == Kind::Module
            || definition.start - starts[line - 1] > MAX_SIGNATURE_BYTES
        {
            continue;
        }
        let is_function = matches!(definition.kind, Kind::Function | Kind::Method);
        function_end = if is_function { definition.whole_end } else { function_end };
        // The return type may be on the line above the name.
        let has_type_above = is_function
            && text.as_bytes()[starts[line - 1]..definition.start].trim_ascii().is_empty()
            && line > 1
            && definition.container.as_ref() != Some(&definition.name)
            && matches!(language.name, "C" | "C++" | "C#" | "Java");
        let mut signature = signature(
            text,
            starts[line - 1 - usize::from(has_type_above)],
            &definition,
            &outline.prose,
            language.name,
        );
        if language.name == "Python" && is_property(&text[..starts[line - 1]]) {
            signature.insert_str(0, "@property ");
        }
        let lines = line as u32..=line_at(definition.whole_end.saturating_sub(1)).max(line) as u32;
        let column = text
            .get(starts[line - 1]..definition.start)
            .map_or(0, |before| before.chars().count()) as u32
            + 1;
        let Definition { name, container, kind, .. } = definition;
        all.push(Declared {
            name,
            container,
            kind,
            language: language.name,
            path: path.to_owned(),
            lines,
            column,
            signature,
        });
    }
    Ok(all)
}

/// Checks whether the decorators at the end of `before` make a method a property, which is not called.
fn is_property(before: &str) -> bool {
    let decorators = before.lines().rev().map(str::trim).take_while(|line| line.starts_with('@'));
    decorators
        .filter_map(|line| line.split([' ', '(']).next())
        .any(|name| name.ends_with("property"))
}

/// Reads from `start` until a body or a value begins outside all brackets.
fn signature(
    text: &str,
    start: usize,
    definition: &Definition,
    prose: &[Range<usize>],
    language: &str,
) -> String {
    let (is_function, mut found, mut depth) =
        (matches!(definition.kind, Kind::Function | Kind::Method), String::new(), 0);
    for (at, c) in text[start..]
        .char_indices()
        .take(MAX_SIGNATURE_BYTES.max(definition.whole_end.saturating_sub(start)))
        .map(|(at, c)| (start + at, c))
    {
        if let Some(range) = prose
            .get(prose.partition_point(|range| range.end <= at))
            .filter(|range| range.start <= at)
        {
            found.extend((!b"/#-`".contains(&text.as_bytes()[range.start])).then_some(c));
            continue;
        }
        let is_type = language == "Go" && text[at..].starts_with("{}") && !found.ends_with(' ');
        let is_end = match c {
            '\n' if language == "Rust" && is_function => false,
            '{' => !is_type && !found.trim_end().ends_with(':'),
            ';' | '}' | ')' => true,
            '\n' => !is_continued(&text[at..], is_function) && !found.trim_end().ends_with('='),
            ':' => is_function && language == "Python",
            // An arrow function has its parameters after the equals sign.
            '=' => {
                if is_function {
                    found.contains(')')
                } else {
                    definition.kind != Kind::Type
                }
            }
            ',' => matches!(definition.kind, Kind::Field | Kind::Variant) && language != "Go",
            ' ' | '\t' => definition.kind == Kind::Macro,
            _ => false,
        };
        if at >= definition.end && depth == 0 && is_end {
            break;
        }
        if at >= definition.end {
            let opens = "([{".contains(c)
                || c == '<'
                    && found.ends_with(char::is_alphanumeric)
                    && !text[at..].starts_with("<<");
            let closes = ")]}".contains(c)
                || c == '>' && !found.ends_with(['-', '=']) && found.contains('<');
            depth = (depth + i32::from(opens) - i32::from(closes)).max(0);
        }
        found.push(c);
        // An earlier definition on the same line is not part of this one.
        if at < definition.start
            && (matches!(c, '{' | ';' | '}')
                || c == ',' && (definition.kind == Kind::Variant || language == "Rust"))
        {
            found.clear();
        }
    }
    found.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Checks whether the next line is still part of a signature.
fn is_continued(rest: &str, is_function: bool) -> bool {
    let starts: &[&str] = if is_function { &["->", "throws ", "(", "where"] } else { &["|", "&"] };
    starts.iter().any(|start| rest.trim_start().starts_with(start))
}

#[cfg(test)]
mod tests {
    #[test]
    fn signatures_exclude_bodies_values_and_comments() {
        for (path, text, expected) in [
            (
                "a.py",
                "def f(a, # why\n  b='):') -> int: return 1\nMAX = 3\n",
                "def f(a, b='):') -> int|MAX",
            ),
            (
                "a.go",
                "package a\nfunc (s *S) F(a int) interface{} { return 1 }\n",
                "func (s *S) F(a int) interface{}",
            ),
            (
                "a.rs",
                "pub struct S { pub a: M<u8, u8>, b: u8 }\npub fn f() -> I<T = u8> { 1 }\n",
                "pub struct S|pub a: M<u8, u8>|b: u8|pub fn f() -> I<T = u8>",
            ),
            (
                "a.py",
                "class A:\n  @cached_property\n  @other\n  def f(self): pass\n  def g(self): pass\n",
                "class A:|@property def f(self)|def g(self)",
            ),
            ("a.ts", "type T =\n  | 1\n  | 2;\n", "type T = | 1 | 2"),
            ("a.rs", "fn f<T>()\nwhere\n  T: A\n{}\n", "fn f<T>() where T: A"),
            ("A.java", "class A {\n  static int\n  f() {}\n}\n", "class A|static int f()"),
            ("a.c", "#define N 3\nint\nf(void)\n{\n}\n", "#define N|int f(void)"),
            ("a.ts", "export const f = ({ a }: P) => a + 1;\n", "export const f = ({ a }: P)"),
            (
                "A.java",
                "class A {\n  void f(int a)\n    throws E { g(); }\n}\n",
                "class A|void f(int a) throws E",
            ),
        ] {
            let found = super::declared(path, text)
                .unwrap()
                .into_iter()
                .map(|definition| definition.signature);
            assert_eq!(found.collect::<Vec<_>>().join("|"), expected);
        }
    }
}
