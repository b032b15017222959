//! Segments for a new generation, made of those of the old one: with a share of the keys, and another tokenizer.

use crate::common::{build, doc, finish, info_of, key, lines, options, search, snapshot_of};
use ax_engine::{BuildOptions, Segment, SegmentBuilder, Snapshot, convert, merge};
use ax_model::{Generation, RepoName, ShardId, Sharding, Tokenizer};
use std::path::Path;

const ONE: Sharding = Sharding { generation: Generation(2), shards: 1, partitions: 1 };

fn converted(folder: &Path, old: &Snapshot, shard: ShardId, to: (Sharding, Tokenizer)) -> Snapshot {
    let one = |place| {
        let id = format!("{}-{shard}-{place}", to.1);
        let options = BuildOptions { shard, ..options(folder, &id) };
        let built = convert(old, place, to, options, &folder.join(id)).unwrap();
        assert_eq!(built.extraction.parsed.num, 0);
        Segment::open(&built.path).unwrap()
    };
    Snapshot::new((0..old.segments().len()).map(one).collect()).unwrap()
}

#[test]
fn the_shares_together_answer_as_the_whole_did() {
    let folder = tempfile::tempdir().unwrap();
    let put = |builder: &mut SegmentBuilder, repo, n, name| {
        let text = format!("fn get_{name}_{n}() {{}}");
        builder.put(&key(repo, &format!("{n}.rs")), vec![doc(text, &["main"])]).unwrap();
    };
    let first = build(folder.path(), "first", |builder| {
        for repo in ["kept", "removed"] {
            (0..30).for_each(|n| put(builder, repo, n, "old"));
            builder.repository(&info_of(repo));
        }
    });
    let second = build(folder.path(), "second", |builder| {
        builder.delete_repository(&RepoName::new("removed").unwrap());
        (0..10).for_each(|n| put(builder, "kept", n, "new"));
        (10..20).for_each(|n| builder.delete(&key("kept", &format!("{n}.rs"))).unwrap());
    });
    let old = Snapshot::new([first, second].map(|it| Segment::open(&it.path).unwrap()).into());
    let (old, three) = (old.unwrap(), Sharding { shards: 3, ..ONE });
    let share = |shard| converted(folder.path(), &old, shard, (three, Tokenizer::Code));
    let shares: Vec<_> = three.all().map(share).collect();
    for query in ["get_", "sym:get"] {
        let mut found: Vec<_> = shares.iter().flat_map(|it| lines(&search(it, query))).collect();
        found.sort();
        assert_eq!((found.len(), &found), (20, &lines(&search(&old, query))));
    }
    for (shard, share) in three.all().zip(&shares) {
        assert!(share.documents().all(|doc| three.keeps(shard, &doc.unwrap().key)));
        assert_eq!(share.stats().dead_docs, 0);
        assert_eq!(share.repositories().len(), usize::from(shard.0 == 0), "one shard lists it");
    }
}

#[test]
fn definitions_that_are_not_of_todays_rules_are_left_to_be_parsed() {
    let folder = tempfile::tempdir().unwrap();
    let without = BuildOptions { symbols: false, ..options(folder.path(), "old") };
    let mut builder = SegmentBuilder::new(without).unwrap();
    builder.put(&key("r", "a.rs"), vec![doc("fn get() {}", &["main"])]).unwrap();
    let old = Segment::open(&finish(builder, folder.path(), "old").path).unwrap();
    assert_eq!(old.entry().unwrap().num_unparsed, 0);
    let old = Snapshot::new(vec![old]).unwrap();
    let new = converted(folder.path(), &old, ShardId(0), (ONE, Tokenizer::Code));
    assert_eq!(new.segments().next().unwrap().entry().unwrap().num_unparsed, 1);
}

#[test]
fn words_within_chinese_sentences_count_with_the_tokenizer_for_them_also_after_a_merge() {
    let folder = tempfile::tempdir().unwrap();
    let aside = "这个模块负责导出报表\n只有登录以后才能下载\n文件按照日期排列\n过期的文件会被删除";
    let about = "这个模块负责用户登录\n登录失败三次就锁定\n登录成功以后发令牌\n每次登录都写入日志";
    let files = [("a.txt", aside.as_bytes()), ("b.txt", about.as_bytes())];
    let order = |snapshot: &Snapshot| -> Vec<String> {
        search(snapshot, "登录").files.into_iter().map(|file| file.key.path).collect()
    };
    let old = snapshot_of(folder.path(), &files);
    assert_eq!(order(&old), ["a.txt", "b.txt"], "a sentence is one word, so they tie");
    let new = converted(folder.path(), &old, ShardId(0), (ONE, Tokenizer::Cjk));
    assert_eq!(order(&new), ["b.txt", "a.txt"]);
    let merged = merge(&new, 0..1, options(folder.path(), "m"), &folder.path().join("m")).unwrap();
    let merged = Snapshot::new(vec![Segment::open(&merged.path).unwrap()]).unwrap();
    assert_eq!(order(&merged), ["b.txt", "a.txt"]);
}
