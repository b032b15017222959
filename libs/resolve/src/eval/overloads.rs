//! Chooses among overloaded functions by the number and types of the arguments.

use std::rc::Rc;

use super::{Bound, File, Library, Value};
use crate::{
    model::{Arity, Dialect, Expr, ExprId},
    session::Session,
    words::is_in,
};

/// Scores for how well an argument fits a parameter.
const EXACT: i32 = 12;
const CONVERTED: i32 = 6;
const POSSIBLE: i32 = 3;
const UNKNOWN: i32 = 2;
const UNLIKELY: i32 = -6;
const WRONG: i32 = -40;

/// The types of numbers with their Java wrappers, from the narrowest to the widest.
const NUMBERS: [&str; 7] = [
    "byte Byte",
    "short Short ushort",
    "char Character uchar",
    "int Integer uint uint32_t",
    "long Long ulong llong ullong size_t uint64_t int64_t",
    "float Float",
    "double Double",
];

impl Session<'_> {
    /// Keeps the definitions that fit a call best.
    pub(super) fn choose(&self, found: Vec<Bound>, file: &Rc<File>, call: ExprId) -> Vec<Bound> {
        match &file.exprs[call] {
            Expr::Call(callee, arguments) => {
                let found = self.best_overloads(found, arguments, file);
                self.by_constness(found, file, *callee)
            }
            _ => found,
        }
    }

    pub(super) fn best_overloads(
        &self,
        found: Vec<Bound>,
        arguments: &[ExprId],
        file: &Rc<File>,
    ) -> Vec<Bound> {
        let are_functions = found.iter().all(|bound| bound.symbol.kind.is_function());
        if found.len() < 2
            || !are_functions
            || matches!(file.dialect, Dialect::C | Dialect::Go | Dialect::Other)
        {
            return found;
        }
        let scores: Vec<_> =
            found.iter().map(|function| self.score(function, arguments, file)).collect();
        let best = scores.iter().copied().max().unwrap_or_default();
        let tied = found.into_iter().zip(scores).filter(|(_, score)| *score == best);
        let mut tied: Vec<_> = tied.map(|(function, _)| function).collect();
        // A method hides the methods that it overrides.
        let (index, scope) = (tied[0].symbol.file.index, tied[0].symbol.scope);
        if file.dialect == Dialect::Java {
            tied.retain(|other| other.symbol.file.index == index && other.symbol.scope == scope);
        }
        tied.sort_by_key(|function| (function.symbol.is_inactive, function.symbol.is_const));
        tied
    }

    fn score(&self, function: &Bound, arguments: &[ExprId], file: &Rc<File>) -> i32 {
        let symbol = &function.symbol;
        let arities: Vec<_> =
            symbol.parameters.iter().map(|id| symbol.file.defs[*id].arity).collect();
        let num_required = arities.iter().filter(|arity| **arity == Arity::One).count();
        let is_variadic = arities.contains(&Arity::Many);
        let count = match arguments.len() {
            count if count > arities.len() && !is_variadic => return 100 * WRONG,
            // A C++ definition does not repeat the default values of its declaration.
            count if count < num_required && file.dialect == Dialect::Cpp => WRONG,
            count if count < num_required => return 100 * WRONG,
            // A variadic function is the last resort.
            _ if is_variadic && file.dialect == Dialect::Java => WRONG / 2,
            _ => -i32::from(is_variadic),
        };
        let fits = arguments.iter().enumerate().map(|(index, argument)| {
            let given = self.eval(file, *argument);
            let fit = self.fit(&self.parameter_type(function, index), &given, file);
            let is_array = given.as_library().is_some_and(|given| &*given.name == "[]");
            if is_array && arities.get(index) == Some(&Arity::Many) {
                fit.max(CONVERTED)
            } else if symbol.parameters.get(index).is_some_and(|id| symbol.file.defs[*id].is_moved)
            {
                let is_temporary = matches!(file.exprs[*argument], Expr::Call(..));
                fit + if is_temporary { 1 } else { -1 }
            } else {
                fit
            }
        });
        count + fits.sum::<i32>()
    }

    /// Scores an argument for a parameter.
    pub(crate) fn fit(&self, expected: &Value, given: &Value, file: &Rc<File>) -> i32 {
        let is_strict = matches!(file.dialect, Dialect::Java | Dialect::Rust);
        self.nested(|| match (expected, given) {
            (Value::Unknown, _) | (_, Value::Unknown) => UNKNOWN,
            (Value::Union(parts), _) => {
                parts.iter().map(|part| self.fit(part, given, file)).max().unwrap_or(UNKNOWN)
            }
            (_, Value::Union(parts)) => {
                parts.iter().map(|part| self.fit(expected, part, file)).max().unwrap_or(UNKNOWN)
            }
            (_, Value::Library(given))
                if given.name.is_empty()
                    || given.owner.is_known()
                        && given.arguments.is_empty()
                        && file.dialect != Dialect::Cpp =>
            {
                UNKNOWN
            }
            (Value::Parameter(parameter), _) => {
                let bounds = self.supers(&parameter.clone().into());
                bounds
                    .iter()
                    .map(|bound| self.fit(bound, given, file))
                    .min()
                    .unwrap_or(POSSIBLE)
                    .min(POSSIBLE)
            }
            (Value::Library(expected), _) if &*expected.name == "Object" => POSSIBLE,
            (Value::Library(expected), Value::Library(given)) => {
                self.fit_library(expected, given, file)
            }
            (Value::Library(expected), Value::Function(_)) => {
                if is_scalar(&expected.name) {
                    WRONG
                } else {
                    POSSIBLE
                }
            }
            (_, Value::Function(given)) => match self.callable(expected, &[], file) {
                Some(expected)
                    if expected.symbol.parameters.len() == given.symbol.parameters.len() =>
                {
                    EXACT
                }
                Some(_) => POSSIBLE,
                None => WRONG,
            },
            (_, Value::Library(given)) if &*given.name == "null" => POSSIBLE,
            (_, Value::Library(_)) => {
                if is_strict {
                    WRONG
                } else {
                    0
                }
            }
            _ => {
                let is_expected = |base: &Value| match (base, expected) {
                    (Value::Library(base), Value::Library(expected)) => base.name == expected.name,
                    _ => base
                        .as_type()
                        .zip(expected.as_type())
                        .is_some_and(|(a, b)| a.symbol == b.symbol),
                };
                let may_inherit = || {
                    expected.as_library().is_some_and(|expected| !is_scalar(&expected.name))
                        && self.ancestor(given, &|base| base.as_library().is_some()).is_some()
                };
                match self.ancestor(given, &is_expected) {
                    Some((_, distance)) => (EXACT - distance).max(CONVERTED),
                    None if may_inherit() => UNKNOWN,
                    // TypeScript compares types by their structure.
                    None if file.dialect == Dialect::Script && expected.as_type().is_some() => {
                        UNKNOWN
                    }
                    None => {
                        if is_strict {
                            WRONG
                        } else {
                            UNLIKELY
                        }
                    }
                }
            }
        })
    }

    fn fit_library(&self, expected: &Library, given: &Library, file: &Rc<File>) -> i32 {
        let (to, from) = (&*expected.name, &*given.name);
        let width = |name: &str| NUMBERS.iter().position(|names| is_in(names, name));
        let is_text = |name: &str| is_in("String CharSequence string string_view str", name);
        match (width(to), width(from)) {
            _ if to == from && is_in("[] *", to) => {
                self.fit(&expected.argument(0), &given.argument(0), file)
            }
            _ if to == from => EXACT,
            _ if from == "null" => {
                if to.starts_with(char::is_lowercase) {
                    WRONG
                } else {
                    POSSIBLE
                }
            }
            _ if from.starts_with('\'') => {
                if to.starts_with('\'') {
                    WRONG
                } else if is_scalar(to) {
                    CONVERTED
                } else {
                    UNLIKELY
                }
            }
            _ if to.eq_ignore_ascii_case(from) => CONVERTED,
            (Some(to_width), Some(from_width)) if to.starts_with(char::is_uppercase) => {
                if to_width == from_width { POSSIBLE + 1 } else { WRONG }
            }
            (Some(to), Some(from)) if to >= from => EXACT - 1 - (to - from) as i32,
            (Some(_), Some(_)) => {
                if file.dialect == Dialect::Java {
                    WRONG
                } else {
                    POSSIBLE
                }
            }
            (None, Some(_)) if to == "Number" => POSSIBLE + 1,
            _ if is_text(to) && (is_text(from) || is_in("* StringBuilder StringBuffer", from)) => {
                if to == "String" {
                    WRONG
                } else {
                    CONVERTED
                }
            }
            _ if is_scalar(to) || is_scalar(from) => {
                if file.dialect == Dialect::Java {
                    WRONG
                } else {
                    UNLIKELY
                }
            }
            // One library type may extend the other.
            _ if from.ends_with(to)
                || is_in("Collection Iterable", to) && is_in("List Set ArrayList", from) =>
            {
                CONVERTED
            }
            _ if from == "Object" => WRONG,
            _ => UNKNOWN,
        }
    }
}

/// Checks whether a library type is known to have no subtypes and no interesting supertypes.
fn is_scalar(name: &str) -> bool {
    NUMBERS.iter().any(|names| is_in(names, name))
        || is_in("boolean Boolean bool String string str primitive keyof [] *", name)
}
