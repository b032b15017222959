//! Additions to github-linguist: extra names, and the default language for ambiguous extensions.

/// The default language for a shared extension when the content is inconclusive. An unlisted
/// extension uses the first language with a grammar, or else the first that has it as its primary
/// extension.
pub(crate) const USUAL: &[(&str, &str)] = &[
    ("as", "ActionScript"),
    ("asm", "Assembly"),
    ("bas", "Visual Basic 6.0"),
    ("cfg", "INI"),
    ("cl", "Common Lisp"),
    ("cls", "Apex"),
    ("ddl", "SQL"),
    ("es", "JavaScript"),
    ("f", "Fortran"),
    ("for", "Fortran"),
    ("frag", "GLSL"),
    ("gs", "GLSL"),
    ("html", "HTML"),
    ("inc", "PHP"),
    ("l", "Lex"),
    ("m", "Objective-C"),
    ("md", "Markdown"),
    ("plt", "Gnuplot"),
    ("pm", "Perl"),
    ("prc", "SQL"),
    ("pro", "Prolog"),
    ("s", "Assembly"),
    ("scm", "Scheme"),
    ("spec", "RPM Spec"),
    ("star", "Starlark"),
    ("t", "Perl"),
    ("txt", "Text"),
    ("v", "Verilog"),
    ("yaml", "YAML"),
    ("yy", "Yacc"),
];

type Names = &'static [&'static str];

/// Additional names that are missing from linguist.
pub(crate) struct MoreNames {
    pub(crate) name: &'static str,
    pub(crate) aliases: Names,
    pub(crate) extensions: Names,
    pub(crate) file_names: Names,
    pub(crate) interpreters: Names,
}

const fn row(
    name: &'static str,
    aliases: Names,
    extensions: Names,
    file_names: Names,
    interpreters: Names,
) -> MoreNames {
    MoreNames { name, aliases, extensions, file_names, interpreters }
}

// tidy: table. One row per language: name, aliases, extensions, file names, interpreters.
#[rustfmt::skip] // one line per row keeps the table easy to scan
pub(crate) const MORE_NAMES: &[MoreNames] = &[
    row("Ada", &[], &["gpr"], &[], &[]),
    row("Assembly", &["assembler"], &[], &[], &[]),
    row("Awk", &["gawk", "mawk"], &[], &[], &[]),
    row("Batchfile", &["cmd", "dos"], &[], &[], &[]),
    row("C#", &["c-sharp"], &[], &[], &["dotnet-script"]),
    row("C++", &["cplusplus", "cxx"], &[], &[], &[]),
    row("CMake", &[], &[], &[], &["cmake"]),
    row("Clojure", &["clj"], &[], &[], &["clojure"]),
    row("Common Lisp", &["commonlisp"], &[], &[], &[]),
    row("D", &[], &[], &[], &["rdmd"]),
    row("Device Tree", &["dts", "devicetree"], &["dts", "dtsi", "dtso"], &[], &[]),
    row("Diff", &["patch"], &[], &[], &[]),
    row("Dockerfile", &["docker"], &[], &[], &[]),
    row("Fortran", &[], &["ftn"], &[], &[]),
    row("GLSL", &["shader"], &["comp"], &[], &[]),
    row("Gettext Catalog", &["gettext", "po"], &[], &[], &[]),
    row("Go Module", &["gomod"], &[], &[], &[]),
    row("Groovy", &["jenkins"], &[], &[], &[]),
    row("HCL", &["tf"], &[], &[".terraform.lock.hcl"], &[]),
    row("INI", &["properties", "config"], &["conf"], &[], &[]),
    row("Ignore List", &[], &["dockerignore"], &[], &[]),
    row("JSON", &[], &["ndjson"], &[".prettierrc"], &[]),
    row("JavaScript", &["jsx", "ecmascript"], &[], &[], &[]),
    row("Jinja", &["template", "jinja2"], &[], &[], &[]),
    row("Kconfig", &[], &[], &["Kconfig", "Kconfig.debug", "Kbuild.config"], &[]),
    row("Kotlin", &["kt"], &[], &[], &["kotlin"]),
    row("LLVM", &["llvm-ir"], &[], &[], &[]),
    row("Linker Script", &["ld"], &["lds.s"], &[], &[]),
    row("Lua", &["luajit"], &[], &[], &[]),
    row("M4", &[], &["ac"], &["configure.in"], &[]),
    row("Makefile", &["mk"], &[], &[], &[]),
    row("Meson", &[], &[], &["meson.options"], &[]),
    row("Nginx", &["nginxconf"], &[], &[], &[]),
    row("Nim", &[], &[], &[], &["nim"]),
    row("Nix", &[], &[], &[], &["nix-shell"]),
    row("OCaml", &["ml"], &[], &[], &[]),
    row("Org", &["org-mode"], &[], &[], &[]),
    row("PLSQL", &["pl/sql"], &[], &[], &[]),
    row("Protocol Buffer", &["protocol-buffers"], &[], &[], &[]),
    row("R", &["rstats"], &[], &[], &[]),
    row("SQL", &["mysql", "postgresql", "sqlite"], &["dml"], &[], &[]),
    row("Shell", &["ksh"], &[], &[], &[]),
    row("Starlark", &[], &["bazel"], &[], &[]),
    row("Swift", &[], &[], &[], &["swift"]),
    row("SystemVerilog", &["sv"], &[], &[], &[]),
    row("Tcl", &[], &["tk"], &[], &["expect"]),
    row("Text", &["plain", "plaintext", "txt"], &["text", "log"], &["README", "AUTHORS", "CHANGELOG", "MAINTAINERS", "CREDITS"], &[]),
    row("Visual Basic .NET", &["vb", "visual-basic"], &[], &[], &[]),
    row("WebAssembly", &["wat"], &[], &[], &[]),
    row("XML", &[], &["dtd"], &[], &[]),
    row("Zig", &[], &["zon"], &[], &[]),
];
