use super::*;
use std::io::Write;

fn load_text(text: impl AsRef<[u8]>, variables: &[(&str, &str)]) -> Result<Config, Fault> {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(text.as_ref()).unwrap();
    let variables = variables.iter().map(|(k, v)| ((*k).to_owned(), OsString::from(*v)));
    load(Some(file.path()), variables)
}

#[test]
fn defaults_are_valid() {
    let config = load(None, std::iter::empty()).unwrap();
    assert_eq!(config, Config::default());
    // Load balancers keep idle connections for up to an hour, and answer 502 when the node closes one first.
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
fn what_is_set_wins_over_other_defaults() {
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
fn a_variable_that_is_no_text_is_refused_only_if_it_is_ours() {
    use std::os::unix::ffi::OsStringExt;
    let odd = |name: &str| [(name.to_owned(), OsString::from_vec(vec![0xff]))].into_iter();
    let fault = load(None, odd("AX_STORE__URL")).unwrap_err();
    assert_eq!((fault.code, fault.field.as_str()), (Code::ConfigBadValue, "AX_STORE__URL"));
    assert_eq!(load(None, odd("AX_BIN")).unwrap(), Config::default());
}

#[test]
fn an_unknown_key_is_refused_with_the_nearest() {
    let fault = load_text("[cluster]\nshrads = 3\n", &[]).unwrap_err();
    assert_eq!(fault.code, Code::ConfigUnknownKey);
    assert_eq!(fault.field, "cluster.shrads");
    assert_eq!(fault.hint, "did you mean `cluster.shards`?");
    let fault = load_text("", &[("AX_STORE__ULR", "x")]).unwrap_err();
    assert_eq!(fault.hint, "did you mean `store.url`?");
}

#[test]
fn variables_of_others_are_left_alone_unless_they_read_like_a_key() {
    let others = [("AX_QUERY_SERVICE_HOST", "10.0.0.1"), ("AX_BIN", "x"), ("AX_SERVER", "y")];
    assert_eq!(load_text("", &others).unwrap(), Config::default());
    let fault = load_text("", &[("AX_STORE_URL", "x")]).unwrap_err();
    assert_eq!(fault.hint, "did you mean AX_STORE__URL, with two underscores?");
}

#[test]
fn a_value_of_another_type_or_range_is_refused_by_name() {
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
    ] {
        assert_eq!(load_text(text, variables).unwrap_err().code, Code::ConfigBadValue, "{text}");
    }
}

/// What broke: the message said `invalid type: string "5s", expected u64`, and of which key it was nowhere.
#[test]
fn a_value_of_another_type_names_its_key() {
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
fn a_file_is_read_as_editors_save_it() {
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
fn times_that_the_store_may_take_have_bounds() {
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
        // A longer request needs a longer completion.
        for right in [least, most.min(Config::default().store.completion_seconds)] {
            load(right).unwrap();
        }
    }
}

#[test]
fn a_url_that_no_store_has_is_refused() {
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
fn settings_of_kafka_that_correctness_rests_on_are_refused() {
    let fault = load_text("[changes.kafka]\nacks = \"1\"", &[]).unwrap_err();
    assert_eq!((fault.code, fault.field.as_str()), (Code::ConfigBadValue, "changes.kafka"));
    assert!(fault.message.contains("`acks`"), "{fault:?}");
    load_text("[changes.kafka]\n\"security.protocol\" = \"ssl\"", &[]).unwrap();
}

#[test]
fn a_file_that_is_no_toml_says_where() {
    let fault = load_text("[cluster\nshards = 1", &[]).unwrap_err();
    assert_eq!(fault.code, Code::ConfigUnreadable);
    assert!(fault.hint.contains("line 1"), "{fault:?}");
    let fault = load(Some(Path::new("/nowhere/at/all")), std::iter::empty()).unwrap_err();
    assert_eq!(fault.code, Code::ConfigUnreadable);
}

#[test]
fn settings_of_the_kafka_library_are_free() {
    let config = load_text("[changes.kafka]\n\"security.protocol\" = \"ssl\"\n", &[]).unwrap();
    assert_eq!(config.changes.kafka["security.protocol"], "ssl");
}

#[test]
fn a_key_in_the_place_of_its_declaration_is_not_repeated() {
    for text in ["keys.ci = 'axk_s3cret'", "keys.ci.hashes = 'axk_s3cret'"] {
        let message = load_text(text, &[]).unwrap_err().message;
        assert!(message.contains("a key itself") && !message.contains("s3cret"), "{message}");
    }
}

/// `section.key` and its default as TOML.
fn documented() -> Vec<(String, String)> {
    let page = include_str!("../../../../docs/configuration.md");
    let rows = page.lines().filter_map(|line| line.strip_prefix("| `"));
    let cells = |row: &str| {
        let cells: Vec<&str> = row.split(" | ").collect();
        let of = |text: &str| text.trim_matches('`').to_owned();
        (of(cells[0]), of(cells[2]))
    };
    rows.map(cells).collect()
}

#[test]
fn the_page_has_every_key_with_its_default_and_no_other() {
    let mut keys = Vec::new();
    for (section, table) in known() {
        let table = table.as_table().unwrap();
        // The page says once that each secret may stand in a file.
        let is_of_secret =
            |key: &str| key.strip_suffix("_file").is_some_and(|secret| table.contains_key(secret));
        for (key, default) in table.iter().filter(|(key, _)| !is_of_secret(key)) {
            let default = match default {
                Value::Table(free) if free.is_empty() => "{}".to_owned(),
                default => default.to_string(),
            };
            keys.push((format!("{section}.{key}"), default));
        }
    }
    let mut documented = documented();
    keys.sort();
    documented.sort();
    assert_eq!(documented, keys, "docs/configuration.md on the left, the program on the right");
}
