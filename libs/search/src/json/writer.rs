//! Writes the JSON for [`AnswerBody`](ax_api::search::AnswerBody) directly from the protobuf messages.
//!
//! A response consists almost entirely of lines. Using serde would copy each line into a struct
//! first, and then escape its text one byte at a time.

use super::file_body::file_body;
use ax_api::search::SummaryBody;
use ax_engine::{prefetch, prefetching, unpack_lines};
use ax_model::{Code, CodedError};
use ax_proto::search::{FileMatch, PackedLines, SearchResponse};
use ax_telemetry::blocking;
use futures::future::BoxFuture;
use serde::Serialize;
use std::{
    collections::VecDeque,
    ops::Range,
    sync::{Arc, LazyLock},
};

/// Approximate amount of output that justifies an additional thread.
const BYTES_PER_THREAD: usize = 48 << 10;
/// Maximum response size to encode and free on a runtime thread, where it delays other tasks.
const BYTES_IN_TASK: usize = 512 << 10;
/// Above this many files, drop the response in a separate task: freeing it costs more than spawning
/// the task.
const FILES_FREED_AT_ONCE: usize = 32;
/// Number of bytes to scan and copy at a time. Most lines are shorter.
const CHUNK: usize = 64;
static MAX_THREADS: LazyLock<usize> =
    LazyLock::new(|| std::thread::available_parallelism().map_or(2, usize::from).clamp(2, 4));

/// Encodes a response as JSON, in several buffers to be sent in order.
pub fn encode_response(
    answer: SearchResponse,
) -> BoxFuture<'static, Result<VecDeque<Vec<u8>>, CodedError>> {
    Box::pin(async move {
        let mut end = b"],\"summary\":".to_vec();
        end.reserve(1024);
        write_value(&SummaryBody::from(answer.summary.unwrap_or_default()), &mut end)?;
        end.push(b'}');
        let files = Arc::new(answer.files);
        let mut parts = split_by_size(&files).into_iter();
        let is_light =
            parts.as_slice().iter().map(|part| part.num_bytes).sum::<usize>() <= BYTES_IN_TASK;
        let own = if is_light { parts.next() } else { None };
        let start = |part: Part| {
            let files = files.clone();
            blocking(move || part.write(&files))
        };
        let others: Vec<_> = parts.map(start).collect();
        let mut pieces = VecDeque::new();
        pieces.extend(own.map(|part| part.write(&files)).transpose()?);
        for other in others {
            pieces.push_back(other.await??);
        }
        pieces.push_back(end);
        if !is_light {
            tokio::task::spawn_blocking(move || drop(files));
        } else if files.len() > FILES_FREED_AT_ONCE {
            tokio::spawn(async move { drop(files) }); // runs after this task has sent the response
        }
        Ok(pieces)
    })
}

/// The range of files that one thread encodes.
struct Part {
    files: Range<usize>,
    num_bytes: usize,
}

impl Part {
    fn write(self, all: &[FileMatch]) -> Result<Vec<u8>, CodedError> {
        let mut json = Vec::with_capacity(self.num_bytes + CHUNK);
        json.extend_from_slice(if self.files.start == 0 { b"{\"files\":[" } else { b"," });
        write_files(&all[self.files], &mut json).map(|()| json)
    }
}

/// Splits `files` into one or more parts. Parts are balanced by size, not file count, because the
/// best files have the most lines.
fn split_by_size(files: &[FileMatch]) -> Vec<Part> {
    let sizes: Vec<usize> = files.iter().map(guess).collect();
    let all: usize = sizes.iter().sum();
    let share = all.div_ceil((all / BYTES_PER_THREAD).clamp(1, *MAX_THREADS));
    let (mut parts, mut part) = (Vec::new(), Part { files: 0..0, num_bytes: 0 });
    for (i, size) in sizes.into_iter().enumerate() {
        if part.num_bytes >= share {
            parts.push(std::mem::replace(&mut part, Part { files: i..i, num_bytes: 0 }));
        }
        (part.files.end, part.num_bytes) = (i + 1, part.num_bytes + size);
    }
    parts.push(part);
    parts
}

