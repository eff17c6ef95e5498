//! Tests `PostgresStore` and `schema.sql` against a real PostgreSQL.

use crate::support::conventional as support;

use std::time::Duration;

use futures::StreamExt;
use futures::stream::BoxStream;
use kab_backend::rules::{Content, LONGEST_MESSAGE, violations};
use kab_backend::store::postgres::PostgresStore;
use kab_backend::store::{
    Change, ChangeKind, Draft, Notice, NoticeStore, Position, Query, Revision, Store, StoreError,
    Write,
};
use support::{TestDatabase, client, draft, op};

/// Generous, because only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(30);

type Changes = BoxStream<'static, Result<Change, StoreError>>;

async fn next(changes: &mut Changes) -> Change {
    let next = tokio::time::timeout(TIMEOUT, changes.next()).await;
    next.expect("no change came").unwrap().unwrap()
}

#[tokio::test]
async fn create_read_update_delete() {
    let db = TestDatabase::new().await;
    let store = db.store("a").await;
    let created = store.create(Some(op(1)), &draft("x")).await.result.unwrap();
    assert_eq!((created.code.as_str(), created.op), ("x", Some(op(1))));
    assert_eq!(created.when, "2030-03-06T23:52:48Z");
    assert_eq!(store.get(None, "x").await.result.unwrap(), created);

    let eggs = Draft { message: "eggs".into(), ..draft("x") };
    let changed = store.update(None, &eggs, Some(&created.revision)).await.result.unwrap();
    assert_eq!((changed.message.as_str(), &changed.id, changed.op), ("eggs", &created.id, None));
    assert_ne!(changed.revision, created.revision);

    let deleted = store.delete(Some(op(3)), "x", None).await.result.unwrap();
    assert_eq!(deleted, changed);
    assert!(matches!(store.get(None, "x").await.result, Err(StoreError::NotFound(_))));
    let again = store.create(None, &draft("x")).await.result.unwrap();
    assert_ne!(again.id, created.id);
}

#[tokio::test]
async fn error_kinds_are_distinguished() {
    let db = TestDatabase::new().await;
    let store = db.store("a").await;
    let created = store.create(None, &draft("x")).await.result.unwrap();
    let create = async |draft: Draft<'_>| store.create(None, &draft).await.result;

    assert!(matches!(create(draft("x")).await, Err(StoreError::Conflict(_))));
    let stale = Revision("1000000".to_owned());
    for stale in [&stale, &Revision("elsewhere".to_owned())] {
        let rejected = store.update(None, &draft("x"), Some(stale)).await.result;
        assert!(matches!(rejected, Err(StoreError::Conflict(_))), "{rejected:?}");
        let rejected = store.delete(None, "x", Some(stale)).await.result;
        assert!(matches!(rejected, Err(StoreError::Conflict(_))), "{rejected:?}");
    }
    assert_eq!(store.get(None, "x").await.result.unwrap(), created, "nothing was changed");
    let rejected = store.update(None, &draft("y"), None).await.result;
    assert!(matches!(rejected, Err(StoreError::NotFound(_))), "{rejected:?}");
    let rejected = store.delete(None, "y", Some(&created.revision)).await.result;
    assert!(matches!(rejected, Err(StoreError::NotFound(_))), "{rejected:?}");

    let zero = Draft { message: "a\0b".into(), ..draft("z") };
    assert!(matches!(create(zero).await, Err(StoreError::Invalid(_))));
    let code = "c".repeat(254);
    assert!(matches!(create(draft(&code)).await, Err(StoreError::Invalid(_))));
    let rejected = create(Draft { message: " ".into(), when: "soon".into(), ..draft("z") }).await;
    let Err(StoreError::Invalid(why)) = rejected else { panic!("{rejected:?}") };
    assert!(why.contains("message:") && why.contains("when:"), "{why}");

    let denied = format!("REVOKE DELETE ON kab.todo FROM {}", gateway_role(&db).await);
    db.admin.batch_execute(&denied).await.unwrap();
    let rejected = store.delete(None, "x", None).await.result;
    assert!(matches!(rejected, Err(StoreError::Denied(_))), "{rejected:?}");

    let wrong_password = db.database.gateway_url().replace("_gateway:", "_gateway:x");
    assert!(PostgresStore::connect(&wrong_password, "a", 1).await.is_err());
}

