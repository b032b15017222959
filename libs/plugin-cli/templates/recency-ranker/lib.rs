//! Ranks recently changed files higher.

wit_bindgen::generate!({ world: "ranker" });

use ax::plugin::config;

const DAY_MS: f64 = 86_400_000.0;

struct Plugin;
export!(Plugin);

impl Guest for Plugin {
    fn rank(question: Question, hits: Vec<Hit>) -> Vec<f64> {
        let number = |key| config::get(key).and_then(|it| it.trim().parse::<f64>().ok()).expect("a number");
        let (weight, days) = (number("weight"), number("days"));
        let age = |hit: &Hit| (question.today_ms - hit.committed_at_ms).max(0) as f64 / DAY_MS;
        hits.iter().map(|hit| hit.score + weight / (1.0 + age(hit) / days)).collect()
    }
}
