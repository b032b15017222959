use super::*;
use crate::{
    SymbolId,
    document::Annotated,
    messages::{MultiLine, Occurrence, SingleLine, document},
    sample::{self, SampleFile},
    table::Role,
};

const BLOB: &str = "1111111111111111111111111111111111111111";
const PRICE: &str = "scip-typescript npm money 1.0.0 `a.ts`/price().";
const TEXT: &str = "f('é🚀', price);\n";

fn convert(root: &str, body: &[u8], step: usize) -> Result<(Upload, Vec<Part>), CodedError> {
    let upload = Upload { root: root.into(), ..Upload::default() };
    let (mut converter, mut parts) = (Converter::new(upload, ["2".repeat(40)].into()), Vec::new());
    for chunk in body.chunks(step) {
        parts.extend(converter.push(chunk)?);
    }
    let (upload, rest) = converter.finish()?;
    parts.extend(rest);
    assert_eq!(parts.len(), table::num_parts(&upload) as usize);
    Ok((upload, parts))
}

fn body_of(indexer: &str, file: SampleFile) -> Vec<u8> {
    sample::body(&[("a.ts", BLOB)], &sample::encode(indexer, [file]))
}

/// Returns the name and the column of each occurrence that fits `TEXT`.
fn located(
    indexer: &str,
    encoding: u8,
    occurrence: Occurrence,
    has_bom: bool,
) -> Vec<(String, u32)> {
    let occurrence = Occurrence { symbol: PRICE.into(), ..occurrence };
    let mut file = SampleFile::new("a.ts", TEXT).with(document::OCCURRENCE, occurrence);
    file.encoded.extend([(document::POSITION_ENCODING << 3) as u8, encoding]);
    let (_, parts) = convert("", &body_of(indexer, file), 7).unwrap();
    let annotated = Annotated::new(&parts[0].documents[0], TEXT, has_bom);
    let spans = annotated.spans(|_| true);
    assert_eq!(annotated.symbols_at(1, 13).len(), spans.len());
    assert!(annotated.symbols_at(1, 14).is_empty() && annotated.symbols_at(2, 9).is_empty());
    spans.iter().map(|span| (span.name().to_owned(), span.columns().start)).collect()
}

fn listed(range: &[i32]) -> Occurrence {
    Occurrence { range: range.to_vec(), ..Occurrence::default() }
}

#[test]
fn all_range_encodings_and_column_units_give_the_same_position() {
    for (indexer, encoding, start, has_bom) in [
        ("any", 1, 12, false),
        ("any", 1, 15, true),
        ("any", 2, 9, true),
        ("any", 3, 8, false),
        ("scip-typescript", 0, 9, false),
        ("scip-go", 0, 12, false),
    ] {
        let end = start + 5;
        let multi_line = Some(MultiLine { line: 0, start, end_line: 0, end });
        for occurrence in [
            listed(&[0, start, end]),
            listed(&[0, start, 0, end]),
            Occurrence {
                single_line: Some(SingleLine { line: 0, start, end }),
                ..listed(&[5, 0, 1])
            },
            Occurrence { multi_line, ..listed(&[]) },
        ] {
            let found = located(indexer, encoding, occurrence, has_bom);
            assert_eq!(found, [("price".to_owned(), 9)], "{indexer} {encoding}");
        }
    }
}

#[test]
fn ranges_that_do_not_fit_the_text_are_ignored() {
    for range in [[0, 10, 14], [0, 5, 6], [0, 9, 99], [7, 0, 1], [0, 14, 9], [-1, 9, 14]] {
        assert_eq!(located("any", 2, listed(&range), false), [], "{range:?}");
    }
}

#[test]
fn tables_find_every_file_and_symbol_of_a_large_index() {
    let symbol = |file: usize, number: usize| format!("s npm money 1 f{file}/name{number}().");
    let paths: Vec<_> = (0..400).map(|file| format!("web/{file}.ts")).collect();
    let file = |file| {
        let start = SampleFile::new(&format!("./{file}.ts"), TEXT).uses(1, "price", PRICE);
        (0..100).fold(start, |it, number| it.defines(1, "f", &symbol(file, number)))
    };
    let files: Vec<_> = paths.iter().map(|path| (path.as_str(), BLOB)).collect();
    let body = sample::body(&files, &sample::encode("any", (0..400).map(file)));
    let (upload, parts) = convert("web", &body, 100_000).unwrap();
    assert!(upload.num_document_parts > 1 && upload.num_symbol_parts > 1, "{upload:?}");
    let file_table = &parts[table::file_part(&upload) as usize];
    let files_with = |symbol: &str, role| {
        let key = SymbolId::new(symbol).key().unwrap();
        table::files_with(&parts[table::symbol_part(&upload, key) as usize], key, role)
    };
    assert_eq!(files_with(PRICE, Role::Uses).len(), 400);
    assert!(files_with(PRICE, Role::Defines).is_empty());
    for (number, path) in paths.iter().enumerate() {
        let file = table::find_file(file_table, path, BLOB).unwrap();
        let [index] = files_with(&symbol(number, 7), Role::Defines)[..] else { panic!("{path}") };
        assert_eq!(&file_table.files[index], file);
        let document = &parts[file.part as usize].documents[file.document as usize];
        assert!(document.symbols.iter().any(|it| it.id == symbol(number, 7)));
        assert_eq!(table::find_file(file_table, path, "other"), None);
    }
}

