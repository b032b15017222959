//! Converts a blob to searchable UTF-8 text, or returns the reason for skipping it. Does no I/O.
//!
//! | input | result |
//! |---|---|
//! | Git LFS pointer | skipped: `lfs-pointer` |
//! | UTF-8 with a byte order mark (BOM) | text without the BOM, encoding `utf-8-bom` |
//! | UTF-16 or UTF-32 with a BOM | converted; `undecodable` if malformed |
//! | NUL in the first 8 KiB, every other byte NUL | converted as UTF-16 without a BOM, if valid |
//! | any other NUL in the first 8 KiB | skipped: `binary` |
//! | ASCII with ISO-2022-JP escapes | converted |
//! | other valid UTF-8 | unchanged |
//! | mostly UTF-8, very few control characters | stray bytes decoded as Windows-1252 |
//! | not UTF-8, very few control characters | converted from the encoding in `.gitattributes`, else the one declared in the text, else the one a browser would guess |
//! | anything else | skipped: `binary` |
//!
//! The BOM is stripped so that `^` matches on the first line, as in ripgrep. All line endings are
//! normalised to `\n`, so patterns and line numbers do not depend on how the file was saved.

use crate::charset::Charset;
use ax_model::SkipReason;
use bytes::Bytes;
use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, ISO_2022_JP, UTF_16BE, UTF_16LE, WINDOWS_1252};
use memchr::{memchr, memmem};

/// Number of leading bytes checked for NUL, as in git.
const SNIFF_BYTES: usize = 8 << 10;
/// Number of leading bytes used to guess the encoding.
const GUESS_BYTES: usize = 64 << 10;
/// Number of leading bytes searched for an encoding declaration, as in browsers.
const NAMED_WITHIN: usize = 1024;
/// Pointer files are smaller than this, according to the Git LFS specification.
const LFS_MAX_BYTES: usize = 1024;

/// Searchable text and its original encoding.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Text {
    /// The text, as UTF-8.
    pub bytes: Bytes,
    /// Original encoding, or empty for plain UTF-8.
    pub encoding: &'static str,
}

/// Converts `raw` to text. `declared` is the encoding that the repository specifies for the file.
/// It applies only if the bytes are not UTF-8, because git stores files with a
/// `working-tree-encoding` as UTF-8.
pub fn classify(raw: Vec<u8>, declared: Option<Charset>) -> Result<Text, SkipReason> {
    decode(raw, declared).map(|text| Text { bytes: with_line_feeds(text.bytes), ..text })
}

/// Converts Windows line endings to `\n`, and classic Mac OS endings if the text has no others.
fn with_line_feeds(bytes: Bytes) -> Bytes {
    if memchr(b'\r', &bytes).is_none() {
        return bytes;
    }
    let mut text = Vec::from(bytes);
    if memchr(b'\n', &text).is_none() {
        text.iter_mut().filter(|byte| **byte == b'\r').for_each(|byte| *byte = b'\n');
        return text.into();
    }
    let (mut read, mut written) = (0, 0);
    while let Some(len) = memchr(b'\n', &text[read..]) {
        let feed = read + len;
        // Repeated carriage returns come from converting a file twice.
        let returns = text[read..feed].iter().rev().take_while(|byte| **byte == b'\r').count();
        text.copy_within(read..feed - returns, written);
        written += len - returns;
        text[written] = b'\n';
        (read, written) = (feed + 1, written + 1);
    }
    text.copy_within(read.., written);
    text.truncate(written + text.len() - read);
    text.into()
}

fn decode(raw: Vec<u8>, declared: Option<Charset>) -> Result<Text, SkipReason> {
    if is_lfs_pointer(&raw) {
        return Err(SkipReason::LfsPointer);
    }
    if let Some(decoded) = by_mark(&raw) {
        return decoded;
    }
    if raw[..raw.len().min(SNIFF_BYTES)].contains(&0) {
        return utf16_without_mark(&raw).ok_or(SkipReason::Binary);
    }
    match std::str::from_utf8(&raw) {
        Ok(_) => Ok(iso_2022_jp(&raw).unwrap_or_else(|| Text { bytes: raw.into(), encoding: "" })),
        Err(_) => other_encoding(&raw, declared),
    }
}

