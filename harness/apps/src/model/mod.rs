//! What all systems under test share: the Todo entity, its business rules, and the set of defects.

pub mod defect;
pub mod entity;
pub mod rules;
