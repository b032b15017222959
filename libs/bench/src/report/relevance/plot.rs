//! Plots MRR against a parameter's value, as SVG.

use crate::{
    relevance::{sweep::Trial, table::number},
    report::plot::{label, path, px, rule},
};
use maud::{Markup, html};
use std::collections::BTreeMap;

const WIDTH: f64 = 340.0;
const HEIGHT: f64 = 210.0;
const LEFT: f64 = 46.0;
const RIGHT: f64 = 22.0;
const TOP: f64 = 12.0;
const BOTTOM: f64 = 30.0;

/// The trials of one parameter.
pub(crate) struct Panel {
    /// Name of the parameter.
    pub(crate) name: String,
    /// Value and MRR of each trial.
    pub(crate) points: Vec<(f32, f64)>,
    /// The value at the start of the search.
    pub(crate) start: f32,
    /// The best value found.
    pub(crate) best: f32,
}

/// Returns one panel per parameter that varied. For a grid search, a panel shows all trials. For
/// coordinate descent, it shows the parameter's last round and that round's starting point. These
/// trials are comparable because no other parameter changed between them.
pub(crate) fn panels(trials: &[Trial], best: &BTreeMap<String, f32>) -> Vec<Panel> {
    let Some(first) = trials.first() else { return Vec::new() };
    let is_descent = trials.iter().any(|trial| trial.moved.is_some());
    let mut panels = Vec::new();
    for (name, start) in &first.setting {
        let shown = if is_descent { last_turn(trials, name) } else { trials.iter().collect() };
        let point = |trial: &Trial| Some((*trial.setting.get(name)?, trial.score));
        let mut points: Vec<(f32, f64)> = shown.into_iter().filter_map(point).collect();
        points.sort_by(|a, b| a.0.total_cmp(&b.0));
        if points.first().map(|point| point.0) != points.last().map(|point| point.0) {
            let best = best.get(name).copied().unwrap_or(*start);
            panels.push(Panel { name: name.clone(), points, start: *start, best });
        }
    }
    panels
}

/// Returns the last round of trials for a parameter, and the best earlier trial that it started
/// from.
fn last_turn<'a>(trials: &'a [Trial], name: &str) -> Vec<&'a Trial> {
    let moved = |trial: &Trial| trial.moved.as_deref() == Some(name);
    let Some(last) = trials.iter().rposition(moved) else { return Vec::new() };
    let first = trials[..last].iter().rposition(|trial| !moved(trial)).map_or(0, |place| place + 1);
    let (before, turn) = (&trials[..first], &trials[first..=last]);
    let best = before.iter().max_by(|a, b| a.score.total_cmp(&b.score));
    best.into_iter().chain(turn).collect()
}

/// Returns the MRR range across all panels, with a margin. A shared range makes panels comparable.
pub(crate) fn range(panels: &[Panel]) -> (f64, f64) {
    let scores = || panels.iter().flat_map(|panel| &panel.points).map(|point| point.1);
    let (low, high) = (scores().fold(1.0, f64::min), scores().fold(0.0, f64::max));
    let room = ((high - low) * 0.08).max(0.002);
    ((low - room).max(0.0), (high + room).min(1.0))
}

/// Draws a panel. `range` is the range of the MRR axis.
pub(crate) fn svg(panel: &Panel, range: (f64, f64)) -> Markup {
    let (right, bottom) = (WIDTH - RIGHT, HEIGHT - BOTTOM);
    let most = panel.points.last().map_or(1.0, |point| f64::from(point.0)).max(1e-6);
    let least = panel.points.first().map_or(0.0, |point| f64::from(point.0));
    // Values span orders of magnitude. Unlike a log scale, a square-root scale can show 0.
    let root = |value: f64| value.max(0.0).sqrt();
    let share =
        |value: f32| (root(f64::from(value)) - root(least)) / (root(most) - root(least)).max(1e-9);
    let x = |value: f32| LEFT + share(value) * (right - LEFT);
    let y =
        |score: f64| bottom - (score - range.0) / (range.1 - range.0).max(1e-9) * (bottom - TOP);
    let mut ticks: Vec<f32> = panel.points.iter().map(|point| point.0).collect();
    ticks.dedup_by(|next, shown| x(*next) - x(*shown) <= 30.0); // their labels would overlap
    html! { svg viewBox={ "0 0 " (WIDTH) " " (HEIGHT) } role="img" {
        @for step in 0..=4 {
            @let score = range.0 + (range.1 - range.0) * f64::from(step) / 4.0;
            (rule("g", (LEFT, y(score)), (right, y(score))))
            (label("end", (LEFT - 6.0, y(score) + 4.0), &format!("{score:.3}")))
        }
        (rule("now", (x(panel.start), TOP), (x(panel.start), bottom)))
        @for tick in ticks { (label("middle", (x(tick), bottom + 16.0), &number(tick))) }
        (line(panel, x, y))
    } }
}

