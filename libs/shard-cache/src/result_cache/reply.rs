//! The results of one shard, as leaves return and cache them.

use ax_engine::{prefetch, prefetching};
use ax_proto::search::{FileMatch, LeafSummary};
use prost::Message;

/// The complete results of one shard. This is a protobuf message so that it can be cached as bytes;
/// it is never sent.
#[derive(Clone, PartialEq, Message)]
pub struct ShardReply {
    /// Matching files, best first.
    #[prost(message, repeated, tag = "1")]
    pub files: Vec<FileMatch>,
    /// Match counts and shard version metadata.
    #[prost(message, required, tag = "2")]
    pub summary: LeafSummary,
    /// Total encoded length of the files. This is slow to compute, so it is computed once, when the
    /// reply is built.
    #[prost(uint64, tag = "3")]
    pub file_bytes: u64,
}

impl ShardReply {
    /// Creates a reply and computes the encoded size of its files.
    pub fn new(files: Vec<FileMatch>, summary: LeafSummary) -> Self {
        let layout =
            |file: &FileMatch| file.packed_lines.iter().for_each(|lines| prefetch(&lines.layout));
        let file_bytes =
            prefetching(files.iter(), layout).map(|file| file.encoded_len() as u64).sum();
        Self { files, summary, file_bytes }
    }

    /// Truncates the reply to the best files that fit in `max_bytes`.
    pub fn within(self, max_bytes: usize) -> Self {
        if self.file_bytes <= max_bytes as u64 {
            return self;
        }
        let mut builder = ReplyBuilder::new(max_bytes);
        self.files.into_iter().for_each(|file| builder.push(file));
        builder.finish(self.summary)
    }
}

/// Collects one shard's files up to a size limit.
pub struct ReplyBuilder {
    reply: ShardReply,
    bytes_left: usize,
    cut: bool,
}

impl ReplyBuilder {
    /// Creates a builder that collects at most `max_bytes`.
    pub fn new(max_bytes: usize) -> Self {
        Self { reply: ShardReply::default(), bytes_left: max_bytes, cut: false }
    }

    /// Adds `file`, or marks the reply as truncated if the file does not fit.
    pub fn push(&mut self, file: FileMatch) {
        let num_bytes = file.encoded_len();
        if self.cut || num_bytes > self.bytes_left {
            self.cut = true; // skip all later files too, so that only the best remain
            return;
        }
        self.bytes_left -= num_bytes;
        self.reply.file_bytes += num_bytes as u64;
        self.reply.files.push(file);
    }

    /// Returns the reply, with `more` set if a file did not fit.
    pub fn finish(mut self, summary: LeafSummary) -> ShardReply {
        self.reply.summary = summary;
        self.reply.summary.more |= self.cut;
        self.reply
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reply_ends_at_the_first_file_that_does_not_fit() {
        let file = |path: &str| FileMatch { path: path.into(), ..Default::default() };
        let room = file("a").encoded_len() * 2;
        let mut reply = ReplyBuilder::new(room);
        reply.push(file("a"));
        reply.push(file("longer"));
        reply.push(file("b"));
        let reply = reply.finish(LeafSummary::default());
        assert_eq!(reply.files, vec![file("a")]);
        assert!(reply.summary.more);
    }
}
