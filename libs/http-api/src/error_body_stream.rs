//! Adds a JSON body to the error responses that hyper generates itself.
//!
//! hyper responds on its own when the request line or the headers are too large, or when the
//! request is not valid HTTP, and it offers no way to add a body. This stream detects such a
//! response as it is written and substitutes one that contains a fault. Our own error responses
//! always have a body, so they are never replaced.

use ax_api::error::FaultBody;
use ax_model::{Code, CodedError};
use std::{
    io,
    pin::Pin,
    task::{Context, Poll},
};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// A stream that replaces hyper's empty error responses with JSON errors.
pub(super) struct ErrorBodyStream<S> {
    stream: S,
    /// The replacement response, and the number of its bytes written so far.
    replacement: Option<(Vec<u8>, usize)>,
}

impl<S> ErrorBodyStream<S> {
    /// Wraps the stream that hyper writes to.
    pub(super) fn new(stream: S) -> Self {
        Self { stream, replacement: None }
    }
}

/// Returns the replacement for `head`, or `None` if it is not one of hyper's own errors.
fn replacement_for(head: &[u8]) -> Option<Vec<u8>> {
    let rest = head.strip_prefix(b"HTTP/1.1 4")?;
    let head = std::str::from_utf8(head).ok()?;
    if !head.ends_with("\r\n\r\n") || !head.contains("\r\ncontent-length: 0\r\n") {
        return None;
    }
    let fault = match &rest[..2.min(rest.len())] {
        b"14" => CodedError::new(Code::TooLarge, "the request line is longer than 64 KiB"),
        b"31" => {
            CodedError::new(Code::TooLarge, "the request headers exceed 512 KiB or 100 fields")
        }
        b"00" => CodedError::new(Code::BadRequest, "the request is not valid HTTP/1.1"),
        _ => return None,
    };
    let body = serde_json::to_string(&FaultBody::from(&fault)).ok()?;
    let status = head.lines().next()?;
    let len = body.len();
    let answer = format!(
        "{status}\r\ncontent-type: application/json\r\ncontent-length: {len}\r\nconnection: close\r\n\r\n{body}"
    );
    Some(answer.into_bytes())
}

impl<S: AsyncWrite + Unpin> ErrorBodyStream<S> {
    /// Writes the replacement for `head`, if there is one, and then reports `head` as written.
    fn poll_replacement(
        &mut self,
        cx: &mut Context<'_>,
        head: &[u8],
    ) -> Option<Poll<io::Result<usize>>> {
        if self.replacement.is_none() {
            self.replacement = replacement_for(head).map(|answer| (answer, 0));
        }
        let (answer, at) = self.replacement.as_mut()?;
        while *at < answer.len() {
            match Pin::new(&mut self.stream).poll_write(cx, &answer[*at..]) {
                Poll::Ready(Ok(0)) => {
                    return Some(Poll::Ready(Err(io::ErrorKind::WriteZero.into())));
                }
                Poll::Ready(Ok(written)) => *at += written,
                unfinished => return Some(unfinished),
            }
        }
        self.replacement = None;
        Some(Poll::Ready(Ok(head.len())))
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for ErrorBodyStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, buf)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for ErrorBodyStream<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        match self.poll_replacement(cx, buf) {
            Some(written) => written,
            None => Pin::new(&mut self.stream).poll_write(cx, buf),
        }
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let head = bufs.iter().find(|buf| !buf.is_empty());
        match head.and_then(|head| self.poll_replacement(cx, head)) {
            Some(written) => written,
            None => Pin::new(&mut self.stream).poll_write_vectored(cx, bufs),
        }
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    /// Sends `written` through a pipe of `room` bytes, and returns the text the client receives.
    async fn arrives(written: &'static [u8], room: usize) -> String {
        let (ours, mut theirs) = tokio::io::duplex(room);
        let mut ours = ErrorBodyStream::new(ours);
        let sent = tokio::spawn(async move { ours.write_all(written).await });
        let mut taken = String::new();
        theirs.read_to_string(&mut taken).await.unwrap();
        sent.await.unwrap().unwrap();
        taken
    }

    #[tokio::test]
    async fn empty_hyper_error_gets_a_json_body() {
        let bare = b"HTTP/1.1 414 URI Too Long\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";
        for room in [7, 4096] {
            let answer = arrives(bare, room).await;
            let (head, body) = answer.split_once("\r\n\r\n").unwrap();
            assert!(head.starts_with("HTTP/1.1 414 URI Too Long\r\n"), "{head}");
            assert!(head.contains(&format!("content-length: {}\r\n", body.len())), "{head}");
            let fault: serde_json::Value = serde_json::from_str(body).unwrap();
            assert_eq!(fault["code"], "AX-A006");
        }
    }

    #[tokio::test]
    async fn other_responses_are_unchanged() {
        for other in [
            "HTTP/1.1 400 Bad Request\r\ncontent-length: 2\r\n\r\n{}",
            "HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n",
            "HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n",
        ] {
            assert_eq!(arrives(other.as_bytes(), 16).await, other);
        }
    }
}
