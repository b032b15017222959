//! Generates the quorum's wire types. They are not in `ax-proto`, whose other messages this crate must not know.

const FILE: &str = "../../proto/ax/quorum/v1/quorum.proto";

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed={FILE}");
    tonic_prost_build::configure().bytes(".ax").compile_protos(&[FILE], &["../../proto"])?;
    Ok(())
}
