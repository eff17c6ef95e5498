//! Two servers on loopback that stand between kab and an API server: an HTTP proxy, and an access gateway that
//! serves the cluster below a path.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};

use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper::{Request, Version};
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto::Builder;
use kab_cluster::client::{connect_anonymously, install_tls_provider};
use kab_lab::certificate::Certificate;
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};

pub const PREFIX: &str = "/k8s/clusters/c-1";

/// `ann:p@ss` in base64.
const CREDENTIALS: &str = "YW5uOnBAc3M=";

type Failure = Box<dyn std::error::Error + Send + Sync>;

pub struct Proxy {
    pub address: SocketAddr,
    pub connections: AtomicUsize,
    /// Requests with a wrong target, password or path.
    pub wrong: AtomicUsize,
    /// The HTTP proxy then opens no tunnels, and the gateway accepts only its user's token.
    pub rejects: AtomicBool,
}

async fn serve<F>(handle: impl Fn(TcpStream, Arc<Proxy>) -> F + Send + 'static) -> Arc<Proxy>
where
    F: Future<Output = Result<(), Failure>> + Send + 'static,
{
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let proxy =
        Arc::new(Proxy { address, connections: 0.into(), wrong: 0.into(), rejects: false.into() });
    let shared = Arc::clone(&proxy);
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            shared.connections.fetch_add(1, SeqCst);
            let _ = client.set_nodelay(true);
            tokio::spawn(handle(client, Arc::clone(&shared)));
        }
    });
    proxy
}

/// Connects the clients that request `target` with `server`.
pub async fn tunnel(target: String, server: SocketAddr) -> Arc<Proxy> {
    serve(move |mut client, proxy| {
        let expected = format!("CONNECT {target} ");
        async move {
            let mut head = String::new();
            while !head.ends_with("\r\n\r\n") {
                head.push(client.read_u8().await?.into());
            }
            let is_wrong = !head.starts_with(&expected) || !head.contains(CREDENTIALS);
            proxy.wrong.fetch_add(is_wrong.into(), SeqCst);
            if is_wrong || proxy.rejects.load(SeqCst) {
                return Ok(client.write_all(b"HTTP/1.1 407 Denied\r\n\r\n").await?);
            }
            client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?;
            let mut server = TcpStream::connect(server).await?;
            server.set_nodelay(true)?;
            copy_bidirectional(&mut client, &mut server).await?;
            Ok(())
        }
    })
    .await
}

/// Forwards requests below [`PREFIX`] to the server of `kubeconfig`, with their own tokens.
pub async fn gateway(kubeconfig: &Path, own: &Certificate, user_token: &str) -> Arc<Proxy> {
    install_tls_provider();
    let chain = vec![CertificateDer::from_pem_slice(own.certificate.as_bytes()).unwrap()];
    let key = PrivateKeyDer::from_pem_slice(own.key.as_bytes()).unwrap();
    #[expect(deprecated, reason = "see rustls in Cargo.toml")]
    let mut tls =
        ServerConfig::builder().with_no_client_auth().with_single_cert(chain, key).unwrap();
    tls.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    let tls = TlsAcceptor::from(Arc::new(tls));
    let server = connect_anonymously(kubeconfig).await.unwrap();
    let user = format!("Bearer {user_token}");
    let forward = move |request: Request<Incoming>, proxy: Arc<Proxy>| {
        let (server, (mut head, body)) = (server.clone(), request.into_parts());
        let path = head.uri.path_and_query().unwrap().as_str().strip_prefix(PREFIX);
        proxy.wrong.fetch_add(path.is_none().into(), SeqCst);
        (head.uri, head.version) = (path.unwrap_or("/wrong").parse().unwrap(), Version::HTTP_11);
        if proxy.rejects.load(SeqCst) && head.headers["authorization"] != user {
            head.headers.insert("authorization", "Bearer unknown".parse().unwrap());
        }
        async move {
            let body = body.collect().await.map_err(std::io::Error::other)?.to_bytes();
            server.send(Request::from_parts(head, body.into())).await.map_err(std::io::Error::other)
        }
    };
    serve(move |client, proxy| {
        let (handshake, forward) = (tls.accept(client), forward.clone());
        let service = service_fn(move |request| forward(request, Arc::clone(&proxy)));
        async move {
            let client = TokioIo::new(handshake.await?);
            Builder::new(TokioExecutor::new()).serve_connection(client, service).await
        }
    })
    .await
}
