//! A response body made of several buffers, which are sent without being concatenated.

use hyper::body::{Body, Bytes, Frame, SizeHint};
use std::{
    collections::VecDeque,
    convert::Infallible,
    pin::Pin,
    task::{Context, Poll},
};

/// A body made of several buffers. Unlike a stream, it has a known length.
pub(super) struct ChunkedBody(pub VecDeque<Vec<u8>>);

impl Body for ChunkedBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        Poll::Ready(self.0.pop_front().map(|piece| Ok(Frame::data(piece.into()))))
    }

    fn is_end_stream(&self) -> bool {
        self.0.is_empty()
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.0.iter().map(|piece| piece.len() as u64).sum())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn body_has_its_exact_length_and_keeps_the_order() {
        let body = axum::body::Body::new(ChunkedBody([b"ab".to_vec(), b"cde".to_vec()].into()));
        assert_eq!(body.size_hint().exact(), Some(5));
        assert_eq!(axum::body::to_bytes(body, usize::MAX).await.unwrap(), "abcde");
    }
}
