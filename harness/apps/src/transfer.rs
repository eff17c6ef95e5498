//! A client of the gateway that moves money from one account to another, one coin
//! at a time: something that is to be done wholly or not at all. An account is a
//! Todo, and its message the balance.
//!
//! Where there are transactions it uses them, and writes one account after the
//! other where there are none. It says on stdout how far it is, so that whoever
//! kills it knows what he has interrupted.

use std::io::Write;

use bytes::Bytes;
use http::{HeaderValue, Method, Request, header};
use http_body_util::{BodyExt, Full};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::gateway::{TODO_PATH, TRANSACTIONS_PATH};
use super::outbound::{Outbound, root_cause};
use super::{AppError, announce, endpoint, failed};

/// When all accounts are due: Todos must be.
pub const WHEN: &str = "2030-01-01T00:00:00Z";

/// What it needs to know.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct TransferConfig {
    /// The gateway: `http://127.0.0.1:41001`.
    pub gateway_url: String,
    /// The code of the account that pays.
    pub from: String,
    /// The code of the account that is paid.
    pub to: String,
    /// What each has.
    pub balance: u64,
    /// How many transfers are made, if nobody kills it before.
    pub count: u64,
    /// Whether both writes are one transaction.
    pub together: bool,
    /// The code of the Todo that gets the number of each transfer before its first write.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub intent: Option<String>,
}

/// A line that it says: how far which transfer is, from 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Progress {
    /// Which transfer.
    pub transfer: u64,
    /// How far.
    pub phase: Phase,
}

/// How far a transfer is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Phase {
    /// Its first write is about to be sent.
    Begun,
    /// One account has paid.
    Debited,
    /// All of it was acknowledged.
    Done,
}

/// Makes the transfers that `config` asks for.
pub(super) async fn run(config: TransferConfig) -> Result<(), AppError> {
    let outbound = Outbound::new();
    announce(None)?;
    for transfer in 1..=config.count.min(config.balance) {
        let debited = account(&config.from, config.balance - transfer);
        let credited = account(&config.to, config.balance + transfer);
        say(transfer, Phase::Begun)?;
        if let Some(intent) = &config.intent {
            replace(&outbound, &config, &account(intent, transfer)).await?;
        }
        if config.together {
            let writes = json!({ "writes": [{ "update": debited }, { "update": credited }] });
            let to = endpoint(&config.gateway_url, TRANSACTIONS_PATH)?;
            write(&outbound, Method::POST, to, &writes).await?;
        } else {
            replace(&outbound, &config, &debited).await?;
            say(transfer, Phase::Debited)?;
            replace(&outbound, &config, &credited).await?;
        }
        say(transfer, Phase::Done)?;
    }
    Ok(())
}

/// The Todo that is the account `code`.
pub fn account(code: &str, balance: u64) -> Value {
    json!({ "code": code, "message": balance.to_string(), "when": WHEN })
}

async fn replace(
    outbound: &Outbound,
    config: &TransferConfig,
    account: &Value,
) -> Result<(), AppError> {
    let code = account["code"].as_str().unwrap_or_default();
    let to = endpoint(&config.gateway_url, &format!("{TODO_PATH}/{code}"))?;
    write(outbound, Method::PUT, to, account).await
}

async fn write(
    outbound: &Outbound,
    method: Method,
    to: http::Uri,
    body: &Value,
) -> Result<(), AppError> {
    let refused = |said: String| AppError::Transfer { to: to.to_string(), said };
    let mut request = Request::new(Full::from(Bytes::from(body.to_string())));
    *request.method_mut() = method;
    *request.uri_mut() = to.clone();
    let json = HeaderValue::from_static("application/json");
    request.headers_mut().insert(header::CONTENT_TYPE, json);
    let answer = outbound.send(request).await.map_err(|e| refused(root_cause(&e)))?;
    let status = answer.status();
    let body = answer.into_body().collect().await.map_err(|e| refused(root_cause(&e)))?;
    match status.is_success() {
        true => Ok(()),
        false => Err(refused(format!("{status} {}", String::from_utf8_lossy(&body.to_bytes())))),
    }
}

fn say(transfer: u64, phase: Phase) -> Result<(), AppError> {
    let line = serde_json::to_string(&Progress { transfer, phase }).map_err(std::io::Error::from);
    let mut out = std::io::stdout().lock();
    let said = line.and_then(|line| writeln!(out, "{line}")).and_then(|()| out.flush());
    said.map_err(failed("reporting the progress of a transfer on stdout"))
}
