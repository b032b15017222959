//! Finds the members that are defined outside their type: Go methods, Rust `impl` blocks and
//! JavaScript prototypes.

use std::rc::Rc;

use super::{Bound, File, Meaning, Query, STANDARD_LIBRARY, Symbol, Value};
use crate::{
    model::{Dialect, Kind, Space},
    session::{Session, named},
    words::is_in,
};

/// Traits of the standard library that have no methods other than those that an `impl` defines.
const PLAIN_TRAITS: &str = "Debug Display Default Clone Copy Drop From Into TryFrom PartialEq Eq \
    Hash Send Sync Deref DerefMut AsRef AsMut Borrow FromStr Index IndexMut Sized Unpin";

impl Session<'_> {
    /// Looks up a member in the blocks that add to a type.
    pub(super) fn extension(&self, of: &Value, query: Query<'_>) -> Meaning {
        let (name, home) = match of {
            Value::Object(Bound { symbol, .. }) | Value::Function(Bound { symbol, .. }) => {
                (&symbol.name, &symbol.file)
            }
            Value::Library(library) => (&library.name, query.from),
            _ => return Meaning::Unknown,
        };
        let is_variant = of.as_type().is_some_and(|class| class.symbol.kind == Kind::Variant);
        let dialect = home.dialect;
        if is_variant || query.space == Space::Field && dialect != Dialect::Script {
            return Meaning::Unknown;
        }
        let in_file = |file: &Rc<File>| {
            let members = named(file, query.name).filter(|member| query.accepts(member));
            let mut found: Vec<_> = members.filter_map(|member| self.extends(member, of)).collect();
            // An inherent method comes before the method of a trait.
            found.sort_by_key(|Bound { symbol, .. }| {
                (symbol.is_inactive, symbol.owner().is_some_and(|block| !block.supers.is_empty()))
            });
            Meaning::symbols(found)
        };
        match dialect {
            Dialect::Script => in_file(home).or_else(|| in_file(query.from)),
            Dialect::Go | Dialect::Rust => {
                in_file(home).or_else(|| in_file(query.from)).or_else(|| {
                    let mut found =
                        self.candidates(query.name, Some(&home.id.repo), &home.id, home);
                    found.retain(|found| {
                        found.container.as_deref() == Some(name)
                            && (dialect == Dialect::Rust
                                || found.file.directory() == home.id.directory())
                    });
                    Meaning::best(self.files_with(found).map(|file| in_file(&file)))
                })
            }
            _ => Meaning::Unknown,
        }
    }

    /// Binds a member to `of`, if the member's block is for that type.
    fn extends(&self, member: Symbol, of: &Value) -> Option<Bound> {
        let block = member.owner().filter(|owner| owner.kind == Kind::Impl)?;
        let target = self.eval(&block.file, block.value).instance();
        is_same_type(&target, of).then(|| {
            let mut types = Vec::new();
            self.unify(&target, of, &mut types, &block.file);
            Bound::from(member).with(types)
        })
    }

    /// Looks up a method that a Rust type has from a trait, or through `Deref`.
    pub(super) fn rust_member(&self, of: &Value, query: Query<'_>, inherited: Meaning) -> Meaning {
        let Some(class) = of.as_type().filter(|class| class.symbol.kind != Kind::Variant) else {
            return inherited;
        };
        let provided = self.trait_member(of, query);
        if provided.is_found() || is_in("clone fmt eq into to_string", query.name) {
            return provided;
        }
        let deref = named(&class.symbol.file, "deref").find_map(|method| self.extends(method, of));
        let target = deref.map(|deref| self.declared(&deref)).unwrap_or_default();
        Meaning::best([self.member(&target, query), provided, inherited])
    }

    /// Looks up a method in the traits that a value implements.
    pub(super) fn trait_member(&self, of: &Value, query: Query<'_>) -> Meaning {
        if query.from.dialect != Dialect::Rust || query.space == Space::Field {
            return Meaning::Unknown;
        }
        let home = of.as_type().map_or(query.from, |class| &class.symbol.file);
        let is_known_here =
            |name: &str| !home.named(name).is_empty() || query.from.text.contains(name);
        let mut found = self.candidates(query.name, Some(&home.id.repo), &home.id, home);
        found.retain(|found| {
            let is_near = |container: &str| container.ends_with("Ext") || is_known_here(container);
            found.container.as_deref().is_some_and(is_near)
        });
        for file in self.files_with(found) {
            for method in named(&file, query.name).filter(|method| query.accepts(method)) {
                let Some(owner) = method.owner().filter(|owner| owner.kind == Kind::Trait) else {
                    continue;
                };
                let traits =
                    [&file, home, query.from].into_iter().flat_map(|file| self.traits_in(file, of));
                if let Some(Value::Object(bound)) = traits.into_iter().find(|implemented| {
                    implemented.as_type().is_some_and(|implemented| implemented.symbol == owner)
                }) {
                    return Meaning::symbols([bound.at(method.id)]);
                }
            }
        }
        // The method may be one that a trait of a library provides, such as `Iterator::map`.
        let traits = if of.as_type().is_some() { self.traits_in(home, of) } else { Vec::new() };
        let mut foreign = traits.iter().filter_map(Value::as_library);
        let Some(provider) = foreign.find(|found| !is_in(PLAIN_TRAITS, &found.name)) else {
            return Meaning::Unknown;
        };
        let items = self.invoke_next(of, query.from);
        let owner =
            if items.is_known() { provider.derive("Iterator", vec![items]) } else { of.clone() };
        Meaning::Value(Value::external(STANDARD_LIBRARY.into(), query.name, owner))
    }

    /// Returns the item of a Rust type that implements `Iterator`.
    pub(super) fn invoke_next(&self, of: &Value, from: &Rc<File>) -> Value {
        let next = self.extension(of, Query::any("next", from));
        let option = next.bounds().first().map(|next| self.declared(next)).unwrap_or_default();
        option.as_library().map(|option| option.argument(0)).unwrap_or_default()
    }

    /// Returns the traits that the `impl` blocks of one file implement for a value.
    fn traits_in(&self, file: &Rc<File>, of: &Value) -> Vec<Value> {
        let name = match of {
            Value::Library(library) => &*library.name,
            _ => of.as_type().map_or("", |class| &class.symbol.name),
        };
        let blocks =
            file.defs.iter().filter(|def| def.kind == Kind::Impl && !def.supers.is_empty());
        let applicable = blocks.filter(|block| {
            let is_blanket =
                block.type_parameters.iter().map(|id| Symbol::new(file, *id)).any(|parameter| {
                    // `impl<T: Trait> Trait for &T` only forwards to another implementation.
                    let own = self.eval(file, block.supers[0]);
                    parameter.name == block.name
                        && !self
                            .supers(&parameter.into())
                            .iter()
                            .any(|bound| is_same_type(bound, &own))
                });
            is_blanket || &*block.name == name && is_same_type(&self.eval(file, block.value), of)
        });
        applicable.map(|block| self.eval(file, block.supers[0])).collect()
    }
}

fn is_same_type(a: &Value, b: &Value) -> bool {
    match (a, b) {
        (Value::Object(a) | Value::Function(a), Value::Object(b) | Value::Function(b)) => {
            a.symbol == b.symbol
        }
        (Value::Library(a), Value::Library(b)) => a.name == b.name,
        _ => false,
    }
}