/// Encodes one file as JSON.
pub fn encode_file(file: &FileMatch) -> Result<String, CodedError> {
    let mut json = Vec::with_capacity(guess(file));
    write_files(std::slice::from_ref(file), &mut json)?;
    String::from_utf8(json).map_err(|error| CodedError::new(Code::Internal, error.to_string()))
}

/// Estimates the size of a file's JSON. The estimate is usually slightly too high.
fn guess(file: &FileMatch) -> usize {
    let of_packed = |it: &PackedLines| it.text.len() + 11 * it.layout.len();
    let plain = file.lines.iter().map(|line| line.text.len() + 56);
    384 + plain.chain(file.packed_lines.as_ref().map(of_packed)).sum::<usize>()
}

fn prefetch_data(file: &FileMatch) {
    let texts = [&file.repo, &file.path, &file.language, &file.blob];
    texts.into_iter().for_each(|text| prefetch(text.as_bytes()));
    prefetch(&file.branches);
    if let Some(PackedLines { text, layout }) = &file.packed_lines {
        prefetch(layout);
        prefetch(text.as_bytes());
    }
}

fn write_files(files: &[FileMatch], json: &mut Vec<u8>) -> Result<(), CodedError> {
    for (i, file) in prefetching(files.iter(), prefetch_data).enumerate() {
        json.extend_from_slice(if i > 0 { b"," } else { b"" });
        let has_rare_fields =
            !(file.labels.is_empty() && file.signals.is_empty() && file.commit.is_empty());
        if has_rare_fields || !file.lines.is_empty() {
            write_value(&file_body(file.clone()), json)?;
            continue;
        }
        write_text(b"{\"repo\":", &file.repo, json);
        write_text(b",\"branch\":", file.branches.first().map_or("", String::as_str), json);
        write_list(b",\"branches\":[", &file.branches, json, |it, json| write_text(b"", it, json));
        write_text(b",\"path\":", &file.path, json);
        write_text(b",\"language\":", &file.language, json);
        write_text(b",\"blob\":", &file.blob, json);
        json.extend_from_slice(b",\"score\":");
        write_value(&file.score, json)?;
        json.extend_from_slice(b",\"lines\":[");
        file.packed_lines.iter().for_each(|lines| write_lines(lines, json));
        write_number(b"],\"num_matched_lines\":", file.num_matched_lines, json);
        if file.definition_line > 0 {
            write_number(b",\"definition_line\":", file.definition_line, json);
        }
        write_number(b",\"num_bytes\":", file.num_bytes, json);
        write_number(b",\"committed_at_ms\":", file.committed_at_ms, json);
        write_list(b",\"path_ranges\":[", &file.path_ranges, json, |it, json| {
            write_range(&[it.start, it.end], json)
        });
        json.push(b'}');
    }
    Ok(())
}

fn write_lines(lines: &PackedLines, json: &mut Vec<u8>) {
    let mut texts = lines.text.as_bytes();
    for line in unpack_lines(lines) {
        write_small(b"{\"number\":", line.number, json);
        json.extend_from_slice(b",\"text\":");
        write_escaped(texts, line.text.len(), json);
        texts = &texts[line.text.len()..];
        write_list(b",\"ranges\":[", line.ranges, json, write_range);
        if line.cut {
            json.extend_from_slice(b",\"cut\":true");
        }
        json.extend_from_slice(b"},");
    }
    json.pop_if(|last| *last == b',');
}

#[inline(always)]
fn write_range(&[start, end]: &[u32; 2], json: &mut Vec<u8>) {
    write_small(b"[", start.into(), json);
    write_small(b",", end.into(), json);
    json.push(b']');
}