async fn gateway_role(db: &TestDatabase) -> String {
    let name: String = db.admin.query_one("SELECT current_database()", &[]).await.unwrap().get(0);
    format!("{name}_gateway")
}

/// The database and `rules.rs` must not differ.
#[tokio::test]
async fn the_database_has_the_same_rules() {
    let db = TestDatabase::new().await;
    let store = db.store("a").await;
    let (long, longest) = ("é".repeat(LONGEST_MESSAGE + 1), "é".repeat(LONGEST_MESSAGE));
    let messages = ["milk", "", " \t\r\n", "\u{a0}\u{2003}\u{3000}", "\u{200b}", &long, &longest];
    let whens = [
        "2030-03-06T23:52:48Z",
        "2000-01-01T00:00:00Z",
        "1999-12-31T23:59:59Z",
        "2099-12-31T23:59:59.999999Z",
        "2100-01-01T00:00:00Z",
        "2000-01-01T00:30:00+01:00",
        "tomorrow",
    ];
    for (m, message) in messages.into_iter().enumerate() {
        for (w, when) in whens.into_iter().enumerate() {
            let code = format!("{m}-{w}");
            let draft = Draft {
                code: code.into(),
                message: message.into(),
                when: when.into(),
                records: None,
            };
            let violated = violations(Content { message, when }, None);
            let answer = store.create(None, &draft).await.result;
            let invalid = matches!(answer, Err(StoreError::Invalid(_)));
            let start: String = message.chars().take(9).collect();
            assert_eq!(invalid, !violated.is_empty(), "{start:?} {when}: {violated:?}");
            assert_eq!(answer.is_ok(), violated.is_empty(), "{start:?} {when}");
        }
    }
    // An update may postpone a Todo by 3650 days, but not by a second more.
    let at = |code, when| Draft { when: std::borrow::Cow::Borrowed(when), ..draft(code) };
    for (code, later, allowed) in
        [("near", "2029-12-29T00:00:00Z", true), ("far", "2029-12-29T00:00:01Z", false)]
    {
        store.create(None, &at(code, "2020-01-01T00:00:00Z")).await.result.unwrap();
        let content = |when| Content { message: "milk", when };
        let violated = violations(content(later), Some(content("2020-01-01T00:00:00Z")));
        assert_eq!(violated.is_empty(), allowed);
        let answer = store.update(None, &at(code, later), None).await.result;
        assert_eq!(answer.is_ok(), allowed, "{answer:?}");
        assert_eq!(matches!(answer, Err(StoreError::Invalid(_))), !allowed);
    }
}

#[tokio::test]
async fn pages_cover_everything_once_in_order_and_the_filter_holds() {
    let db = TestDatabase::new().await;
    let store = db.store("a").await;
    let empty = store.list(None, &Query::default()).await.result.unwrap();
    assert!(empty.items.is_empty() && empty.next.is_none() && empty.revision.is_some());
    // In byte order, upper case comes first.
    let codes = ["B", "a", "aa", "b", "ä"];
    for code in codes {
        let when = if code == "aa" { "2031-01-01T01:00:00+01:00" } else { "2030-01-01T00:00:00Z" };
        store.create(None, &Draft { when: when.into(), ..draft(code) }).await.result.unwrap();
    }
    let (mut seen, mut from) = (Vec::new(), None);
    loop {
        let query = Query { limit: Some(2), from, ..Query::default() };
        let page = store.list(None, &query).await.result.unwrap();
        assert!(page.items.len() <= 2);
        seen.extend(page.items.into_iter().map(|entity| entity.code));
        from = page.next;
        if from.is_none() {
            break;
        }
    }
    assert_eq!(seen, codes);
    let due = Query { when: Some("2031-01-01T00:00:00Z".to_owned()), ..Query::default() };
    let page = store.list(None, &due).await.result.unwrap();
    assert_eq!(page.items.len(), 1);
    assert_eq!(page.items[0].code, "aa", "the same moment, written in another way");
}

