//! The [`Store`] that keeps Todos in a PostgreSQL table.
//!
//! The schema (`schema.sql` in `kab-backend`) enforces the business rules, isolates tenants, and
//! fills the outbox. This store only runs statements and maps their errors.

mod changes;
mod errors;
mod listener;
mod notices;
mod notifier;
mod rows;
mod statements;
mod transaction;

use std::sync::Arc;
use std::time::Duration;

use deadpool_postgres::{Manager, ManagerConfig, Object, Pool, RecyclingMethod, Runtime};
use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use tokio_postgres::NoTls;

use super::{
    ChangeStream, Draft, Entity, Limitation, Page, Position, Query, Revision, StoreError, Timed,
};
use super::{Store, Write};
use notifier::Notifier;

pub(crate) use listener::Listener;
pub(crate) use rows::change_kind;

/// Default number of connections.
pub const POOL_SIZE: u32 = 16;

/// Timeout for getting a connection from the pool, and for opening a new one.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

const STATEMENT_TIMEOUT_MS: u32 = 10_000;

/// Failed to open the store.
#[derive(Debug, thiserror::Error)]
pub enum PostgresError {
    #[error(
        "cannot use the URL of PostgreSQL: {0}; write it as \
         postgres://user:password@host:port/database"
    )]
    Url(#[source] tokio_postgres::Error),
    #[error("cannot create the connection pool: {0}")]
    Pool(#[from] deadpool_postgres::BuildError),
    #[error(
        "cannot connect to PostgreSQL: {0}; check that it is running, and its user and \
             password"
    )]
    Connect(String),
}

/// Stores the Todos of one tenant.
pub struct PostgresStore {
    pool: Pool,
    config: tokio_postgres::Config,
    tenant: String,
    notifier: Notifier,
}

impl PostgresStore {
    /// Creates a pool of at most `pool` connections for `tenant`. Connects once, to fail early.
    pub async fn connect(url: &str, tenant: &str, pool: u32) -> Result<Self, PostgresError> {
        let config = connection_config(url, tenant)?;
        let size = usize::try_from(pool.max(1)).unwrap_or(usize::MAX);
        let manager = ManagerConfig { recycling_method: RecyclingMethod::Fast };
        let pool = Pool::builder(Manager::from_config(config.clone(), NoTls, manager))
            .max_size(size)
            .wait_timeout(Some(CONNECT_TIMEOUT))
            .create_timeout(Some(CONNECT_TIMEOUT))
            .recycle_timeout(Some(CONNECT_TIMEOUT))
            .runtime(Runtime::Tokio1)
            .build()?;
        let connect =
            |e: deadpool_postgres::PoolError| PostgresError::Connect(errors::pool_message(&e));
        drop(pool.get().await.map_err(connect)?);
        let notifier = Notifier::new(config.clone());
        Ok(Self { pool, config, tenant: tenant.to_owned(), notifier })
    }

    /// Takes a connection from the pool.
    async fn connection(&self) -> Result<Object, StoreError> {
        self.pool.get().await.map_err(errors::from_pool)
    }

    /// Runs `query` on a pooled connection. Its timestamps exclude the wait for the connection.
    async fn with_connection<T, F>(
        &self,
        is_write: bool,
        query: impl FnOnce(Object) -> F,
    ) -> Timed<T>
    where
        F: Future<Output = Result<T, StoreError>>,
    {
        let started = Mono::now();
        match self.connection().await {
            Ok(connection) => {
                let sent = Mono::now();
                self.finish(sent, query(connection).await, is_write)
            }
            Err(error) => self.finish(started, Err(error), false),
        }
    }

    /// Adds the timestamps to a result, and wakes listeners after a successful write.
    fn finish<T>(&self, sent: Mono, result: Result<T, StoreError>, is_write: bool) -> Timed<T> {
        let done = Mono::now();
        if is_write && result.is_ok() {
            self.notifier.notify();
        }
        Timed { result, sent, done, status: None }
    }
}

/// Returns connection settings that select the tenant and limit the duration of statements.
fn connection_config(url: &str, tenant: &str) -> Result<tokio_postgres::Config, PostgresError> {
    let mut config: tokio_postgres::Config = url.parse().map_err(PostgresError::Url)?;
    let tenant = tenant.replace('\\', "\\\\").replace(' ', "\\ ");
    config
        .options(format!("-c app.tenant={tenant} -c statement_timeout={STATEMENT_TIMEOUT_MS}"))
        .application_name("kab-gateway")
        .connect_timeout(CONNECT_TIMEOUT);
    Ok(config)
}

impl Store for PostgresStore {
    fn limitations(&self) -> Vec<Limitation> {
        Vec::new()
    }

    async fn create(&self, op: Option<OpId>, draft: &Draft<'_>) -> Timed<Entity> {
        self.with_connection(true, |connection| async move {
            statements::create(&connection, op, draft).await.map_err(errors::from_write)
        })
        .await
    }

    async fn get(&self, _op: Option<OpId>, code: &str) -> Timed<Entity> {
        self.with_connection(false, |connection| async move {
            statements::get(&connection, code).await.map_err(errors::from_read)
        })
        .await
    }

    async fn list(&self, _op: Option<OpId>, query: &Query) -> Timed<Page> {
        self.with_connection(false, |connection| async move {
            statements::list(&connection, query).await.map_err(errors::from_read)
        })
        .await
    }

    async fn update(
        &self,
        op: Option<OpId>,
        draft: &Draft<'_>,
        expected: Option<&Revision>,
    ) -> Timed<Entity> {
        self.with_connection(true, |connection| async move {
            statements::update(&connection, op, draft, expected).await.map_err(errors::from_write)
        })
        .await
    }

    async fn delete(
        &self,
        op: Option<OpId>,
        code: &str,
        expected: Option<&Revision>,
    ) -> Timed<Entity> {
        self.with_connection(true, |connection| async move {
            statements::delete(&connection, op, code, expected).await.map_err(errors::from_write)
        })
        .await
    }

    async fn transact(&self, op: Option<OpId>, writes: &[Write<'_>]) -> Timed<Vec<Entity>> {
        self.with_connection(true, |mut connection| async move {
            transaction::run(&mut connection, op, writes).await
        })
        .await
    }

    async fn changes(&self, from: Position) -> Timed<ChangeStream> {
        let started = Mono::now();
        let result = changes::open(&self.config, self.tenant.clone(), from).await;
        self.finish(started, result, false)
    }
}

/// A statement failed in the database, or the store rejected its input or result.
#[derive(Debug)]
enum QueryError {
    Sql(tokio_postgres::Error),
    Rejected(StoreError),
}

impl From<tokio_postgres::Error> for QueryError {
    fn from(error: tokio_postgres::Error) -> Self {
        Self::Sql(error)
    }
}

impl From<StoreError> for QueryError {
    fn from(error: StoreError) -> Self {
        Self::Rejected(error)
    }
}

/// Aborts a background task when dropped.
#[derive(Debug)]
struct AbortOnDrop(tokio::task::JoinHandle<()>);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Wakes a waiting task. Signals that arrive while it is busy merge into one.
type Signal = Arc<tokio::sync::Notify>;
