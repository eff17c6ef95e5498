//! Tests the client against a hyper server, over HTTP/1.1 and HTTP/2, with and without TLS.

mod support;

use kab_evidence::clock::Mono;
use kab_wire::{Event, Media, Method, Protocol, Request};
use proptest::prelude::*;
use support::{Client, Server, TimedResponse, test_body};

const TRANSPORTS: [(Protocol, bool); 4] = [
    (Protocol::Http1, false),
    (Protocol::Http1, true),
    (Protocol::Http2, false),
    (Protocol::Http2, true),
];

fn request<'a>(path: &'a str, body: &'a [u8]) -> Request<'a> {
    let method = if body.is_empty() { Method::Get } else { Method::Post };
    Request { method, path, headers: &[("x-extra", "1")], body }
}

#[test]
fn sequential_requests() {
    for (protocol, secure) in TRANSPORTS {
        let server = Server::start(secure);
        let mut client = Client::connect(&server.peer(protocol));
        for n in 0..20_u64 {
            let body = format!("body {n}");
            let response = client.call(n, &request("/echo", body.as_bytes()));
            assert_eq!(response.status, 201, "{protocol:?} {secure}");
            // The server repeats path, header, constant header and body.
            assert_eq!(
                response.text(),
                format!("/echo 1 constant {body}"),
                "{protocol:?} {secure}"
            );
        }
        assert_eq!(client.connection.is_http2(), Some(protocol == Protocol::Http2));
    }
}

#[test]
fn alpn_selects_http2() {
    let server = Server::start(true);
    let mut client = Client::connect(&server.peer(Protocol::Auto));
    assert_eq!(client.call(1, &request("/echo", b"x")).status, 201);
    assert_eq!(client.connection.is_http2(), Some(true));
}

#[test]
fn every_method_and_status() {
    for (protocol, secure) in TRANSPORTS {
        let server = Server::start(secure);
        let mut client = Client::connect(&server.peer(protocol));
        for method in [Method::Get, Method::Post, Method::Put, Method::Patch, Method::Delete] {
            let outgoing = Request { method, path: "/method", headers: &[], body: b"" };
            assert_eq!(client.call(1, &outgoing).text(), method.as_str());
        }
        for status in [200, 201, 202, 204, 304, 400, 404, 409, 410, 422, 429, 500, 503, 504] {
            let response = client.call(2, &request(&format!("/status/{status}"), b""));
            assert_eq!(response.status, status, "{protocol:?} {secure}");
            assert_eq!(response.retry_after, (status == 429).then_some(7));
        }
    }
}

/// Larger than every window and frame, both ways.
#[test]
fn large_bodies_both_ways() {
    for (protocol, secure) in TRANSPORTS {
        let server = Server::start(secure);
        let mut client = Client::connect(&server.peer(protocol));
        let body = test_body(3_000_000);
        let response = client.call(1, &request("/echo", &body));
        assert_eq!(response.body.len(), body.len() + "/echo 1 constant ".len());
        assert!(response.body.ends_with(&body[1_000..]), "{protocol:?} {secure}");
    }
}

#[test]
fn concurrent_requests_over_http2() {
    for secure in [false, true] {
        let server = Server::start(secure);
        let mut client = Client::connect(&server.peer(Protocol::Http2));
        client.call(999, &request("/echo", b"settings are known after this"));
        assert_eq!(client.connection.capacity(), 64, "the server's own limit");
        let bodies: Vec<_> = (0..64).map(|n| test_body(n * 1_000 + 1)).collect();
        for (tag, body) in bodies.iter().enumerate() {
            client.connection.send(tag as u64, &request("/echo", body));
        }
        assert_eq!(client.connection.capacity(), 0);
        let responses = client.until_all(64);
        for (tag, body) in bodies.iter().enumerate() {
            assert!(responses[&(tag as u64)].body.ends_with(body), "{tag}");
        }
        assert_eq!(client.connection.capacity(), 64);
    }
}