/// With many rows, the planner uses the intended index for each query.
#[tokio::test]
async fn every_query_has_an_index() {
    let db = TestDatabase::new().await;
    let role = gateway_role(&db).await;
    let many = "ALTER TABLE kab.todo DISABLE TRIGGER USER;
        INSERT INTO kab.todo (tenant, code, message, due, revision)
        SELECT 'a', 'c' || n, 'm', '2030-01-01Z'::timestamptz + n * interval '1 hour', n
        FROM generate_series(1, 20000) n;
        ANALYZE kab.todo;";
    db.admin.batch_execute(many).await.unwrap();
    db.admin
        .batch_execute(&format!("SET app.tenant = 'a'; SET enable_seqscan = off; SET ROLE {role}"))
        .await
        .unwrap();
    for (query, index) in [
        ("SELECT * FROM kab.todo WHERE code = 'x'", "todo_pkey"),
        ("SELECT * FROM kab.todo WHERE code > 'x' ORDER BY code LIMIT 5", "todo_pkey"),
        (
            "SELECT * FROM kab.todo WHERE code > 'x' AND due = now() ORDER BY code LIMIT 5",
            "todo_due",
        ),
        (
            "SELECT * FROM kab.outbox WHERE tenant = 'a' AND (tx, revision) > ('7', 7) \
             ORDER BY tx, revision LIMIT 5",
            "outbox_history",
        ),
    ] {
        let plan = db.admin.query(&format!("EXPLAIN {query}"), &[]).await.unwrap();
        let plan: Vec<String> = plan.iter().map(|row| row.get(0)).collect();
        let plan = plan.join("\n");
        assert!(plan.contains(index) && !plan.contains("Sort"), "{query}\n{plan}");
    }
}

#[tokio::test]
async fn another_tenants_rows_are_neither_seen_nor_written() {
    let db = TestDatabase::new().await;
    let (a, b) = (db.store("a").await, db.store("b").await);
    a.create(None, &draft("x")).await.result.unwrap();
    let mine = b.create(None, &draft("x")).await.result.unwrap();
    b.delete(None, "x", None).await.result.unwrap();
    assert!(matches!(b.get(None, "x").await.result, Err(StoreError::NotFound(_))));
    assert!(matches!(b.update(None, &draft("x"), None).await.result, Err(StoreError::NotFound(_))));
    assert!(matches!(b.delete(None, "x", None).await.result, Err(StoreError::NotFound(_))));
    assert_eq!(b.list(None, &Query::default()).await.result.unwrap().items, []);
    let mut received = b.changes(Position::After(mine.revision)).await.result.unwrap();
    assert_eq!(next(&mut received).await.kind, ChangeKind::Deleted);
    // Isolation also holds for raw SQL in the gateway's role.
    let raw = client(db.database.gateway_url()).await;
    raw.batch_execute("SET app.tenant = 'b'").await.unwrap();
    let cross_tenant_insert = "INSERT INTO kab.todo (tenant, code, message, due) VALUES ('a', 'y', 'm', \
                    '2030-01-01Z')";
    assert_eq!(
        raw.execute(cross_tenant_insert, &[]).await.unwrap_err().code().unwrap().code(),
        "42501"
    );
    assert_eq!(raw.execute("UPDATE kab.todo SET message = 'm'", &[]).await.unwrap(), 0);
    let marked = raw.execute("UPDATE kab.outbox SET published = now()", &[]).await.unwrap_err();
    assert_eq!(marked.code().unwrap().code(), "42501");

    // Control: without row-level security, the same operations succeed.
    db.admin.batch_execute("ALTER TABLE kab.todo DISABLE ROW LEVEL SECURITY").await.unwrap();
    assert_eq!(b.get(None, "x").await.result.unwrap().code, "x");
    assert_eq!(raw.execute(cross_tenant_insert, &[]).await.unwrap(), 1);
}

