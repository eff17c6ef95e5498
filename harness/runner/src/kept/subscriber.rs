//! A subscriber that writes each notification to a log, which a user can follow. Unlike the subscriber of a run, it
//! keeps nothing in memory.

use std::fs::File;
use std::io::{self, Write};
use std::net::IpAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use http::{Request, Response, StatusCode};
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use kab_evidence::clock::wall;
use kab_load::subscriber::MAX_BODY_BYTES;
use serde_json::Value;
use tokio::net::TcpListener;

/// The pause after a failed accept, for example for lack of file descriptors.
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// Serves on a free port of `host` for as long as the runtime exists. Returns the base URL.
pub async fn start(host: IpAddr, log: &Path) -> io::Result<String> {
    let log = Arc::new(File::options().create(true).append(true).open(log)?);
    let listener = TcpListener::bind((host, 0)).await?;
    let url = format!("http://{}", listener.local_addr()?);
    tokio::spawn(async move {
        loop {
            let Ok((stream, _)) = listener.accept().await else {
                tokio::time::sleep(RETRY_DELAY).await;
                continue;
            };
            let log = Arc::clone(&log);
            let service = service_fn(move |request| receive(request, Arc::clone(&log)));
            tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
        }
    });
    Ok(url)
}

async fn receive(request: Request<Incoming>, log: Arc<File>) -> io::Result<Response<String>> {
    let body = Limited::new(request.into_body(), MAX_BODY_BYTES).collect().await;
    let body = body.map_err(io::Error::other)?.to_bytes();
    let mut response = Response::default();
    match serde_json::from_slice::<Value>(&body) {
        // A single write keeps the lines of parallel requests apart.
        Ok(notification) => {
            (&*log).write_all(format!("{:.3} {notification}\n", wall()).as_bytes())?;
        }
        Err(_) => *response.status_mut() = StatusCode::BAD_REQUEST,
    }
    Ok(response)
}
