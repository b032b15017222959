use super::*;
use std::io::Write;

fn load_text(text: impl AsRef<[u8]>, variables: &[(&str, &str)]) -> Result<Config, CodedError> {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(text.as_ref()).unwrap();
    let variables = variables.iter().map(|(k, v)| ((*k).to_owned(), OsString::from(*v)));
    load(Some(file.path()), variables)
}

#[test]
fn defaults_are_valid() {
    let config = load(None, std::iter::empty()).unwrap();
    assert_eq!(config, Config::default());
    // Load balancers keep idle connections for up to an hour, and return 502 if the node closes first.
    assert!(config.query.keep_alive_seconds > 3600);
}

#[test]
fn connections_are_checked_without_their_files() {
    let text = "[connections.a]\nkind = 'github'\ntoken_file = '/nowhere'\n";
    assert_eq!(load_text(text, &[]).unwrap_err().field, "connections.a.orgs");
    let misspelt = load_text(format!("{text}exclude.fork = true"), &[]).unwrap_err();
    assert_eq!(misspelt.hint, "did you mean `connections.a.exclude.forks`?");
    assert!(load_text(format!("{text}orgs = ['o']"), &[]).is_ok());
}

#[test]
fn variables_override_the_file() {
    let variables = [("AX_CLUSTER__SHARDS", "9"), ("AX_COORDINATION__ENDPOINTS", "a, b")];
    let config = load_text("[cluster]\nshards = 3\n", &variables).unwrap();
    assert_eq!(config.cluster.shards, 9);
    assert_eq!(config.coordination.endpoints, ["a", "b"]);
}

#[test]
fn explicit_settings_override_custom_defaults() {
    let mut defaults = Config::default();
    defaults.cluster.shards = 2;
    defaults.telemetry.log_filter = "warn".to_owned();
    let load = |variables: &[(&str, &str)]| {
        let variables = variables.iter().map(|(k, v)| ((*k).to_owned(), OsString::from(*v)));
        load_with_defaults(&defaults, None, variables).unwrap()
    };
    assert_eq!(load(&[]), defaults);
    let set = [("AX_CLUSTER__SHARDS", "7"), ("AX_TELEMETRY__LOG_FILTER", "info")];
    let config = load(&set);
    assert_eq!((config.cluster.shards, config.telemetry.log_filter.as_str()), (7, "info"));
}

#[test]
fn non_utf8_variable_is_rejected_only_if_it_sets_a_key() {
    use std::os::unix::ffi::OsStringExt;
    let odd = |name: &str| [(name.to_owned(), OsString::from_vec(vec![0xff]))].into_iter();
    let fault = load(None, odd("AX_STORE__URL")).unwrap_err();
    assert_eq!((fault.code, fault.field.as_str()), (Code::ConfigBadValue, "AX_STORE__URL"));
    assert_eq!(load(None, odd("AX_BIN")).unwrap(), Config::default());
}

#[test]
fn unknown_key_error_suggests_the_closest_key() {
    let fault = load_text("[cluster]\nshrads = 3\n", &[]).unwrap_err();
    assert_eq!(fault.code, Code::ConfigUnknownKey);
    assert_eq!(fault.field, "cluster.shrads");
    assert_eq!(fault.hint, "did you mean `cluster.shards`?");
    let fault = load_text("", &[("AX_STORE__ULR", "x")]).unwrap_err();
    assert_eq!(fault.hint, "did you mean `store.url`?");
}

#[test]
fn unrelated_variables_are_ignored_unless_they_resemble_a_key() {
    let others = [("AX_QUERY_SERVICE_HOST", "10.0.0.1"), ("AX_BIN", "x"), ("AX_SERVER", "y")];
    assert_eq!(load_text("", &others).unwrap(), Config::default());
    let fault = load_text("", &[("AX_STORE_URL", "x")]).unwrap_err();
    assert_eq!(fault.hint, "did you mean AX_STORE__URL, with two underscores?");
}

#[test]
fn wrongly_typed_or_out_of_range_value_is_rejected() {
    for (text, variables) in [
        ("[cluster]\nshards = \"many\"\n", &[][..]),
        ("[cluster]\nshards = 0\n", &[]),
        ("", &[("AX_CLUSTER__SHARDS", "many")]),
        ("[changes]\nbackend = \"rabbit\"\n", &[]),
        ("[query]\npoll_ms = 0\n", &[]),
        ("[query]\nscrub_bytes_per_second = 1\n", &[]),
        ("[store]\norphan_grace_seconds = 1\n", &[]),
        ("[store]\ncompression = \"lz4\"\n", &[]),
        ("[store]\ncompression_level = 20\n", &[]),
        ("[ingest]\nhistory_listen = \":7082\"\n", &[]),
        ("[query]\nhistory_urls = [\"mtls://ingest\"]\n", &[]),
    ] {
        assert_eq!(load_text(text, variables).unwrap_err().code, Code::ConfigBadValue, "{text}");
    }
}

/// The parser's message (`invalid type: string "5s", expected u64`) must be prefixed with the key.
#[test]
fn type_error_names_the_key() {
    for (section, line, key) in [
        ("query", "timeout_ms = \"5s\"", "query.timeout_ms"),
        ("cluster", "shards = \"2\"", "cluster.shards"),
        ("cluster", "shards = -1", "cluster.shards"),
        ("query", "listen = 7080", "query.listen"),
        ("indexer", "symbols = \"yes\"", "indexer.symbols"),
        ("telemetry", "log_format = \"xml\"", "telemetry.log_format"),
        ("changes.kafka", "acks = 1", "changes.kafka.acks"),
    ] {
        let fault = load_text(format!("[{section}]\n{line}\n"), &[]).unwrap_err();
        assert_eq!((fault.code, fault.field.as_str()), (Code::ConfigBadValue, key), "{line}");
        assert!(fault.message.starts_with(&format!("{key}: ")), "{fault:?}");
    }
    let fault = load_text("[query]\ntimeout_ms = \"5s\"", &[]).unwrap_err();
    assert_eq!(fault.hint, "the default is `timeout_ms = 10000`");
    assert_eq!(load_text("query = 5", &[]).unwrap_err().field, "query");
}