/// Checks for a Git LFS pointer: a version line first, and a line with the object ID.
fn is_lfs_pointer(raw: &[u8]) -> bool {
    const FIRST: [&[u8]; 2] = [
        b"version https://git-lfs.github.com/spec/v1\n",
        b"version https://hawser.github.com/spec/v1\n",
    ];
    raw.len() < LFS_MAX_BYTES
        && FIRST.iter().any(|first| raw.starts_with(first))
        && raw.split(|byte| *byte == b'\n').any(|line| line.starts_with(b"oid sha256:"))
}

/// Decodes text that starts with a byte order mark. Returns `None` for other text.
fn by_mark(raw: &[u8]) -> Option<Result<Text, SkipReason>> {
    // The UTF-32 BOM starts with the UTF-16 BOM, so it must be matched first.
    let (decoded, encoding) = match raw {
        [0xff, 0xfe, 0, 0, rest @ ..] => (utf32(rest, u32::from_le_bytes), "utf-32le"),
        [0, 0, 0xfe, 0xff, rest @ ..] => (utf32(rest, u32::from_be_bytes), "utf-32be"),
        [0xff, 0xfe, rest @ ..] => (utf16(rest, UTF_16LE), "utf-16le"),
        [0xfe, 0xff, rest @ ..] => (utf16(rest, UTF_16BE), "utf-16be"),
        [0xef, 0xbb, 0xbf, rest @ ..] => {
            // Ignore a BOM that is followed by invalid UTF-8, and fall back to the general rules.
            let text = std::str::from_utf8(rest).ok()?;
            (Some(text.to_owned()), "utf-8-bom")
        }
        _ => return None,
    };
    Some(match decoded {
        Some(text) if text.contains('\0') => Err(SkipReason::Binary),
        Some(text) => Ok(Text { bytes: text.into(), encoding }),
        None => Err(SkipReason::Undecodable),
    })
}

fn utf16(raw: &[u8], encoding: &'static Encoding) -> Option<String> {
    if !raw.len().is_multiple_of(2) {
        return None;
    }
    encoding
        .decode_without_bom_handling_and_without_replacement(raw)
        .map(std::borrow::Cow::into_owned)
}

fn utf32(raw: &[u8], unit: fn([u8; 4]) -> u32) -> Option<String> {
    let (chunks, rest) = raw.as_chunks::<4>();
    if !rest.is_empty() {
        return None;
    }
    chunks.iter().map(|bytes| char::from_u32(unit(*bytes))).collect()
}

/// Decodes UTF-16 without a BOM. In mostly ASCII text, every other byte is NUL and the rest are
/// not.
fn utf16_without_mark(raw: &[u8]) -> Option<Text> {
    let (pairs, rest) = raw[..raw.len().min(SNIFF_BYTES)].as_chunks::<2>();
    if !rest.is_empty() || pairs.len() < 4 {
        return None;
    }
    // Counting NULs rules out most binary files, and is much faster than the checks below.
    if memchr::memchr_iter(0, pairs.as_flattened()).count() * 10 < pairs.len() * 7 {
        return None;
    }
    let mostly = |wanted: fn(&[u8; 2]) -> bool| {
        pairs.iter().filter(|pair| wanted(pair)).count() * 10 >= pairs.len() * 7
    };
    let (encoding, name) = if mostly(|pair| pair[1] == 0 && is_plain(pair[0])) {
        (UTF_16LE, "utf-16le")
    } else if mostly(|pair| pair[0] == 0 && is_plain(pair[1])) {
        (UTF_16BE, "utf-16be")
    } else {
        return None;
    };
    let text = utf16(raw, encoding).filter(|text| !text.contains('\0'))?;
    Some(Text { bytes: text.into(), encoding: name })
}

fn is_plain(byte: u8) -> bool {
    matches!(byte, b'\t' | b'\n' | b'\r' | 0x20..=0x7e)
}

