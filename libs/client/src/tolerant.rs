//! Deserialises JSON while ignoring unknown fields, even in types that reject them.
//!
//! Some types, such as a grant, occur in both requests and responses. The server must reject a
//! misspelt field in a request, but a client must accept a field that a newer server has added.

use serde::{
    Deserialize, Deserializer,
    de::{
        IntoDeserializer, Visitor,
        value::{MapAccessDeserializer, MapDeserializer, SeqDeserializer},
    },
};
use serde_json::{Error, Value};

pub(crate) fn from_value<'a, T: Deserialize<'a>>(value: &'a Value) -> Result<T, Error> {
    T::deserialize(Tolerant(value))
}

struct Tolerant<'a>(&'a Value);

impl<'a> Tolerant<'a> {
    /// Returns the entries of an object. With `known`, it returns only those fields.
    fn entries(
        self,
        known: Option<&'static [&'static str]>,
    ) -> MapDeserializer<'a, impl Iterator<Item = (&'a str, Self)>, Error> {
        let all = self.0.as_object().into_iter().flatten();
        let all = all.map(|(name, value)| (name.as_str(), Self(value)));
        MapDeserializer::new(
            all.filter(move |(name, _)| known.is_none_or(|known| known.contains(name))),
        )
    }
}

impl<'a> Deserializer<'a> for Tolerant<'a> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.0 {
            Value::Array(items) => visitor.visit_seq(SeqDeserializer::new(items.iter().map(Self))),
            Value::Object(_) => visitor.visit_map(self.entries(None)),
            // Delegating to `Value` would compile each visitor again for its maps and arrays.
            Value::Null => visitor.visit_unit(),
            Value::Bool(value) => visitor.visit_bool(*value),
            Value::Number(number) => number.deserialize_any(visitor),
            Value::String(text) => visitor.visit_borrowed_str(text),
        }
    }

    fn deserialize_struct<V: Visitor<'a>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        match self.0 {
            Value::Object(_) => visitor.visit_map(self.entries(Some(fields))),
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_enum<V: Visitor<'a>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        match self.0 {
            Value::Object(_) => visitor.visit_enum(MapAccessDeserializer::new(self.entries(None))),
            Value::String(name) => visitor.visit_enum(name.as_str().into_deserializer()),
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_option<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.0.is_null() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'a>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    serde::forward_to_deserialize_any! {
        <V: Visitor<'a>>
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf unit unit_struct
        seq tuple tuple_struct map identifier ignored_any
    }
}

impl<'a> IntoDeserializer<'a, Error> for Tolerant<'a> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_api::access::GrantsBody;
    use ax_proto::jobs::{Job, job::Task};
    use serde_json::json;

    #[test]
    fn field_from_a_newer_server_is_ignored_in_a_strict_type() {
        let json = json!({"grants": [{"name": "web", "grant": {"groups": ["web"], "new": 1}}]});
        assert!(serde_json::from_value::<GrantsBody>(json.clone()).is_err());
        assert_eq!(from_value::<GrantsBody>(&json).unwrap().grants[0].grant.groups, ["web"]);

        let json = json!({"outcome": null, "task": {"verify_snapshot": {"name": "a", "new": 1}}});
        let job: Job = from_value(&json).unwrap();
        assert!(matches!(job.task, Some(Task::VerifySnapshot(named)) if named.name == "a"));
    }

    #[test]
    fn wrong_type_is_an_error() {
        assert!(from_value::<GrantsBody>(&json!({"enforced": "yes"})).is_err());
        assert!(from_value::<GrantsBody>(&Value::Null).is_err());
    }
}
