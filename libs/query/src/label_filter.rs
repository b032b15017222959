//! Filters on the labels that analysers attach to a file: `tag:VALUE` and `field.NAME:VALUE`.

use std::fmt::{self, Display, Formatter};

/// The name prefix of field filters.
const FIELD: &str = "field.";

/// A condition on a file's labels. Labels use the same syntax as their filters, such as
/// `tag:generated` or `field.team:web`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LabelFilter {
    /// `tag` or `field.NAME`, in lower case.
    name: String,
    /// The value to match, ignoring case.
    value: String,
    /// Whether `value` only has to match a prefix of the label's value.
    is_prefix: bool,
}

impl LabelFilter {
    pub(crate) fn new(name: &str, value: String, is_prefix: bool) -> Self {
        Self { name: name.to_ascii_lowercase(), value, is_prefix }
    }

    /// Creates a filter that matches files with this label.
    pub fn for_label(label: &str) -> Self {
        let (name, value) = label.split_once(':').unwrap_or(("tag", label));
        Self::new(name, value.to_owned(), false)
    }

    /// Checks whether a label satisfies the filter.
    pub fn holds(&self, label: &str) -> bool {
        let value = label.strip_prefix(self.name.as_str()).and_then(|rest| rest.strip_prefix(':'));
        let Some(value) = value else { return false };
        let mut value = value.chars().flat_map(char::to_lowercase);
        self.value.chars().flat_map(char::to_lowercase).all(|wanted| value.next() == Some(wanted))
            && (self.is_prefix || value.next().is_none())
    }
}

impl Display for LabelFilter {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{}:", self.name)?;
        let is_plain = |c: char| c.is_alphanumeric() || "-_.".contains(c);
        if !self.is_prefix && !self.value.chars().all(is_plain) {
            return crate::quote::quoted(f, &self.value);
        }
        for c in self.value.chars() {
            let is_special = !is_plain(c) && (c.is_ascii_punctuation() || c.is_whitespace());
            write!(f, "{}{c}", if is_special { "\\" } else { "" })?;
        }
        f.write_str(if self.is_prefix { "*" } else { "" })
    }
}

/// Returns the length of the `field.NAME` prefix of `text`, if there is one.
pub(crate) fn field_name_len(text: &str) -> Option<usize> {
    text.get(..FIELD.len()).filter(|start| start.eq_ignore_ascii_case(FIELD))?;
    let is_of_name = |byte: &u8| byte.is_ascii_alphanumeric() || b"_-".contains(byte);
    let len = text.bytes().skip(FIELD.len()).take_while(is_of_name).count();
    (len > 0).then_some(FIELD.len() + len)
}

#[cfg(test)]
mod tests {
    use crate::{Atom, Expr, Limits, PropertyFilter, parse};

    #[test]
    fn label_matches_exactly_or_by_prefix_ignoring_case() {
        for (text, label, expected) in [
            ("tag:web", "tag:web", true),
            ("TAG:Wéb", "tag:wÉB", true),
            ("tag:web", "tag:webs", false),
            ("tag:web*", "tag:webs", true),
            ("tag:*", "tag:any", true),
            ("tag:*", "field.tag:any", false),
            ("tag:\"web*\"", "tag:webs", false),
            ("tag:web\\*", "tag:web*", true),
            ("tag:a\\ b*", "tag:a bc", true),
            ("field.Ticket:ABC-1", "field.ticket:abc-1", true),
            ("field.ticket:abc-1", "field.tickets:abc-1", false),
            ("field.a-1:\"x: y\"", "field.a-1:x: y", true),
        ] {
            let query = parse(text, &Limits::default()).unwrap();
            let Expr::Atom(Atom::Property(PropertyFilter::Label(filter))) = &query.expr else {
                panic!("{text}")
            };
            assert_eq!(filter.holds(label), expected, "{text} {label}");
            assert_eq!(parse(&query.to_string(), &Limits::default()).unwrap(), query, "{text}");
        }
    }

    #[test]
    fn code_that_resembles_a_label_filter_is_text() {
        for text in
            ["tag: latest", "field.name: string", "field.kind::Text", "field.a.b:c", "field.:c"]
        {
            let query = parse(text, &Limits::default()).unwrap();
            assert!(
                query.atoms().iter().all(|(atom, _)| matches!(atom, Atom::Text { .. })),
                "{text}"
            );
        }
    }
}
