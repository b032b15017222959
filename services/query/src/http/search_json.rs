//! Writes the JSON of [`AnswerBody`](super::AnswerBody) straight from the messages.
//!
//! Nearly all of an answer is lines. serde would copy each into a body first, and escape its text byte by byte.

use super::search_body::{FileBody, SummaryBody};
use ax_model::{Code, Fault};
use ax_proto::search::{FileMatch, Line, SearchResponse, Span};
use ax_telemetry::blocking_briefly;
use futures::future::try_join_all;
use serde::Serialize;
use std::sync::Arc;

/// A part of an answer with about so many bytes is worth a thread.
const BYTES_PER_THREAD: usize = 256 << 10;
const MAX_THREADS: usize = 4;

/// The JSON of an answer.
pub(super) async fn json_of(answer: SearchResponse) -> Result<Vec<u8>, Fault> {
    let files = Arc::new(answer.files);
    let num_bytes = guess(&files);
    let mut json = Vec::with_capacity(num_bytes + 1024);
    json.extend_from_slice(b"{\"files\":[");
    let num_threads = (num_bytes / BYTES_PER_THREAD).min(MAX_THREADS);
    if num_threads < 2 {
        write_files(&files, &mut json)?;
        // It runs when this task has sent the answer.
        tokio::spawn(async move { drop(files) });
    } else {
        let step = files.len().div_ceil(num_threads);
        let parts = (0..files.len()).step_by(step).map(|start| {
            let (files, mut json) = (files.clone(), std::mem::take(&mut json));
            let part = blocking_briefly(move || {
                let part = &files[start..files.len().min(start + step)];
                json.reserve(guess(part));
                json.extend_from_slice(if start > 0 { b"," } else { b"" });
                write_files(part, &mut json).map(|()| json)
            });
            async { part.await? }
        });
        let mut parts = try_join_all(parts).await?.into_iter();
        json = parts.next().unwrap_or_default();
        parts.for_each(|part| json.extend_from_slice(&part));
        tokio::task::spawn_blocking(move || drop(files));
    }
    json.extend_from_slice(b"],\"summary\":");
    write_value(&SummaryBody::from(answer.summary.unwrap_or_default()), &mut json)?;
    json.push(b'}');
    Ok(json)
}

/// The bytes of JSON that files take, as a rule a little too many.
fn guess(files: &[FileMatch]) -> usize {
    let of_lines =
        |file: &FileMatch| file.lines.iter().map(|line| line.text.len() + 56).sum::<usize>();
    files.iter().map(|file| 384 + of_lines(file)).sum()
}

fn write_files(files: &[FileMatch], json: &mut Vec<u8>) -> Result<(), Fault> {
    for (i, file) in files.iter().enumerate() {
        json.extend_from_slice(if i > 0 { b"," } else { b"" });
        if !file.labels.is_empty() || !file.signals.is_empty() {
            write_value(&FileBody::from(file.clone()), json)?;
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
        write_list(b",\"lines\":[", &file.lines, json, write_line);
        write_number(b",\"num_matched_lines\":", file.num_matched_lines, json);
        write_number(b",\"num_bytes\":", file.num_bytes, json);
        write_number(b",\"committed_at_ms\":", file.committed_at_ms, json);
        write_list(b",\"path_ranges\":[", &file.path_ranges, json, write_span);
        json.push(b'}');
    }
    Ok(())
}

fn write_line(line: &Line, json: &mut Vec<u8>) {
    write_number(b"{\"number\":", line.number, json);
    write_text(b",\"text\":", &line.text, json);
    write_list(b",\"ranges\":[", &line.ranges, json, write_span);
    if line.cut {
        json.extend_from_slice(b",\"cut\":true");
    }
    json.push(b'}');
}

fn write_span(span: &Span, json: &mut Vec<u8>) {
    write_number(b"[", span.start, json);
    write_number(b",", span.end, json);
    json.push(b']');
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
    write_escaped(text.as_bytes(), json);
}

fn write_escaped(mut rest: &[u8], json: &mut Vec<u8>) {
    json.push(b'"');
    loop {
        while let Some((eight, after)) = rest.split_first_chunk::<8>() {
            json.extend_from_slice(eight);
            let num_plain = num_plain(u64::from_le_bytes(*eight));
            if num_plain < 8 {
                json.truncate(json.len() - 8 + num_plain);
                rest = &rest[num_plain..];
                break;
            }
            rest = after;
        }
        let Some((byte, after)) = rest.split_first() else { return json.push(b'"') };
        rest = after;
        match *byte {
            b'\t' => json.extend_from_slice(b"\\t"),
            b'"' | b'\\' => json.extend_from_slice(&[b'\\', *byte]),
            b' '.. => json.push(*byte),
            b'\r' => json.extend_from_slice(b"\\r"),
            b'\n' => json.extend_from_slice(b"\\n"),
            0x08 => json.extend_from_slice(b"\\b"),
            0x0c => json.extend_from_slice(b"\\f"),
            other => json.extend_from_slice(format!("\\u{other:04x}").as_bytes()),
        }
    }
}

/// The number of bytes, from the lowest on, that need no escape.
fn num_plain(bytes: u64) -> usize {
    const ONES: u64 = u64::MAX / 0xff;
    // The highest bit of the first byte that is less, and perhaps of later ones.
    let less =
        |bytes: u64, than: u8| bytes.wrapping_sub(ONES * u64::from(than)) & !bytes & (ONES << 7);
    let equal = |to: u8| less(bytes ^ (ONES * u64::from(to)), 1);
    (less(bytes, b' ') | equal(b'"') | equal(b'\\')).trailing_zeros() as usize / 8
}

fn write_value(value: &impl Serialize, json: &mut Vec<u8>) -> Result<(), Fault> {
    serde_json::to_writer(json, value)
        .map_err(|error| Fault::new(Code::Internal, error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::AnswerBody;
    use proptest::{collection::vec, prelude::*};

    fn check(files: Vec<FileMatch>) {
        let answer = SearchResponse { files, summary: None };
        let expected = serde_json::to_string(&AnswerBody::from(answer.clone())).unwrap();
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        assert!(
            runtime.block_on(json_of(answer)).unwrap() == expected.as_bytes(),
            "{expected:.999}"
        );
    }

    fn file() -> impl Strategy<Value = FileMatch> {
        let text = || "[\\x00-\\x7fé\u{2028}\u{1f600}]{0,6}[a-z ]{0,20}[\"\\\\\t !#]{0,3}";
        let spans = || vec(any::<(u32, u32)>().prop_map(|(start, end)| Span { start, end }), 0..3);
        let line = (any::<(u64, bool)>(), text(), spans())
            .prop_map(|((number, cut), text, ranges)| Line { number, text, ranges, cut });
        let lists = (vec(text(), 0..3), vec(line, 0..4), spans(), vec("(tag|field.a):.", 0..2));
        (lists, [text(), text(), text(), text()], any::<(f64, u64, u64, i64)>()).prop_map(
            |((branches, lines, path_ranges, labels), [repo, path, language, blob], numbers)| {
                let (score, num_matched_lines, num_bytes, committed_at_ms) = numbers;
                // Without `..`, so that whoever adds a field comes here.
                FileMatch {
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
        [1, 2, 5].into_iter().for_each(|num| check((0..num).map(file).collect()));
    }
}