#[tokio::test]
async fn a_transaction_is_all_or_nothing() {
    let db = TestDatabase::new().await;
    let store = db.store("a").await;
    let kept = store.create(None, &draft("kept")).await.result.unwrap();
    let eggs = Draft { message: "eggs".into(), ..draft("kept") };
    let writes =
        [Write::Create(draft("new")), Write::Update(eggs.clone()), Write::Delete("missing".into())];
    let rejected = store.transact(None, &writes).await.result;
    assert!(matches!(rejected, Err(StoreError::NotFound(_))), "{rejected:?}");
    assert_eq!(store.get(None, "kept").await.result.unwrap(), kept);
    assert!(matches!(store.get(None, "new").await.result, Err(StoreError::NotFound(_))));
    let outbox: i64 =
        db.admin.query_one("SELECT count(*) FROM kab.outbox", &[]).await.unwrap().get(0);
    assert_eq!(outbox, 1, "nothing was announced either");

    let writes = [Write::Create(draft("new")), Write::Update(eggs), Write::Delete("kept".into())];
    let done = store.transact(Some(op(9)), &writes).await.result.unwrap();
    let codes: Vec<_> = done.iter().map(|entity| entity.code.as_str()).collect();
    assert_eq!(codes, ["new", "kept", "kept"]);
    assert_eq!(done[2].message, "eggs");
    assert!(matches!(store.get(None, "kept").await.result, Err(StoreError::NotFound(_))));
}

#[tokio::test]
async fn changes_are_ordered_and_resumable() {
    let db = TestDatabase::new().await;
    let store = db.store("a").await;
    let before = store.create(Some(op(1)), &draft("before")).await.result.unwrap();
    let page = store.list(None, &Query::default()).await.result.unwrap();
    let mut now = store.changes(Position::Now).await.result.unwrap();
    let mut since = store.changes(Position::After(page.revision.unwrap())).await.result.unwrap();
    let mut all = store.changes(Position::After(before.revision.clone())).await.result.unwrap();

    store.create(Some(op(2)), &draft("x")).await.result.unwrap();
    let created = store.get(None, "x").await.result.unwrap();
    store.update(Some(op(3)), &draft("x"), None).await.result.unwrap();
    store.delete(Some(op(4)), "x", None).await.result.unwrap();
    for changes in [&mut now, &mut since, &mut all] {
        let mut got = Vec::new();
        for _ in 0..3 {
            got.push(next(changes).await);
        }
        let kinds: Vec<_> = got.iter().map(|change| change.kind).collect();
        assert_eq!(kinds, [ChangeKind::Created, ChangeKind::Updated, ChangeKind::Deleted]);
        let ops: Vec<_> = got.iter().map(|change| change.entity.op).collect();
        assert_eq!(ops, [Some(op(2)), Some(op(3)), Some(op(4))]);
        assert!(got.iter().all(|change| change.entity.id == created.id));
        assert_eq!(got[0].entity, created);
    }
    // Resume in the middle.
    let mut rest = store.changes(Position::After(created.revision)).await.result.unwrap();
    assert_eq!(next(&mut rest).await.kind, ChangeKind::Updated);
    for foreign in ["9999999", "elsewhere"] {
        let rejected = store.changes(Position::After(Revision(foreign.to_owned()))).await.result;
        assert!(matches!(rejected, Err(StoreError::Expired(_))));
    }
}

/// A slow transaction gets a lower revision than a fast one, but commits later. A reader that
/// resumed from the highest revision would skip it.
#[tokio::test]
async fn slow_transaction_is_not_skipped() {
    let db = TestDatabase::new().await;
    let store = db.store("a").await;
    let mut changes = store.changes(Position::Now).await.result.unwrap();
    let slow = client(db.database.gateway_url()).await;
    let insert = "SET app.tenant = 'a'; BEGIN; INSERT INTO kab.todo (code, message, due) \
                  VALUES ('slow', 'm', '2030-01-01Z')";
    slow.batch_execute(insert).await.unwrap();
    store.create(None, &draft("fast")).await.result.unwrap();
    // The lower revision is not visible yet.
    let visible = "SELECT code FROM kab.outbox ORDER BY revision";
    let codes = |rows: Vec<tokio_postgres::Row>| -> Vec<String> {
        rows.iter().map(|row| row.get(0)).collect()
    };
    assert_eq!(codes(db.admin.query(visible, &[]).await.unwrap()), ["fast"]);
    // A list now contains the fast write, and a stream from its revision must deliver the slow one.
    let page = store.list(None, &Query::default()).await.result.unwrap();
    assert_eq!(page.items.len(), 1);
    let mut since = store.changes(Position::After(page.revision.unwrap())).await.result.unwrap();

    slow.batch_execute("COMMIT").await.unwrap();
    assert_eq!(codes(db.admin.query(visible, &[]).await.unwrap()), ["slow", "fast"]);
    let mut received =
        vec![next(&mut changes).await.entity.code, next(&mut changes).await.entity.code];
    assert_eq!(received, ["slow", "fast"]);
    store.create(None, &draft("last")).await.result.unwrap();
    received = vec![next(&mut since).await.entity.code, next(&mut since).await.entity.code];
    assert_eq!(received, ["slow", "last"], "not what the page had, and all that it had not");
}

