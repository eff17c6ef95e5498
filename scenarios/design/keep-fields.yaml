# Rejects a change of a CRD that removes a field, down to three levels, such as spec.address.city.
# It does not look into the items of lists, or compare a new version with an old one.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: shop-keep-fields }
spec:
  matchConstraints:
    resourceRules:
      - { apiGroups: [apiextensions.k8s.io], apiVersions: ["*"], operations: [UPDATE], resources: [customresourcedefinitions] }
  matchConditions:
    - { name: shop, expression: object.spec.group == "shop.example.com" }
  validations:
    - expression: >-
        oldObject.spec.versions.all(old, object.spec.versions.all(new, new.name != old.name ||
          old.schema.openAPIV3Schema.?properties.orValue({}).all(a, first,
            new.schema.openAPIV3Schema.?properties[?a].hasValue() &&
            first.?properties.orValue({}).all(b, second,
              new.schema.openAPIV3Schema.properties[a].?properties[?b].hasValue() &&
              second.?properties.orValue({}).all(c,
                new.schema.openAPIV3Schema.properties[a].properties[b].?properties[?c].hasValue())))))
      message: a version must keep its fields, because the next write would delete their data
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: shop-keep-fields }
spec: { policyName: shop-keep-fields, validationActions: [Deny] }
