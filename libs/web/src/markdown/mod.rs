//! Renders the Markdown of a repository, which is untrusted.
//!
//! No markup is copied from the file. Every element is generated, with a constant name and
//! escaped attributes, and every element that is opened is closed. The renderer never writes `div`,
//! `section` or `main`, so no closing tag can end the part of the page that contains the document.

mod bare_urls;
mod links;
mod raw_html;
#[cfg(test)]
mod tests;

use crate::code::{self, Colours};
use ax_model::escape_html;
use links::Base;
use maud::{Markup, PreEscaped, html};
use pulldown_cmark::{
    BlockQuoteKind, CodeBlockKind, Event, LinkType, Options, Parser, Tag, TextMergeStream,
};
use raw_html::{Piece, RawTag};
use std::collections::HashMap;

/// Maximum size of a file that is rendered.
pub(super) const MAX_BYTES: usize = 512 << 10;
/// Maximum size of the HTML. A short link can expand to a long URL.
const MAX_HTML_BYTES: usize = 4 << 20;
/// Maximum number of nested elements.
const MAX_DEPTH: usize = 512;

/// The raw HTML elements that keep their names. Other tags are dropped, but their text is shown.
const ELEMENTS: &str = "b blockquote caption code dd del details dl dt em i ins kbd li ol p pre q \
                        s samp strong sub summary sup table tbody td tfoot th thead tr ul var";
/// The elements for headings of levels 1 to 6. The page has its own `h1`.
const HEADINGS: [&str; 6] = ["h2", "h3", "h4", "h5", "h6", "h6"];

/// Checks whether `path` has the extension of a Markdown file.
pub(super) fn is_markdown(path: &str) -> bool {
    let path = path.to_ascii_lowercase();
    path.ends_with(".md") || path.ends_with(".markdown")
}

/// Renders `text`, which is the content of the file `[repo, path, branch]`.
pub(super) fn render(file: [&str; 3], text: &[u8]) -> Markup {
    let [repo, path, branch] = file;
    let rendered = Some(text)
        .filter(|text| text.len() <= MAX_BYTES)
        .and_then(|text| to_html(Base { repo, path, branch }, &String::from_utf8_lossy(text)));
    html! {
        div class="prose rendered" {
            @if let Some(rendered) = rendered {
                (PreEscaped(rendered))
            } @else {
                p class="note" { "This file is too large to preview." }
            }
        }
    }
}

/// Returns `None` if the document exceeds a limit, or has crashed a parser.
fn to_html(base: Base<'_>, text: &str) -> Option<String> {
    ax_syntax::quarantine::guard(text.as_bytes(), || convert(base, text)).ok()?
}

fn convert(base: Base<'_>, text: &str) -> Option<String> {
    let options = Options::ENABLE_TABLES
        | Options::ENABLE_STRIKETHROUGH
        | Options::ENABLE_TASKLISTS
        | Options::ENABLE_GFM
        | Options::ENABLE_FOOTNOTES;
    let (front_matter, body) = split_front_matter(text);
    let mut events = TextMergeStream::new(Parser::new_ext(body, options));
    let mut renderer = Renderer {
        base,
        colours: Colours::for_file(),
        html: String::new(),
        open: Vec::new(),
        heading: None,
        anchor_counts: HashMap::new(),
        is_table_head: false,
    };
    if let Some(front_matter) = front_matter {
        renderer.code_block("", &front_matter);
    }
    while let Some(event) = events.next() {
        renderer.add(event, &mut events);
        if renderer.is_too_large() {
            return None;
        }
    }
    renderer.close_from(0);
    Some(renderer.html)
}

