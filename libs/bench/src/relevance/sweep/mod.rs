//! Searches for better ranking parameters, by grid search over some of them or coordinate descent
//! over all of them. This module chooses the settings, and the caller evaluates each one on the
//! tuning half only.

use ax_model::{Code, CodedError};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// Maximum number of settings in a sweep. Each setting runs all queries once.
pub const MAX_TRIALS: usize = 1000;
/// Minimum gain to accept. Smaller gains are noise, and would keep the descent running forever.
const LEAST_GAIN: f64 = 1e-4;

/// A value for every parameter.
pub type Setting = BTreeMap<String, f32>;

/// A parameter that can be swept.
#[derive(Debug, Clone, PartialEq)]
pub struct SweptParameter {
    /// Name of the parameter.
    pub name: String,
    /// Minimum value.
    pub min: f32,
    /// Maximum value.
    pub max: f32,
}

/// A parameter and the values to try.
#[derive(Debug, Clone, PartialEq)]
pub struct Axis {
    /// The parameter's name.
    pub name: String,
    /// Values to try, ascending and distinct.
    pub values: Vec<f32>,
}

/// One setting that was tried.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Trial {
    /// The parameter that was changed, or `None` for the starting point and for grid points.
    pub moved: Option<String>,
    /// Values of all parameters.
    pub setting: Setting,
    /// MRR on the tuning half.
    pub score: f64,
}

/// Parses `name=value,value…`.
///
/// # Errors
/// AX-F002 if the text is malformed, the parameter is unknown, or a value is out of range.
pub fn axis(text: &str, knobs: &[SweptParameter]) -> Result<Axis, CodedError> {
    let bad = |what: String| CodedError::new(Code::ConfigBadValue, what).in_field("--sweep");
    let (name, values) = text
        .split_once('=')
        .ok_or_else(|| bad(format!("`{text}`: expected `NAME=VALUE,VALUE…`")))?;
    let knob = knobs.iter().find(|knob| knob.name == name).ok_or_else(|| {
        let names: Vec<_> = knobs.iter().map(|knob| knob.name.as_str()).collect();
        bad(format!("unknown parameter `{name}`; valid parameters: {}", names.join(", ")))
    })?;
    let mut read = Vec::new();
    for value in values.split(',') {
        let number = value.trim().parse::<f32>().ok();
        let number = number.filter(|number| (knob.min..=knob.max).contains(number));
        read.push(number.ok_or_else(|| {
            let SweptParameter { min, max, .. } = knob;
            bad(format!("{name}: `{value}`: expected a number from {min} to {max}"))
        })?);
    }
    read.sort_by(f32::total_cmp);
    read.dedup();
    Ok(Axis { name: name.to_owned(), values: read })
}

/// Returns all combinations of the axes' values. Other parameters keep their values from `start`.
///
/// # Errors
/// AX-F002 if there are more than [`MAX_TRIALS`] combinations, or two axes for one parameter.
pub fn grid(start: &Setting, axes: &[Axis]) -> Result<Vec<Setting>, CodedError> {
    let bad = |what: String| CodedError::new(Code::ConfigBadValue, what).in_field("--sweep");
    let num = axes.iter().fold(1usize, |num, axis| num.saturating_mul(axis.values.len()));
    if num > MAX_TRIALS {
        return Err(bad(format!("the grid has {num} points; the limit is {MAX_TRIALS}")));
    }
    let mut settings = vec![start.clone()];
    for (place, axis) in axes.iter().enumerate() {
        if axes[..place].iter().any(|other| other.name == axis.name) {
            return Err(bad(format!(
                "{} is swept twice; list all its values in one --sweep",
                axis.name
            )));
        }
        let with = |setting: &Setting, value: f32| {
            let mut setting = setting.clone();
            setting.insert(axis.name.clone(), value);
            setting
        };
        settings = settings
            .iter()
            .flat_map(|setting| axis.values.iter().map(|value| with(setting, *value)))
            .collect();
    }
    Ok(settings)
}

/// Coordinate descent, which sets each parameter in turn to the best of a few values around its
/// current one. It stops when a whole round brings no improvement, or at the trial limit.
///
/// We do not change all parameters at once, by gradient or at random: the metric is a step
/// function, and the trials would not show the effect of each parameter.
#[derive(Debug)]
pub struct Descent {
    knobs: Vec<SweptParameter>,
    best: Setting,
    best_score: Option<f64>,
    trials: Vec<Trial>,
    most: usize,
    queue: VecDeque<(usize, f32)>,
    /// Index of the next parameter to vary.
    next: usize,
    /// Number of parameters tried since the last improvement.
    idle: usize,
    asked: Option<(Option<usize>, Setting)>,
}

impl Descent {
    /// Creates a descent that starts at `start` and runs at most `most` trials.
    pub fn new(knobs: Vec<SweptParameter>, start: Setting, most: usize) -> Self {
        Self {
            knobs,
            best: start,
            best_score: None,
            trials: Vec::new(),
            most: most.min(MAX_TRIALS),
            queue: VecDeque::new(),
            next: 0,
            idle: 0,
            asked: None,
        }
    }

    /// Returns the next setting to evaluate. Call [`Self::record_score`] before calling this again.
    pub fn ask(&mut self) -> Option<&Setting> {
        if self.trials.len() >= self.most {
            return None;
        }
        if self.best_score.is_none() {
            self.asked = Some((None, self.best.clone()));
        } else {
            let (knob, value) = self.next_move()?;
            let mut setting = self.best.clone();
            setting.insert(self.knobs[knob].name.clone(), value);
            self.asked = Some((Some(knob), setting));
        }
        self.asked.as_ref().map(|(_, setting)| setting)
    }

    /// Records the score of the setting last returned by [`Self::ask`].
    pub fn record_score(&mut self, score: f64) {
        let Some((knob, setting)) = self.asked.take() else { return };
        let moved = knob.map(|knob| self.knobs[knob].name.clone());
        self.trials.push(Trial { moved, setting: setting.clone(), score });
        if self.best_score.is_none_or(|best| score > best + LEAST_GAIN) {
            self.best_score = Some(score);
            self.best = setting;
            self.idle = 0;
        }
    }

    /// Returns all trials, in order.
    pub fn trials(&self) -> &[Trial] {
        &self.trials
    }

    /// Returns the best setting so far.
    pub fn best(&self) -> &Setting {
        &self.best
    }

    fn next_move(&mut self) -> Option<(usize, f32)> {
        while self.queue.is_empty() {
            if self.knobs.is_empty() || self.idle >= self.knobs.len() {
                return None;
            }
            let knob = &self.knobs[self.next];
            let now = self.best.get(&knob.name).copied().unwrap_or(knob.min);
            self.queue = around(knob, now).into_iter().map(|value| (self.next, value)).collect();
            self.next = (self.next + 1) % self.knobs.len();
            self.idle += 1;
        }
        self.queue.pop_front()
    }
}

/// Returns the values to try: 0 and multiples of the current value or, if that is 0, fractions of
/// the parameter's range.
fn around(knob: &SweptParameter, now: f32) -> Vec<f32> {
    let values = if now > 0.0 {
        [0.0, 0.5, 0.75, 1.33, 2.0].map(|factor| factor * now)
    } else {
        [0.005, 0.01, 0.03, 0.1, 0.3].map(|share| knob.min + share * (knob.max - knob.min))
    };
    let mut found: Vec<f32> = Vec::new();
    for value in values.map(|value| value.clamp(knob.min, knob.max)) {
        if value != now && !found.contains(&value) {
            found.push(value);
        }
    }
    found
}

#[cfg(test)]
mod tests;
