//! The container format of a segment file: named, checksummed sections and a footer. The indexes
//! read and write their sections through this module, and `segment` assembles them.

pub(crate) mod format;
pub(crate) mod on_demand;
pub(crate) mod sections;