/// Transaction IDs must sort as numbers, not as text: 1000 comes after 999, also within a batch.
#[tokio::test]
async fn transaction_ids_sort_numerically() {
    let db = TestDatabase::new().await;
    let store = db.store("a").await;
    let burn = "SELECT pg_current_xact_id()::text";
    let next_id = async || -> u64 {
        db.admin.query_one(burn, &[]).await.unwrap().get::<_, String>(0).parse().unwrap()
    };
    let now = next_id().await;
    let boundary = 10_u64.pow(now.ilog10() + 1);
    while next_id().await < boundary - 4 {}
    let codes: Vec<String> = (0..12).map(|n| format!("digit-{n:02}")).collect();
    for code in &codes {
        store.create(None, &draft(code)).await.result.unwrap();
    }
    assert!(next_id().await > boundary);
    let from = Position::After(Revision("0".to_owned()));
    let mut changes = store.changes(from).await.result.unwrap();
    for code in &codes {
        assert_eq!(&next(&mut changes).await.entity.code, code);
    }
}

/// Direct SQL writes are validated and published, both as the gateway and as the administrator.
#[tokio::test]
async fn psql_is_a_writer_like_any_other() {
    let db = TestDatabase::new().await;
    let store = db.store("a").await;
    let mut changes = store.changes(Position::Now).await.result.unwrap();
    let psql = |url: &str, sql: &str| {
        let ran = std::process::Command::new("psql")
            .args([url, "-v", "ON_ERROR_STOP=1", "-c", sql])
            .env("PGOPTIONS", "-c app.tenant=a")
            .output();
        match ran {
            Ok(output) => Some((
                output.status.success(),
                String::from_utf8_lossy(&output.stderr).into_owned(),
            )),
            Err(_) => None,
        }
    };
    let insert = |message: &str, due: &str| {
        format!("INSERT INTO kab.todo (code, message, due) VALUES ('p', '{message}', '{due}')")
    };
    for url in [db.database.gateway_url(), db.database.admin_url()] {
        let cases = [
            (insert(" ", "2030-01-01Z"), "message_blank"),
            (insert("m", "1999-01-01Z"), "due_year"),
            (insert("m", "infinity"), "due_year"),
            (insert("m", "soon"), "invalid input syntax"),
        ];
        let outsider = client(url).await;
        outsider.batch_execute("SET app.tenant = 'a'").await.unwrap();
        let run = async |sql: &str| match psql(url, sql) {
            Some(outcome) => outcome,
            // Without psql, send the same SQL directly.
            None => match outsider.batch_execute(sql).await {
                Ok(()) => (true, String::new()),
                Err(error) => (false, format!("{:?}", error.as_db_error())),
            },
        };
        for (sql, why) in cases {
            let (done, stderr) = run(&sql).await;
            assert!(!done && stderr.contains(why), "{sql}: {stderr}");
        }
        assert!(run(&insert("m", "2030-01-01Z")).await.0);
        let created = next(&mut changes).await;
        assert_eq!((created.kind, created.entity.code.as_str()), (ChangeKind::Created, "p"));
        let (done, stderr) = run("UPDATE kab.todo SET due = '2042-01-01Z' WHERE code = 'p'").await;
        assert!(!done && stderr.contains("put off too far"), "{stderr}");
        assert!(run("DELETE FROM kab.todo WHERE code = 'p'").await.0);
        assert_eq!(next(&mut changes).await.kind, ChangeKind::Deleted);
    }
}

