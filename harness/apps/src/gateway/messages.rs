//! Request and response bodies of the gateway's API.
//!
//! Strings borrow from the body where possible. Doc comments of `ToSchema` types appear in the
//! OpenAPI document.

use std::borrow::Cow;

use kab_evidence::id::OpId;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::rules::Violation;
use crate::store::{Change, ChangeKind, Entity, Notice, Record};

/// Body of `POST /api/todo`.
pub(crate) type NewTodo<'a> = crate::store::Draft<'a>;

/// A Todo as the gateway's clients see it.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Todo)]
pub(crate) struct TodoView<'a> {
    /// Unique id. A later Todo with the same code has another id.
    #[serde(borrow)]
    pub(crate) id: Cow<'a, str>,
    /// Business code, which is unique.
    #[serde(borrow)]
    pub(crate) code: Cow<'a, str>,
    /// The task.
    #[serde(borrow)]
    pub(crate) message: Cow<'a, str>,
    /// Date and time (RFC 3339).
    #[serde(borrow)]
    #[schema(format = "date-time")]
    pub(crate) when: Cow<'a, str>,
    /// Structured data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) records: Option<Vec<Record>>,
    /// Version of the Todo: its `ETag`, and a position in the stream of changes.
    #[serde(borrow, default, skip_serializing_if = "Option::is_none")]
    pub(crate) revision: Option<Cow<'a, str>>,
}

impl<'a> TodoView<'a> {
    /// Returns the view without a revision, as the original application sends it.
    pub(super) fn plain(entity: &'a Entity) -> Self {
        Self {
            id: Cow::Borrowed(&entity.id),
            code: Cow::Borrowed(&entity.code),
            message: Cow::Borrowed(&entity.message),
            when: Cow::Borrowed(&entity.when),
            records: entity.records.clone(),
            revision: None,
        }
    }
}

impl<'a> From<&'a Entity> for TodoView<'a> {
    fn from(entity: &'a Entity) -> Self {
        Self { revision: Some(Cow::Borrowed(&entity.revision.0)), ..Self::plain(entity) }
    }
}

/// A new Todo.
#[derive(Deserialize, ToSchema)]
#[schema(as = NewTodo)]
#[expect(dead_code, reason = "describes `Draft` to readers of the API's document")]
pub(super) struct NewTodoSchema {
    /// Business code: any unique text.
    code: String,
    /// The task.
    message: String,
    /// Date and time (RFC 3339) in the years 2000 to 2099.
    #[schema(format = "date-time")]
    when: String,
    /// Structured data.
    records: Option<Vec<Record>>,
}

/// Body of `PUT /api/todo/{code}`.
#[derive(Deserialize, ToSchema)]
#[schema(as = TodoContent)]
pub(super) struct Content<'a> {
    /// Optional; must be the code in the path, because a code does not change.
    #[serde(borrow, default)]
    pub(super) code: Option<Cow<'a, str>>,
    /// The task.
    #[serde(borrow)]
    pub(super) message: Cow<'a, str>,
    /// Date and time (RFC 3339) in the years 2000 to 2099, and at most 3650 days later
    /// than before.
    #[serde(borrow)]
    #[schema(format = "date-time")]
    pub(super) when: Cow<'a, str>,
    /// Structured data. Without this field, the Todo keeps what it has.
    pub(super) records: Option<Vec<Record>>,
}

/// A page of Todos.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = TodoPage)]
pub(crate) struct PageView<'a> {
    /// The Todos, sorted by code.
    #[serde(borrow)]
    pub(crate) items: Vec<TodoView<'a>>,
    /// Parameter for the next page; absent on the last page.
    #[serde(borrow, default, rename = "continue", skip_serializing_if = "Option::is_none")]
    pub(crate) next: Option<Cow<'a, str>>,
    /// Revision of the page: follow changes after it to receive everything newer.
    #[serde(borrow, default, skip_serializing_if = "Option::is_none")]
    pub(crate) revision: Option<Cow<'a, str>>,
}

/// A line of the stream of changes.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = TodoChange)]
pub(crate) struct ChangeView<'a> {
    /// `created`, `updated` or `deleted`.
    #[schema(value_type = String)]
    pub(crate) kind: ChangeKind,
    /// The Todo after the change. For `deleted`, its last version.
    #[serde(borrow)]
    pub(crate) entity: TodoView<'a>,
    /// Revision of the change: resume the stream after it.
    #[serde(borrow)]
    pub(crate) revision: Cow<'a, str>,
    /// W3C trace id of the write, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub(crate) op: Option<OpId>,
}

