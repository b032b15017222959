//! Closes a connection when its client stops reading for too long.

use crate::keep_alive::RequestStart;
use std::{
    io,
    net::SocketAddr,
    pin::Pin,
    task::{Context, Poll},
    time::Duration,
};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    time::{Instant, Sleep},
};

/// A stream whose writes fail once the client has read nothing for `timeout`.
///
/// Slow clients are not affected, because any progress restarts the timeout.
pub(super) struct WriteTimeout<S> {
    stream: S,
    peer: SocketAddr,
    timeout: Duration,
    timer: Pin<Box<Sleep>>,
    is_blocked: bool,
    request_start: RequestStart,
}

impl<S> WriteTimeout<S> {
    /// Wraps the connection to `peer`. Records in `request_start` when bytes arrive.
    pub(super) fn new(
        stream: S,
        peer: SocketAddr,
        timeout: Duration,
        request_start: RequestStart,
    ) -> Self {
        let timer = Box::pin(tokio::time::sleep(timeout));
        Self { stream, peer, timeout, timer, is_blocked: false, request_start }
    }

    fn check_timeout<T>(
        &mut self,
        cx: &mut Context<'_>,
        written: Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if written.is_ready() {
            self.is_blocked = false;
            return written;
        }
        if !self.is_blocked {
            self.is_blocked = true;
            self.timer.as_mut().reset(Instant::now() + self.timeout);
        }
        std::task::ready!(self.timer.as_mut().poll(cx));
        let (peer, timeout) = (self.peer, self.timeout);
        tracing::warn!(%peer, ?timeout, "disconnected a client that stopped reading its response");
        metrics::counter!("ax_query_readers_cut_total").increment(1);
        Poll::Ready(Err(io::Error::new(io::ErrorKind::TimedOut, "the client stopped reading")))
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for WriteTimeout<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buf.filled().len();
        let read = Pin::new(&mut self.stream).poll_read(cx, buf);
        if buf.filled().len() > before {
            self.request_start.note();
        }
        read
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for WriteTimeout<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write(cx, buf);
        self.check_timeout(cx, written)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write_vectored(cx, bufs);
        self.check_timeout(cx, written)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let flushed = Pin::new(&mut self.stream).poll_flush(cx);
        self.check_timeout(cx, flushed)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    fn with_timeout(
        room: usize,
        timeout: Duration,
    ) -> (WriteTimeout<tokio::io::DuplexStream>, tokio::io::DuplexStream) {
        let (ours, theirs) = tokio::io::duplex(room);
        let peer = SocketAddr::from(([127, 0, 0, 1], 1));
        (WriteTimeout::new(ours, peer, timeout, RequestStart::default()), theirs)
    }

    #[tokio::test]
    async fn client_that_stops_reading_times_out() {
        let (mut ours, _theirs) = with_timeout(4, Duration::from_millis(50));
        let error = ours.write_all(b"more than fits").await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }

    #[tokio::test]
    async fn slow_client_receives_full_response() {
        let (mut ours, mut theirs) = with_timeout(1, Duration::from_secs(60));
        let sent = tokio::spawn(async move { ours.write_all(b"byte by byte").await });
        let mut taken = Vec::new();
        theirs.read_to_end(&mut taken).await.unwrap();
        sent.await.unwrap().unwrap();
        assert_eq!(taken, b"byte by byte");
    }
}
