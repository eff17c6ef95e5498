//! `kab schema`: prints a JSON schema from `schemas/`. Tests keep these files in sync with the Rust types.

use crate::args::FileFormat;
use crate::exit::{Exit, Failure};

const RECORD: &str = include_str!("../../../../schemas/record.schema.json");
const REPORT: &str = include_str!("../../../../schemas/report.schema.json");
const SCENARIO: &str = include_str!("../../../../schemas/scenario.schema.json");
const SUITE: &str = include_str!("../../../../schemas/suite.schema.json");

pub fn run(format: FileFormat) -> Result<Exit, Failure> {
    let schema = match format {
        FileFormat::Record => RECORD,
        FileFormat::Report => REPORT,
        FileFormat::Scenario => SCENARIO,
        FileFormat::Suite => SUITE,
    };
    anstream::print!("{schema}");
    Ok(Exit::AsExpected)
}
