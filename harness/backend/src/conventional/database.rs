//! Creates and administers an instance's PostgreSQL database and roles. The tables are in
//! `schema.sql`.

use async_recursion::async_recursion as boxed;
use kab_evidence::store::StoredEntity;
use kab_lab::servers::secret;
use serde_json::Value;
use tokio_postgres::{Client, NoTls};
use uuid::Uuid;

use crate::deploy::DatabaseError;
use crate::rules::{LONGEST_DELAY_DAYS, LONGEST_MESSAGE, YEARS};

const SCHEMA: &str = include_str!("schema.sql");

/// Rows in one statement of a bulk insert: with the longest messages, about 100 MB.
const BATCH_SIZE: usize = 100;

/// An instance's database, with a connection URL for each role.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Database {
    name: String,
    admin: String,
    database_admin: String,
    gateway: String,
    relay: String,
}

impl Database {
    /// Creates a database with a random name, its roles and its tables. `admin` is the
    /// administrator's URL.
    #[boxed]
    pub async fn create(admin: &str) -> Result<Self, DatabaseError> {
        let name = format!("kab_{}", &secret()[..8]);
        let server = connect(admin).await?;
        let failed = DatabaseError::sql("creating roles and a database");
        let (gateway, relay) = (secret(), secret());
        // Before the first write, so that a wrong URL leaves nothing on the server.
        let database_admin = rewrite_url(admin, None, &name)?;
        let gateway_url = rewrite_url(admin, Some((&format!("{name}_gateway"), &gateway)), &name)?;
        let relay_url = rewrite_url(admin, Some((&format!("{name}_relay"), &relay)), &name)?;
        // These statements cannot take parameters. The generated values are hexadecimal, so they
        // are safe.
        let roles = format!(
            "CREATE ROLE {name}_owner NOLOGIN; GRANT {name}_owner TO CURRENT_USER; \
             CREATE ROLE {name}_gateway LOGIN PASSWORD '{gateway}'; \
             CREATE ROLE {name}_relay LOGIN PASSWORD '{relay}';"
        );
        let created = async {
            server.0.batch_execute(&roles).await?;
            server
                .0
                .batch_execute(&format!(
                    "CREATE DATABASE {name} ENCODING 'UTF8' TEMPLATE template0"
                ))
                .await?;
            let grants = format!(
                "REVOKE ALL ON DATABASE {name} FROM PUBLIC; \
                 GRANT CREATE ON DATABASE {name} TO {name}_owner; \
                 GRANT CONNECT ON DATABASE {name} TO {name}_gateway, {name}_relay;"
            );
            server.0.batch_execute(&grants).await
        };
        created.await.map_err(failed)?;
        let database = Self {
            database_admin,
            gateway: gateway_url,
            relay: relay_url,
            admin: admin.to_owned(),
            name,
        };
        let connection = connect(&database.database_admin).await?;
        let failed = DatabaseError::sql("creating the tables");
        connection.0.batch_execute(&schema(&database.name)).await.map_err(failed)?;
        Ok(database)
    }

    /// Adds a constraint that a tenant's messages are unique.
    pub async fn make_messages_unique(&self) -> Result<(), DatabaseError> {
        let connection = connect(&self.database_admin).await?;
        // Index a digest, because index entries have a size limit.
        let sql = "CREATE UNIQUE INDEX todo_message ON kab.todo (tenant, md5(message))";
        let created = connection.0.batch_execute(sql).await;
        created.map_err(DatabaseError::sql("creating the unique index"))
    }

    /// Returns the URL for the gateway's role, which sees one tenant at a time.
    pub fn gateway_url(&self) -> &str {
        &self.gateway
    }

    /// Returns the URL for the relay's role, which reads the outbox of all tenants.
    pub fn relay_url(&self) -> &str {
        &self.relay
    }

    /// Returns the administrator's URL for this database.
    pub fn admin_url(&self) -> &str {
        &self.database_admin
    }

    /// Lists all entities of `tenant`.
    #[boxed]
    pub async fn stored(&self, tenant: &str) -> Result<Vec<StoredEntity>, DatabaseError> {
        let connection = connect(&self.database_admin).await?;
        let read = async {
            let set = "SELECT set_config('app.tenant', $1, false)";
            connection.0.query(set, &[&tenant]).await?;
            let sql = "SELECT code, id, revision, op FROM kab.todo WHERE tenant = $1 ORDER BY code";
            let rows = connection.0.query(sql, &[&tenant]).await?;
            rows.iter()
                .map(|row| {
                    let op: Option<&str> = row.try_get(3)?;
                    Ok(StoredEntity {
                        name: row.try_get(0)?,
                        uid: row.try_get::<_, Uuid>(1)?.to_string(),
                        rv: row.try_get::<_, i64>(2)?.to_string(),
                        op: op.and_then(|op| op.parse().ok()),
                    })
                })
                .collect::<Result<_, tokio_postgres::Error>>()
        };
        read.await.map_err(DatabaseError::sql("listing the stored entities"))
    }