/// Decodes legacy Japanese text, in which escapes switch between ASCII and two-byte characters.
fn iso_2022_jp(raw: &[u8]) -> Option<Text> {
    memchr(0x1b, raw)?; // Few files have any escape, and one byte is cheaper to search for.
    let switches = |escape: &[u8; 3]| memmem::find(raw, escape).is_some();
    if !switches(b"\x1b$B") && !switches(b"\x1b$@") {
        return None;
    }
    let text = ISO_2022_JP.decode_without_bom_handling_and_without_replacement(raw)?;
    Some(Text { bytes: text.into_owned().into(), encoding: ISO_2022_JP.name() })
}

/// Decodes text that is not UTF-8.
fn other_encoding(raw: &[u8], declared: Option<Charset>) -> Result<Text, SkipReason> {
    let controls = raw.iter().filter(|byte| is_control(**byte)).count();
    if controls * 200 > raw.len() {
        return Err(SkipReason::Binary);
    }
    let (mut num_valid, mut num_invalid) = (0, 0);
    for chunk in raw.utf8_chunks() {
        num_valid += chunk.valid().chars().filter(|c| !c.is_ascii()).count();
        num_invalid += chunk.invalid().len();
    }
    if num_valid > num_invalid && declared.is_none() {
        return Ok(stray_bytes(raw));
    }
    let encoding = declared.or_else(|| named_by(raw)).unwrap_or_else(|| Charset::Web(guess(raw)));
    if num_valid == num_invalid && declared.is_none() && encoding.is_single_byte() {
        return Ok(stray_bytes(raw)); // two-byte encodings can resemble UTF-8 by chance
    }
    let text = encoding.decode(raw);
    let is_plain = encoding == Charset::Web(WINDOWS_1252);
    match text.filter(|text| !is_plain && !text.contains('\0')) {
        Some(text) => Ok(Text { bytes: text.into(), encoding: encoding.name() }),
        None => Ok(stray_bytes(raw)),
    }
}

/// Returns the encoding declared in the text, if the text is valid in it. Examples:
/// `<meta charset="gb2312">`, `<?xml … encoding="GBK"?>`, `# -*- coding: gbk -*-`,
/// `vim: fileencoding=gbk`.
fn named_by(raw: &[u8]) -> Option<Charset> {
    let head = raw[..raw.len().min(NAMED_WITHIN)].to_ascii_lowercase();
    let behind = |key: &'static str| memmem::find_iter(&head, key).map(move |at| at + key.len());
    let value = |from: usize| {
        let value = head[from..]
            .trim_ascii_start()
            .strip_prefix(b"=")
            .or_else(|| head[from..].trim_ascii_start().strip_prefix(b":"))?;
        let value = value.trim_ascii_start();
        let value = value.strip_prefix(b"\"").or(value.strip_prefix(b"'")).unwrap_or(value);
        let is_label = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_.:".contains(byte);
        let len = value.iter().take_while(|byte| is_label(byte)).count();
        Charset::find(&value[..len])
    };
    let is_right =
        |encoding: &Charset| encoding.is_ascii_compatible() && encoding.decode(raw).is_some();
    behind("charset").chain(behind("coding")).filter_map(value).find(is_right)
}

/// Guesses the encoding, as browsers do for pages that do not declare one.
fn guess(raw: &[u8]) -> &'static Encoding {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(&raw[..raw.len().min(GUESS_BYTES)], raw.len() <= GUESS_BYTES);
    detector.guess(None, Utf8Detection::Deny)
}

/// Decodes text that contains invalid UTF-8. Valid sequences are preserved, and all other bytes are
/// decoded as Windows-1252. Decoding everything as Windows-1252 would garble a UTF-8 file because
/// of one bad byte.
fn stray_bytes(raw: &[u8]) -> Text {
    let mut text = String::with_capacity(raw.len() + raw.len() / 8);
    let mut has_utf8 = false;
    for chunk in raw.utf8_chunks() {
        has_utf8 |= !chunk.valid().is_ascii();
        text.push_str(chunk.valid());
        text.push_str(&WINDOWS_1252.decode_without_bom_handling(chunk.invalid()).0);
    }
    let encoding = if has_utf8 { "utf-8+windows-1252" } else { "windows-1252" };
    Text { bytes: text.into(), encoding }
}

