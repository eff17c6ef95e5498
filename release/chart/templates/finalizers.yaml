{{- if .Values.guards.finalizersAtCreation }}
{{ include "guard" (list . "finalizers") }}
spec:
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - { apiGroups: [{{ quote .Values.group }}], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: {{ keys .Values.kinds | sortAlpha | toJson }}, scope: "*" }
  validations:
    - expression: >-
        oldObject == null ||
        object.metadata.?finalizers.orValue([]).all(name, name in oldObject.metadata.?finalizers.orValue([]))
      messageExpression: >-
        "set finalizers when you create the " + request.kind.kind + ", because a concurrent DELETE can ignore a later one"
      reason: Forbidden
{{- end }}
