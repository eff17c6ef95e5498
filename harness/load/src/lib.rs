//! The load generator. [`run_load`] sends the operations of a [`LoadSpec`], logs each of them, and
//! returns a [`LoadSummary`].
//!
//! | stage | modules |
//! |---|---|
//! | random choices (`random/`) | [`draw`], [`weighted`], [`zipf`] |
//! | when to send (`timing/`) | [`schedule`] (open loop), [`closed`], [`arrivals`] |
//! | what to send (`operation/`) | [`workload`], [`keys`], [`rolling`], [`payload`], combined in [`work`] |
//! | how to encode it | [`dialect`] |
//! | sending | [`spec`], [`generator`], `engine`, [`live`], [`summary`] |
//! | receiving notifications | [`subscriber`] |
//!
//! On top of this, [`seed`](mod@seed) creates initial data, [`workers`] splits a load across
//! processes, and [`capacity`] searches for the highest sustainable rate.

pub mod capacity;
pub mod dialect;
mod engine;
pub mod generator;
pub mod live;
mod operation;
mod random;
pub mod seed;
pub mod spec;
pub mod subscriber;
pub mod summary;
mod timing;
pub mod workers;

pub use operation::{keys, payload, rolling, work, workload};
pub use random::{draw, weighted, zipf};
pub use timing::{arrivals, closed, schedule};

pub use arrivals::Arrivals;
pub use closed::{Closed, ThinkTime, Until};
pub use dialect::{BuiltIn, CustomResource, Dialect, Gateway, Spread, Template, share};
pub use generator::{LoadError, run_load, run_sampled_load};
pub use keys::{Keys, Popularity};
pub use live::Sample;
pub use payload::Todos;
pub use schedule::{Schedule, ScheduleError};
pub use seed::{SeedError, SeedSpec, seed};
pub use spec::{LoadSpec, Waiting};
pub use subscriber::{Behaviour, Receipts, Subscriber, SubscriberError};
pub use summary::{EncodingCounts, LoadSummary, Outcomes};
pub use work::Work;
pub use workload::{Action, Deadlines, Identities, Mix};
