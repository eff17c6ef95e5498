//! Statements for PostgreSQL.

use async_recursion::async_recursion as boxed;
use tokio::task::JoinHandle;
use tokio_postgres::types::ToSql;
use tokio_postgres::{Client, Config, Error, NoTls, Row, SimpleQueryMessage};

/// A client, and the task that drives its connection. The methods are those of [`Client`].
#[derive(Debug)]
pub struct Connection(Client, JoinHandle<()>);

impl Connection {
    #[boxed]
    pub async fn open(config: &Config) -> Result<Self, Error> {
        let (client, connection) = config.connect(NoTls).await?;
        // The client reports the errors of its connection.
        Ok(Self(client, tokio::spawn(async move { drop(connection.await) })))
    }

    #[boxed]
    pub async fn execute(
        &self,
        statement: &str,
        parameters: &[&(dyn ToSql + Sync)],
    ) -> Result<u64, Error> {
        self.0.execute(statement, parameters).await
    }

    #[boxed]
    pub async fn query_one(
        &self,
        statement: &str,
        parameters: &[&(dyn ToSql + Sync)],
    ) -> Result<Row, Error> {
        self.0.query_one(statement, parameters).await
    }

    #[boxed]
    pub async fn batch_execute(&self, statements: &str) -> Result<(), Error> {
        self.0.batch_execute(statements).await
    }

    #[boxed]
    pub async fn simple_query(&self, statements: &str) -> Result<Vec<SimpleQueryMessage>, Error> {
        self.0.simple_query(statements).await
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.1.abort();
    }
}