impl<'a> From<&'a Change> for ChangeView<'a> {
    fn from(change: &'a Change) -> Self {
        Self {
            kind: change.kind,
            entity: TodoView::from(&change.entity),
            revision: Cow::Borrowed(&change.entity.revision.0),
            op: change.entity.op,
        }
    }
}

/// Last line of a stream of changes that failed.
#[derive(Serialize, Deserialize)]
pub(crate) struct StreamError<'a> {
    #[serde(borrow)]
    pub(crate) problem: ProblemView<'a>,
}

/// What a transaction has written.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Written)]
pub(crate) struct WrittenView<'a> {
    /// The Todos in the order of the writes. Deleted ones have their last version.
    #[serde(borrow)]
    pub(crate) entities: Vec<TodoView<'a>>,
}

#[derive(Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub(super) struct ValidateRequest<'a> {
    /// The Todo as the API server would store it, as text.
    #[serde(borrow)]
    pub(super) raw: Cow<'a, str>,
    /// The previous version of the Todo, as text.
    #[serde(borrow, default)]
    pub(super) raw_old: Option<Cow<'a, str>>,
}

#[derive(Serialize, ToSchema)]
pub(super) struct ValidateResponse {
    /// Whether the Todo can be stored.
    pub(super) valid: bool,
    /// Why it cannot be stored.
    pub(super) message: Option<String>,
}

/// Body of `POST /api/todonotifications`.
#[derive(Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub(super) struct Notification {
    /// The Todo's id.
    pub(super) todo_id: String,
    /// Time of the notification.
    pub(super) issued_at: String,
    /// The Todo's code. Without it, the gateway has to search the Todo.
    #[serde(default)]
    pub(super) code: Option<String>,
}

/// The replica that sent the response.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub(super) struct Meta<'a> {
    /// The name of this replica.
    pub(super) pod_name: &'a str,
}

/// Notifications that the application received.
#[derive(Serialize, ToSchema)]
#[schema(as = Known)]
pub(super) struct NotificationList<'a> {
    /// The last notification of each Todo.
    #[schema(value_type = Vec<NoticeSchema>)]
    pub(super) notifications: &'a [Notice],
    /// The replica that sent the response.
    pub(super) meta: Meta<'a>,
}

/// A notification of a Todo.
#[derive(ToSchema)]
#[schema(as = Notice, rename_all = "camelCase")]
#[expect(dead_code, reason = "describes `Notice` to readers of the API's document")]
pub(super) struct NoticeSchema {
    /// The Todo's id.
    todo_id: String,
    /// Time of the notification, as its sender reported it.
    issued_at: String,
}

/// Body of an error response with `Defect::OneStatus`, as the original application sends it.
#[derive(Serialize, Deserialize)]
pub(crate) struct NaiveError<'a> {
    #[serde(borrow)]
    pub(crate) message: Cow<'a, str>,
    /// The HTTP status that the API server returned, if any.
    pub(crate) code: Option<u16>,
    /// Always `Failure`.
    #[serde(borrow)]
    pub(crate) status: Cow<'a, str>,
}

/// Why a request failed (RFC 9457).
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(as = Problem)]
pub(crate) struct ProblemView<'a> {
    /// Kind of problem, such as `urn:kab:problem:conflict`.
    #[serde(borrow, rename = "type")]
    pub(crate) kind: Cow<'a, str>,
    /// Description of this kind of problem.
    #[serde(borrow, default)]
    pub(crate) title: Cow<'a, str>,
    /// HTTP status code.
    #[serde(default)]
    pub(crate) status: u16,
    /// What failed in this request.
    #[serde(borrow, default)]
    pub(crate) detail: Cow<'a, str>,
    /// The broken rules.
    #[serde(borrow, default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) errors: Vec<ViolationView<'a>>,
}

/// A broken rule.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = BrokenRule)]
pub(crate) struct ViolationView<'a> {
    /// Name of the rule.
    pub(crate) rule: Violation,
    /// Description of the problem.
    #[serde(borrow)]
    pub(crate) detail: Cow<'a, str>,
}
