//! Streams with an idle timeout.

use nix::{
    errno::Errno,
    poll::{PollFd, PollFlags, PollTimeout, poll},
};
use std::{
    io::{self, Read, Write},
    os::fd::AsFd,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

/// How often to check for cancellation while the stream is idle.
const CHECK_EVERY: Duration = Duration::from_millis(200);
/// Number of bytes that a writable pipe accepts without blocking on Linux. POSIX guarantees 512.
const PIPE_BUF: usize = 4096;

/// A stream that fails if the peer is idle for too long, or if the caller cancels it.
pub struct IdleTimeout<S> {
    stream: S,
    timeout: Duration,
    stop: Arc<AtomicBool>,
}

impl<S: AsFd> IdleTimeout<S> {
    /// Wraps `stream`, which must be a pipe or socket that supports `poll`.
    pub fn new(stream: S, timeout: Duration, stop: Arc<AtomicBool>) -> Self {
        Self { stream, timeout, stop }
    }

    fn wait_for(&self, event: PollFlags) -> io::Result<()> {
        let deadline = Instant::now() + self.timeout;
        loop {
            if self.stop.load(Ordering::Relaxed) {
                return Err(io::Error::other("the fetch was cancelled"));
            }
            let left = deadline.saturating_duration_since(Instant::now());
            if left.is_zero() {
                let reason =
                    format!("the server did not respond for {} s", self.timeout.as_secs_f32());
                return Err(io::Error::new(io::ErrorKind::TimedOut, reason));
            }
            let slice = PollTimeout::try_from(left.min(CHECK_EVERY)).unwrap_or(PollTimeout::ZERO);
            match poll(&mut [PollFd::new(self.stream.as_fd(), event)], slice) {
                Ok(0) | Err(Errno::EINTR) => {}
                Ok(_) => return Ok(()), // ready or closed; the next read or write shows which
                Err(error) => return Err(error.into()),
            }
        }
    }
}

impl<S: AsFd + Read> Read for IdleTimeout<S> {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        self.wait_for(PollFlags::POLLIN)?;
        self.stream.read(buf)
    }
}

impl<S: AsFd + Write> Write for IdleTimeout<S> {
    fn write(&mut self, buf: &[u8]) -> io::Result<usize> {
        self.wait_for(PollFlags::POLLOUT)?;
        self.stream.write(&buf[..buf.len().min(PIPE_BUF)])
    }

    fn flush(&mut self) -> io::Result<()> {
        self.stream.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::net::UnixStream;

    fn pair(timeout: Duration) -> (IdleTimeout<UnixStream>, UnixStream, Arc<AtomicBool>) {
        let (here, there) = UnixStream::pair().unwrap();
        let stop = Arc::<AtomicBool>::default();
        (IdleTimeout::new(here, timeout, stop.clone()), there, stop)
    }

    #[test]
    fn what_is_written_is_read() {
        let (mut here, mut there, _) = pair(Duration::from_secs(60));
        there.write_all(b"hello").unwrap();
        drop(there);
        let mut text = String::new();
        here.read_to_string(&mut text).unwrap();
        assert_eq!(text, "hello");
    }

    #[test]
    fn a_read_from_an_idle_stream_ends() {
        let (mut here, _there, _) = pair(Duration::from_millis(10));
        let error = here.read(&mut [0]).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }

    #[test]
    fn a_write_that_nobody_reads_ends() {
        let (mut here, _there, _) = pair(Duration::from_millis(10));
        let error = here.write_all(&vec![0; 64 << 20]).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }

    #[test]
    fn it_can_be_asked_to_stop() {
        let (mut here, _there, stop) = pair(Duration::from_secs(3600));
        stop.store(true, Ordering::Relaxed);
        assert!(here.read(&mut [0]).is_err());
    }
}
