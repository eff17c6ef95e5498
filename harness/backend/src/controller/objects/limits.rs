//! Builds the objects that limit an instance's use of the API server and of storage.

use serde_json::json;

use super::workload::{APP, INFORMER};
use super::{Desired, InstancePlan, body};
use crate::controller::kinds;
use crate::deploy::Limits;
use crate::kubernetes::objects::{fairness, quota};

impl InstancePlan<'_> {
    /// Returns a dedicated priority level, so that the instance and other clients cannot starve
    /// each other.
    pub(super) fn priority_level(&self) -> Desired {
        let level = body(fairness::priority_level(&self.names.instance));
        self.own(&kinds::PRIORITY_LEVEL, self.names.global(), APP, level)
    }

    /// Returns the FlowSchema that assigns the app's requests to that level.
    pub(super) fn flow_schema(&self) -> Desired {
        let (gateway, informer) = (self.account_name(APP), self.account_name(INFORMER));
        let (instance, namespace) = (&self.names.instance, &self.names.namespace);
        let mut schema = body(fairness::flow_schema(instance, namespace, &[&gateway, &informer]));
        schema["spec"]["priorityLevelConfiguration"]["name"] = json!(self.names.global());
        self.own(&kinds::FLOW_SCHEMA, self.names.global(), APP, schema)
    }

    /// Returns the quota on the number of Todos.
    pub(super) fn quota(&self) -> Desired {
        let quota = body(quota::quota(&self.names.instance, Limits::default().entities));
        self.own(&kinds::QUOTA, self.names.short("todos"), APP, quota)
    }
}
