//! Reads the links, anchors and word counts of a Markdown file.

use std::collections::{BTreeMap, BTreeSet};

use pulldown_cmark::{Event, LinkType, Options, Parser, Tag, TagEnd};

/// The parts of a Markdown file that the rules look at.
#[derive(Debug, Default)]
pub(super) struct Outline {
    /// The line number and the target of each link and picture.
    pub(super) links: Vec<(usize, String)>,
    pub(super) anchors: BTreeSet<String>,
    pub(super) num_words: usize,
    pub(super) num_table_words: usize,
}

impl Outline {
    pub(super) fn read(text: &str) -> Self {
        let mut outline = Self::default();
        let (mut heading, mut in_table) = (String::new(), false);
        let mut anchor_counts = BTreeMap::<String, usize>::new();
        for (event, range) in Parser::new_ext(text, Options::ENABLE_TABLES).into_offset_iter() {
            match event {
                Event::Start(Tag::Link { link_type: LinkType::Email, .. }) => {}
                Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                    let number = text[..range.start].matches('\n').count() + 1;
                    outline.links.push((number, dest_url.into_string()));
                }
                Event::Start(Tag::Table(_)) => in_table = true,
                Event::End(TagEnd::Table) => in_table = false,
                Event::Start(Tag::Heading { .. }) => heading.clear(),
                Event::End(TagEnd::Heading(_)) => {
                    let base = anchor(&heading);
                    let count = anchor_counts.entry(base.clone()).or_default();
                    let unique = if *count == 0 { base } else { format!("{base}-{count}") };
                    outline.anchors.insert(unique);
                    *count += 1;
                }
                Event::Text(words) | Event::Code(words) => {
                    heading.push_str(&words);
                    let num_words = count_words(&words);
                    outline.num_words += num_words;
                    outline.num_table_words += if in_table { num_words } else { 0 };
                }
                Event::Html(html) | Event::InlineHtml(html) => {
                    let ids = html.split("<a id=\"").skip(1).filter_map(|id| id.split('"').next());
                    outline.anchors.extend(ids.map(str::to_owned));
                }
                _ => {}
            }
        }
        outline
    }
}

/// Returns the anchor that GitHub gives to a heading. This repeats `ax_manual::anchor`, because a
/// dependency on that crate would recompile the rules after every edit of a page.
fn anchor(heading: &str) -> String {
    let lowercase = heading.trim().to_lowercase().replace(' ', "-");
    lowercase.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect()
}

fn count_words(text: &str) -> usize {
    text.split_whitespace().filter(|word| word.contains(char::is_alphanumeric)).count()
}