/// Returns the YAML block at the start of a file, and the rest. The parser's own option would also
/// accept such a block between two rules in the middle of the file.
fn split_front_matter(text: &str) -> (Option<String>, &str) {
    let parse = |text| Parser::new_ext(text, Options::ENABLE_YAML_STYLE_METADATA_BLOCKS);
    if text.starts_with("---")
        && let Some((Event::Start(Tag::MetadataBlock(_)), range)) =
            parse(text).into_offset_iter().next()
    {
        let (block, body) = text.split_at(range.end);
        return (Some(inner_text(&mut parse(block).skip(1))), body);
    }
    (None, text)
}

struct Renderer<'a> {
    base: Base<'a>,
    colours: Colours,
    html: String,
    /// The open elements, outermost first.
    open: Vec<Element>,
    /// For the current heading: the offset in `html` for its `id` attribute, and its text so far.
    heading: Option<(usize, String)>,
    /// How many headings have produced each anchor so far.
    anchor_counts: HashMap<String, usize>,
    is_table_head: bool,
}

struct Element {
    name: &'static str,
    /// The name of the raw tag that opened the element, or `None` if Markdown syntax opened it.
    raw_name: Option<String>,
}

impl Renderer<'_> {
    fn is_too_large(&self) -> bool {
        self.html.len() > MAX_HTML_BYTES || self.open.len() > MAX_DEPTH
    }

    fn add<'t>(&mut self, event: Event<'t>, rest: &mut impl Iterator<Item = Event<'t>>) {
        match event {
            Event::Start(Tag::HtmlBlock) => self.raw(&inner_text(rest)),
            Event::Start(Tag::Image { dest_url, .. }) => {
                self.image(&dest_url, &inner_text(rest), "");
            }
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) => {
                let language = info.split([' ', ',']).next().unwrap_or_default();
                self.code_block(language, &inner_text(rest));
            }
            Event::Start(Tag::CodeBlock(_)) => {
                self.code_block("", &inner_text(rest));
            }
            Event::Start(tag) => self.start(&tag),
            Event::End(_) => self.end(),
            Event::Text(text) => self.text_with_links(&text),
            Event::FootnoteReference(label) => {
                let target = attribute("href", Some(format!("#{}", footnote_id(&label))));
                self.html.extend(["<sup><a", &target, ">", &escape_html(&label), "</a></sup>"]);
            }
            Event::Code(text) => {
                self.html.push_str("<code>");
                self.text(&text);
                self.html.push_str("</code>");
            }
            Event::InlineHtml(html) => self.raw(&html),
            Event::SoftBreak => self.html.push('\n'),
            Event::HardBreak => self.html.push_str("<br>"),
            Event::Rule => self.html.push_str("<hr>"),
            Event::TaskListMarker(is_done) => self.text(if is_done { "☑ " } else { "☐ " }),
            _ => {}
        }
    }

    fn start(&mut self, tag: &Tag<'_>) {
        if matches!(tag, Tag::TableHead | Tag::TableRow) {
            self.is_table_head = matches!(tag, Tag::TableHead);
        }
        let name = match tag {
            Tag::Paragraph => "p",
            Tag::Heading { level, .. } => HEADINGS[*level as usize - 1],
            Tag::BlockQuote(_) | Tag::FootnoteDefinition(_) => "blockquote",
            Tag::List(Some(_)) => "ol",
            Tag::List(None) => "ul",
            Tag::Item => "li",
            Tag::Table(_) => "table",
            Tag::TableHead | Tag::TableRow => "tr",
            Tag::TableCell if self.is_table_head => "th",
            Tag::TableCell => "td",
            Tag::Emphasis => "em",
            Tag::Strong => "strong",
            Tag::Strikethrough => "del",
            Tag::Link { .. } => "a",
            _ => "span",
        };
        let attributes = match tag {
            Tag::List(Some(first)) => attribute("start", Some(first.to_string())),
            Tag::Link { link_type: LinkType::Email, dest_url, .. } => {
                attribute("href", Some(format!("mailto:{dest_url}")))
            }
            Tag::Link { dest_url, .. } => attribute("href", self.base.link(dest_url)),
            Tag::FootnoteDefinition(label) => attribute("id", Some(footnote_id(label))),
            _ => String::new(),
        };
        self.push(Element { name, raw_name: None }, &attributes);
        if matches!(tag, Tag::Heading { .. }) {
            self.heading = Some((self.html.len() - 1, String::new()));
        }
        if let Tag::FootnoteDefinition(label) = tag {
            self.html.extend(["<sup>", &escape_html(label), "</sup>"]);
        }
        if let Tag::BlockQuote(Some(kind)) = tag {
            self.html.extend(["<p><strong>", alert_title(*kind), "</strong></p>"]);
        }
    }

    /// Closes the innermost Markdown element, and any raw elements inside it.
    fn end(&mut self) {
        let Some(depth) = self.open.iter().rposition(|it| it.raw_name.is_none()) else { return };
        if HEADINGS.contains(&self.open[depth].name) {
            self.name_heading();
        }
        self.close_from(depth);
    }

    /// Gives the heading its anchor. Like GitHub, appends a number to a repeated anchor.
    fn name_heading(&mut self) {
        let Some((at, text)) = self.heading.take() else { return };
        let anchor = ax_manual::anchor(&text);
        let count = self.anchor_counts.entry(anchor.clone()).or_default();
        let anchor = if *count == 0 { anchor } else { format!("{anchor}-{count}") };
        *count += 1;
        self.html.insert_str(at, &attribute("id", Some(links::id(&anchor))));
    }

    fn push(&mut self, element: Element, attributes: &str) {
        // Regions that can scroll need a tab stop.
        let stop = if matches!(element.name, "pre" | "table") { " tabindex=\"0\"" } else { "" };
        self.html.extend(["<", element.name, attributes, stop, ">"]);
        self.open.push(element);
    }

    fn close_from(&mut self, depth: usize) {
        for element in self.open.drain(depth..).rev() {
            self.html.extend(["</", element.name, ">"]);
        }
    }

    fn text(&mut self, text: &str) {
        if let Some((_, heading)) = &mut self.heading {
            heading.push_str(text);
        }
        self.html.push_str(&escape_html(text));
    }

    fn text_with_links(&mut self, mut text: &str) {
        let is_plain = self.open.iter().any(|it| matches!(it.name, "a" | "code" | "pre"));
        while !is_plain && let Some([before, url, after]) = bare_urls::split(text) {
            self.text(before);
            let scheme = if url.starts_with("www.") { "https://" } else { "" };
            let target = attribute("href", self.base.link(&format!("{scheme}{url}")));
            self.html.extend(["<a", &target, ">"]);
            self.text(url);
            self.html.push_str("</a>");
            text = after;
        }
        self.text(text);
    }

    fn code_block(&mut self, language: &str, text: &str) {
        let tokens = self.colours.tokenise_file(language, text);
        let block = html! { pre tabindex="0" { (code::line(text, &[], &tokens, 0)) } };
        self.html.push_str(&block.into_string());
    }

    /// An image from another host becomes a link, because loading it would tell that host who reads
    /// the file.
    fn image(&mut self, url: &str, description: &str, size: &str) {
        if let Some(source) = self.base.image(url) {
            let source = attribute("src", Some(source));
            let description = attribute("alt", Some(description.to_owned()));
            self.html.push_str(&format!("<img{source}{description}{size} loading=\"lazy\">"));
            return;
        }
        let text = escape_html(if description.trim().is_empty() { "image" } else { description });
        let is_in_link = self.open.iter().any(|it| it.name == "a");
        let shown = match self.base.link(url).filter(|_| !is_in_link) {
            Some(link) => format!("<a{}>{text}</a>", attribute("href", Some(link))),
            None => text,
        };
        self.html.push_str(&shown);
    }

    fn raw(&mut self, html: &str) {
        let mut is_code = false;
        for piece in raw_html::pieces(html) {
            match piece {
                _ if self.is_too_large() => return,
                Piece::Open(tag) if is_code_element(&tag.name) => is_code = true,
                Piece::Close(name) if is_code_element(&name) => is_code = false,
                _ if is_code => {}
                // A character reference, such as `&nbsp;`, can only produce text.
                Piece::Text(text) => self.html.push_str(&escape_html(text).replace("&amp;", "&")),
                Piece::Open(tag) => self.open_raw(&tag),
                Piece::Close(name) => self.close_raw(&name),
            }
        }
    }

    fn open_raw(&mut self, tag: &RawTag<'_>) {
        let number = |name: &str| attribute(name, tag.get(name).filter(|it| is_number(it)));
        let is_centred = tag.name == "center" || tag.get("align").as_deref() == Some("center");
        let align = if is_centred { " data-centred" } else { "" };
        let (name, attributes) = match tag.name.as_str() {
            "br" => return self.html.push_str("<br>"),
            "hr" => return self.html.push_str("<hr>"),
            "img" => {
                let [url, description] = ["src", "alt"].map(|it| tag.get(it).unwrap_or_default());
                return self.image(&url, &description, &(number("width") + &number("height")));
            }
            "a" => {
                let link = tag.get("href").and_then(|url| self.base.link(&url));
                let id = tag.get("id").or_else(|| tag.get("name")).map(|name| links::id(&name));
                ("a", attribute("href", link) + &attribute("id", id))
            }
            "div" | "center" => ("span", format!(" class=\"division\"{align}")),
            other => {
                let level = ["h1", "h2", "h3", "h4", "h5", "h6"].iter().position(|it| *it == other);
                let heading = level.map(|level| HEADINGS[level]);
                let Some(name) = heading.or(ELEMENTS.split(' ').find(|it| *it == other)) else {
                    return;
                };
                (name, format!("{}{}{align}", number("colspan"), number("rowspan")))
            }
        };
        self.push(Element { name, raw_name: Some(tag.name.clone()) }, &attributes);
    }

    /// Ignores the tag unless its element was opened inside the innermost Markdown element.
    fn close_raw(&mut self, name: &str) {
        let found =
            self.open.iter().rposition(|it| it.raw_name.as_deref().is_none_or(|raw| raw == name));
        if let Some(depth) = found.filter(|depth| self.open[*depth].raw_name.is_some()) {
            self.close_from(depth);
        }
    }
}

