//! Checks at compile time that a handler returns the body that its endpoint declares.

use crate::error::HttpError;
use axum::{
    Json,
    response::{IntoResponse, Response},
};
use serde::Serialize;

/// A response whose body is a `Body`, optionally with a status, headers or audit details.
pub(crate) trait Reply<Body>: IntoResponse {}

impl<Body: Serialize> Reply<Body> for Json<Body> {}
impl<Body, T: Reply<Body>> Reply<Body> for Result<T, HttpError> {}
impl<Body, A, T: Reply<Body>> Reply<Body> for (A, T) where Self: IntoResponse {}
impl<Body, A, B, T: Reply<Body>> Reply<Body> for (A, B, T) where Self: IntoResponse {}

/// A response with either the JSON body or another representation, such as CSV.
pub(crate) enum Negotiated<Body> {
    Json(Body),
    Other(Response),
}

impl<Body: Serialize> IntoResponse for Negotiated<Body> {
    fn into_response(self) -> Response {
        match self {
            Self::Json(body) => Json(body).into_response(),
            Self::Other(response) => response,
        }
    }
}

impl<Body: Serialize> Reply<Body> for Negotiated<Body> {}

/// An async function that takes `Arguments` and replies with a `Body`.
pub(crate) trait Returns<Body, Arguments> {}

macro_rules! returns {
    ($($argument:ident),*) => {
        impl<Body, F, Pending, $($argument),*> Returns<Body, ($($argument,)*)> for F
        where
            F: Fn($($argument),*) -> Pending,
            Pending: Future<Output: Reply<Body>>,
        {
        }
    };
}

returns!(A);
returns!(A, B);
returns!(A, B, C);
returns!(A, B, C, D);
