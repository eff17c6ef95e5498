//! Splits one load across several worker processes: their protocol, and the merging of their
//! results.
//!
//! A *coordinator* exchanges lines of JSON with each *worker* over one byte stream per direction:
//! stdin and stdout of a child process, or a TCP connection to a pod of an Indexed Job.
//!
//! ```text
//! coordinator                          worker k of n
//!   assign {worker, of, job}  ───────>   takes slice k of the job's schedule,
//!                                        connects, prepares
//!              <───────  ready {clock, scheduled}
//!   (once all are ready)
//!   start {at}                ───────>   first operation due at `at` + offset
//!              <───────  progress {sample}, once a second
//!   stop                      ───────>   sends nothing more, awaits what is in flight
//!              <───────  done {report}   or   failed {reason}
//! ```
//!
//! - **One schedule.** Worker i mod n sends operation i, with its original id, payload and time. So
//!   n workers send exactly what one would send.
//! - **One start.** It is a `CLOCK_MONOTONIC` time, so the coordinator rejects a worker with another
//!   clock, unless it has measured the offset and converts the times.
//! - **One summary.** Reports contain complete HDR histograms, which merge without loss.
//! - **Separate operation logs.** The job, which is opaque to the protocol, contains each log's
//!   path. A child process writes into the run's folder. The log of a pod is fetched after `done`.
//! - **End of stream means that the other side has exited.** A worker then stops. A coordinator
//!   counts the worker as lost. Before the start, this aborts the load. After it, the other workers
//!   continue, the missing operations are counted, and the measurement is invalid.

mod message;
mod report;
mod state;

pub use message::{CoordinatorMessage, PROTOCOL, ProtocolError, WorkerMessage, read, write};
pub use report::{Indices, Report};
pub use state::{Lost, Merged, Next, WorkerPool};
