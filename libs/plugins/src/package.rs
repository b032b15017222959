//! One version of a plugin as one file: a component whose last section, `ax-plugin`, is its manifest. So its digest
//! covers what it asks for, and any tool for components reads it.

use crate::{Manifest, interface, invalid};
use ax_model::{Code, Fault};
use bytes::Bytes;
use sha2::{Digest, Sha256};
use std::fmt::Display;
use wit_component::{ComponentEncoder, StringEncoding, embed_component_metadata};
use wit_parser::Resolve;

/// Most bytes of a package. One with an interpreter of Python has 20 MB.
pub const MAX_PACKAGE_BYTES: usize = 64 << 20;

const COMPONENT: &[u8] = b"\0asm\x0d\0\x01\0";
/// The name of the section, after its length.
const SECTION: &[u8] = b"\x09ax-plugin";

/// A plugin's file. Its code is checked only when it is compiled.
#[derive(Debug, Clone)]
pub struct Package {
    /// What it says of itself.
    pub manifest: Manifest,
    /// SHA-256 of the bytes, in hex.
    pub digest: String,
    /// The file.
    pub bytes: Bytes,
}

impl Package {
    /// Reads a file.
    pub fn read(bytes: Bytes) -> Result<Self, Fault> {
        if bytes.len() > MAX_PACKAGE_BYTES {
            let message =
                format!("the plugin has {} bytes; the most is {MAX_PACKAGE_BYTES}", bytes.len());
            return Err(Fault::new(Code::TooLarge, message));
        }
        let text = manifest_in(&bytes).ok_or_else(|| {
            invalid("this is no plugin: a component with a manifest in it")
                .hint("`ax plugin build` makes one")
        })?;
        Ok(Self { manifest: Manifest::parse(text)?, digest: digest_of(&bytes), bytes })
    }

    /// Packs a component, or a module that carries its interface as `wit-bindgen` makes it.
    pub fn of_code(manifest: &str, code: Vec<u8>) -> Result<Self, Fault> {
        let mut bytes = if code.starts_with(COMPONENT) { code } else { component_of(&code)? };
        bytes.push(0);
        let mut len = SECTION.len() + manifest.len();
        while len >= 0x80 {
            bytes.push(len as u8 | 0x80);
            len >>= 7;
        }
        bytes.push(len as u8);
        bytes.extend([SECTION, manifest.as_bytes()].concat());
        Self::read(bytes.into())
    }

    /// Packs WebAssembly as text: a component, or a module by the canonical ABI of the manifest's world.
    pub fn of_text(manifest: &str, text: &str) -> Result<Self, Fault> {
        let mut code = wat::parse_str(text).map_err(unfit)?;
        if !code.starts_with(COMPONENT) {
            let sources = interface::WIT.iter().map(|(_, text)| *text).collect::<String>();
            let head = format!("package ax:plugin@{};", interface::VERSION);
            let mut resolve = Resolve::new();
            let package =
                resolve.push_str("plugin.wit", &(head.clone() + &sources.replace(&head, "")));
            let world = Some(Manifest::parse(manifest)?.world.name());
            let world = resolve.select_world(&[package.map_err(unfit)?], world).map_err(unfit)?;
            embed_component_metadata(&mut code, &resolve, world, StringEncoding::UTF8)
                .map_err(unfit)?;
        }
        Self::of_code(manifest, code)
    }
}

pub(crate) fn digest_of(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}

fn component_of(module: &[u8]) -> Result<Vec<u8>, Fault> {
    ComponentEncoder::default()
        .validate(true)
        .module(module)
        .map_err(unfit)?
        .encode()
        .map_err(unfit)
}

fn unfit(error: impl Display) -> Fault {
    invalid(format!("no component can be made of it: {error:#}"))
}

/// The text of the last section, if that is the manifest.
fn manifest_in(bytes: &[u8]) -> Option<&str> {
    let mut rest = bytes.strip_prefix(COMPONENT)?;
    loop {
        let (id, after) = rest.split_first()?;
        let (digits, after) =
            after.split_at(after.iter().take(5).position(|byte| *byte < 0x80)? + 1);
        let len = digits.iter().rev().fold(0, |len, byte| len << 7 | usize::from(byte & 0x7f));
        let (section, after) = after.split_at_checked(len)?;
        if after.is_empty() {
            return std::str::from_utf8(section.strip_prefix(SECTION).filter(|_| *id == 0)?).ok();
        }
        rest = after;
    }
}
