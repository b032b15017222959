//! Decodes text files saved by users. It lives here because the crates that need it share no other.

/// The reason a file cannot be decoded as text. Each message includes a remedy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotText {
    /// The file uses a legacy encoding such as windows-1252, which cannot be identified from it.
    #[error("line {line} is not UTF-8; save the file in UTF-8")]
    NotUtf8 {
        /// The 1-based number of the first invalid line.
        line: usize,
    },
    /// The file has a UTF-16 byte order mark, but is not valid UTF-16.
    #[error(
        "the file has a UTF-16 byte order mark but is not valid UTF-16; save the file in UTF-8"
    )]
    NotUtf16,
    /// The file contains NUL characters, so it is binary or is UTF-16 without a byte order mark.
    #[error(
        "the file is binary, or is UTF-16 without a byte order mark; save the file as UTF-8 text"
    )]
    Binary,
}

/// Decodes a file as saved by an editor or spreadsheet: UTF-8 with or without a byte order mark, or
/// UTF-16 with one. Strips the byte order mark, and converts CRLF and CR line endings to LF.
pub fn decode_saved_text(bytes: Vec<u8>) -> Result<String, NotText> {
    let text = match bytes.as_slice() {
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes)?,
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes)?,
        [0xef, 0xbb, 0xbf, rest @ ..] => utf8(rest.to_vec())?,
        _ => utf8(bytes)?,
    };
    if text.contains('\0') {
        return Err(NotText::Binary);
    }
    Ok(match text.contains('\r') {
        true => text.replace("\r\n", "\n").replace('\r', "\n"),
        false => text,
    })
}

fn utf8(bytes: Vec<u8>) -> Result<String, NotText> {
    String::from_utf8(bytes).map_err(|error| {
        let before = &error.as_bytes()[..error.utf8_error().valid_up_to()];
        NotText::NotUtf8 { line: before.iter().filter(|byte| **byte == b'\n').count() + 1 }
    })
}

fn utf16(bytes: &[u8], to_unit: fn([u8; 2]) -> u16) -> Result<String, NotText> {
    let (pairs, rest) = bytes.as_chunks();
    let units: Vec<u16> = pairs.iter().copied().map(to_unit).collect();
    match String::from_utf16(&units) {
        Ok(text) if rest.is_empty() => Ok(text),
        _ => Err(NotText::NotUtf16),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "[a]\nb = \"é 日本 🦀\"\n";

    fn utf16_of(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(to_bytes).collect()
    }

    #[test]
    fn every_way_to_save_a_text_gives_the_same() {
        let with_mark = format!("\u{feff}{TEXT}");
        for (saved, how) in [
            (TEXT.as_bytes().to_vec(), "UTF-8"),
            (with_mark.clone().into_bytes(), "UTF-8 with a mark"),
            (utf16_of(&with_mark, u16::to_le_bytes), "UTF-16, little-endian"),
            (utf16_of(&with_mark, u16::to_be_bytes), "UTF-16, big-endian"),
            (TEXT.replace('\n', "\r\n").into_bytes(), "CR LF"),
            (with_mark.replace('\n', "\r\n").into_bytes(), "CR LF and a mark"),
            (utf16_of(&with_mark.replace('\n', "\r\n"), u16::to_le_bytes), "UTF-16 with CR LF"),
            (TEXT.replace('\n', "\r").into_bytes(), "CR"),
        ] {
            assert_eq!(decode_saved_text(saved).as_deref(), Ok(TEXT), "{how}");
        }
        assert_eq!(decode_saved_text(Vec::new()).as_deref(), Ok(""));
        assert_eq!(decode_saved_text(b"\xef\xbb\xbf".to_vec()).as_deref(), Ok(""));
    }

    #[test]
    fn what_is_no_text_says_why_and_what_to_do() {
        for (saved, expected) in [
            (b"a\nb\ncaf\xe9\n".to_vec(), NotText::NotUtf8 { line: 3 }),
            (b"\xef\xbb\xbfcaf\xe9".to_vec(), NotText::NotUtf8 { line: 1 }),
            (utf16_of(TEXT, u16::to_le_bytes)[..8].to_vec(), NotText::Binary),
            (b"\xff\xfea".to_vec(), NotText::NotUtf16),
            (b"\xff\xfe\x00\xd8a\0".to_vec(), NotText::NotUtf16),
            (b"\xff\xfe\0\0a\0\0\0".to_vec(), NotText::Binary),
            (b"PK\x03\x04\0\0".to_vec(), NotText::Binary),
        ] {
            let error = decode_saved_text(saved.clone()).unwrap_err();
            assert_eq!(error, expected, "{saved:?}");
            assert!(error.to_string().contains("save the file"), "{error}");
        }
    }
}