/// Checks whether a byte is a control character that is not expected in text. Tabs, line feeds,
/// form feeds, carriage returns and escapes are allowed.
fn is_control(byte: u8) -> bool {
    byte < 0x20 && !matches!(byte, b'\t' | b'\n' | 0x0c | b'\r' | 0x1b)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn text(raw: &[u8]) -> (String, &'static str) {
        let text = classify(raw.to_vec(), None).unwrap();
        (String::from_utf8(text.bytes.to_vec()).unwrap(), text.encoding)
    }

    fn skipped(raw: &[u8]) -> SkipReason {
        classify(raw.to_vec(), None).unwrap_err()
    }

    fn utf16le(text: &str) -> Vec<u8> {
        text.encode_utf16().flat_map(u16::to_le_bytes).collect()
    }

    /// A declared encoding takes precedence over detection, which can mistake short Chinese text
    /// for Japanese.
    #[test]
    fn a_text_that_names_its_encoding_is_in_that() {
        for (head, name) in [
            ("<meta charset=\"gb2312\">", "GBK"),
            ("<meta http-equiv=Content-Type content='text/html; charset=GB2312'>", "GBK"),
            ("<?xml version=\"1.0\" encoding=\"GBK\"?>", "GBK"),
            ("#!/usr/bin/python\n# -*- coding: gbk -*-", "GBK"),
            ("/* vim: set fileencoding=gbk : */", "GBK"),
            ("open(name, encoding='utf-8') # coding=gbk", "GBK"),
        ] {
            let saved = encoding_rs::GBK.encode("\n计数\n").0;
            let (found, encoding) = text(&[head.as_bytes(), &saved].concat());
            assert_eq!((found.as_str(), encoding), (&*format!("{head}\n计数\n"), name));
        }
        let latin = text(b"# coding: latin-1\nna\xefve caf\xe9\n");
        assert_eq!(latin, ("# coding: latin-1\nna\u{ef}ve caf\u{e9}\n".to_owned(), "windows-1252"));
    }

    #[test]
    fn text_stays_as_it_is() {
        for plain in ["", "a", "no final newline", "é ∂ 🦀\n", "form\x0cfeed\x1b[0m"] {
            assert_eq!(text(plain.as_bytes()), (plain.to_owned(), ""));
        }
    }

    #[test]
    fn lines_end_in_a_line_feed() {
        for (saved, expected) in [
            ("a\r\nb\r\n", "a\nb\n"),
            ("a\rb\r", "a\nb\n"),
            ("\r\n\r\n", "\n\n"),
            ("a\nb\r\n\r\nc", "a\nb\n\nc"),
            ("a\r\r\nb", "a\nb"),
            ("10 %\r20 %\r\ndone\r", "10 %\r20 %\ndone\r"),
        ] {
            assert_eq!(text(saved.as_bytes()).0, expected, "{saved:?}");
        }
    }

    #[test]
    fn marks_decide() {
        assert_eq!(text(b"\xef\xbb\xbfhello"), ("hello".into(), "utf-8-bom"));
        assert_eq!(text(b"\xff\xfeh\0\xe9\0"), ("hé".into(), "utf-16le"));
        assert_eq!(text(b"\xfe\xff\0h\0\xe9"), ("hé".into(), "utf-16be"));
        assert_eq!(text(b"\xff\xfe\0\0h\0\0\0"), ("h".into(), "utf-32le"));
        assert_eq!(text(b"\0\0\xfe\xff\0\0\0h"), ("h".into(), "utf-32be"));
        assert_eq!(text(b"\xff\xfe"), (String::new(), "utf-16le"));
    }

    #[test]
    fn a_mark_before_something_else_is_said() {
        assert_eq!(skipped(b"\xff\xfeh\0\xe9"), SkipReason::Undecodable, "odd length");
        assert_eq!(skipped(b"\xff\xfe\x00\xd8h\0"), SkipReason::Undecodable, "lone surrogate");
        assert_eq!(skipped(b"\xfe\xff\0h\0\0"), SkipReason::Binary, "NUL in the text");
    }

    #[test]
    fn utf16_without_a_mark() {
        let program = "int main(void)\r\n{\r\n  return 0; // à\r\n}\r\n";
        let expected = program.replace("\r\n", "\n");
        assert_eq!(text(&utf16le(program)), (expected.clone(), "utf-16le"));
        let be: Vec<u8> = program.encode_utf16().flat_map(u16::to_be_bytes).collect();
        assert_eq!(text(&be), (expected, "utf-16be"));
    }

    #[test]
    fn binaries() {
        assert_eq!(skipped(b"\x7fELF\x02\x01\x01\0\0\0\0\0"), SkipReason::Binary);
        assert_eq!(skipped(b"\0"), SkipReason::Binary);
        assert_eq!(skipped(&[0x80, 0x01, 0x02, 0x03]), SkipReason::Binary);
        let mut late = vec![b'a'; SNIFF_BYTES];
        late.push(0);
        assert!(
            classify(late, None).is_ok(),
            "a NUL after the first 8 KiB does not count, as in git"
        );
    }

    #[test]
    fn older_encodings() {
        assert_eq!(text(b"caf\xe9\n"), ("café\n".into(), "windows-1252"));
        assert_eq!(text(b"\x93quoted\x94"), ("“quoted”".into(), "windows-1252"));
        let mixed = b"caf\xc3\xa9 and caf\xe9";
        assert_eq!(text(mixed), ("café and café".into(), "utf-8+windows-1252"));
    }

    #[test]
    fn texts_of_other_languages_are_readable() {
        for (label, plain) in [
            ("gbk", "// 读取配置文件并返回解析后的结果\nint main() {}\n"),
            ("shift_jis", "# 設定ファイルを読み込んで結果を返します\n"),
            ("iso-2022-jp", "# 設定ファイルを読み込んで結果を返します\n"),
            ("euc-kr", "# 설정 파일을 읽고 결과를 반환합니다\n"),
            ("windows-1251", "# Читает файл настроек и возвращает результат\n"),
        ] {
            let encoding = Encoding::for_label(label.as_bytes()).unwrap();
            let (raw, ..) = encoding.encode(plain);
            assert_eq!(text(&raw), (plain.to_owned(), encoding.name()));
        }
    }

    #[test]
    fn an_encoding_that_is_named_counts() {
        let (raw, ..) = encoding_rs::KOI8_U.encode("привет\n");
        let text = classify(raw.to_vec(), Charset::find(b"koi8-u")).unwrap();
        assert_eq!((&text.bytes[..], text.encoding), ("привет\n".as_bytes(), "KOI8-U"));
        let utf8 = classify("привет".into(), Charset::find(b"koi8-u")).unwrap();
        assert_eq!((&utf8.bytes[..], utf8.encoding), ("привет".as_bytes(), ""));
    }

    #[test]
    fn lfs_pointers() {
        let pointer = b"version https://git-lfs.github.com/spec/v1\noid sha256:4d7a\nsize 12345\n";
        assert_eq!(skipped(pointer), SkipReason::LfsPointer);
        assert!(classify(b"version https://git-lfs.github.com/spec/v1\n".to_vec(), None).is_ok());
        let mut long = pointer.to_vec();
        long.resize(LFS_MAX_BYTES, b' ');
        assert!(classify(long, None).is_ok(), "a file about pointers is no pointer");
    }

    proptest! {
        #[test]
        fn whatever_comes_out_is_utf8(raw in proptest::collection::vec(any::<u8>(), 0..200)) {
            if let Ok(text) = classify(raw, None) {
                prop_assert!(std::str::from_utf8(&text.bytes).is_ok());
            }
        }

        #[test]
        fn lines_are_the_same_however_they_are_saved(lines in proptest::collection::vec("[^\0\r\n\u{feff}]{0,9}", 1..9)) {
            let plain = lines.join("\n");
            for end in ["\r\n", "\r"] {
                for mark in ["", "\u{feff}"] {
                    let saved = format!("{mark}{}", lines.join(end));
                    prop_assert_eq!(&text(saved.as_bytes()).0, &plain);
                }
            }
        }

        #[test]
        fn valid_utf8_without_nul_is_untouched(plain in "[^\0\r\u{feff}]{0,80}") {
            prop_assume!(!is_lfs_pointer(plain.as_bytes()));
            let text = classify(plain.clone().into_bytes(), None).unwrap();
            prop_assert_eq!(&text.bytes[..], plain.as_bytes());
        }
    }
}
