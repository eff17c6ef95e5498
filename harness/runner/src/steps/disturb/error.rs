//! Why the step could not test the operator. None of these is a finding.
//!
//! The `disturb` step injects faults while an operator reconciles a test object. A life is one pass
//! of that object through create, update, delete and create again.

use super::proxy::BoxError;

#[derive(Debug, thiserror::Error)]
pub enum DisturbError {
    #[error("kab does not run the operator as a process; set `operator.command`")]
    NoProcess,
    #[error("cannot start the proxy for the operator: {0}")]
    Proxy(BoxError),
    #[error("the API server rejected {request}: {message}")]
    Rejected { request: String, message: String, status: Option<u16> },
    #[error(
        "timed out after {seconds} s because {cause}; see logs/operator.log, or raise `busyTimeout`"
    )]
    Unsettled { seconds: u64, cause: String },
    #[error(
        "the operator did not reconcile a new object, although there was no fault; see \
         logs/operator.log, or raise `retriesWithin`"
    )]
    NotReconciled,
    #[error(
        "the operator watches only with WebSockets, which kab's proxy does not support; let its \
         client use HTTP for watches"
    )]
    OnlyWebSockets,
    #[error(
        "the operator keeps exiting behind kab's proxy, which supports neither `exec` nor port \
         forwarding; see logs/operator.log"
    )]
    Exits,
    #[error(
        "the operator behaves differently in each undisturbed life, so kab has nothing to compare \
         with; raise `quiet`"
    )]
    Erratic,
    #[error(
        "the operator's writes time out in the API server, so kab cannot tell which children exist; \
         see logs/operator.log, and check the webhooks and the load of this machine"
    )]
    WritesTimeOut,
    #[error("this operator has no case `{name}`; its cases are: {known}")]
    UnknownCase { name: String, known: String },
    #[error(transparent)]
    Request(#[from] crate::api::RequestError),
    #[error(transparent)]
    Process(#[from] kab_lab::process::ProcessError),
}
