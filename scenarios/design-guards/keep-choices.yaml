# Some files replace a role or a binding of the design with a stricter one, and name themselves in its label. This policy
# rejects the default file afterwards, which would silently give the permissions back.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: shop-keep-choices }
spec:
  matchConstraints:
    # With all defaults written out, a server-side apply of the unchanged file finds no conflict.
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector:
      matchExpressions: [{ key: shop.example.com/choice, operator: Exists }]
    resourceRules:
      - { apiGroups: [rbac.authorization.k8s.io], apiVersions: ["*"], operations: [UPDATE], resources: [clusterroles, rolebindings], scope: "*" }
  variables:
    - { name: old, expression: 'oldObject.metadata.?labels[?"shop.example.com/choice"].orValue("default")' }
    - { name: new, expression: 'object.metadata.?labels[?"shop.example.com/choice"].orValue("default")' }
  validations:
    - expression: >-
        variables.old in ["default", variables.new] ||
        dyn(object).?rules == dyn(oldObject).?rules && dyn(object).?subjects == dyn(oldObject).?subjects
      messageExpression: >-
        "this would undo " + variables.old + ".yaml; to keep that, leave this file out; to undo it, first run: kubectl label " +
        request.resource.resource + "/" + request.name + " shop.example.com/choice-" +
        (has(object.metadata.namespace) ? " --namespace " + object.metadata.namespace : "")
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: shop-keep-choices }
spec: { policyName: shop-keep-choices, validationActions: [Deny] }
