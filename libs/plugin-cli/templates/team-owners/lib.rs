//! Tags each file with the team that owns its folder.

wit_bindgen::generate!({ world: "analyser" });

use ax::plugin::config;

struct Plugin;
export!(Plugin);

impl Guest for Plugin {
    fn analyse(files: Vec<File>) -> Vec<Findings> {
        let owners = config::get("owners").unwrap_or_default();
        let rules = owners.split([',', '\n']).filter_map(|rule| rule.split_once('='));
        let rules: Vec<_> = rules.map(|(folder, team)| (folder.trim(), team.trim())).collect();
        files.iter().map(|file| findings(file, &rules)).collect()
    }
}

fn findings(file: &File, rules: &[(&str, &str)]) -> Findings {
    let whole = format!("{}/{}", file.repo, file.path);
    let fitting = rules.iter().filter(|(it, _)| file.path.starts_with(it) || whole.starts_with(it));
    let (tags, fields) = match fitting.max_by_key(|(folder, _)| folder.len()) {
        Some((_, team)) => {
            (vec![format!("team-{team}")], vec![Field { name: "team".into(), value: team.to_string() }])
        }
        None => (vec!["unowned".into()], Vec::new()),
    };
    Findings { tags, fields, definitions: Vec::new(), references: Vec::new() }
}
