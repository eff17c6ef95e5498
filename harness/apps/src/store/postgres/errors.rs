//! Maps PostgreSQL errors to [`StoreError`]. The mapping decides whether a write certainly failed or
//! has an unknown outcome.

use deadpool_postgres::{PoolError, TimeoutType};
use kab_evidence::error::with_causes;
use tokio_postgres::error::{DbError, SqlState};

use super::QueryError;
use crate::rules::{MESSAGE_TAKEN, Violation};
use crate::store::StoreError;

/// Maps the error of a read, which never has an unknown outcome.
pub(super) fn from_read(failure: QueryError) -> StoreError {
    match from_write(failure) {
        StoreError::Indeterminate(reason) => StoreError::Unavailable(reason),
        error => error,
    }
}

/// Maps the error of a statement that writes and commits.
pub(super) fn from_write(failure: QueryError) -> StoreError {
    let error = match failure {
        QueryError::Rejected(error) => return error,
        QueryError::Sql(error) => error,
    };
    match error.as_db_error() {
        Some(db_error) => {
            from_sql_state(db_error.code(), db_error.constraint(), db_error.message())
        }
        // Without a response, the statement may still have been committed.
        None => StoreError::Indeterminate(with_causes(&error)),
    }
}

/// Turns an unknown outcome into a certain failure, for a transaction that never sent `COMMIT`.
pub(super) fn before_commit(failure: QueryError) -> QueryError {
    match failure {
        QueryError::Sql(error) if error.as_db_error().is_none_or(is_crash) => {
            StoreError::Unavailable(with_causes(&error)).into()
        }
        other => other,
    }
}

/// Returns true after a deadlock or serialization failure, where a retry can succeed.
pub(super) fn is_retryable(failure: &QueryError) -> bool {
    let QueryError::Sql(error) = failure else { return false };
    error.code().is_some_and(|code| {
        *code == SqlState::T_R_SERIALIZATION_FAILURE || *code == SqlState::T_R_DEADLOCK_DETECTED
    })
}

/// Returns true if the write violated a business rule.
pub(super) fn is_rule_violation(failure: &QueryError) -> bool {
    match failure {
        QueryError::Sql(error) => error.code() == Some(&SqlState::CHECK_VIOLATION),
        QueryError::Rejected(error) => matches!(error, StoreError::Invalid(_)),
    }
}

/// Maps a failure to get a connection. No statement was sent.
pub(super) fn from_pool(error: PoolError) -> StoreError {
    match error {
        PoolError::Timeout(TimeoutType::Wait) => StoreError::Throttled {
            reason: "all connections to the database are in use".to_owned(),
            after: None,
        },
        error => StoreError::Unavailable(pool_message(&error)),
    }
}

/// Formats a pool error, including the database's message.
pub(super) fn pool_message(error: &PoolError) -> String {
    match error {
        PoolError::Backend(error) => with_causes(error),
        other => other.to_string(),
    }
}

/// Returns true if the server process crashed, possibly during a commit.
fn is_crash(db_error: &DbError) -> bool {
    *db_error.code() == SqlState::CRASH_SHUTDOWN
}

/// Maps an SQLSTATE code.
fn from_sql_state(code: &SqlState, constraint: Option<&str>, message: &str) -> StoreError {
    let reason = || message.to_owned();
    if *code == SqlState::CHECK_VIOLATION {
        return StoreError::Invalid(constraint.and_then(rule_message).unwrap_or_else(reason));
    }
    match *code {
        SqlState::UNIQUE_VIOLATION if constraint == Some("todo_message") => {
            StoreError::Conflict(MESSAGE_TAKEN.to_owned())
        }
        SqlState::UNIQUE_VIOLATION => {
            StoreError::Conflict("a Todo with this code already exists".to_owned())
        }
        SqlState::T_R_SERIALIZATION_FAILURE | SqlState::T_R_DEADLOCK_DETECTED => {
            StoreError::Conflict(reason())
        }
        SqlState::INSUFFICIENT_PRIVILEGE => StoreError::Denied(reason()),
        SqlState::PROGRAM_LIMIT_EXCEEDED | SqlState::STATEMENT_TOO_COMPLEX => {
            StoreError::TooLarge(reason())
        }
        SqlState::NOT_NULL_VIOLATION
        | SqlState::STRING_DATA_RIGHT_TRUNCATION
        | SqlState::NUMERIC_VALUE_OUT_OF_RANGE => StoreError::Invalid(reason()),
        SqlState::TOO_MANY_CONNECTIONS => StoreError::Throttled { reason: reason(), after: None },
        SqlState::CRASH_SHUTDOWN => StoreError::Indeterminate(reason()),
        _ => match code.code().get(..2) {
            // Data exception, such as an invalid date or encoding.
            Some("22") => StoreError::Invalid(reason()),
            // Authentication failed.
            Some("28") => StoreError::Denied(reason()),
            // Lack of resources, operator intervention, system error or read-only transaction: the
            // statement was rolled back.
            _ => StoreError::Unavailable(format!("{message} ({})", code.code())),
        },
    }
}

/// Returns the message of the business rule that a constraint enforces.
fn rule_message(constraint: &str) -> Option<String> {
    let broken = match constraint {
        "message_blank" => Violation::BlankMessage,
        "message_length" => Violation::LongMessage,
        "due_year" => Violation::OtherCentury,
        "due_put_off" => Violation::PutOffTooFar,
        "code_length" => return Some("code: must have 1 to 253 characters".to_owned()),
        _ => return None,
    };
    Some(broken.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sql_states_map_to_store_errors() {
        let of =
            |code: &str, constraint| from_sql_state(&SqlState::from_code(code), constraint, "said");
        let name = |error: StoreError| error.to_string().split(':').next().unwrap().to_owned();
        for (code, meaning) in [
            ("23505", "conflict"),
            ("40001", "conflict"),
            ("40P01", "conflict"),
            ("42501", "denied"),
            ("28P01", "denied"),
            ("22007", "invalid"),
            ("22021", "invalid"),
            ("23502", "invalid"),
            ("23514", "invalid"),
            ("54000", "too large"),
            ("53300", "throttled"),
            ("57014", "unavailable"),
            ("57P01", "unavailable"),
            ("57P03", "unavailable"),
            ("53100", "unavailable"),
            ("25006", "unavailable"),
            ("57P02", "unknown outcome"),
        ] {
            assert_eq!(name(of(code, None)), meaning, "{code}");
        }
        let put_off = of("23514", Some("due_put_off"));
        assert_eq!(put_off, StoreError::Invalid(Violation::PutOffTooFar.to_string()));
        let taken = of("23505", Some("todo_message"));
        assert_eq!(taken, StoreError::Conflict(MESSAGE_TAKEN.to_owned()));
    }
}
