# Rejects each new parcel as a new quota does. The script then waits at its first create, after it has read the cluster.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: hold-creates }
spec:
  matchConstraints:
    resourceRules: [{ apiGroups: [shop.example.com], apiVersions: ["*"], operations: [CREATE], resources: [parcels] }]
  validations: [{ expression: "false", message: status unknown for quota, reason: Forbidden }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: hold-creates }
spec: { policyName: hold-creates, validationActions: [Deny] }
