//! Stores the last notification of each Todo in a table, where all gateway replicas can read it.

use jiff::Timestamp;
use tokio_postgres::error::SqlState;
use uuid::Uuid;

use super::{PostgresStore, QueryError, errors};
use crate::rules::Violation;
use crate::store::{Notice, NoticeStore, StoreError};

impl NoticeStore for PostgresStore {
    async fn save_notice(&self, notice: &Notice, _code: Option<&str>) -> Result<(), StoreError> {
        let invalid_id =
            |_| StoreError::Invalid(format!("todoId: {:?} is not a UUID", notice.todo_id));
        let id: Uuid = notice.todo_id.parse().map_err(invalid_id)?;
        let invalid_time =
            |_| StoreError::Invalid(Violation::NoTime.to_string().replace("when", "issuedAt"));
        let issued_at: Timestamp = notice.issued_at.parse().map_err(invalid_time)?;
        let connection = self.connection().await?;
        let saved = async {
            let statement = connection
                .prepare_cached(
                    "INSERT INTO kab.notification (todo_id, issued_at) VALUES ($1, $2) \
                     ON CONFLICT (tenant, todo_id) DO UPDATE SET issued_at = excluded.issued_at",
                )
                .await?;
            connection.execute(&statement, &[&id, &issued_at]).await
        };
        match saved.await {
            Ok(_) => Ok(()),
            // The Todo is deleted, so the notice is not needed.
            Err(error) if error.code() == Some(&SqlState::FOREIGN_KEY_VIOLATION) => Ok(()),
            Err(error) => Err(errors::from_write(error.into())),
        }
    }

    async fn notices(&self) -> Result<Vec<Notice>, StoreError> {
        let connection = self.connection().await?;
        let read = async {
            let statement = connection
                .prepare_cached("SELECT todo_id, issued_at FROM kab.notification ORDER BY todo_id")
                .await?;
            let rows = connection.query(&statement, &[]).await?;
            let notice = |row: &tokio_postgres::Row| -> Result<Notice, tokio_postgres::Error> {
                Ok(Notice {
                    todo_id: row.try_get::<_, Uuid>(0)?.to_string(),
                    issued_at: row.try_get::<_, Timestamp>(1)?.to_string(),
                })
            };
            Ok::<_, QueryError>(rows.iter().map(notice).collect::<Result<_, _>>()?)
        };
        read.await.map_err(errors::from_read)
    }
}
