//! Looks up encodings by the labels used in `.gitattributes` and in file headers.
//!
//! git uses iconv's labels, and Python has its own. Browsers support most of these encodings, but
//! do not recognise all of the labels.

use encoding_rs::Encoding;
use oem_cp::code_table::DECODING_TABLE_CP_MAP;

/// A declared text encoding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Charset {
    /// An encoding from the WHATWG Encoding Standard.
    Web(&'static Encoding),
    /// A DOS code page, identified by its name in `CODE_PAGES`.
    Dos(&'static str),
}

const CODE_PAGES: [&str; 16] = [
    "cp437", "cp720", "cp737", "cp775", "cp850", "cp852", "cp855", "cp857", "cp858", "cp860",
    "cp861", "cp862", "cp863", "cp864", "cp865", "cp869",
];

impl Charset {
    /// Looks up an encoding by label, ignoring case and dashes.
    pub fn find(label: &[u8]) -> Option<Self> {
        let dashed = std::str::from_utf8(label).ok()?.to_ascii_lowercase().replace('_', "-");
        let plain = dashed.replace('-', "");
        let number = ["cp", "ibm", "ms", "windows"].iter().find_map(|it| plain.strip_prefix(it));
        let number = number.unwrap_or(&plain);
        let of_browsers = match number {
            "874" | "tis620" => "windows-874",
            "932" | "shiftjis" => "shift_jis",
            "936" | "euccn" => "gbk",
            "949" | "uhc" | "euckr" => "euc-kr",
            "950" => "big5",
            "eucjp" => "euc-jp",
            "koi8r" => "koi8-r",
            "macroman" => "macintosh",
            "maccyrillic" => "x-mac-cyrillic",
            _ => &plain,
        };
        let labels = [label, dashed.as_bytes(), of_browsers.as_bytes()];
        let page = CODE_PAGES.into_iter().find(|name| name[2..] == *number);
        labels.into_iter().find_map(Encoding::for_label).map(Self::Web).or(page.map(Self::Dos))
    }

    /// Returns the canonical name.
    pub fn name(self) -> &'static str {
        match self {
            Self::Web(encoding) => encoding.name(),
            Self::Dos(name) => name,
        }
    }

    /// Decodes `raw`. Returns `None` if the bytes are invalid in this encoding.
    pub fn decode(self, raw: &[u8]) -> Option<String> {
        match self {
            Self::Web(encoding) => {
                encoding.decode_without_bom_handling_and_without_replacement(raw).map(String::from)
            }
            Self::Dos(name) => {
                DECODING_TABLE_CP_MAP.get(&name[2..].parse().ok()?)?.decode_string_checked(raw)
            }
        }
    }

    /// Checks whether the encoding uses one byte per character.
    pub fn is_single_byte(self) -> bool {
        !matches!(self, Self::Web(encoding) if !encoding.is_single_byte())
    }

    /// Checks whether the encoding is a superset of ASCII.
    pub fn is_ascii_compatible(self) -> bool {
        !matches!(self, Self::Web(encoding) if !encoding.is_ascii_compatible())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_iconv_and_python_are_known() {
        for (label, raw, text) in [
            ("cp437", &b"gr\x94\xe1e \xc9"[..], "größe ╔"),
            ("IBM850", b"\x9b", "ø"),
            ("CP932", b"\x90\xdd", "設"),
            ("cp936", b"\xbc\xc6", "计"),
            ("euc_kr", b"\xbc\xb3", "설"),
            ("cp866", b"\xa4\xa0", "да"),
            ("latin-2", b"\xb3", "ł"),
            ("mac_roman", b"\x8e", "é"),
        ] {
            let decoded = Charset::find(label.as_bytes()).and_then(|found| found.decode(raw));
            assert_eq!(decoded.as_deref(), Some(text), "{label}");
        }
        assert_eq!(Charset::find(b"klingon"), None);
        assert!(CODE_PAGES.into_iter().all(|name| Charset::Dos(name).decode(b"a").is_some()));
    }
}