/// Writes a number. For up to four digits, the common case, this does not branch on the digit
/// count.
#[inline(always)]
fn write_small(before: &[u8], number: u64, json: &mut Vec<u8>) {
    if number > 9_999 {
        return write_number(before, number, json);
    }
    let pairs = (number as u32 / 100) | (number as u32 % 100) << 16;
    let tens = (pairs * 103) >> 10 & 0x000f_000f; // divides each pair by 10
    let digits = tens | (pairs - 10 * tens) << 8;
    let num_zeros = (digits | 1 << 24).trailing_zeros() / 8;
    json.extend_from_slice(before);
    let digits = (digits | u32::from_le_bytes(*b"0000")) >> (8 * num_zeros);
    write_first(&digits.to_le_bytes(), 4 - num_zeros as usize, json);
}

/// Appends the first `len` bytes. A fixed-size copy followed by a truncation is faster than a
/// variable-length copy.
#[inline(always)]
fn write_first<const N: usize>(bytes: &[u8; N], len: usize, json: &mut Vec<u8>) {
    let end = json.len() + len;
    json.extend_from_slice(bytes);
    json.truncate(end);
}

#[inline(always)]
fn write_list<T>(before: &[u8], items: &[T], json: &mut Vec<u8>, write: impl Fn(&T, &mut Vec<u8>)) {
    json.extend_from_slice(before);
    for (i, item) in items.iter().enumerate() {
        if i > 0 {
            json.push(b',');
        }
        write(item, json);
    }
    json.push(b']');
}

#[inline(always)]
fn write_number(before: &[u8], number: impl itoa::Integer, json: &mut Vec<u8>) {
    json.extend_from_slice(before);
    json.extend_from_slice(itoa::Buffer::new().format(number).as_bytes());
}

#[inline(always)]
fn write_text(before: &[u8], text: &str, json: &mut Vec<u8>) {
    json.extend_from_slice(before);
    write_escaped(text.as_bytes(), text.len(), json);
}

/// Writes the first `len` bytes as a JSON string. Passing a longer slice avoids having to pad the
/// last chunk.
fn write_escaped(bytes: &[u8], len: usize, json: &mut Vec<u8>) {
    json.push(b'"');
    let mut at = 0;
    if let Some(eight) = bytes.first_chunk() {
        let others = u64::from_le_bytes(*eight) ^ u64::from_le_bytes([b'\t'; 8]);
        at = len.min(others.trailing_zeros() as usize / 8);
        write_first(br"\t\t\t\t\t\t\t\t", 2 * at, json);
    }
    loop {
        let mut padded;
        let chunk = match bytes[at..].first_chunk() {
            Some(chunk) => chunk,
            None => {
                padded = [0; CHUNK];
                padded[..bytes.len() - at].copy_from_slice(&bytes[at..]);
                &padded
            }
        };
        let num = num_plain(chunk).min(len - at);
        write_first(chunk, num, json);
        at += num;
        while let Some(byte) = bytes[..len].get(at).filter(|byte| !is_plain(**byte)) {
            write_escape(*byte, json);
            at += 1;
        }
        if at == len {
            return json.push(b'"');
        }
    }
}

#[inline(always)]
fn write_escape(byte: u8, json: &mut Vec<u8>) {
    match byte {
        b'\t' => json.extend_from_slice(b"\\t"),
        b'"' | b'\\' => json.extend_from_slice(&[b'\\', byte]),
        b'\r' => json.extend_from_slice(b"\\r"),
        b'\n' => json.extend_from_slice(b"\\n"),
        0x08 => json.extend_from_slice(b"\\b"),
        0x0c => json.extend_from_slice(b"\\f"),
        _ => {
            let digits =
                [byte >> 4, byte & 15].map(|digit| b"0123456789abcdef"[usize::from(digit)]);
            json.extend_from_slice(b"\\u00");
            json.extend_from_slice(&digits);
        }
    }
}

#[inline(always)]
fn is_plain(byte: u8) -> bool {
    (byte >= b' ') & (byte != b'"') & (byte != b'\\')
}

/// Returns the number of leading bytes that need no escaping. Written so that the compiler
/// vectorises it.
#[inline(always)]
fn num_plain(bytes: &[u8; CHUNK]) -> usize {
    let mut first = CHUNK as u8;
    for (place, byte) in bytes.iter().enumerate() {
        first = first.min(place as u8 | u8::from(is_plain(*byte)).wrapping_neg());
    }
    first.into()
}

