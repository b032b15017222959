//! A builder buffers text in proportion to the number of cores.

use crate::common::{doc, key, options};
use ax_engine::SegmentBuilder;
use std::fs;

#[test]
fn builder_on_one_core_writes_its_text_after_four_mebibytes() {
    let folder = tempfile::tempdir().unwrap();
    let one_core = rayon::ThreadPoolBuilder::new().num_threads(1).build().unwrap();
    let written = || -> u64 {
        let files = fs::read_dir(folder.path()).unwrap();
        files.map(|file| file.unwrap().metadata().unwrap().len()).sum()
    };
    one_core.install(|| {
        let mut builder = SegmentBuilder::new(options(folder.path(), "s")).unwrap();
        for number in 0..4 {
            assert_eq!(written(), 0);
            let file = doc("1234567\n".repeat(1 << 17), &["main"]);
            builder.put(&key("r", &format!("{number}.txt")), vec![file]).unwrap();
        }
        assert!(written() > 0);
    });
}
