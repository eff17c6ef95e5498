//! The cost model: predicts the storage, memory and CPU use of a workload from fitted measurements.
//! `reports/budgets.md` explains it.
//!
//! | module | purpose |
//! |---|---|
//! | `shape` | the properties of an object that decide its costs |
//! | `nesting` | the shapes of real objects of a given size |
//! | `cells` | the matrix cells that the model reads |
//! | `least_squares` | the fit |
//! | `retention` | how etcd and the watch cache keep versions, from their source code |
//! | `objects` | bytes per object, from `cost-of-objects` |
//! | `requests` | CPU time per request, from `cost-of-requests` |
//! | `restart` | memory and CPU time when all watchers list again |
//! | `model` | predictions for a workload |
//! | `rules` | when a prediction counts as a risk |
//! | `answer` | how well a workload fits a memory limit, by these rules |
//! | `workload` | predictions beside the measurements of `workload` |

mod answer;
mod cells;
mod least_squares;
mod model;
mod nesting;
mod objects;
mod requests;
mod restart;
mod retention;
mod rules;
mod shape;
mod workload;

pub use crate::measure::resources::{Cost, ProcessCost};
pub use answer::Fit;
pub use model::{CostModel, Prediction, Ranges, Workload};
pub use nesting::{NESTINGS, Nesting};
pub use objects::{Footprint, HeapCosts, ObjectCosts, ObjectSample};
pub use requests::{RequestCosts, RequestSample, UnitCost};
pub use restart::{FasterTimes, Restart};
pub use rules::{RULES, Rules};
pub use shape::{Shape, Structure};
pub use workload::WorkloadCheck;
