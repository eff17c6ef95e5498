//! The messages between the coordinator and its workers. Each is one line of JSON with a protocol
//! version, so that different kab versions cannot misread each other.

use kab_evidence::clock::Mono;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::Report;
use crate::live::Sample;

/// The protocol version. Increase it for any change that the other side could misread.
pub const PROTOCOL: u32 = 2;

/// The length of a malformed line's excerpt in an error.
const MAX_EXCERPT_CHARS: usize = 200;

/// From the coordinator to a worker.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "message", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum CoordinatorMessage<J> {
    /// The first message. Makes the receiver worker number `worker` (from 0) of `of` workers.
    Assign {
        worker: u32,
        of: u32,
        /// The complete load. The worker selects its own slice of the schedule.
        job: J,
    },
    /// Sets the start of the schedule, which is the same for all workers.
    Start {
        at: Mono,
        /// Requests [`WorkerMessage::Progress`], which an older coordinator cannot read.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        progress: bool,
    },
    /// Send nothing more, and report.
    Stop,
}

/// From a worker to the coordinator.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "message", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum WorkerMessage {
    /// The worker is ready to start.
    Ready {
        /// Identifies its clock; see [`kab_evidence::clock::origin`].
        clock: String,
        /// The number of operations in its slice.
        scheduled: u64,
    },
    /// Its totals so far, once a second.
    Progress { sample: Sample },
    /// All its operations have ended.
    Done { report: Box<Report> },
    /// The worker cannot run the job.
    Failed { reason: String },
}

/// A line was not a message of this protocol.
#[derive(Debug, thiserror::Error)]
pub enum ProtocolError {
    #[error(
        "the other process uses version {found} of the worker protocol, this one {PROTOCOL}: use \
         the same kab version for both"
    )]
    Version { found: u32 },
    #[error("not a message of the worker protocol ({source}): {line}")]
    Malformed { line: String, source: serde_json::Error },
}

/// Parsed first, because the rest of a line depends on the version.
#[derive(Deserialize)]
struct Version {
    protocol: u32,
}

#[derive(Serialize)]
struct Envelope<'a, M> {
    protocol: u32,
    #[serde(flatten)]
    message: &'a M,
}

/// Encodes `message` as one line, including the newline.
pub fn write<M: Serialize>(message: &M) -> Result<String, serde_json::Error> {
    let line = serde_json::to_string(&Envelope { protocol: PROTOCOL, message })?;
    Ok(line + "\n")
}

/// Decodes one line. Rejects other protocol versions.
pub fn read<M: DeserializeOwned>(line: &str) -> Result<M, ProtocolError> {
    let malformed = |source| ProtocolError::Malformed {
        line: line.trim_end().chars().take(MAX_EXCERPT_CHARS).collect(),
        source,
    };
    let Version { protocol } = serde_json::from_str(line).map_err(malformed)?;
    if protocol != PROTOCOL {
        return Err(ProtocolError::Version { found: protocol });
    }
    serde_json::from_str(line).map_err(malformed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_round_trip() {
        let commands = [
            CoordinatorMessage::Assign { worker: 1, of: 4, job: "a job\nof two lines".to_owned() },
            CoordinatorMessage::Start { at: Mono::from_nanos(u64::MAX), progress: true },
            CoordinatorMessage::Stop,
        ];
        for command in commands {
            let line = write(&command).unwrap();
            assert_eq!(line.matches('\n').count(), 1);
            assert_eq!(read::<CoordinatorMessage<String>>(&line).unwrap(), command);
        }
        let report = Box::new(Report { reached: 7, ..Report::default() });
        for reply in [
            WorkerMessage::Ready { clock: "boot".into(), scheduled: 9 },
            WorkerMessage::Progress { sample: Sample { ok: 3, ..Sample::default() } },
            WorkerMessage::Done { report },
            WorkerMessage::Failed { reason: "no".into() },
        ] {
            assert_eq!(read::<WorkerMessage>(&write(&reply).unwrap()).unwrap(), reply);
        }
    }

    /// If these lines change, increase `PROTOCOL`.
    #[test]
    fn version_2_format_is_stable() {
        let start =
            write(&CoordinatorMessage::<()>::Start { at: Mono::from_nanos(5), progress: false })
                .unwrap();
        assert_eq!(start, "{\"protocol\":2,\"message\":\"start\",\"at\":5}\n");
        let ready = write(&WorkerMessage::Ready { clock: "b".into(), scheduled: 2 }).unwrap();
        assert_eq!(
            ready,
            "{\"protocol\":2,\"message\":\"ready\",\"clock\":\"b\",\"scheduled\":2}\n"
        );
    }

    #[test]
    fn rejects_other_versions_and_malformed_lines() {
        let error =
            read::<WorkerMessage>(r#"{"protocol":1,"message":"sing","song":[1]}"#).unwrap_err();
        assert!(matches!(error, ProtocolError::Version { found: 1 }), "{error}");
        assert!(error.to_string().contains("version 1"), "{error}");
        for bad in ["", "hello", r#"{"message":"stop"}"#, r#"{"protocol":2,"message":"sing"}"#] {
            let error = read::<WorkerMessage>(bad).unwrap_err();
            assert!(matches!(error, ProtocolError::Malformed { .. }), "{error}");
        }
    }
}