#[test]
fn open_stream_does_not_block_other_requests() {
    let server = Server::start(true);
    let mut client = Client::connect(&server.peer(Protocol::Http2));
    client.connection.send(1, &request("/ticks", b""));
    let mut ticks = 0;
    client.until(|tag, event| {
        ticks += usize::from(tag == 1 && matches!(event, Event::Data(_)));
        ticks >= 3
    });
    assert_eq!(client.call(2, &request("/echo", b"x")).status, 201);
    assert!(!client.connection.cancel(1));
    // The cancelled stream sends no more events, and the connection still works.
    let responses = client.call_watching(3, &request("/echo", b"y"), |tag| assert_ne!(tag, 1));
    assert_eq!(responses.status, 201);
}

#[test]
fn distinguishes_stream_reset_from_connection_loss() {
    let server = Server::start(false);
    let mut client = Client::connect(&server.peer(Protocol::Http2));
    client.connection.send(1, &request("/break", b""));
    let mut aborted = false;
    client.until(|_, event| {
        aborted = matches!(event, Event::Aborted(_));
        aborted
    });
    assert_eq!(client.call(2, &request("/echo", b"x")).status, 201);

    let mut client = Client::connect(&server.peer(Protocol::Http1));
    client.connection.send(1, &request("/break", b""));
    client.until_error();
    assert_eq!(client.connection.abandon(), [1]);
}

#[test]
fn tracks_unsent_requests() {
    let server = Server::start(true);
    let mut client = Client::connect(&server.peer(Protocol::Http2));
    client.call(1, &request("/echo", b"x"));
    let mark = client.connection.send(2, &request("/echo", b"y"));
    assert!(client.connection.is_unsent(mark));
    client.connection.flush(&client.reactor).unwrap();
    assert!(!client.connection.is_unsent(mark));
}

#[test]
fn closed_port_is_a_connect_error() {
    // Bind without listening, so that the port is reserved but refuses connections.
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let address = socket.local_addr().unwrap();
    let mut client = Client::begin(&kab_wire::Peer::plain(address, Protocol::Http1));
    let error = client.until_error();
    assert!(matches!(error, kab_wire::ConnectionError::Connect(_)), "{error}");
}

#[test]
fn rejects_untrusted_certificate() {
    let (server, other) = (Server::start(true), Server::start(true));
    let mut peer = server.peer(Protocol::Auto);
    peer.tls = other.peer(Protocol::Auto).tls;
    let error = Client::begin(&peer).until_error();
    assert!(matches!(error, kab_wire::ConnectionError::Handshake(_)), "{error}");
}

#[test]
fn events_carry_their_read_time() {
    let server = Server::start(true);
    let mut client = Client::connect(&server.peer(Protocol::Http2));
    let before = Mono::now();
    let response: TimedResponse = client.call(1, &request("/echo", b"x"));
    assert!(
        before <= response.first && response.first <= response.last && response.last <= Mono::now()
    );
}

/// hyper Huffman-codes header values, so random parameters also exercise the decoder.
#[test]
fn parses_media_type_with_any_parameters() {
    let types = [
        ("application/json", Media::Json),
        ("application/cbor", Media::Cbor),
        ("application/vnd.kubernetes.protobuf", Media::Protobuf),
        ("text/plain", Media::Other),
    ];
    for (protocol, secure) in TRANSPORTS {
        let server = Server::start(secure);
        let client = std::cell::RefCell::new(Client::connect(&server.peer(protocol)));
        let media = |text: &str| {
            let headers = [("x-type", text)];
            let outgoing =
                Request { method: Method::Get, path: "/method", headers: &headers, body: b"" };
            client.borrow_mut().call(1, &outgoing).media
        };
        assert_eq!(media(""), Media::Unspecified, "{protocol:?} {secure}");
        let parameter = "(;[ -~]{0,60}[!-~])?";
        proptest!(|(which in 0..types.len(), rest in parameter)| {
            let (name, expected) = types[which];
            prop_assert_eq!(media(&format!("{name}{rest}")), expected, "{:?} {}", protocol, rest);
        });
    }
}
