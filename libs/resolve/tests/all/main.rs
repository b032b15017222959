//! Tests of name resolution on small projects in memory.

mod c_family;
mod fixture;
mod go;
mod java;
mod limits;
mod other;
mod python;
mod requests;
mod rust;
mod script;
