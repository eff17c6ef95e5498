//! Tests the HTTP/1.1 codec with responses that are split at every possible position.

use proptest::prelude::*;

use super::*;
use crate::Method;

#[derive(Debug, PartialEq, Eq, Default)]
struct Received {
    status: Vec<u16>,
    body: Vec<u8>,
    ended: usize,
}

/// Sends a request and feeds `response` in pieces of `size`.
fn feed(response: &[u8], size: usize) -> Result<(Received, Client), BadResponse> {
    let mut client = Client::new("here", []);
    let mut out = Vec::new();
    client.send(7, &Request { method: Method::Get, path: "/", headers: &[], body: b"" }, &mut out);
    let mut received = Received::default();
    for piece in response.chunks(size) {
        client.receive(piece, &mut |tag, event| {
            assert_eq!(tag, 7);
            match event {
                Event::Head(head) => received.status.push(head.status),
                Event::Data(data) => received.body.extend_from_slice(data),
                Event::End => received.ended += 1,
                Event::Aborted(_) => unreachable!("HTTP/1.1 has no such thing"),
            }
        })?;
    }
    Ok((received, client))
}

#[test]
fn encodes_request() {
    let mut client = Client::new("127.0.0.1:80", [("accept", "application/json")]);
    let mut out = Vec::new();
    let headers = [("traceparent", "00-1-2-01")];
    let request = Request { method: Method::Post, path: "/a?b=c", headers: &headers, body: b"{}" };
    client.send(1, &request, &mut out);
    let text = String::from_utf8(out).unwrap();
    assert_eq!(
        text,
        "POST /a?b=c HTTP/1.1\r\nhost: 127.0.0.1:80\r\naccept: application/json\r\n\
         traceparent: 00-1-2-01\r\ncontent-length: 2\r\n\r\n{}"
    );
    assert!(!client.is_idle());
}

#[test]
fn decodes_every_body_framing() {
    let cases: [(&str, u16, &str, bool); 6] = [
        ("HTTP/1.1 201 Created\r\ncontent-length: 5\r\n\r\nhello", 201, "hello", true),
        (
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5;x=y\r\nhello\r\nb\r\n, big world\r\n0\r\nt: 1\r\n\r\n",
            200,
            "hello, big world",
            true,
        ),
        ("HTTP/1.1 204 No Content\r\n\r\n", 204, "", true),
        ("HTTP/1.1 200 OK\r\ncontent-length: 0\r\nconnection: close\r\n\r\n", 200, "", false),
        (
            "HTTP/1.1 103 Early Hints\r\nlink: x\r\n\r\nHTTP/1.1 429 Slow down\r\ncontent-length: 1\r\nretry-after: 3\r\n\r\n!",
            429,
            "!",
            true,
        ),
        ("HTTP/1.0 200 OK\r\ncontent-length: 2\r\n\r\nok", 200, "ok", false),
    ];
    for (response, status, body, keep_alive) in cases {
        for size in 1..=response.len() {
            let (received, client) = feed(response.as_bytes(), size).unwrap();
            let expected = Received { status: vec![status], body: body.into(), ended: 1 };
            assert_eq!(received, expected, "{response:?} by {size}");
            assert_eq!(client.is_idle(), keep_alive, "{response:?}");
        }
    }
}

#[test]
fn a_body_without_a_length_ends_with_the_connection() {
    let (received, mut client) = feed(b"HTTP/1.1 200 OK\r\n\r\nso far", 4).unwrap();
    assert_eq!((received.ended, received.body.as_slice()), (0, b"so far".as_slice()));
    let mut ended = false;
    assert!(client.end(&mut |_, event| ended = event == Event::End));
    assert!(ended);
}

#[test]
fn truncated_response_does_not_end() {
    let (received, mut client) =
        feed(b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nshort", 64).unwrap();
    assert_eq!(received.ended, 0);
    assert!(!client.end(&mut |_, _| ()));
    assert_eq!(client.abandon(), Some(7));
}

#[test]
fn rejects_malformed_responses() {
    for bad in [
        "nonsense\r\n\r\n",
        "HTTP/1.1 200 OK\r\ncontent-length: two\r\n\r\n",
        "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\nxyz\r\n",
        "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n1\r\nab\r\n",
        "HTTP/1.1 200 OK\r\ncontent-length: 1\r\n\r\nab",
    ] {
        assert!(feed(bad.as_bytes(), 3).is_err(), "{bad:?}");
    }
}

proptest! {
    #[test]
    fn never_panics(bytes: Vec<u8>, size in 1_usize..20) {
        let _ = feed(&bytes, size);
    }

    #[test]
    fn reassembles_chunks(body: Vec<u8>, chunk in 1_usize..50, size in 1_usize..50) {
        let mut response = b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n".to_vec();
        for piece in body.chunks(chunk) {
            response.extend_from_slice(format!("{:x}\r\n", piece.len()).as_bytes());
            response.extend_from_slice(piece);
            response.extend_from_slice(b"\r\n");
        }
        response.extend_from_slice(b"0\r\n\r\n");
        let (received, client) = feed(&response, size).unwrap();
        prop_assert_eq!(received, Received { status: vec![200], body, ended: 1 });
        prop_assert!(client.is_idle());
    }

    #[test]
    fn decimal_matches_to_string(n: usize) {
        let mut digits = [0; 20];
        prop_assert_eq!(decimal(n, &mut digits), n.to_string());
    }
}
