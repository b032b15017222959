//! The building blocks of all pages.

use super::stylesheet::CSS;
use maud::{DOCTYPE, Markup, PreEscaped, html};

/// The highlighting of a value: neutral, good or bad.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Tone {
    Plain,
    Good,
    Bad,
}

impl Tone {
    fn class(self) -> &'static str {
        match self {
            Self::Plain => "",
            Self::Good => " good",
            Self::Bad => " bad",
        }
    }
}

/// A page that is written from top to bottom.
pub(super) struct Page {
    title: String,
    parts: Vec<Markup>,
}

impl Page {
    pub(super) fn new(title: &str, subtitle: &str) -> Self {
        Self { title: title.to_owned(), parts: vec![html! { h1 { (title) } p.sub { (subtitle) } }] }
    }

    pub(super) fn add(&mut self, part: Markup) {
        self.parts.push(part);
    }

    /// Adds a row of headline numbers. Each tile is `(value, label, is_bad)`.
    pub(super) fn tiles(&mut self, tiles: &[(String, String, bool)]) {
        self.add(html! { .tiles {
            @for (value, label, bad) in tiles { .tile.bad[*bad] { b { (value) } span { (label) } } }
        } });
    }

    pub(super) fn heading(&mut self, text: &str) {
        self.add(html! { h2 { (text) } });
    }

    pub(super) fn note(&mut self, text: &str) {
        self.add(html! { p.note { (text) } });
    }

    /// Adds a table. Each column is `(name, class)`, where the class is `l` for text, `q` for
    /// queries and empty for numbers. `tone` returns a cell's highlighting, given its row and
    /// column.
    pub(super) fn table(
        &mut self,
        columns: &[(&str, &str)],
        rows: &[Vec<String>],
        tone: impl Fn(usize, usize) -> Tone,
    ) {
        self.add(html! { .card { table {
            thead { tr { @for (name, class) in columns { th.l[!class.is_empty()] { (name) } } } }
            tbody { @for (y, row) in rows.iter().enumerate() { tr {
                @for (x, (cell, (_, class))) in row.iter().zip(columns).enumerate() {
                    @let class = if *class == "q" { "l q" } else { class };
                    td class={ (class) (tone(y, x).class()) } { (cell) }
                }
            } } }
        } } });
    }

    pub(super) fn facts(&mut self, facts: &[(&str, String)]) {
        let facts = facts.iter().filter(|(_, value)| !value.is_empty());
        self.add(html! { .card { dl.dl {
            @for (name, value) in facts { dt { (name) } dd { (value) } }
        } } });
    }

    /// Adds a plot with its legend.
    pub(super) fn plot(&mut self, key: &[(String, usize)], svg: &Markup) {
        self.add(html! { .card {
            .key { @for (name, number) in key {
                span { i style={ "background:var(--s" (number % 8) ")" } {} (name) }
            } }
            (svg)
        } });
    }

    pub(super) fn finish(self) -> String {
        let page = html! { (DOCTYPE) html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width,initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { (self.title) }
                style { (PreEscaped(CSS)) }
            }
            body { main { @for part in &self.parts { (part) } } }
        } };
        page.into_string() + "\n"
    }
}
