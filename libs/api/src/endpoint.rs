//! Describes an endpoint by its method, its path and the types of its bodies.

use std::marker::PhantomData;

/// The HTTP method of an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Method {
    /// A `GET` request.
    Get,
    /// A `POST` request.
    Post,
    /// A `DELETE` request.
    Delete,
}

/// An endpoint with `N` path parameters. `Request` is `()` if the request has no body.
#[derive(Debug)]
pub struct Endpoint<Request, Response, const N: usize> {
    /// The OpenAPI operation ID.
    pub id: &'static str,
    /// The summary in the OpenAPI description.
    pub summary: &'static str,
    /// The HTTP method.
    pub method: Method,
    /// The path, with parameters in braces, as in `/api/v1/repos/{id}`.
    pub path: &'static str,
    /// Marker for the request and response body types.
    pub bodies: PhantomData<fn(Request) -> Response>,
}

/// Counts the parameters in the path of an endpoint.
pub const fn count_path_parameters(path: &str) -> usize {
    let (mut rest, mut count) = (path.as_bytes(), 0);
    while let [first, tail @ ..] = rest {
        count += (*first == b'{') as usize;
        rest = tail;
    }
    count
}

/// Declares [`Endpoint`] constants. The one-line doc comment of each is also its OpenAPI summary.
#[macro_export]
macro_rules! endpoints {
    ($(
        #[doc = $summary:literal]
        $name:ident: $id:literal, $method:ident $path:literal, $request:ty => $response:ty;
    )*) => {$(
        #[doc = $summary]
        pub const $name: $crate::Endpoint<
            $request,
            $response,
            { $crate::count_path_parameters($path) },
        > = $crate::Endpoint {
            id: $id,
            summary: $summary,
            method: $crate::Method::$method,
            path: $path,
            bodies: ::std::marker::PhantomData,
        };
    )*};
}