#[test]
fn unlisted_purged_repeated_and_huge_documents_are_skipped() {
    let mut huge = SampleFile::new("huge.ts", "");
    huge.encoded.extend(sample::field(5, &vec![b' '; MAX_DOCUMENT_BYTES as usize]));
    let small = ["a.ts", "a.ts", "purged.ts", "../../out.ts"].map(|it| SampleFile::new(it, ""));
    let index = sample::encode("any", [huge].into_iter().chain(small));
    let files = [("a.ts", BLOB), ("huge.ts", BLOB), ("purged.ts", &"2".repeat(40))];
    let (upload, _) = convert("", &sample::body(&files, &index), 1 << 20).unwrap();
    assert_eq!((upload.num_files, upload.num_skipped), (1, 4));
}

#[test]
fn only_the_texts_of_defined_symbols_are_stored() {
    let file = SampleFile::new("a.ts", TEXT)
        .defines(1, "f", "local 1")
        .describes("local 1", "function f()", "Does little.")
        .uses(1, "price", PRICE)
        .describes(PRICE, "function price()", "From a private library.");
    let (_, parts) = convert("", &body_of("any", file), 1).unwrap();
    let symbols = parts[0].documents[0].symbols.iter();
    let texts: Vec<_> = symbols.map(|it| (&*it.signature, &*it.documentation)).collect();
    assert_eq!(texts, [("function f()", "Does little."), ("", "")]);
}

#[test]
fn local_symbol_without_a_definition_is_left_out() {
    let file = SampleFile::new("a.ts", TEXT).defines(1, "f", "local 1").uses(1, "price", "local 2");
    let (_, parts) = convert("", &body_of("any", file), 64).unwrap();
    let spans = Annotated::new(&parts[0].documents[0], TEXT, false).spans(|_| true);
    assert_eq!(Vec::from_iter(spans.iter().map(|span| span.name())), ["f"]);
}

#[test]
fn malformed_uploads_are_refused_with_the_reason() {
    let file = || SampleFile::new("a.ts", TEXT).uses(1, "price", PRICE);
    let (good, with_index) = (body_of("any", file()), |it| sample::body(&[("a.ts", BLOB)], it));
    for (root, body, reason) in [
        ("", sample::encode("any", [file()]), "list of the commit's files"),
        ("", sample::body(&[("a.ts", "abc")], b""), "list of the commit's files"),
        ("", with_index(b""), "it is empty"),
        ("", with_index(b"\x1f\x8b\x08\0"), "wire type"),
        ("", with_index(b"\x12\0"), "does not start with metadata"),
        ("", with_index(b"\x0a\0"), "no documents"),
        ("", body_of("any", file().with(document::OCCURRENCE, listed(&[1]))), "1 numbers"),
        ("", good[..good.len() - 1].to_vec(), "truncated"),
        ("web", good.clone(), "`web/a.ts`"),
    ] {
        let error = convert(root, &body, 5).unwrap_err();
        assert!(error.code == Code::ScipInvalid && error.message.contains(reason), "{error}");
    }
    // No change of a byte may cause a panic.
    for (at, value) in (0..good.len()).flat_map(|at| [0, 0x7f, 0xff].map(|value| (at, value))) {
        let mut body = good.clone();
        body[at] = value;
        _ = convert("", &body, 64);
    }
}

#[test]
fn oversized_index_is_refused_without_being_buffered() {
    let mut converter = Converter::default();
    // Empty metadata, and the start of an external symbol of 32 GiB.
    converter.push(b"\0\x0a\0\x1a\x80\x80\x80\x80\x80\x01").unwrap();
    let chunk = vec![0; 1 << 20];
    let error = (0..=MAX_INDEX_BYTES >> 20).find_map(|_| converter.push(&chunk).err()).unwrap();
    assert_eq!(error.code, Code::TooLarge);
    assert!(converter.pending.capacity() <= 2 * chunk.len());
}