#[test]
fn file_with_bom_crlf_or_utf16_is_accepted() {
    let text = "\u{feff}[cluster]\r\nshards = 3\r\n";
    let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for saved in [text.as_bytes(), &utf16] {
        assert_eq!(load_text(saved, &[]).unwrap().cluster.shards, 3);
    }
    let fault = load_text(b"# caf\xe9\n", &[]).unwrap_err();
    assert_eq!(fault.code, Code::ConfigUnreadable);
    assert!(fault.message.ends_with("line 1 is not UTF-8; save the file in UTF-8"), "{fault:?}");
}

#[test]
fn store_timeouts_are_range_checked() {
    for (key, least, most) in [
        ("connect_ms", 10, 60_000),
        ("request_seconds", 1, 600),
        ("retry_seconds", 1, 300),
        ("completion_seconds", Config::default().store.request_seconds, 6 * 3600),
    ] {
        let load = |value: u64| load_text(format!("[store]\n{key} = {value}\n"), &[]);
        for wrong in [least - 1, most + 1] {
            let fault = load(wrong).unwrap_err();
            assert_eq!(fault.field, format!("store.{key}"), "{wrong}");
            assert!(fault.message.contains(&format!("between {least} and {most}")), "{fault:?}");
        }
        // `request_seconds` must not exceed `completion_seconds`.
        for right in [least, most.min(Config::default().store.completion_seconds)] {
            load(right).unwrap();
        }
    }
}

#[test]
fn unsupported_store_url_is_rejected() {
    let load = |url| load_text("", &[("AX_STORE__URL", url)]);
    for url in ["ftp://bucket", "bucket", "file://relative", "s3://", "s3://bucket/../x"] {
        let fault = load(url).unwrap_err();
        assert_eq!(
            (fault.code, fault.field.as_str()),
            (Code::ConfigBadValue, "store.url"),
            "{url}"
        );
    }
    for url in ["", "file:///var/lib/ax", "s3://bucket", "s3://bucket/some/prefix/"] {
        assert_eq!(load(url).unwrap().store.url, url);
    }
}

#[test]
fn reserved_kafka_properties_are_rejected() {
    let fault = load_text("[changes.kafka]\nacks = \"1\"", &[]).unwrap_err();
    assert_eq!((fault.code, fault.field.as_str()), (Code::ConfigBadValue, "changes.kafka"));
    assert!(fault.message.contains("`acks`"), "{fault:?}");
    load_text("[changes.kafka]\n\"security.protocol\" = \"ssl\"", &[]).unwrap();
}

#[test]
fn invalid_toml_error_gives_the_line() {
    let fault = load_text("[cluster\nshards = 1", &[]).unwrap_err();
    assert_eq!(fault.code, Code::ConfigUnreadable);
    assert!(fault.hint.contains("line 1"), "{fault:?}");
    let fault = load(Some(Path::new("/nowhere/at/all")), std::iter::empty()).unwrap_err();
    assert_eq!(fault.code, Code::ConfigUnreadable);
}

#[test]
fn additional_kafka_properties_are_accepted() {
    let config = load_text("[changes.kafka]\n\"security.protocol\" = \"ssl\"\n", &[]).unwrap();
    assert_eq!(config.changes.kafka["security.protocol"], "ssl");
}

#[test]
fn plaintext_api_key_is_not_echoed_in_the_error() {
    for text in ["keys.ci = 'axk_s3cret'", "keys.ci.hashes = 'axk_s3cret'"] {
        let message = load_text(text, &[]).unwrap_err().message;
        assert!(
            message.contains("a plaintext API key") && !message.contains("s3cret"),
            "{message}"
        );
    }
}

/// Returns each `section.key` in the reference page, with its default as TOML.
fn documented() -> Vec<(String, String)> {
    let page = include_str!("../../../../docs/reference/configuration.md");
    let rows = page.lines().filter_map(|line| line.strip_prefix("| `"));
    let cells = |row: &str| {
        let cells: Vec<&str> = row.split(" | ").collect();
        let of = |text: &str| text.trim_matches('`').to_owned();
        (of(cells[0]), of(cells[2]))
    };
    rows.map(cells).collect()
}

#[test]
fn docs_list_exactly_the_known_keys_and_defaults() {
    let mut keys = Vec::new();
    for (section, table) in known() {
        let table = table.as_table().unwrap();
        // The page documents the `_file` variants of secrets once, not per key.
        let is_of_secret =
            |key: &str| key.strip_suffix("_file").is_some_and(|secret| table.contains_key(secret));
        for (key, default) in table.iter().filter(|(key, _)| !is_of_secret(key)) {
            let default = match default {
                _ if section == "query"
                    && ["answer_bytes", "result_cache_bytes"].contains(&key.as_str()) =>
                {
                    "from the memory limit".to_owned()
                }
                Value::Table(free) if free.is_empty() => "{}".to_owned(),
                default => default.to_string(),
            };
            keys.push((format!("{section}.{key}"), default));
        }
    }
    let mut documented = documented();
    keys.sort();
    documented.sort();
    assert_eq!(
        documented, keys,
        "docs/reference/configuration.md on the left, the code on the right"
    );
}
