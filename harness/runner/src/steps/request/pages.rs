//! Reads all pages of a list, from the API server or the gateway.

use std::time::Duration;

use kab_clients::http::parse_json;
use kab_evidence::clock::Mono;
use kube::Client;
use serde_json::Value;

use crate::api::{HttpRequest, HttpResponse, RequestError, send};

/// Requests one page after the other, all within `deadline`. The result is the last page with the
/// items of all pages, or the first response that is no page.
pub async fn all(
    client: &Client,
    first: &HttpRequest,
    deadline: Duration,
) -> Result<HttpResponse, RequestError> {
    let sent = Mono::now();
    let (mut request, mut items, mut size) = (first.clone(), Vec::new(), 0);
    loop {
        let left = deadline.saturating_sub(Mono::now().since(sent));
        let response = send(client, &request, left).await?;
        size += response.size;
        let mut page: Value = parse_json(&response.body).unwrap_or_default();
        let Some(more) = page.get_mut("items").and_then(Value::as_array_mut) else {
            return Ok(HttpResponse { sent, size, ..response });
        };
        items.append(more);
        let Some(next) = next_path(&first.path, &page) else {
            page["items"] = Value::Array(items);
            return Ok(HttpResponse { sent, size, body: page.to_string().into(), ..response });
        };
        request.path = next;
    }
}

/// Returns the path of the page after `page`, if any, in the list that starts at `first`.
fn next_path(first: &str, page: &Value) -> Option<String> {
    let token = page.pointer("/metadata/continue").or_else(|| page.get("continue"))?;
    let token = token.as_str().filter(|token| !token.is_empty())?;
    let escape = |byte: u8| match byte.is_ascii_alphanumeric() {
        true => char::from(byte).to_string(),
        false => format!("%{byte:02X}"),
    };
    let token: String = token.bytes().map(escape).collect();
    let separator = if first.contains('?') { '&' } else { '?' };
    Some(format!("{first}{separator}continue={token}"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_token_leads_to_the_next_page() {
        let page = json!({ "metadata": { "continue": "abc" } });
        assert_eq!(next_path("/x?limit=5", &page).unwrap(), "/x?limit=5&continue=abc");
        assert_eq!(next_path("/x", &json!({ "continue": "a&b" })).unwrap(), "/x?continue=a%26b");
    }

    #[test]
    fn a_page_without_a_token_is_the_last() {
        assert_eq!(next_path("/x", &json!({ "metadata": { "continue": "" } })), None);
        assert_eq!(next_path("/x", &json!({ "items": [] })), None);
    }
}
