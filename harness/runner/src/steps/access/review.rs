//! Queries the authorizer with SubjectAccessReviews, which cross-check the probes.

use k8s_openapi::api::authorization::v1::{
    ResourceAttributes, SubjectAccessReview, SubjectAccessReviewSpec, SubjectAccessReviewStatus,
};
use kube::Client;
use kube::api::{Api, PostParams};

use super::probe::Attributes;
use crate::steps::StepError;

/// Returns whether and why `user`, as a member of `groups`, may make a request with `attributes`.
pub async fn review(
    client: &Client,
    user: &str,
    groups: &[String],
    attributes: &Attributes,
) -> Result<SubjectAccessReviewStatus, StepError> {
    let some = |text: &str| Some(text.to_owned()).filter(|text| !text.is_empty());
    let review = SubjectAccessReview {
        spec: SubjectAccessReviewSpec {
            user: some(user),
            groups: Some(groups.to_vec()),
            resource_attributes: Some(ResourceAttributes {
                verb: some(&attributes.verb),
                group: some(&attributes.group),
                version: Some("*".to_owned()),
                resource: some(&attributes.resource),
                subresource: some(&attributes.subresource),
                namespace: some(&attributes.namespace),
                name: some(&attributes.name),
                ..ResourceAttributes::default()
            }),
            ..SubjectAccessReviewSpec::default()
        },
        ..SubjectAccessReview::default()
    };
    let reviews: Api<SubjectAccessReview> = Api::all(client.clone());
    let response = reviews.create(&PostParams::default(), &review).await;
    let response = response.map_err(StepError::api("asking SubjectAccessReview"))?;
    Ok(response.status.unwrap_or_default())
}

/// Like [`review`], without the reason.
pub async fn may(
    client: &Client,
    user: &str,
    groups: &[String],
    attributes: &Attributes,
) -> Result<bool, StepError> {
    Ok(review(client, user, groups, attributes).await?.allowed)
}
