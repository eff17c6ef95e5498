use super::*;

#[test]
fn credentials_are_removed_and_the_text_around_them_stays() {
    let key = "A".repeat(64);
    for (text, left) in [
        ("get https://ann:p@ss@a.test/b@c: 404", "get https://[redacted]@a.test/b@c: 404"),
        ("http://token@a.test:3128", "http://[redacted]@a.test:3128"),
        ("postgres://ann:a/b#c@db/x", "postgres://[redacted]@db/x"),
        (r#"{"a":"eyJhbG.eyJzdW.c2-_ln"}"#, r#"{"a":"[redacted]"}"#),
        ("Bearer eyJhbG.eyJz. Größe", "Bearer [redacted]. Größe"),
        (
            &format!(r#""-----BEGIN PRIVATE KEY-----\n{key}\n-----END PRIVATE KEY-----\n""#),
            r#""-----BEGIN PRIVATE KEY-----[redacted]-----END PRIVATE KEY-----\n""#,
        ),
    ] {
        assert_eq!(redact(text), left);
        assert_eq!(redact(left), left);
    }
}

#[test]
fn other_text_is_unchanged() {
    for text in [
        "https://a.test:8443/module@v1.2?mail=ann@a.test and ann@a.test",
        "http://[::1]/a@b",
        r#"{"url":"http://a.test","mail":"ann@a.test"}"#,
        "continue=eyJ2IjoibWV0YS. Then ://",
    ] {
        assert_eq!(redact(text), text);
    }
}

#[test]
fn a_masked_source_keeps_its_positions() {
    let source =
        "a.DB_PASSWORD=größe\n{ token: 'a, b', level: 1, \"API_KEY\":\"c\", secret: { name: d } }";
    let masked = "a.DB_PASSWORD=*******\n{ token: '****', level: 1, \"API_KEY\":\"*\", secret: { name: d } }";
    assert_eq!(mask(source, &Credentials::default()), masked);
}

#[test]
fn a_name_that_only_refers_to_a_credential_is_none() {
    for name in [
        "DB_PASSWORD",
        "clientSecret",
        "api-key",
        "STRIPE_KEY",
        "SENTRY_DSN",
        "SECRET_KEY_BASE",
        "TOKEN_2",
        "Cookie",
    ] {
        assert!(is_credential_name(name), "{name}");
    }
    for name in [
        "secretName",
        "TOKEN_FILE",
        "key",
        "topologyKey",
        "PWD",
        "WATCH_NAMESPACE",
        "tlsSecret",
        "SORT_KEY",
        "database",
    ] {
        assert!(!is_credential_name(name), "{name}");
    }
}

fn known(values: &[&str]) -> Credentials {
    let mut all = Credentials::default();
    values.iter().for_each(|value| all.add(value));
    all
}

#[test]
fn a_known_value_is_removed_however_it_is_escaped() {
    let all = known(&["a&b \"ü\\/😀<c", "first line\nsecond line"]);
    for spelling in [
        "a&b \"ü\\/😀<c",
        r#"a\u0026b \"ü\\/😀\u003cc"#,
        r#"a\\u0026b \\\"\\u00FC\\\\\\/\\ud83d\\ude00<c"#,
        r#"a&b "\xfc\\/\U0001f600<c"#,
        r#"a&b "\xc3\xbc\\/\xf0\x9f\x98\x80<c"#,
        "a%26b+%22%C3%BC%5C%2F%F0%9F%98%80%3Cc",
        "a&amp;b &quot;ü\\/😀&lt;c",
        "YSZiICLDvFwv8J+YgDxj",
        r"first line\nsecond line",
        "second line",
    ] {
        assert_eq!(all.redact(&format!("<{spelling}>")), "<[redacted]>", "{spelling}");
    }
    assert_eq!(all.redact("a&b, first"), "a&b, first");
    // `ann:hunter22`, as in a header for basic authentication.
    assert_eq!(known(&["hunter22"]).redact("YW5uOmh1bnRlcjIy"), "YW5uOm[redacted]");
}

#[test]
fn an_ordinary_word_is_removed_only_from_logs_and_only_as_a_whole() {
    let all = known(&["admin", "true", "8080", "127.0.0.1"]);
    let text = "admin is kubernetes-admin: true at 127.0.0.1:8080, not 18080";
    assert_eq!(all.redact(text), text);
    assert_eq!(
        LogFilter::new(all).line(text),
        "[redacted] is kubernetes-admin: true at [redacted]:[redacted], not 18080"
    );
}

#[test]
fn a_line_of_json_stays_json() {
    let mut log = LogFilter::new(known(&["null", "1234", "987654321", "name", "nunter2"]));
    let line = r#"{"name":null,"size":1234,"pin":987654321,"at":19876543210,"a":"1234\nunter2"}"#;
    let left =
        r#"{"name":null,"size":1234,"pin":"[redacted]","at":19876543210,"a":"[redacted]\nunter2"}"#;
    assert_eq!(log.line(line), left);
}

#[test]
fn a_generated_key_is_removed_from_each_line_of_a_log() {
    let long = "Ab3+".repeat(16);
    for prefix in ["", "INFO key: "] {
        let lines = [
            "-----BEGIN EC PRIVATE KEY-----",
            &long,
            "Ab3=",
            "-----END EC PRIVATE KEY-----",
            &long,
        ];
        let mut log = LogFilter::new(Credentials::default());
        let left = lines.map(|line| log.line(&format!("{prefix}{line}\n")));
        let expected = [lines[0], REDACTED, REDACTED, lines[3], &long];
        assert_eq!(left, expected.map(|line| format!("{prefix}{line}\n")));
    }
    let mut log = LogFilter::new(Credentials::default());
    for line in ["expected -----BEGIN PRIVATE KEY-----", "so the operator stops", "stopped"] {
        assert_eq!(log.line(line), line);
    }
}

#[test]
fn credentials_inside_a_text_are_found() {
    for text in [
        "jdbc:postgresql://db/x?user=a&password=hunter2&ssl=true",
        "host=db password='hunter2' port=1",
        "Server=db;Pwd=hunter2;",
        "ann:hunter2@tcp(db:3306)/x",
        "postgres://ann:hunter%32@db/x",
        "exec run --api-token hunter2 --level 1",
        "ALTER ROLE ann PASSWORD 'hunter2'",
        "db:\n  password: hunter2\n  port: 1",
        r#"{"clientSecret":"hunter2"}"#,
        "[db]\npassword = hunter2\nport = 1",
        "db:\n  password: |\n    hunter2\n  port: 1",
        "<db><password>hunter2</password></db>",
        "jdbc:oracle:thin:ann/hunter2@db:1521/x",
    ] {
        let mut all = Credentials::default();
        all.add_found_in(text);
        assert_eq!(all.redact("it is hunter2"), "it is [redacted]", "{text}");
        assert!(!all.redact_assignments(text).contains("hunter"), "{text}");
    }
    for text in [
        "--use-token=true",
        "--token=$(TOKEN)",
        "--token --debug",
        "?token={token}",
        "a token b",
        "WHERE token = $1",
        "type <password> here",
    ] {
        let mut all = Credentials::default();
        all.add_found_in(text);
        assert!(all.is_empty(), "{text}");
    }
    let left = Credentials::default().redact_assignments("password=a&hunter2\nport=1");
    assert_eq!(left, "password=[redacted]\nport=1");
}

#[test]
fn a_source_that_cannot_be_parsed_is_masked_by_its_names() {
    for source in [
        "env: [{ name: DB_PASSWORD, value: hunter }, ",
        "- name: DB_PASSWORD\n  value: 'hunter'\n- name: LEVEL",
        "- value: hunter\n  name: DB_PASSWORD\n- name: LEVEL",
        "kind: Secret\nstringData:\n  a: hunter\n  b: |\n    hunter\n",
        "{ kind: Secret, data: { a: hunter, b: hunter }",
        "password: >\n  hunter\n",
        r#"password: "a\"hunter""#,
        "url: postgres://ann:hunter@db?password=hunter",
        "args: [--token, hunter]",
        "operator.env.TOKEN={a,hunter",
    ] {
        let source = format!("{source}\nother: {{ name: LEVEL, value: debug }}");
        let masked = mask(&source, &Credentials::default());
        assert!(!masked.contains("hunter") && masked.ends_with("value: debug }"), "{masked}");
        assert_eq!((masked.len(), masked.lines().count()), (source.len(), source.lines().count()));
    }
}

#[test]
fn fingerprints_are_equal_if_the_texts_are() {
    let mut all = Credentials::default();
    all.add_compared("a");
    let [a, b, same, c] = ["a", "b", "b", "c"].map(|text| all.fingerprint(text));
    assert!(a == "[redacted] #1" && b == same && b != c && is_fingerprint(&b), "{a} {b} {c}");
}
