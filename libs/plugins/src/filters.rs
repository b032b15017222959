//! Runs file contents through all filters in name order. Each filter sees the previous one's
//! output.

use crate::{
    Plugin, State, World,
    interface::{Input, Output, Span, Text, Verdict, to_plugin_text},
    sandbox::Failure,
};
use ax_model::{Code, CodedError, SkipReason};
use bytes::Bytes;

/// The filtered text, with its length unchanged, or the reason why it must not be indexed.
pub type Filtered = Result<Bytes, SkipReason>;
use std::collections::BTreeSet;

impl State {
    /// Checks whether file contents must go through [`State::filter`].
    pub fn has_filters(&self) -> bool {
        self.catalogue.is_err()
            || !self.required.is_empty()
            || self.of(World::Filter).next().is_some()
    }

    /// Returns the names of all filters that were ever installed, according to the catalogue.
    pub fn filters_ever_installed(&self) -> BTreeSet<String> {
        let releases = self.catalogue.iter().flat_map(|it| &it.releases);
        let filters = releases.filter(|it| it.manifest.world == World::Filter && it.installs > 0);
        filters.map(|it| it.manifest.name.clone()).collect()
    }

    /// Checks that the catalogue is loaded, the required filters are enabled, and every filter can
    /// be called.
    pub fn require_filters(&self) -> Result<(), CodedError> {
        self.catalogue.as_ref().map_err(CodedError::clone)?;
        let is_there = |name: &&String| self.of(World::Filter).any(|it| it.manifest.name == **name);
        if let Some(name) = self.required.iter().find(|name| !is_there(name)) {
            let message = format!(
                "`plugins.required` lists `{name}`, which is not an enabled filter; install it \
                 with `ax plugin install {name}`"
            );
            return Err(CodedError::new(Code::PluginUnavailable, message));
        }
        self.of(World::Filter).try_for_each(|it| it.plugin().map(drop))
    }

    /// Filters files from one repository. Fails if a filter cannot be called. This call blocks.
    pub fn filter(
        &self,
        repo: &str,
        files: Vec<(String, Bytes)>,
    ) -> Result<Vec<Filtered>, CodedError> {
        self.require_filters()?;
        let mut files: Vec<(String, Filtered)> =
            files.into_iter().map(|(path, text)| (path, Ok(text))).collect();
        for slot in self.of(World::Filter) {
            let (mut texts, mut shown) = (Vec::new(), Vec::new());
            for (path, left) in files.iter_mut().filter(|(path, _)| slot.concerns(path)) {
                let Ok(text) = &*left else { continue };
                texts.push(Text {
                    repo: repo.to_owned(),
                    path: path.clone(),
                    text: to_plugin_text(text),
                });
                shown.push((&*path, left));
            }
            if texts.is_empty() {
                continue;
            }
            let plugin = slot.plugin()?;
            let outputs = plugin.call_for_each(&Input::Check(texts), None);
            for ((path, left), output) in shown.into_iter().zip(outputs) {
                let off = || {
                    CodedError::new(
                        Code::PluginUnavailable,
                        format!(
                            "the filter `{}` is switched off, or timed out waiting for CPU time \
                             or a response",
                            slot.manifest.name
                        ),
                    )
                };
                let output = output.ok_or_else(off)?;
                *left = left.clone().and_then(|text| carry_out(plugin, (repo, path), text, output));
            }
        }
        Ok(files.into_iter().map(|(_, left)| left).collect())
    }
}

fn carry_out(
    plugin: &Plugin,
    (repo, path): (&str, &str),
    text: Bytes,
    output: Result<Output, Failure>,
) -> Filtered {
    let Ok(Output::Verdicts(mut verdicts)) = output else { return Err(SkipReason::FilterFailed) };
    match verdicts.pop().ok_or(SkipReason::FilterFailed)? {
        Verdict::Keep => Ok(text),
        Verdict::Redact(spans) => Ok(redacted(&text, spans).into()),
        Verdict::Skip(reason) => {
            plugin.log_skip(repo, path, &reason);
            Err(SkipReason::Filtered)
        }
    }
}

/// Masks the spans with `*`, preserving line breaks and offsets. Each byte is written at most once,
/// even if spans overlap.
fn redacted(text: &[u8], mut spans: Vec<Span>) -> Vec<u8> {
    spans.sort_by_key(|span| span.start);
    let (mut text, mut done) = (text.to_vec(), 0);
    for Span { start, end } in spans {
        let part = text.get_mut(done.max(start as usize)..end as usize).unwrap_or_default();
        part.iter_mut().filter(|byte| !matches!(byte, b'\n' | b'\r')).for_each(|byte| *byte = b'*');
        done = done.max(end as usize);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spans_become_stars_in_any_order_and_lines_stay() {
        let spans = [(9, 11), (1, 7), (2, 4), (0, 0)].map(|(start, end)| Span { start, end });
        assert_eq!(redacted("aé\r\nbcdefg!".as_bytes(), spans.into()), b"a**\r\n**de**!");
    }
}
