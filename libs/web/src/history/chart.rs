//! Draws a line chart as SVG, so that it needs no script.
//!
//! The lines are in an inner drawing that stretches with the page. The labels and dots are positioned
//! by percentages instead, which keeps their size on a phone.

use crate::html::{Name, number};
use maud::{Markup, html};

/// Number of line colours in the stylesheet, apart from that of the total.
pub(super) const COLOURS: usize = 6;
/// The plot area's top and height, in pixels. The dates are below it.
const TOP: f64 = 22.0;
const HEIGHT: f64 = 250.0;
/// With more dates than this, dots would hide the lines.
const MAX_DOTTED: usize = 60;

/// One line of the chart.
pub(super) struct Series<'a> {
    pub name: &'a str,
    /// The stylesheet class, which sets the colour.
    pub class: String,
    /// One value per date. The line has a gap at an unknown value.
    pub values: &'a [Option<u64>],
}

struct Scale {
    num_dates: usize,
    /// The distance between two grid lines.
    step: u64,
    num_steps: u64,
}

/// Renders the chart. `description` is read by screen readers.
pub(super) fn render(dates: &[String], all: &[Series<'_>], description: &str) -> Markup {
    let max = all.iter().flat_map(|series| series.values).flatten().copied().max();
    let scale = Scale::new(dates.len(), max.unwrap_or_default());
    let last = dates.len().saturating_sub(1);
    let labels = [(0, "start"), (last / 2, "middle"), (last, "end")];
    let labels = labels.into_iter().enumerate().filter(|(place, _)| last >= [0, 2, 1][*place]);
    html! {
        svg class="chart" role="img" aria-label=(description) width="100%" height=(TOP + HEIGHT + 28.0) {
            @for value in (0..=scale.num_steps).map(|step| step * scale.step) {
                line class="grid" x1="0" x2="100%" y1=(scale.y(value)) y2=(scale.y(value)) {}
                text x="-8" y=(scale.y(value) + 4.0) text-anchor="end" { (abbreviate(value)) }
            }
            @for (_, (index, anchor)) in labels {
                text x={ (scale.x(index)) "%" } y=(TOP + HEIGHT + 22.0) text-anchor=(anchor) {
                    (dates.get(index).map_or("", String::as_str))
                }
            }
            @for series in all.iter().rev() { (scale.line(dates, series)) }
        }
    }
}

impl Scale {
    /// Chooses at most five steps of 1, 2 or 5 times a power of ten.
    fn new(num_dates: usize, max: u64) -> Self {
        let mut steps = (0..18).flat_map(|power| [1, 2, 5].map(|digit| digit * 10u64.pow(power)));
        let step = steps.find(|step| max.div_ceil(*step) <= 5).unwrap_or(max);
        Self { num_dates, step, num_steps: max.div_ceil(step).max(1) }
    }

    /// Returns a date's position as a percentage of the width.
    fn x(&self, index: usize) -> f64 {
        round(100.0 * index as f64 / self.num_dates.saturating_sub(1).max(1) as f64)
    }

    fn y(&self, value: u64) -> f64 {
        round(TOP + HEIGHT * (1.0 - value as f64 / (self.step * self.num_steps) as f64))
    }

    fn line(&self, dates: &[String], series: &Series<'_>) -> Markup {
        let known = (0..).zip(series.values).filter_map(|(index, value)| Some((index, (*value)?)));
        html! {
            g class=(series.class) {
                svg viewBox="0 0 100 300" width="100%" height="300" preserveAspectRatio="none" {
                    path d=(self.path(series.values)) {}
                }
                @for (index, value) in known.filter(|_| self.num_dates <= MAX_DOTTED) {
                    circle cx={ (self.x(index)) "%" } cy=(self.y(value)) r="3.5" {
                        title { (Name(series.name)) ", " (dates[index]) ": " (number(value)) }
                    }
                }
            }
        }
    }

    fn path(&self, values: &[Option<u64>]) -> String {
        let (mut path, mut command) = (String::new(), 'M');
        for (index, value) in values.iter().enumerate() {
            if let Some(value) = value {
                path.push_str(&format!("{command}{} {}", self.x(index), self.y(*value)));
            }
            command = if value.is_some() { 'L' } else { 'M' };
        }
        path
    }
}

/// Shortens the value of a grid line, which has at most two significant digits.
fn abbreviate(value: u64) -> String {
    match value {
        1_000_000.. => format!("{}M", value as f64 / 1e6),
        10_000.. => format!("{}k", value / 1000),
        _ => number(value),
    }
}

fn round(value: f64) -> f64 {
    (value * 100.0).round() / 100.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scale_has_round_steps_and_covers_the_maximum() {
        let steps = [0, 5, 6, 99, 101, 12_345].map(|max| Scale::new(2, max));
        let steps = steps.map(|scale| (scale.step, scale.num_steps));
        assert_eq!(steps, [(1, 1), (1, 5), (2, 3), (20, 5), (50, 3), (5000, 3)]);
    }

    #[test]
    fn line_has_a_gap_at_an_unknown_value() {
        let path = Scale::new(5, 1).path(&[None, Some(1), None, Some(0), Some(1)]);
        assert_eq!(path, "M25 22M75 272L100 22");
    }
}
