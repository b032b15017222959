//! Arranges a file's definitions as a tree, with each definition under its container.
//!
//! The container is not always the enclosing definition. A Go method, a C++ method that is defined
//! outside its class, and a method in a Rust `impl` block all belong to a type that is defined
//! elsewhere, possibly in another file.

use crate::{Definition, Kind};
use std::collections::HashMap;

/// One row of an outline.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OutlineRow<'a> {
    /// The number of rows that contain this row; zero at the top level.
    pub depth: usize,
    /// The name to show.
    pub name: &'a str,
    /// The definition, or `None` for the heading of a container that this file does not define.
    pub definition: Option<&'a Definition>,
    /// The byte offset to jump to: the definition's name, or the first member of a heading.
    pub start: usize,
}

/// Returns the rows of an outline, each followed by its members in the order of the text. Every
/// definition appears exactly once. `definitions` must be ordered by position, as in
/// [`Outline::definitions`](crate::Outline::definitions).
pub fn outline_rows(definitions: &[Definition]) -> Vec<OutlineRow<'_>> {
    let enclosing = enclosing(definitions);
    let owners = Owners::new(definitions, &enclosing);
    let row = |name, definition, start| OutlineRow { depth: 0, name, definition, start };
    let mut rows: Vec<_> =
        definitions.iter().map(|it| row(&*it.name, Some(it), it.start)).collect();
    let mut parents = vec![None; rows.len()];
    let mut headings = HashMap::new();
    for (at, definition) in definitions.iter().enumerate() {
        let Some(container) = definition.container.as_deref() else { continue };
        let (outer, name) = (enclosing[at], without_arguments(container));
        let owner = outer.filter(|outer| definitions[*outer].name == container);
        let owner = owner.or_else(|| owners.nearest(name, outer, at));
        parents[at] = Some(owner.unwrap_or_else(|| {
            *headings.entry((outer, name)).or_insert_with(|| {
                rows.push(row(name, None, definition.start));
                parents.push(outer);
                rows.len() - 1
            })
        }));
    }
    depth_first(&rows, &parents)
}

/// Returns, for each definition, the index of the innermost definition whose text encloses it.
fn enclosing(definitions: &[Definition]) -> Vec<Option<usize>> {
    // The names in `int a, b;` end together, but so do a Python class and its last method.
    let encloses = |outer: &Definition, inner: &Definition| {
        inner.whole_end < outer.whole_end
            || inner.whole_end == outer.whole_end && inner.container.as_ref() == Some(&outer.name)
    };
    let (mut open, mut found) = (Vec::<usize>::new(), Vec::new());
    for (at, definition) in definitions.iter().enumerate() {
        while open.last().is_some_and(|outer| !encloses(&definitions[*outer], definition)) {
            open.pop();
        }
        found.push(open.last().copied());
        open.push(at);
    }
    found
}

/// The indexes of the definitions that can have members outside their own text.
#[derive(Default)]
struct Owners<'a> {
    by_name: HashMap<&'a str, Vec<usize>>,
    by_scope: HashMap<(Option<usize>, &'a str), Vec<usize>>,
}

impl<'a> Owners<'a> {
    fn new(definitions: &'a [Definition], enclosing: &[Option<usize>]) -> Self {
        use Kind::{Field, Function, Macro, Method, Variant};
        let mut owners = Self::default();
        for (at, Definition { name, kind, .. }) in definitions.iter().enumerate() {
            if !matches!(kind, Function | Method | Field | Variant | Macro) {
                owners.by_name.entry(name).or_default().push(at);
                owners.by_scope.entry((enclosing[at], name)).or_default().push(at);
            }
        }
        owners
    }

    /// Returns the last owner called `name` before `member`, or else the first one after it. Owners
    /// in the member's `scope` take precedence.
    fn nearest(&self, name: &'a str, scope: Option<usize>, member: usize) -> Option<usize> {
        let all = self.by_scope.get(&(scope, name)).or_else(|| self.by_name.get(name))?;
        let (before, after) = all.split_at(all.partition_point(|at| *at < member));
        before.last().or_else(|| after.iter().find(|at| **at != member)).copied()
    }
}

/// Removes the type arguments from a name such as `List<T>`.
fn without_arguments(name: &str) -> &str {
    name.split('<').next().filter(|head| !head.is_empty()).unwrap_or(name).trim_end()
}

/// Orders the rows and sets their depths. Uses no recursion, because nesting can be very deep.
fn depth_first<'a>(rows: &[OutlineRow<'a>], parents: &[Option<usize>]) -> Vec<OutlineRow<'a>> {
    let mut by_position: Vec<usize> = (0..rows.len()).collect();
    by_position.sort_by_key(|at| rows[*at].start);
    let mut members = vec![Vec::new(); rows.len()];
    for at in &by_position {
        parents[*at].into_iter().for_each(|parent| members[parent].push(*at));
    }
    let (mut is_listed, mut listed) = (vec![false; rows.len()], Vec::with_capacity(rows.len()));
    // The second pass finds definitions that name each other as containers.
    for root in by_position.iter().filter(|at| parents[**at].is_none()).chain(&by_position) {
        let mut stack = vec![(*root, 0)];
        while let Some((at, depth)) = stack.pop() {
            if !std::mem::replace(&mut is_listed[at], true) {
                listed.push(OutlineRow { depth, ..rows[at] });
                stack.extend(members[at].iter().rev().map(|member| (*member, depth + 1)));
            }
        }
    }
    listed
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Budget, find_language, outline};

    /// Writes a `-` for each level of depth, and a `:` after a heading.
    fn shown(definitions: &[Definition]) -> String {
        let show = |row: &OutlineRow<'_>| {
            let end = if row.definition.is_some() { "" } else { ":" };
            format!("{}{}{end}", "-".repeat(row.depth), row.name)
        };
        outline_rows(definitions).iter().map(show).collect::<Vec<_>>().join(" ")
    }

    fn check(language: &str, text: &str, expected: &str) {
        let found = outline(find_language(language).unwrap(), text.as_bytes(), &Budget::default());
        assert_eq!(shown(&found.unwrap().unwrap().definitions), expected, "{text}");
    }

    #[test]
    fn methods_are_listed_under_their_type_wherever_they_are_defined() {
        let go = "func (l *List) Len() {}\ntype List struct{}\ntype Set struct{}\nfunc New() {}
            func (l *List) Push() {}\nfunc (o Other) Get() {}\nfunc (o Other) Put() {}\n";
        check("go", go, "List -Len -Push Set New Other: -Get -Put");
        let cpp = "namespace n { class A {}; class B {}; A::A() {} void A::f() {} void C::g() {} }";
        check("c++", cpp, "n -A --A --f -B -C: --g");
    }

    #[test]
    fn a_type_in_the_same_scope_is_preferred() {
        let rust = "mod a { struct S; } mod b { impl S { fn f() {} } struct S; }";
        check("rust", rust, "a -S b -S --f");
    }

    #[test]
    fn enclosed_definitions_nest_to_any_depth() {
        let python = "class A:\n  class B:\n    def f(self): pass\ndef g(): pass\n";
        check("python", python, "A -B --f g");
    }

    #[test]
    fn definitions_that_contain_each_other_are_listed_once() {
        let class = |name: &str, container: &str, start| Definition {
            name: name.to_owned(),
            kind: Kind::Class,
            start,
            end: start + 1,
            whole_end: start + 1,
            container: Some(container.to_owned()),
        };
        let all = [class("A", "B", 0), class("B", "A", 2), class("C", "C", 4)];
        assert_eq!(shown(&all), "C: -C A -B");
    }
}