/// Consumes the events up to the end of the current element, and returns their text.
fn inner_text<'t>(events: &mut impl Iterator<Item = Event<'t>>) -> String {
    let (mut text, mut depth) = (String::new(), 0_usize);
    for event in events {
        match event {
            Event::Start(_) => depth += 1,
            Event::End(_) if depth == 0 => break,
            Event::End(_) => depth -= 1,
            Event::Text(part) | Event::Code(part) | Event::Html(part) => text.push_str(&part),
            Event::SoftBreak | Event::HardBreak => text.push(' '),
            _ => {}
        }
    }
    text
}

fn footnote_id(label: &str) -> String {
    links::id(&format!("fn-{label}"))
}

/// Formats an attribute with a leading space, or nothing if there is no value.
fn attribute(name: &str, value: Option<String>) -> String {
    value.map(|value| format!(" {name}=\"{}\"", escape_html(&value))).unwrap_or_default()
}

/// Returns the title of a block quote that starts with a marker such as `[!NOTE]`.
fn alert_title(kind: BlockQuoteKind) -> &'static str {
    match kind {
        BlockQuoteKind::Note => "Note",
        BlockQuoteKind::Tip => "Tip",
        BlockQuoteKind::Important => "Important",
        BlockQuoteKind::Warning => "Warning",
        BlockQuoteKind::Caution => "Caution",
    }
}

fn is_code_element(name: &str) -> bool {
    matches!(name, "script" | "style")
}

fn is_number(value: &str) -> bool {
    value.trim_end_matches("px").trim_end_matches('%').parse::<u16>().is_ok()
}
