{{- if and .Values.group .Values.guards.crdFields }}
{{ include "guard" (list . "keep-fields") }}
spec:
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - { apiGroups: [apiextensions.k8s.io], apiVersions: ["*"], operations: [UPDATE], resources: [customresourcedefinitions], scope: "*" }
  matchConditions:
    - { name: group, expression: object.spec.group == "{{ .Values.group }}" }
    # The annotation allows one change, because each change raises the generation.
    - name: not-allowed-once
      expression: >-
        oldObject.metadata.?annotations[?"{{ .Values.group }}/may-lose-data"].orValue("") != string(oldObject.metadata.generation)
  variables:
    - { name: same, expression: '["type", "x-kubernetes-int-or-string", "x-kubernetes-preserve-unknown-fields"]' }
  validations:
    - expression: >-
        (object.spec.versions.exists(new, new.served) || !oldObject.spec.versions.exists(old, old.served)) &&
        oldObject.spec.versions.all(old, object.spec.versions.all(new, new.name != old.name ||
          (new.?subresources.?status.hasValue() || !old.?subresources.?status.hasValue()) &&
          [new.schema.openAPIV3Schema].all(root,
            variables.same.all(key, !(key in old.schema.openAPIV3Schema) || root[?key] == old.schema.openAPIV3Schema[?key]) &&
            old.schema.openAPIV3Schema.?properties.orValue({}).all(a, first,
              variables.same.all(key, !(key in first) || root.?properties[?a][?key] == first[?key]) &&
              first.?properties.orValue({}).all(b, second,
                variables.same.all(key, !(key in second) || root.?properties[?a].?properties[?b][?key] == second[?key]) &&
                second.?properties.orValue({}).all(c, third,
                  variables.same.all(key, !(key in third) ||
                    root.?properties[?a].?properties[?b].?properties[?c][?key] == third[?key])))))))
      messageExpression: >-
        "this change can delete stored data of the kind " + object.spec.names.kind + ". " +
        "To roll back safely, deploy the older application with the current CRD. " +
        "To accept the loss and allow the change once, run: kubectl annotate --overwrite crd " +
        object.metadata.name + " {{ .Values.group }}/may-lose-data=" + string(oldObject.metadata.generation)
      reason: Forbidden
{{- end }}
