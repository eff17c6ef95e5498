use super::Kind::{self, *};
pub const ROOTS: [(&str, Kind); 0] = [];
pub const PROBE: Kind = Group(&[]);
pub(super) const VERBS: [(&str, Kind); 0] = [];
