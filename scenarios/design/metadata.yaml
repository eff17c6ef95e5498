# Rules for the metadata of orders, which the schema of a CRD cannot restrict.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: shop-metadata }
spec:
  matchConstraints:
    resourceRules:
      - { apiGroups: [shop.example.com], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [orders] }
  variables:
    - { name: annotations, expression: "object.metadata.?annotations.orValue({})" }
  validations:
    - expression: >-
        size(object.metadata.?labels.orValue({})) <= 8 && size(variables.annotations) <= 4 &&
        variables.annotations.all(key, size(variables.annotations[key]) <= 256)
      message: an order can have 8 labels, and 4 annotations of 256 characters
      reason: Forbidden
    - expression: >-
        oldObject == null ||
        object.metadata.?finalizers.orValue([]).all(name, name in oldObject.metadata.?finalizers.orValue([]))
      message: set finalizers when you create the order, because a concurrent DELETE can ignore a later one
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: shop-metadata }
spec: { policyName: shop-metadata, validationActions: [Deny] }
