//! Measurements that need details which traces omit to save memory. Each reads the evidence files
//! again, but only in the cells that need it.

pub(super) mod deletes;
mod loss_details;
mod reviews;
mod unchanged;
