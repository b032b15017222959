//! Draws line plots as SVG.

use maud::{Markup, html};
use std::fmt::Write as _;

const WIDTH: f64 = 1060.0;
const LEFT: f64 = 64.0;
const RIGHT: f64 = 16.0;
const TOP: f64 = 12.0;
const BOTTOM: f64 = 40.0;

/// An axis of a plot.
pub(super) struct Axis {
    pub(super) logarithmic: bool,
    pub(super) range: (f64, f64),
    /// Axis label.
    pub(super) name: String,
    /// Formatter for tick labels.
    pub(super) format: fn(f64) -> String,
}

/// A line. `number` selects its colour.
pub(super) struct Line {
    pub(super) number: usize,
    /// Additional CSS class: `thin` or `dash`.
    pub(super) class: &'static str,
    pub(super) points: Vec<(f64, f64)>,
}

/// Draws the lines in a plot of the given `height`.
pub(super) fn plot(x: &Axis, y: &Axis, height: f64, lines: &[Line]) -> Markup {
    let (right, bottom) = (WIDTH - RIGHT, height - BOTTOM);
    let at_x = |value: f64| LEFT + x.share(value) * (right - LEFT);
    let at_y = |value: f64| bottom - y.share(value) * (bottom - TOP);
    html! { svg viewBox={ "0 0 " (WIDTH) " " (height) } role="img" {
        @for tick in x.ticks(10) {
            (rule("g", (at_x(tick), TOP), (at_x(tick), bottom)))
            (label("middle", (at_x(tick), bottom + 17.0), &(x.format)(tick)))
        }
        @for tick in y.ticks(5) {
            (rule("g", (LEFT, at_y(tick)), (right, at_y(tick))))
            (label("end", (LEFT - 8.0, at_y(tick) + 4.0), &(y.format)(tick)))
        }
        (rule("a", (LEFT, bottom), (right, bottom)))
        (label("end", (right, height - 5.0), &x.name))
        @for line in lines {
            path class={ "p " (line.class) } style={ "stroke:var(--s" (line.number % 8) ")" }
                d=(path(line.points.iter().map(|&(px, py)| (at_x(px), at_y(py))))) {}
        }
    } }
}

/// Formats a coordinate.
pub(super) fn px(value: f64) -> String {
    format!("{value:.1}")
}

/// Draws a straight line with the given CSS class.
pub(super) fn rule(class: &str, from: (f64, f64), to: (f64, f64)) -> Markup {
    html! { line class=(class) x1=(px(from.0)) y1=(px(from.1)) x2=(px(to.0)) y2=(px(to.1)) {} }
}

/// Draws text. `anchor` is the SVG `text-anchor`.
pub(super) fn label(anchor: &str, (x, y): (f64, f64), text: &str) -> Markup {
    html! { text x=(px(x)) y=(px(y)) text-anchor=(anchor) { (text) } }
}

/// Builds an SVG path, skipping points that would overlap.
pub(super) fn path(points: impl Iterator<Item = (f64, f64)>) -> String {
    let (mut out, mut last) = (String::new(), None::<(f64, f64)>);
    for (x, y) in points {
        if last.is_some_and(|(lx, ly)| (x - lx).abs() < 0.4 && (y - ly).abs() < 0.4) {
            continue;
        }
        let _ = write!(out, "{}{x:.1} {y:.1}", if last.is_none() { 'M' } else { 'L' });
        last = Some((x, y));
    }
    out
}

impl Axis {
    fn share(&self, value: f64) -> f64 {
        let scale = |v: f64| if self.logarithmic { v.max(1e-9).log10() } else { v };
        let (low, high) = (scale(self.range.0), scale(self.range.1));
        ((scale(value) - low) / (high - low).max(1e-9)).clamp(0.0, 1.0)
    }

    /// Returns about `wanted` round values within the range.
    pub(super) fn ticks(&self, wanted: usize) -> Vec<f64> {
        let (low, high) = self.range;
        if self.logarithmic {
            log_ticks(low, high, wanted)
        } else {
            linear_ticks(low, high, wanted)
        }
    }
}

fn linear_ticks(low: f64, high: f64, wanted: usize) -> Vec<f64> {
    let rough = ((high - low) / wanted as f64).max(1e-9);
    let power = 10f64.powf(rough.log10().floor());
    let step = [1.0, 2.0, 5.0, 10.0].map(|m| m * power).into_iter().find(|step| *step >= rough);
    let step = step.unwrap_or(power);
    let first = (low / step).ceil() as i64;
    (first..).map(|n| n as f64 * step).take_while(|tick| *tick <= high * (1.0 + 1e-9)).collect()
}

/// Returns ticks at 1, 2 and 5 times each power of ten, or only at the powers if that is too many.
fn log_ticks(low: f64, high: f64, wanted: usize) -> Vec<f64> {
    let (from, to) = (low.max(1e-9).log10().floor() as i32, high.max(1e-9).log10().ceil() as i32);
    let all = |parts: &[f64]| -> Vec<f64> {
        let ticks = (from..=to).flat_map(|p| parts.iter().map(move |m| m * 10f64.powi(p)));
        ticks.filter(|tick| (low..=high * (1.0 + 1e-9)).contains(tick)).collect()
    };
    let fine = all(&[1.0, 2.0, 5.0]);
    if fine.len() <= wanted + 4 { fine } else { all(&[1.0]) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ticks_are_round() {
        assert_eq!(linear_ticks(0.0, 10.0, 5), [0.0, 2.0, 4.0, 6.0, 8.0, 10.0]);
        assert_eq!(linear_ticks(0.0, 0.9, 4), [0.0, 0.5]);
        assert_eq!(log_ticks(90.0, 2500.0, 10), [100.0, 200.0, 500.0, 1000.0, 2000.0]);
        assert_eq!(log_ticks(1.0, 1e9, 8).len(), 10);
    }

    #[test]
    fn a_log_axis_has_equal_steps_for_equal_factors() {
        let format = |v: f64| v.to_string();
        let axis = Axis { logarithmic: true, range: (1.0, 100.0), name: String::new(), format };
        assert!((axis.share(10.0) - 0.5).abs() < 1e-9);
        assert_eq!((axis.share(0.0), axis.share(1e9)), (0.0, 1.0));
    }
}
