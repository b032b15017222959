//! Replays the stored inputs of the parsers' fuzz targets. `make fuzz` finds new inputs.

#[path = "../../../../tests/fuzz/src/parsers.rs"]
mod parsers;

use ax_git::{content::Text, notebook};
use std::{fs, path::Path};

#[test]
fn stored_inputs_pass() {
    replay("c", parsers::c);
    replay("sql", parsers::sql);
    replay("perl", parsers::perl);
    replay("notebook", parsers::notebook);
    replay("codeowners", parsers::codeowners);
    replay("scip", parsers::scip);
    replay("date", parsers::date);
}

fn replay(name: &str, target: fn(&[u8])) {
    let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/fuzz/corpus").join(name);
    for entry in fs::read_dir(corpus).unwrap() {
        let path = entry.unwrap().path();
        eprintln!("{}", path.display()); // shown if the target panics
        target(&fs::read(path).unwrap());
    }
}
