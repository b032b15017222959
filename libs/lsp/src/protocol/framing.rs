//! Reads and writes messages, each of which follows a `Content-Length` header.

use serde_json::Value;
use std::io::{self, BufRead, Read, Write};

/// Maximum size of a message. The largest messages hold the text of an open file.
pub const MAX_MESSAGE_BYTES: u64 = 32 << 20;
/// Maximum size of the headers of one message.
const MAX_HEADER_BYTES: u64 = 4096;

/// The body of a message.
#[derive(Debug, PartialEq, Eq)]
pub enum Frame {
    /// The complete body.
    Body(Vec<u8>),
    /// The body exceeded [`MAX_MESSAGE_BYTES`], and was discarded.
    TooLarge,
}

/// Reads the next message, or returns `None` at the end of the input. After an error, the start of
/// the next message is unknown.
pub fn read(input: &mut impl BufRead) -> io::Result<Option<Frame>> {
    let Some(length) = read_length(input)? else { return Ok(None) };
    let mut body = input.take(length);
    let frame = if length > MAX_MESSAGE_BYTES {
        io::copy(&mut body, &mut io::sink())?;
        Frame::TooLarge
    } else {
        let mut bytes = Vec::new();
        body.read_to_end(&mut bytes)?;
        Frame::Body(bytes)
    };
    Ok((body.limit() == 0).then_some(frame))
}

/// Writes and flushes a message.
pub fn write(output: &mut impl Write, message: &Value) -> io::Result<()> {
    let body = message.to_string();
    write!(output, "Content-Length: {}\r\n\r\n{body}", body.len())?;
    output.flush()
}

fn read_length(input: &mut impl BufRead) -> io::Result<Option<u64>> {
    let invalid = || {
        let message = "expected an LSP message with a Content-Length header";
        io::Error::new(io::ErrorKind::InvalidData, message)
    };
    let mut headers = input.take(MAX_HEADER_BYTES);
    let mut length = None;
    loop {
        let mut line = String::new();
        if headers.read_line(&mut line)? == 0 {
            return if headers.limit() == 0 { Err(invalid()) } else { Ok(None) };
        }
        if line.trim().is_empty() {
            return length.map(Some).ok_or_else(invalid);
        }
        let (name, value) = line.split_once(':').ok_or_else(invalid)?;
        if name.eq_ignore_ascii_case("content-length") {
            length = Some(value.trim().parse().map_err(|_| invalid())?);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn length_counts_bytes() {
        let mut bytes = Vec::new();
        write(&mut bytes, &Value::from("é😀")).unwrap();
        bytes.extend(b"content-length:2\r\nContent-Type: x\r\n\r\n{}");
        let mut input = bytes.as_slice();
        assert_eq!(read(&mut input).unwrap(), Some(Frame::Body("\"é😀\"".into())));
        assert_eq!(read(&mut input).unwrap(), Some(Frame::Body("{}".into())));
        assert_eq!(read(&mut input).unwrap(), None);
    }

    #[test]
    fn oversized_message_is_skipped() {
        let header = format!("Content-Length: {}\r\n\r\n", MAX_MESSAGE_BYTES + 1);
        let body = io::repeat(b' ').take(MAX_MESSAGE_BYTES + 1);
        let next = "Content-Length: 2\r\n\r\n{}".as_bytes();
        let mut input = io::BufReader::new(header.as_bytes().chain(body).chain(next));
        assert_eq!(read(&mut input).unwrap(), Some(Frame::TooLarge));
        assert_eq!(read(&mut input).unwrap(), Some(Frame::Body("{}".into())));
    }

    #[test]
    fn invalid_headers_are_rejected() {
        let endless = format!("A: {}", "a".repeat(10_000));
        for text in ["hello\n", "A: b\r\n\r\n", "Content-Length: -1\r\n\r\n", &endless] {
            assert!(read(&mut text.as_bytes()).is_err(), "{text:.20}");
        }
    }
}
