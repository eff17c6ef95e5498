//! Creates copies through the API server: slower than writing to etcd, but possible in any cluster.

use std::ops::RangeInclusive;

use futures::stream::{self, StreamExt, TryStreamExt};
use kube::Client;
use serde_json::Value;

use super::{CopyError, NamePattern, TIMEOUT};
use crate::api::{HttpRequest, send};
use crate::steps::StepError;

/// Requests at a time.
const IN_FLIGHT: usize = 16;

/// Metadata that the API server sets itself.
const SERVER_FIELDS: [&str; 5] =
    ["uid", "resourceVersion", "generation", "creationTimestamp", "managedFields"];

/// Creates the copies `numbers` of the `object` at `path`, and returns their total size in bytes.
pub(super) async fn create(
    path: &str,
    mut object: Value,
    names: &NamePattern<'_>,
    numbers: RangeInclusive<u32>,
    client: &Client,
) -> Result<usize, StepError> {
    if let Some(metadata) = object["metadata"].as_object_mut() {
        metadata.retain(|field, _| !SERVER_FIELDS.contains(&field.as_str()));
    }
    let (object, collection) = (object.to_string(), path.rsplit_once('/').unwrap_or_default().0);
    let create = |number| {
        let body = names.replaced(object.as_bytes(), number);
        let request = HttpRequest::new("POST", collection).with_body("application/json", body);
        async move {
            let response = send(client, &request, TIMEOUT).await?;
            match response.status {
                Some(201) => Ok(request.body.len()),
                // Status 409 can also be a conflict in the update of a quota.
                Some(409) if String::from_utf8_lossy(&response.body).contains("AlreadyExists") => {
                    Err(CopyError::Exists { path: path.to_owned() }.into())
                }
                _ => Err(CopyError::Rejected { name: names.number(number), why: response.excerpt }
                    .into()),
            }
        }
    };
    let created = stream::iter(numbers).map(create).buffer_unordered(IN_FLIGHT);
    created.try_fold(0, async |all, bytes| Ok(all + bytes)).await
}
