//! Snapshots beside a writer and a collector, on stores in memory that fail at any call.

#![cfg(test)]

mod collecting;
mod copies;
mod damage;
mod settings;
mod support;
