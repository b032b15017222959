//! Builds and reads the two tables of an upload. The file table leads from a version of a file to
//! its document. The symbol table leads from a symbol to the files that have it.

use crate::{SymbolId, too_large};
use ax_model::CodedError;
use ax_proto::scip::{Document, File, Part, Upload};
use std::collections::BTreeSet;

/// Maximum number of rows in the symbol table, which is built in memory at 16 bytes a row.
const MAX_ROWS: usize = 1 << 22;
/// Average number of rows in a part of the symbol table.
const ROWS_PER_PART: usize = 1 << 15;
/// Maximum number of packages in an upload. Every query node keeps their hashes in memory.
const MAX_PACKAGES: usize = 10_000;

/// How a file is related to a symbol.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// The symbol occurs in the file.
    Uses = 1,
    /// The file defines the symbol.
    Defines = 2,
    /// The file has a symbol that implements this one or shares its references.
    Extends = 4,
}

/// Returns the number of parts of an upload.
pub fn num_parts(upload: &Upload) -> u32 {
    file_part(upload).saturating_add(1).saturating_add(upload.num_symbol_parts)
}

/// Returns the number of the part with the file table.
pub fn file_part(upload: &Upload) -> u32 {
    upload.num_document_parts
}

/// Returns the number of the part of the symbol table that has `key`.
pub fn symbol_part(upload: &Upload, key: u64) -> u32 {
    file_part(upload).saturating_add(1).saturating_add(range_of(key, upload.num_symbol_parts))
}

/// Looks up a version of a file in the file table.
pub fn find_file<'a>(table: &'a Part, path: &str, blob: &str) -> Option<&'a File> {
    let index = table.files.binary_search_by(|file| file.path.as_str().cmp(path)).ok()?;
    Some(&table.files[index]).filter(|file| file.blob == blob)
}

/// Returns the files that have `role` for a symbol with this key, as indexes into the file table.
/// Different symbols can have the same key, so check the file's document.
pub fn files_with(table: &Part, key: u64, role: Role) -> Vec<usize> {
    let first = table.keys.partition_point(|other| *other < key);
    let rows = table.keys.iter().zip(&table.key_files).zip(&table.key_roles).skip(first);
    let rows = rows.take_while(|((other, _), _)| **other == key);
    rows.filter(|(_, roles)| **roles & role as u32 != 0).map(|((_, it), _)| *it as usize).collect()
}

fn range_of(key: u64, num_ranges: u32) -> u32 {
    ((u128::from(key) * u128::from(num_ranges)) >> 64) as u32
}

/// Collects the tables while the documents are read.
#[derive(Default)]
pub(crate) struct Builder {
    /// The files in the order of their documents, each with its position in that order.
    files: Vec<(File, usize)>,
    /// The key, the file and the roles.
    rows: Vec<(u64, u32, u32)>,
    packages: BTreeSet<u64>,
    defined_packages: BTreeSet<u64>,
}

impl Builder {
    pub fn add(&mut self, file: File, document: &Document) -> Result<(), CodedError> {
        let mut roles = vec![Role::Uses as u32; document.symbols.len()];
        for occurrence in document.occurrences.iter().filter(|it| it.is_definition) {
            roles[occurrence.symbol as usize] |= Role::Defines as u32;
        }
        for (symbol, roles) in document.symbols.iter().zip(roles) {
            self.add_row(&symbol.id, roles)?;
            for other in symbol.implements.iter().chain(&symbol.shares_references) {
                self.add_row(other, Role::Extends as u32)?;
            }
        }
        self.files.push((file, self.files.len()));
        Ok(())
    }

    fn add_row(&mut self, symbol: &str, roles: u32) -> Result<(), CodedError> {
        let symbol = SymbolId::new(symbol);
        let Some(key) = symbol.key() else { return Ok(()) };
        if self.rows.len() == MAX_ROWS {
            return Err(too_large(format!("the files have more than {MAX_ROWS} symbols in total")));
        }
        self.rows.push((key, self.files.len() as u32, roles));
        if let Some(keys) = symbol.package_keys() {
            self.packages.insert(keys[0]);
            if roles & Role::Defines as u32 != 0 {
                self.defined_packages.extend(keys);
            }
        }
        if self.packages.len().max(self.defined_packages.len() / 2) > MAX_PACKAGES {
            return Err(too_large(format!("the index has more than {MAX_PACKAGES} packages")));
        }
        Ok(())
    }

    /// Describes the tables in `upload`, and returns their parts in order.
    pub fn finish(mut self, upload: &mut Upload) -> Vec<Part> {
        self.files.sort_unstable_by(|(a, _), (b, _)| a.path.cmp(&b.path));
        let mut sorted_index = vec![0; self.files.len()];
        for (index, (_, position)) in self.files.iter().enumerate() {
            sorted_index[*position] = index as u32;
        }
        let num_ranges = self.rows.len().div_ceil(ROWS_PER_PART).max(1);
        let mut parts = vec![Part::default(); 1 + num_ranges];
        parts[0].files = self.files.into_iter().map(|(file, _)| file).collect();
        self.rows.sort_unstable();
        for (key, file, roles) in self.rows {
            let part = &mut parts[1 + range_of(key, num_ranges as u32) as usize];
            part.keys.push(key);
            part.key_files.push(sorted_index[file as usize]);
            part.key_roles.push(roles);
        }
        upload.num_symbol_parts = num_ranges as u32;
        upload.packages = self.packages.into_iter().collect();
        upload.defined_packages = self.defined_packages.into_iter().collect();
        parts
    }
}