    /// Inserts `todos`, each with `code`, `message`, `when` and `op`, in one transaction. They get
    /// no outbox rows, so subscribers do not receive them.
    pub async fn insert_all(
        &self,
        tenant: &str,
        todos: impl Iterator<Item = Value>,
    ) -> Result<(), DatabaseError> {
        let connection = connect(&self.database_admin).await?;
        let (client, mut todos) = (&connection.0, todos.peekable());
        let inserted = async {
            client.query("SELECT set_config('app.tenant', $1, false)", &[&tenant]).await?;
            client.batch_execute("BEGIN; ALTER TABLE kab.todo DISABLE TRIGGER announce").await?;
            let insert = "INSERT INTO kab.todo (code, message, due, records, op) \
                          SELECT * FROM json_to_recordset($1) \
                          AS todo(code text, message text, \"when\" timestamptz, records jsonb, op text)";
            let insert = client.prepare(insert).await?;
            while todos.peek().is_some() {
                let batch: Value = todos.by_ref().take(BATCH_SIZE).collect();
                client.execute(&insert, &[&batch]).await?;
            }
            client.batch_execute("ALTER TABLE kab.todo ENABLE TRIGGER announce; COMMIT").await?;
            // Otherwise autovacuum does this during the measurement.
            client.batch_execute("VACUUM ANALYZE kab.todo").await
        };
        inserted.await.map_err(DatabaseError::sql("inserting the objects"))
    }

    /// Reserves a revision: earlier changes have lower ones, and later changes higher ones.
    #[boxed]
    pub async fn next_revision(&self) -> Result<u64, DatabaseError> {
        let connection = connect(&self.database_admin).await?;
        let row = connection.0.query_one("SELECT nextval('kab.revision')", &[]).await;
        let revision = row.and_then(|row| row.try_get::<_, i64>(0));
        revision.map(i64::unsigned_abs).map_err(DatabaseError::sql("reading the revision"))
    }

    /// Drops the database and its roles, closing any open connections.
    #[boxed]
    pub async fn drop(self) -> Result<(), DatabaseError> {
        let server = connect(&self.admin).await?;
        let name = &self.name;
        let removed = async {
            server.0.batch_execute(&format!("DROP DATABASE {name} WITH (FORCE)")).await?;
            let roles = format!("DROP ROLE {name}_gateway, {name}_relay, {name}_owner");
            server.0.batch_execute(&roles).await
        };
        removed.await.map_err(DatabaseError::sql("deleting the database"))
    }
}

fn schema(database: &str) -> String {
    SCHEMA
        .replace("{owner}", &format!("{database}_owner"))
        .replace("{gateway}", &format!("{database}_gateway"))
        .replace("{relay}", &format!("{database}_relay"))
        .replace("{longest_message}", &LONGEST_MESSAGE.to_string())
        .replace("{first_year}", &YEARS.start().to_string())
        .replace("{end_year}", &(YEARS.end() + 1).to_string())
        .replace("{longest_delay_hours}", &(LONGEST_DELAY_DAYS * 24).to_string())
}

/// A client and the task that drives its connection.
struct Connection(Client, tokio::task::JoinHandle<()>);

impl Drop for Connection {
    fn drop(&mut self) {
        self.1.abort();
    }
}

async fn connect(url: &str) -> Result<Connection, DatabaseError> {
    let connected = tokio_postgres::connect(url, NoTls).await;
    let (client, connection) =
        connected.map_err(DatabaseError::sql("connecting as administrator"))?;
    let task = tokio::spawn(async move {
        let _ = connection.await;
    });
    Ok(Connection(client, task))
}

/// Replaces the database in `url`, and also user and password if given. The crate `url` would reject some URLs that
/// PostgreSQL's clients accept, such as one with several hosts.
fn rewrite_url(
    url: &str,
    user: Option<(&str, &str)>,
    database: &str,
) -> Result<String, DatabaseError> {
    let (scheme, rest) = url.split_once("://").ok_or(DatabaseError::InvalidUrl)?;
    let (location, options) = match rest.split_once('?') {
        Some((location, options)) => (location, format!("?{options}")),
        None => (rest, String::new()),
    };
    let (credentials, location) = location.rsplit_once('@').unwrap_or(("", location));
    let host = location.split_once('/').map_or(location, |(host, _)| host);
    let credentials = match user {
        Some((user, password)) => format!("{user}:{password}@"),
        None if credentials.is_empty() => String::new(),
        None => format!("{credentials}@"),
    };
    if host.is_empty() {
        return Err(DatabaseError::InvalidUrl);
    }
    Ok(format!("{scheme}://{credentials}{host}/{database}{options}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_get_another_user_and_database_and_keep_the_rest() {
        let admin = "postgres://postgres:se%40cret@127.0.0.1:5432/postgres?connect_timeout=5";
        assert_eq!(
            rewrite_url(admin, Some(("kab_1_gateway", "ab")), "kab_1").unwrap(),
            "postgres://kab_1_gateway:ab@127.0.0.1:5432/kab_1?connect_timeout=5"
        );
        assert_eq!(
            rewrite_url(admin, None, "kab_1").unwrap(),
            "postgres://postgres:se%40cret@127.0.0.1:5432/kab_1?connect_timeout=5"
        );
        assert_eq!(rewrite_url("postgres://host", None, "d").unwrap(), "postgres://host/d");
        assert_eq!(
            rewrite_url("postgres://me:a/b#c@one:5432,two:5432/postgres", None, "d").unwrap(),
            "postgres://me:a/b#c@one:5432,two:5432/d"
        );
        assert!(rewrite_url("host=127.0.0.1 user=x", None, "d").is_err());
    }

    #[test]
    fn no_placeholder_is_left_in_the_schema() {
        let schema = schema("kab_1");
        assert!(!schema.contains('{'), "{schema}");
        assert!(schema.contains("2100-01-01") && schema.contains("87600 hours"), "{schema}");
    }
}
