//! Counts faults and answers by class, and prints the table.

use super::plan::{CLASSES, Class};
use std::{cell::RefCell, collections::BTreeMap, time::Duration};

#[derive(Clone, Copy)]
pub enum Outcome {
    Complete,
    Partial,
    /// An error, or no answer in time.
    Failed,
}

#[derive(Default)]
pub struct Tally {
    classes: RefCell<BTreeMap<Class, Row>>,
    total: RefCell<Row>,
    settled: RefCell<Vec<Duration>>,
}

#[derive(Default, Clone, Copy)]
struct Row {
    active: u32,
    tried: u64,
    effective: u64,
    /// The number of responses for each [`Outcome`].
    answers: [u64; 3],
}

impl Tally {
    /// Returns the number of faults that took effect.
    pub fn num_faults(&self) -> u64 {
        self.total.borrow().effective
    }

    /// Counts the answers of the next `time` for a class.
    pub async fn while_active(&self, class: Class, time: Duration) {
        self.change(class, |row| row.active += 1);
        tokio::time::sleep(time).await; // tidy: sleep. The fault lasts so long.
        self.change(class, |row| row.active -= 1);
    }

    pub fn note_fault(&self, class: Class, took_effect: bool) {
        self.change(class, |row| {
            row.tried += 1;
            row.effective += u64::from(took_effect);
        });
        if took_effect && self.num_faults().is_multiple_of(20) {
            eprint!("{} … ", self.num_faults());
        }
    }

    pub fn note_answer(&self, outcome: Outcome) {
        self.total.borrow_mut().answers[outcome as usize] += 1;
        for row in self.classes.borrow_mut().values_mut().filter(|row| row.active > 0) {
            row.answers[outcome as usize] += 1;
        }
    }

    pub fn note_settled(&self, after: Duration) {
        self.settled.borrow_mut().push(after);
    }

    pub fn print(&self) {
        println!("\n| class | tried | took effect | complete answers | partial | failed |");
        println!("|---|---|---|---|---|---|");
        let classes = self.classes.borrow();
        let rows = CLASSES
            .map(|(class, _, name)| (name, classes.get(&class).copied().unwrap_or_default()));
        for (name, row) in rows.into_iter().chain([("the whole run", *self.total.borrow())]) {
            let Row { tried, effective, answers: [complete, partial, failed], .. } = row;
            println!("| {name} | {tried} | {effective} | {complete} | {partial} | {failed} |");
        }
        println!("\nrounds settled after {:.1?}", self.settled.borrow());
    }

    fn change(&self, class: Class, change: impl Fn(&mut Row)) {
        change(self.classes.borrow_mut().entry(class).or_default());
        change(&mut self.total.borrow_mut());
    }
}
