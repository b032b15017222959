//! Renders a page's Markdown as HTML, and extracts its text for searching.

use super::links;
use ax_model::escape_html;
use pulldown_cmark::{Event, LinkType, Options, Parser, Tag, TagEnd};
use std::{collections::BTreeMap, mem};

/// The raw HTML tags that pages may use, in addition to `<a id="…">` and comments.
const ALLOWED_TAGS: &[&str] =
    &["<br>", "<kbd>", "</kbd>", "<details>", "</details>", "<summary>", "</summary>"];

/// A rendered page.
pub(super) struct Page {
    pub(super) html: String,
    pub(super) sections: Vec<Section>,
}

/// A unit of search: the text below one heading, or a table row that has its own anchor.
#[derive(Default)]
pub(super) struct Section {
    pub(super) anchor: String,
    pub(super) heading: String,
    pub(super) text: String,
    /// The heading and the text in ASCII lower case.
    pub(super) lowercase: String,
}

impl Page {
    /// Returns the text of the first heading.
    pub(super) fn title(&self) -> &str {
        self.sections.first().map_or("", |section| section.heading.as_str())
    }
}

/// Renders `source`, the page at `path`.
pub(super) fn render(path: &str, source: &str) -> Page {
    let mut renderer = Renderer::default();
    for event in Parser::new_ext(source, Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH) {
        renderer.collect_text(&event);
        renderer.add(resolve_link(path, event));
    }
    renderer.end_section();
    let Renderer { events, mut sections, rows, .. } = renderer;
    sections.extend(rows);
    for section in &mut sections {
        section.lowercase = format!("{} {}", section.heading, section.text).to_ascii_lowercase();
    }
    let mut html = String::new();
    pulldown_cmark::html::push_html(&mut html, events.into_iter());
    Page { html, sections }
}

#[derive(Default)]
struct Renderer<'a> {
    events: Vec<Event<'a>>,
    /// The finished sections that start with a heading.
    sections: Vec<Section>,
    /// The finished sections that are table rows.
    rows: Vec<Section>,
    current: Section,
    /// How many headings have produced each anchor so far.
    anchor_counts: BTreeMap<String, usize>,
    /// The index in `events` of the placeholder for the current heading's anchor.
    anchor_slot: usize,
    /// The offset in `current.text` at which the current table row starts.
    row_start: usize,
    /// The last `<a id="…">` since the start of the current table row.
    row_anchor: Option<String>,
    /// The lines of the current HTML block. A comment can span several of them.
    html_block: String,
}

impl<'a> Renderer<'a> {
    fn collect_text(&mut self, event: &Event<'_>) {
        match event {
            Event::Text(text) | Event::Code(text) => self.current.text.push_str(text),
            Event::SoftBreak
            | Event::HardBreak
            | Event::Start(Tag::Item)
            | Event::End(TagEnd::Paragraph | TagEnd::List(_) | TagEnd::TableCell) => {
                self.current.text.push(' ');
            }
            Event::Start(Tag::TableRow) => {
                (self.row_start, self.row_anchor) = (self.current.text.len(), None);
            }
            Event::End(TagEnd::TableRow) => self.end_row(),
            _ => {}
        }
    }

    fn add(&mut self, event: Event<'a>) {
        match event {
            Event::Start(Tag::Heading { .. }) => {
                self.end_section();
                self.events.push(event);
                self.anchor_slot = self.events.len();
                self.push_html("");
            }
            Event::End(TagEnd::Heading(_)) => {
                self.end_heading();
                self.events.push(event);
            }
            // Regions that can scroll need a tab stop. Column alignment is dropped, because it is
            // rendered as inline styles, which the Content Security Policy blocks.
            Event::Start(Tag::CodeBlock(_)) => self.push_html("<pre tabindex=\"0\"><code>"),
            Event::Start(Tag::Table(_)) => {
                self.push_html("<div class=\"table\" tabindex=\"0\">");
                self.events.push(Event::Start(Tag::Table(Vec::new())));
            }
            Event::End(TagEnd::Table) => {
                self.events.push(event);
                self.push_html("</div>");
            }
            Event::Html(line) => self.html_block.push_str(&line),
            Event::End(TagEnd::HtmlBlock) => {
                let block = mem::take(&mut self.html_block);
                self.add_raw_html(&block);
            }
            Event::InlineHtml(html) => self.add_raw_html(&html),
            other => self.events.push(other),
        }
    }

    fn push_html(&mut self, html: &str) {
        self.events.push(Event::Html(html.to_owned().into()));
    }

