//! Reads and writes the repository records in a segment.

use crate::{
    EngineError, Result,
    layout::{
        format::{section, u32_at},
        sections::{SectionWriter, Sections},
    },
};
use ax_model::{RepoName, RepositoryInfo};
use ax_proto::search::{Branch, BranchOrigin, Repository};
use prost::Message;

ax_model::repository_conversions!(Repository, Branch, BranchOrigin);

/// Writes the `repositories` section.
pub(crate) fn write<'a>(
    infos: impl Iterator<Item = &'a RepositoryInfo>,
    out: &mut SectionWriter,
) -> Result<()> {
    out.begin(section::REPOSITORIES);
    for info in infos {
        let bytes = repository_to_proto(info).encode_to_vec();
        out.write(&(bytes.len() as u32).to_le_bytes())?;
        out.write(&bytes)?;
    }
    Ok(())
}

/// Reads the `repositories` section.
pub(crate) fn read(sections: &Sections) -> Result<Vec<RepositoryInfo>> {
    let bytes = sections.get(section::REPOSITORIES)?;
    let mut rest = bytes.as_slice();
    let mut infos = Vec::new();
    while !rest.is_empty() {
        let len = u32_at(rest, 0)? as usize;
        let bad = || EngineError::corrupt(section::REPOSITORIES, "record is truncated");
        let (info, after) = rest[4..].split_at_checked(len).ok_or_else(bad)?;
        infos.push(from_bytes(info)?);
        rest = after;
    }
    Ok(infos)
}

/// Converts a repository record to the protobuf message used in segments and query responses.
pub fn repository_to_proto(info: &RepositoryInfo) -> Repository {
    Repository { name: info.name.to_string(), ..repository_to_message(info) }
}

fn from_bytes(bytes: &[u8]) -> Result<RepositoryInfo> {
    let bad = |what: String| EngineError::corrupt(section::REPOSITORIES, what);
    let mut message = Repository::decode(bytes).map_err(|error| bad(error.to_string()))?;
    let name = RepoName::new(std::mem::take(&mut message.name));
    Ok(repository_from_message(name.map_err(|error| bad(error.to_string()))?, message))
}
