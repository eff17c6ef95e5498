# Rejects the three requests that delete many orders at once. To delete a tenant on purpose, follow
# "Remove a tenant" in docs/design.md. Never put this file into the release of the CRD: a
# failed uninstall would remove the guard, and a second one the CRD with all orders.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: shop-keep-crds }
spec:
  matchConstraints:
    # With all defaults written out, a server-side apply of the unchanged file finds no conflict.
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      # Without `resourceNames`, which a deletecollection would bypass.
      - { apiGroups: [apiextensions.k8s.io], apiVersions: ["*"], operations: [DELETE], resources: [customresourcedefinitions], scope: "*" }
  validations:
    - expression: oldObject.spec.group != "shop.example.com"
      message: deleting this CRD would delete all its objects
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: shop-keep-crds }
spec: { policyName: shop-keep-crds, validationActions: [Deny] }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: shop-keep-tenants }
spec:
  matchConstraints:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector:
      matchExpressions: [{ key: shop.example.com/tenant, operator: Exists }]
    resourceRules:
      - { apiGroups: [""], apiVersions: ["*"], operations: [DELETE], resources: [namespaces], scope: "*" }
      - { apiGroups: [shop.example.com], apiVersions: ["*"], operations: [DELETE], resources: ["*"], scope: "*" }
  validations:
    - expression: request.resource.resource != "namespaces"
      # The namespace takes its RoleBindings with it, so the controllers must remove their finalizers before that.
      messageExpression: >-
        "deleting this namespace would delete its orders. " +
        "To delete them for good and then allow it, keep their controllers running, and run: " +
        "kubectl delete orders.shop.example.com --all --namespace " + oldObject.metadata.name +
        " && kubectl label namespace " + oldObject.metadata.name + " shop.example.com/tenant-"
      reason: Forbidden
    # A deletecollection has no name. Kubernetes sends one for a Terminating namespace, whose label a tool may have restored.
    - expression: has(request.name) && request.name != "" || has(namespaceObject.metadata.deletionTimestamp)
      message: delete orders by name
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: shop-keep-tenants }
spec: { policyName: shop-keep-tenants, validationActions: [Deny] }
