# Limits the labels and annotations of orders, which the schema of a CRD cannot. It checks only what a write adds or
# changes, so that controllers can still update an order that is older than this policy.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: shop-metadata }
spec:
  matchConstraints:
    resourceRules:
      - { apiGroups: [shop.example.com], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [orders] }
  matchConditions:
    - name: no-restore
      expression: oldObject != null || !object.metadata.?labels[?"velero.io/restore-name"].hasValue()
  variables:
    - { name: labels, expression: "object.metadata.?labels.orValue({}).filter(key, !key.startsWith('velero.io/'))" }
    - { name: annotations, expression: "object.metadata.?annotations.orValue({})" }
    - { name: oldLabels, expression: "oldObject == null ? {} : oldObject.metadata.?labels.orValue({})" }
    - { name: oldAnnotations, expression: "oldObject == null ? {} : oldObject.metadata.?annotations.orValue({})" }
  validations:
    - expression: >-
        (size(variables.labels) <= 8 || variables.labels.all(key, key in variables.oldLabels)) &&
        (size(variables.annotations) <= 8 || variables.annotations.all(key, key in variables.oldAnnotations))
      message: an order can have 8 labels and 8 annotations
      reason: Forbidden
    # kubectl and Kopf keep a copy of the order in an annotation whose name has this ending.
    - expression: >-
        variables.annotations.all(key,
          size(variables.annotations[key]) <= (key.endsWith("-configuration") ? 4096 : 256) ||
          key in variables.oldAnnotations && variables.oldAnnotations[key] == variables.annotations[key])
      message: an annotation of an order can have 256 characters
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: shop-metadata }
spec: { policyName: shop-metadata, validationActions: [Deny] }