    /// Drops comments, keeps anchors and [`ALLOWED_TAGS`], and escapes everything else.
    fn add_raw_html(&mut self, mut rest: &str) {
        let mut safe = String::new();
        while let Some(start) = rest.find('<') {
            safe.push_str(&escape_html(&rest[..start]));
            rest = &rest[start..];
            let closer = if rest.starts_with("<!--") { "-->" } else { ">" };
            let end = rest.find(closer).map_or(rest.len(), |at| at + closer.len());
            let tag = &rest[..end];
            rest = &rest[end..];
            if let Some(id) = tag.strip_prefix("<a id=\"").and_then(|id| id.strip_suffix("\">")) {
                safe.push_str(&target(id));
                self.row_anchor = Some(id.to_owned());
            } else if ALLOWED_TAGS.contains(&tag) {
                safe.push_str(tag);
            } else if tag != "</a>" && !tag.starts_with("<!--") {
                safe.push_str(&escape_html(tag));
            }
        }
        safe.push_str(&escape_html(rest));
        self.push_html(&safe);
    }

    /// Gives the heading its anchor. Like GitHub, appends a number to a repeated anchor.
    fn end_heading(&mut self) {
        let heading = mem::take(&mut self.current.text);
        let base = ax_manual::anchor(&heading);
        let count = self.anchor_counts.entry(base.clone()).or_default();
        let anchor = if *count == 0 { base } else { format!("{base}-{count}") };
        *count += 1;
        self.events[self.anchor_slot] = Event::Html(target(&anchor).into());
        self.push_html(&format!(
            "<a class=\"permalink\" href=\"#{anchor}\" aria-hidden=\"true\" tabindex=\"-1\"></a>"
        ));
        self.current = Section { anchor, heading, ..Section::default() };
    }

    fn end_section(&mut self) {
        let section = mem::take(&mut self.current);
        if !section.heading.is_empty() {
            self.sections.push(section);
        }
    }

    /// Makes a row with an anchor, such as an error code, a section. Its first word is the heading.
    fn end_row(&mut self) {
        let Some(anchor) = self.row_anchor.take() else { return };
        let row = self.current.text.split_off(self.row_start);
        let (heading, text) = row.split_once(' ').unwrap_or_default();
        let (heading, text) = (heading.to_owned(), text.to_owned());
        self.rows.push(Section { anchor, heading, text, ..Section::default() });
    }
}

/// Returns an empty element that a link can point to. The id is not on the heading itself, because
/// the style sheet has rules for ids such as `status`.
fn target(id: &str) -> String {
    format!("<span id=\"{}\"></span>", escape_html(id))
}

fn resolve_link<'a>(path: &str, mut event: Event<'a>) -> Event<'a> {
    match &mut event {
        Event::Start(Tag::Link { link_type: LinkType::Email, .. }) => {}
        Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
            *dest_url = links::resolve(path, dest_url).into();
        }
        _ => {}
    }
    event
}

#[cfg(test)]
mod tests {
    use super::*;

    fn html(source: &str) -> String {
        render("guides/page.md", source).html
    }

    #[test]
    fn repeated_headings_get_numbered_anchors() {
        let page =
            render("page.md", "# Use `ax x`\n\nText\n\n## Next, a step\n\n## Next, a step\n");
        let anchors: Vec<&str> = page.sections.iter().map(|it| it.anchor.as_str()).collect();
        assert_eq!(anchors, ["use-ax-x", "next-a-step", "next-a-step-1"]);
        assert_eq!(page.title(), "Use ax x");
        assert!(page.html.contains("<h2><span id=\"next-a-step-1\"></span>Next"), "{}", page.html);
    }

    #[test]
    fn raw_html_is_escaped_and_comments_are_hidden() {
        let shown =
            html("<!-- one\n> two -->\n\n<script>x</script>\n\na <b id=\"c\"> <!-- three -->");
        assert!(shown.contains("&lt;script&gt;x") && shown.contains("&lt;b id="), "{shown}");
        for hidden in ["<script", "<b", "one", "two", "three"] {
            assert!(!shown.contains(hidden), "{shown}");
        }
        assert_eq!(html("Press <kbd>j</kbd>"), "<p>Press <kbd>j</kbd></p>\n");
    }

    #[test]
    fn table_row_with_an_anchor_is_a_section() {
        let source = "# Codes\n\n| a | b |\n|--:|---|\n| One | Text <a id=\"one\"></a> |\n";
        let page = render("page.md", source);
        assert!(page.html.contains("<span id=\"one\"></span>"), "{}", page.html);
        assert!(!page.html.contains("style="), "{}", page.html);
        let row = &page.sections[1];
        assert_eq!(
            [row.anchor.as_str(), row.heading.as_str(), row.text.trim()],
            ["one", "One", "Text"]
        );
    }

    #[test]
    fn links_and_pictures_get_absolute_paths() {
        let shown = html("[a](../errors.md#b) ![c](../pictures/d.png)");
        assert!(shown.contains("href=\"/docs/errors.md#b\""), "{shown}");
        assert!(shown.contains("src=\"/docs/pictures/d.png\""), "{shown}");
    }
}
