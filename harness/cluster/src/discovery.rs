//! API discovery: lists all resources and subresources that an API server serves.

use std::collections::HashSet;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::APIResource;
use kube::Client;
use kube::api::ApiResource;

/// A resource, or a subresource of one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServedResource {
    /// Empty for the core group.
    pub group: String,
    pub version: String,
    pub resource: String,
    pub subresource: Option<String>,
    /// The kind of the request body.
    pub kind: String,
    /// The `apiVersion` of the request body. For a subresource, it can be of another group.
    pub body_api_version: String,
    pub namespaced: bool,
    pub verbs: Vec<String>,
}

impl ServedResource {
    fn of(group: &str, version: &str, resource: APIResource) -> Self {
        let (name, subresource) = match resource.name.split_once('/') {
            Some((name, subresource)) => (name.to_owned(), Some(subresource.to_owned())),
            None => (resource.name, None),
        };
        // Subresources such as `scale` take a body from another group.
        let body_api_version = match (&resource.group, &resource.version) {
            (Some(group), Some(version)) => api_version(group, version),
            _ => api_version(group, version),
        };
        Self {
            group: group.to_owned(),
            version: version.to_owned(),
            resource: name,
            subresource,
            kind: resource.kind,
            body_api_version,
            namespaced: resource.namespaced,
            verbs: resource.verbs,
        }
    }

    /// Returns the name as in RBAC rules, such as `todos/status`.
    pub fn name(&self) -> String {
        let subresource = self.subresource.iter().map(|subresource| format!("/{subresource}"));
        [self.resource.clone()].into_iter().chain(subresource).collect()
    }

    pub fn api_version(&self) -> String {
        api_version(&self.group, &self.version)
    }

    /// Converts the resource for kube's dynamic `Api`.
    pub fn api(&self) -> ApiResource {
        ApiResource {
            group: self.group.clone(),
            version: self.version.clone(),
            api_version: self.api_version(),
            kind: self.kind.clone(),
            plural: self.resource.clone(),
        }
    }

    /// Returns the path of the group version, such as `/api/v1` or `/apis/apps/v1`.
    pub fn root(&self) -> String {
        let place = if self.group.is_empty() { "api" } else { "apis" };
        format!("/{place}/{}", self.api_version())
    }

    /// Returns the path of the collection, optionally within `namespace`.
    pub fn collection(&self, namespace: Option<&str>) -> String {
        let within = namespace.map_or(String::new(), |name| format!("/namespaces/{name}"));
        format!("{}{within}/{}", self.root(), self.resource)
    }
}

fn api_version(group: &str, version: &str) -> String {
    if group.is_empty() { version.to_owned() } else { format!("{group}/{version}") }
}

/// A group version whose discovery document returns an error, usually because its aggregated API server is down.
#[derive(Debug, thiserror::Error)]
#[error("{group_version} ({message})")]
pub struct UnavailableApi {
    pub group_version: String,
    pub status: u16,
    pub message: String,
}

/// The result of [`discover`].
#[derive(Debug)]
pub struct ServedApis {
    /// Every resource in every version.
    pub served: Vec<ServedResource>,
    pub unavailable: Vec<UnavailableApi>,
    /// The minor version of Kubernetes: 36 for v1.36.3.
    pub minor: u32,
}

impl ServedApis {
    /// Returns one version of each resource that supports `verb`, without subresources.
    pub fn supporting<'a>(&'a self, verb: &'a str) -> impl Iterator<Item = &'a ServedResource> {
        let mut seen = HashSet::new();
        self.served.iter().filter(move |one| {
            one.subresource.is_none()
                && one.verbs.iter().any(|allowed| allowed == verb)
                && seen.insert((&one.group, &one.resource))
        })
    }
}

/// Lists the resources of all groups and versions.
pub async fn discover(client: &Client) -> Result<ServedApis, kube::Error> {
    let core = client.list_core_api_resources("v1").await?.resources;
    let mut served: Vec<_> =
        core.into_iter().map(|one| ServedResource::of("", "v1", one)).collect();
    let mut unavailable = Vec::new();
    for group in client.list_api_groups().await?.groups {
        for version in &group.versions {
            let list = match client.list_api_group_resources(&version.group_version).await {
                // The API server itself responded, so only this group is unavailable.
                Err(kube::Error::Api(status)) => {
                    let group_version = version.group_version.clone();
                    unavailable.push(UnavailableApi {
                        group_version,
                        status: status.code,
                        message: status.message,
                    });
                    continue;
                }
                list => list?,
            };
            let of = |one| ServedResource::of(&group.name, &version.version, one);
            served.extend(list.resources.into_iter().map(of));
        }
    }
    let minor = minor(&client.apiserver_version().await?.minor);
    Ok(ServedApis { served, unavailable, minor })
}

/// The number in `minor`, which some distributions write as `36+`.
fn minor(minor: &str) -> u32 {
    minor.trim_end_matches(|c: char| !c.is_ascii_digit()).parse().unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn minor_versions_are_numbers_whatever_follows_them() {
        assert_eq!([minor("34"), minor("35+"), minor("")], [34, 35, u32::MAX]);
    }
}