fn write_value(value: &impl Serialize, json: &mut Vec<u8>) -> Result<(), CodedError> {
    serde_json::to_writer(json, value)
        .map_err(|error| CodedError::new(Code::Internal, error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use ax_api::search::AnswerBody;
    use ax_proto::search::{Line, Span};
    use proptest::{collection::vec, prelude::*};

    fn check(files: Vec<FileMatch>) {
        let answer = SearchResponse { files, summary: None };
        let files = answer.files.iter().cloned().map(file_body).collect();
        let expected = serde_json::to_string(&AnswerBody {
            files,
            summary: ax_proto::search::Summary::default().into(),
        })
        .unwrap();
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let packed =
            SearchResponse { files: answer.files.iter().map(packed).collect(), summary: None };
        for answer in [answer, packed] {
            let written = Vec::from(runtime.block_on(encode_response(answer)).unwrap()).concat();
            assert!(written == expected.as_bytes(), "{expected:.999}");
        }
    }

    fn packed(file: &FileMatch) -> FileMatch {
        let mut packed = PackedLines::default();
        for Line { number, text, ranges, cut } in &file.lines {
            packed.text += text;
            let head = [*number as usize, text.len(), 2 * ranges.len() + usize::from(*cut)];
            packed.layout.extend(head.map(|number| number as u32));
            packed.layout.extend(ranges.iter().flat_map(|range| [range.start, range.end]));
        }
        FileMatch { lines: Vec::new(), packed_lines: Some(packed), ..file.clone() }
    }

    #[test]
    fn each_small_number_has_its_digits() {
        for number in 0..10_002 {
            let mut json = Vec::new();
            write_small(b"", number, &mut json);
            assert_eq!(json, number.to_string().as_bytes());
        }
    }

    fn file() -> impl Strategy<Value = FileMatch> {
        let text = || "\t{0,10}[\\x00-\\x7fé\u{2028}\u{1f600}]{0,6}[a-z ]{0,140}[\"\\\\\t !#]{0,3}";
        let spans =
            || vec((0..120u32, any::<u32>()).prop_map(|(start, end)| Span { start, end }), 0..3);
        let line = ((prop_oneof![0..20_000u64, 0..1u64 << 32], any::<bool>()), text(), spans())
            .prop_map(|((number, cut), text, ranges)| Line { number, text, ranges, cut });
        let lists = (vec(text(), 0..3), vec(line, 0..4), spans(), vec("(tag|field.a):.", 0..2));
        (lists, [text(), text(), text(), text()], any::<(f64, u64, u64, i64)>()).prop_map(
            |((branches, lines, path_ranges, labels), [repo, path, language, blob], numbers)| {
                let (score, num_matched_lines, num_bytes, committed_at_ms) = numbers;
                // Without `..`, so that whoever adds a field comes here.
                FileMatch {
                    history: None,
                    repo,
                    path,
                    branches,
                    language,
                    blob,
                    score,
                    lines,
                    num_matched_lines,
                    num_bytes,
                    path_ranges,
                    labels,
                    committed_at_ms,
                    definition_line: 1,
                    shard: 2,
                    commit: if num_bytes % 4 == 0 { "4f1c".into() } else { String::new() },
                    packed_lines: None,
                    prose: None,
                    signals: Vec::new(),
                }
            },
        )
    }

    proptest! {
        #[test]
        fn it_is_the_json_of_the_body(files in vec(file(), 0..4)) {
            check(files);
        }
    }

    #[test]
    fn a_long_answer_is_put_together_in_order() {
        let line = Line { text: "x".repeat(BYTES_PER_THREAD), ..Default::default() };
        let file = |i: u32| FileMatch {
            path: i.to_string(),
            lines: vec![line.clone(); 2],
            ..Default::default()
        };
        [1, 2, 5, 30].into_iter().for_each(|num| check((0..num).map(file).collect()));
    }
}
