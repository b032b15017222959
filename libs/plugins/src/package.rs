//! The plugin package format: a WebAssembly component whose last section, `ax-plugin`, holds the
//! manifest. The digest therefore covers the requested capabilities, and standard component tools
//! can read the file.

use crate::{Manifest, interface, invalid};
use ax_model::{Code, CodedError};
use bytes::Bytes;
use sha2::{Digest, Sha256};
use std::fmt::Display;
use wit_component::{ComponentEncoder, StringEncoding, embed_component_metadata};
use wit_parser::Resolve;

/// Maximum package size. A package that embeds a Python interpreter is about 20 MB.
pub const MAX_PACKAGE_BYTES: usize = 64 << 20;

const COMPONENT: &[u8] = b"\0asm\x0d\0\x01\0";
/// The length-prefixed name of the manifest section.
const SECTION: &[u8] = b"\x09ax-plugin";

/// A plugin package. Its code is not validated until it is compiled.
#[derive(Debug, Clone)]
pub struct Package {
    /// The plugin's manifest.
    pub manifest: Manifest,
    /// SHA-256 of the bytes, in hex.
    pub digest: String,
    /// The contents of the package file.
    pub bytes: Bytes,
}

impl Package {
    /// Parses a package file.
    pub fn read(bytes: Bytes) -> Result<Self, CodedError> {
        if bytes.len() > MAX_PACKAGE_BYTES {
            let message = format!(
                "the plugin is {} bytes, but the limit is {MAX_PACKAGE_BYTES}",
                bytes.len()
            );
            return Err(CodedError::new(Code::TooLarge, message));
        }
        let text = manifest_in(&bytes).ok_or_else(|| {
            invalid("the file is not a plugin: expected a component with an embedded manifest")
                .hint("build the plugin with `ax plugin build`")
        })?;
        Ok(Self { manifest: Manifest::parse(text)?, digest: sha256_hex(&bytes), bytes })
    }

    /// Packages a component, or a core module with interface metadata embedded by `wit-bindgen`.
    pub fn from_code(manifest: &str, code: Vec<u8>) -> Result<Self, CodedError> {
        let mut bytes = if code.starts_with(COMPONENT) { code } else { encode_component(&code)? };
        // Append a custom section: ID 0, its length in LEB128, its name, and the manifest.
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

    /// Packages WebAssembly text: either a component, or a core module that follows the canonical
    /// ABI of the manifest's world.
    pub fn from_text(manifest: &str, text: &str) -> Result<Self, CodedError> {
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
        Self::from_code(manifest, code)
    }
}

pub(crate) fn sha256_hex(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}

fn encode_component(module: &[u8]) -> Result<Vec<u8>, CodedError> {
    ComponentEncoder::default()
        .validate(true)
        .module(module)
        .map_err(unfit)?
        .encode()
        .map_err(unfit)
}

fn unfit(error: impl Display) -> CodedError {
    invalid(format!("cannot build a component from the code: {error:#}"))
}

/// Returns the manifest text, if the last section is the manifest.
fn manifest_in(bytes: &[u8]) -> Option<&str> {
    let mut rest = bytes.strip_prefix(COMPONENT)?;
    loop {
        // Each section is an ID byte, a LEB128 length of up to five bytes, and the contents.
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
