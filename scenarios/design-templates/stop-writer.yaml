# First aid against a loop: rejects the writes of an account. It can still read and delete.
# Replace {account} with its user name, and apply the file once for each account; docs/update-loops.md has the commands.
#
# The three ClusterRoles are only a list of the stopped accounts, and grant nothing. Each apply overwrites the first one.
# The other two aggregate it and each other, so they keep the earlier accounts until you delete this file's objects.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: shop-stop-writer-last, labels: { shop.example.com/list: shop-stop-writer } }
rules: [{ apiGroups: [shop.example.com], resources: [stopped-accounts], verbs: [none], resourceNames: ["{account}"] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: shop-stop-writer-all, labels: { shop.example.com/list: shop-stop-writer } }
aggregationRule: { clusterRoleSelectors: [{ matchLabels: { shop.example.com/list: shop-stop-writer } }] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: shop-stop-writer-copy, labels: { shop.example.com/list: shop-stop-writer } }
aggregationRule: { clusterRoleSelectors: [{ matchLabels: { shop.example.com/list: shop-stop-writer } }] }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: shop-stop-writer }
spec:
  paramKind: { apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole }
  # An error, such as that for a role that has no rules yet, must not stop the other accounts.
  failurePolicy: Ignore
  matchConstraints:
    resourceRules: [{ apiGroups: [shop.example.com], apiVersions: ["*"], operations: [CREATE, UPDATE, DELETE], resources: ["*/*"] }]
  matchConditions:
    # Each repeat of such a delete adds a finalizer, which the garbage collector removes again.
    - name: can-loop
      expression: >-
        request.operation != 'DELETE' || has(oldObject.metadata.deletionTimestamp) &&
        (request.options.?propagationPolicy.orValue('') in ['Foreground', 'Orphan'] || request.options.?orphanDependents.orValue(false))
  validations:
    - expression: "!params.rules.exists(rule, request.userInfo.username in rule.resourceNames)"
      message: an administrator has stopped the writes of this account, because they were filling etcd
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: shop-stop-writer }
spec:
  policyName: shop-stop-writer
  paramRef: { selector: { matchLabels: { shop.example.com/list: shop-stop-writer } }, parameterNotFoundAction: Allow }
  validationActions: [Deny]
