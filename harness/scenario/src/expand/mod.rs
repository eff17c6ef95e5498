//! Rewrites a parsed scenario before it is checked: embeds files, applies parameters and `--set`,
//! fills in implied defaults, and resolves the axes of the matrix.

pub mod axis;
mod bare;
mod controller_manager;
pub mod conversion;
pub mod files;
pub mod moved;
pub mod operator;
pub mod parameters;
pub mod path;
pub mod references;
mod text_size;
mod unquoted;

use crate::parse::tree::Node;
use crate::parse::{lists, renamed};

/// Rewrites `root` into its canonical form, with current names and implied defaults. Call it after
/// each change by `--set`, an axis or a remedy.
pub(crate) fn normalize(root: &mut Node) {
    renamed::normalize(root);
    lists::unpack(root);
    bare::normalize(root);
    operator::normalize(root);
    conversion::normalize(root);
    text_size::normalize(root);
    unquoted::normalize(root);
}
