//! Turns an operation's index into a request and a log record, by combining the mix, payload,
//! identity and dialect of a step.

use std::sync::Arc;

use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use kab_evidence::oplog::{OpKind, OpRecord, Outcome};
use kab_wire::Peer;

use crate::dialect::{Dialect, OpInput, RequestBuffer};
use crate::payload::Todos;
use crate::workload::{Action, Deadlines, Identities, Mix};

/// Everything that defines the operations of a step, except their timing.
#[derive(Debug, Clone)]
pub struct Work {
    /// The step name for the operation log.
    pub step: String,
    /// Chooses the kind and target of each operation.
    pub mix: Mix,
    /// Generates the payloads, and the names of new entities.
    pub todos: Todos,
    /// The generator of the step that created the existing entities. It gives the names for
    /// [`Action::entity`].
    pub existing: Option<Todos>,
    /// After its deadline, an operation has an unknown outcome, or has failed if nothing was sent.
    pub deadlines: Deadlines,
    /// Chooses the account that sends each operation.
    pub identities: Identities,
    /// The connection settings of each identity; at least one. If there are too few, they are
    /// reused in turn.
    pub peers: Vec<Peer>,
    pub dialect: Arc<dyn Dialect>,
    /// The run's nonce: the first half of every operation id.
    pub nonce: u64,
    /// The sequence number of operation 0. The next step must continue after this step's last
    /// number, so that ids stay unique.
    pub first_sequence: u64,
}

/// An operation that is built in advance, so that sending it takes minimal time.
pub(crate) struct Prepared {
    /// The operation's number within its load.
    pub index: u64,
    pub kind: OpKind,
    /// The index of the account that sends it, and of that account's connection pool.
    pub peer: usize,
    /// Its line for the operation log, completed when it ends.
    pub record: OpRecord,
    pub request: RequestBuffer,
}

impl Work {
    /// The id of the step's operation `index`.
    pub const fn op(&self, index: u64) -> OpId {
        OpId::new(self.nonce, self.first_sequence.wrapping_add(index))
    }

    /// Returns the name of the entity that operation `index` targets, or `None` for a list.
    pub fn key(&self, index: u64) -> Option<String> {
        self.key_of(self.mix.action(index), index)
    }

    fn key_of(&self, action: Action, index: u64) -> Option<String> {
        match (action, action.entity().or_else(|| self.mix.added(index))) {
            (Action::List, _) => None,
            (_, Some(entity)) => Some(self.existing.as_ref().unwrap_or(&self.todos).code(entity)),
            _ => Some(self.todos.code(index)),
        }
    }

    /// Builds operation `index` with the scheduled start `intended`. Reuses the buffers `request`
    /// and `fields`.
    pub(crate) fn prepare(
        &self,
        index: u64,
        intended: Mono,
        mut request: RequestBuffer,
        fields: &mut Vec<u8>,
    ) -> Prepared {
        let action = self.mix.action(index);
        let kind = action.kind();
        let key = self.key_of(action, index);
        let op = self.op(index);
        fields.clear();
        if kind.has_payload() {
            self.todos.write_fields(index, fields);
        }
        let input = OpInput { op, kind, name: key.as_deref().unwrap_or_default(), fields };
        self.dialect.compose(&input, &mut request);
        let record = OpRecord {
            op,
            step: self.step.clone(),
            kind,
            key,
            intended,
            sent: None,
            done: None,
            outcome: Outcome::Failed,
            class: String::new(),
            uid: None,
            rv: None,
            bytes_out: 0,
            bytes_in: 0,
            detail: None,
        };
        let peer = usize::from(self.identities.identity(index)) % self.peers.len().max(1);
        Prepared { index, kind, peer, record, request }
    }
}