/// Draws a dot per trial, a line through each value's best trial, and a ring around the overall
/// best.
fn line(panel: &Panel, x: impl Fn(f32) -> f64, y: impl Fn(f64) -> f64) -> Markup {
    let mut tops: Vec<(f32, f64)> = Vec::new();
    for &(value, score) in &panel.points {
        match tops.last_mut() {
            Some(last) if last.0 == value => last.1 = last.1.max(score),
            _ => tops.push((value, score)),
        }
    }
    html! {
        path.p d=(path(tops.iter().map(|&(value, score)| (x(value), y(score))))) {}
        @for &(value, score) in &panel.points {
            circle.d cx=(px(x(value))) cy=(px(y(score))) r="3" {
                title { (format!("{} = {}: {score:.4}", panel.name, number(value))) }
            }
        }
        @if let Some(&(value, score)) = tops.iter().find(|top| top.0 == panel.best) {
            circle.best cx=(px(x(value))) cy=(px(y(score))) r="6.5" {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trial(moved: Option<&str>, b: f32, k1: f32, score: f64) -> Trial {
        let setting = [("b".to_owned(), b), ("k1".to_owned(), k1)].into();
        Trial { moved: moved.map(str::to_owned), setting, score }
    }

    #[test]
    fn a_descent_shows_the_last_turn_of_each_parameter() {
        let trials = [
            trial(None, 0.5, 1.0, 0.6),
            trial(Some("b"), 0.0, 1.0, 0.5),
            trial(Some("b"), 1.0, 1.0, 0.7),
            trial(Some("k1"), 1.0, 2.0, 0.8),
            trial(Some("b"), 0.5, 2.0, 0.75),
        ];
        let best = trials[3].setting.clone();
        let panels = panels(&trials, &best);
        let [b, k1] = &panels[..] else { panic!("{} panels", panels.len()) };
        assert_eq!(b.points, [(0.5, 0.75), (1.0, 0.8)], "k1 was 2 all the while");
        assert_eq!(k1.points, [(1.0, 0.7), (2.0, 0.8)]);
        assert_eq!((b.start, b.best), (0.5, 1.0));
        let (low, high) = range(&panels);
        assert!(low < 0.7 && high > 0.8);
        let drawn = svg(b, (low, high)).into_string();
        assert_eq!(drawn.matches("<circle class=\"d\"").count(), 2);
        assert_eq!(drawn.matches("<circle class=\"best\"").count(), 1);
        assert!(!drawn.contains("NaN") && !drawn.contains("inf"), "{drawn}");
    }

    #[test]
    fn a_grid_shows_all_points_and_the_best_of_each_value() {
        let trials =
            [trial(None, 0.0, 1.0, 0.5), trial(None, 0.0, 2.0, 0.6), trial(None, 1.0, 1.0, 0.4)];
        let panels = panels(&trials, &trials[1].setting);
        assert_eq!(panels.iter().map(|panel| panel.name.as_str()).collect::<Vec<_>>(), ["b", "k1"]);
        let drawn = svg(&panels[0], range(&panels)).into_string();
        assert_eq!(drawn.matches("<circle class=\"d\"").count(), 3);
        let path = drawn.split("<path class=\"p\" d=\"").nth(1).unwrap().split('"').next().unwrap();
        assert_eq!(path.matches(['M', 'L']).count(), 2);
    }
}