#[tokio::test]
async fn untraced_update_clears_the_operation_id() {
    let db = TestDatabase::new().await;
    let store = db.store("a").await;
    store.create(Some(op(1)), &draft("x")).await.result.unwrap();
    db.admin.batch_execute("UPDATE kab.todo SET message = 'by hand'").await.unwrap();
    let now = store.get(None, "x").await.result.unwrap();
    assert_eq!((now.message.as_str(), now.op), ("by hand", None));
}

#[tokio::test]
async fn a_full_pool_throttles() {
    let db = TestDatabase::new().await;
    let store = PostgresStore::connect(db.database.gateway_url(), "a", 1).await.unwrap();
    store.create(None, &draft("x")).await.result.unwrap();
    db.admin.batch_execute("BEGIN; SELECT * FROM kab.todo FOR UPDATE").await.unwrap();
    let busy = draft("x");
    let (first, second) = tokio::join!(store.update(None, &busy, None), async {
        let answer = store.get(None, "x").await.result;
        db.admin.batch_execute("COMMIT").await.unwrap();
        answer
    });
    assert!(matches!(second, Err(StoreError::Throttled { .. })), "{second:?}");
    first.result.unwrap();
}

#[tokio::test]
async fn notifications_are_shared_and_deleted_with_their_todo() {
    let db = TestDatabase::new().await;
    let (one, other) = (db.store("a").await, db.store("a").await);
    let id = one.create(None, &draft("x")).await.result.unwrap().id;
    let notice = |todo_id: &str, issued_at: &str| Notice {
        todo_id: todo_id.to_owned(),
        issued_at: issued_at.to_owned(),
    };
    one.save_notice(&notice(&id, "2030-01-01T00:00:00Z"), None).await.unwrap();
    let last = notice(&id, "2031-01-01T00:00:00Z");
    other.save_notice(&last, Some("x")).await.unwrap();
    assert_eq!(one.notices().await.unwrap(), [last]);
    for (id, at) in [("", "2031-01-01T00:00:00Z"), (id.as_str(), "soon")] {
        let rejected = one.save_notice(&notice(id, at), None).await;
        assert!(matches!(rejected, Err(StoreError::Invalid(_))), "{rejected:?}");
    }
    assert_eq!(db.store("b").await.notices().await.unwrap(), []);
    one.delete(None, "x", None).await.result.unwrap();
    assert_eq!(one.notices().await.unwrap(), []);
    one.save_notice(&notice(&id, "2031-01-01T00:00:00Z"), None).await.unwrap();
    assert_eq!(one.notices().await.unwrap(), [], "of what is gone nothing is kept");
}

/// After a crash, new requests fail as unavailable, and a write in flight has an unknown outcome.
#[tokio::test]
async fn server_crash_is_classified_correctly() {
    let dedicated = support::start_servers().await;
    let servers = dedicated.servers;
    let url = servers.postgres_url().to_owned();
    let database = kab_backend::conventional::Database::create(&url).await.unwrap();
    let store = PostgresStore::connect(database.gateway_url(), "a", 2).await.unwrap();
    store.create(None, &draft("x")).await.result.unwrap();

    // Kill the server while a write waits for a lock.
    let admin = client(database.admin_url()).await;
    admin.batch_execute("BEGIN; LOCK TABLE kab.todo").await.unwrap();
    let held = draft("y");
    let writing = store.create(None, &held);
    let killing = async {
        let waiting = "SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock'";
        while admin.query_opt(waiting, &[]).await.unwrap().is_none() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        servers.postgres().unwrap().child().kill();
    };
    let (written, ()) = tokio::join!(writing, killing);
    assert!(matches!(written.result, Err(StoreError::Indeterminate(_))), "{:?}", written.result);

    servers.postgres().unwrap().child().ended().await;
    let rejected = store.create(None, &draft("z")).await.result;
    assert!(matches!(rejected, Err(StoreError::Unavailable(_))), "{rejected:?}");
    let rejected = store.get(None, "x").await.result;
    assert!(matches!(rejected, Err(StoreError::Unavailable(_))), "{rejected:?}");
    let rejected = store.changes(Position::Now).await.result;
    assert!(matches!(rejected, Err(StoreError::Unavailable(_))));
    servers.stop_now().await;
}
