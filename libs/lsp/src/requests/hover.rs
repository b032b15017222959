//! Describes a symbol that is defined outside the checkout.

use super::{Context, cursor::Cursor};
use ax_api::{
    endpoints::GET_HOVER,
    navigate::{HoverBody, SymbolBody},
};
use ax_client::ApiError;
use ax_terminal::out::visible;
use serde_json::{Value, json};

impl Context<'_> {
    /// Returns the hover for the identifier under the cursor.
    pub(super) async fn hover(&self, cursor: &Cursor) -> Result<Option<Value>, ApiError> {
        let hover = match &cursor.place {
            Some(place) => self.call_at(GET_HOVER, place).send().await?.body,
            None => {
                let definition = self.namesakes(cursor).await?.into_iter().next();
                HoverBody { definition, ..HoverBody::default() }
            }
        };
        self.warn_if_partial(&hover.summary);
        let is_certain = hover.certainty >= self.session.args.certainty.unwrap_or_default();
        let definition = hover.definition.as_ref().filter(|it| !self.is_excluded(&it.repo));
        Ok(definition.filter(|_| is_certain).map(|definition| {
            let kind = if self.session.has_markdown { "markdown" } else { "plaintext" };
            let value = render(&hover, definition, self.session.has_markdown);
            json!({"contents": {"kind": kind, "value": value}, "range": cursor.range})
        }))
    }
}

/// In Markdown, all text from the repository is in code blocks. A comment can therefore neither
/// load an image nor add a link.
fn render(hover: &HoverBody, definition: &SymbolBody, as_markdown: bool) -> String {
    let SymbolBody { repo, path, line, language, .. } = definition;
    let signature =
        if hover.signature.is_empty() { &definition.signature } else { &hover.signature };
    let source = format!("{repo}:{path}:{line} ({})", hover.certainty.label());
    let language = language.to_lowercase().replace("c++", "cpp").replace("c#", "csharp");
    let language = language.replace(|c: char| !c.is_ascii_alphanumeric(), "");
    let sections =
        [(signature, language.as_str()), (&hover.documentation, "text"), (&source, "text")];
    let sections = sections.into_iter().filter(|(text, _)| !text.is_empty());
    let blocks = sections.map(|(text, language)| {
        let text = text.lines().map(visible).collect::<Vec<_>>().join("\n");
        if as_markdown { code_block(&text, language) } else { text }
    });
    blocks.collect::<Vec<_>>().join("\n\n")
}

fn code_block(text: &str, language: &str) -> String {
    let longest_run = text.split(|c| c != '`').map(str::len).max().unwrap_or_default();
    let fence = "`".repeat(longest_run.max(2) + 1);
    format!("{fence}{language}\n{text}\n{fence}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comment_cannot_end_its_code_block() {
        let definition = SymbolBody {
            repo: "lib".into(),
            path: "a.cc".into(),
            line: 7,
            language: "C++".into(),
            signature: "void run();".into(),
            ..SymbolBody::default()
        };
        let hover = HoverBody { documentation: "```\n![](x)\u{1b}".into(), ..HoverBody::default() };
        assert_eq!(
            render(&hover, &definition, true),
            "```cpp\nvoid run();\n```\n\n````text\n```\n![](x)\\u{1b}\n````\n\n\
             ```text\nlib:a.cc:7 (name match)\n```"
        );
        assert!(render(&hover, &definition, false).starts_with("void run();\n\n```\n![]"));
    }
}
