{{- if .Values.metadata.enabled }}
{{- $limits := .Values.metadata }}
{{- $resources := list }}
{{- range $plural, $_ := .Values.kinds }}{{ $resources = concat $resources (list $plural (printf "%s/status" $plural)) }}{{ end }}
{{- $backups := list }}
{{- range .Values.backup.namespaces }}{{ $backups = append $backups (printf "system:serviceaccounts:%s" . | quote) }}{{ end }}
{{ include "guard" (list . "metadata") }}
spec:
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      # A write of the status can add an entry to `managedFields`.
      - { apiGroups: [{{ quote .Values.group }}], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: {{ toJson $resources }}, scope: "*" }
  {{- if $backups }}
  matchConditions:
    # A backup can have objects that are older than this policy.
    - name: no-restore
      expression: '!request.userInfo.?groups.orValue([]).exists(group, group in [{{ join ", " $backups }}])'
  {{- end }}
  variables:
    - name: labels
      expression: object.metadata.?labels.orValue({}).filter(key, !(key in ["velero.io/backup-name", "velero.io/restore-name"]))
    - { name: annotations, expression: "object.metadata.?annotations.orValue({})" }
    - { name: old, expression: "oldObject == null ? {} : oldObject.metadata" }
    - { name: oldLabels, expression: "variables.old.?labels.orValue({})" }
    - { name: oldAnnotations, expression: "variables.old.?annotations.orValue({})" }
    - name: maxBytes
      expression: >-
        {"labels": {{ int $limits.maxBytes.labels }}, "annotations": {{ int $limits.maxBytes.annotations }},
        "ownerReferences": {{ int $limits.maxBytes.ownerReferences }}, "managedFields": {{ int $limits.maxBytes.managedFields }}}
    # `format` returns about the JSON of a field. JSON needs six bytes for `<`, `>` and `&`, and for what `format` writes as `\x00`.
    # A search in a long text would exceed the cost limit of the policy, so such a text counts as the worst case.
    - name: tooLarge
      expression: >-
        object.metadata.filter(field, object.metadata[?field] != variables.old[?field] &&
          [[object.metadata, variables.old].map(metadata, "%s".format([metadata[?field].orValue("")])).map(text,
            size(text) > 20000 ? 9 * size(text) : size(bytes(text)) + 5 * size(text.findAll(r"[<>&]|\\[xav]")))
          ].exists(sizes, sizes[0] > variables.maxBytes[?field].orValue({{ int $limits.maxBytes.other }}) && sizes[0] > sizes[1]))
    # kubectl and Kopf keep a copy of the object in an annotation whose name has this ending.
    - name: tooLong
      expression: >-
        variables.annotations.filter(key,
          size(variables.annotations[key]) > (key.endsWith("-configuration") ? {{ int $limits.maxCopyLength }} : {{ int $limits.maxAnnotationLength }}) &&
          size(variables.annotations[key]) > size(variables.oldAnnotations[?key].orValue("")))
    # The arguments with which the advised commands name the object.
    - name: target
      expression: >-
        request.resource.resource + "." + request.resource.version + "." + request.resource.group + "/" + object.metadata.name +
        (has(object.metadata.namespace) ? " --namespace " + object.metadata.namespace : "")
  validations:
    - expression: >-
        (size(variables.labels) <= {{ int $limits.maxLabels }} || variables.labels.all(key, key in variables.oldLabels)) &&
        (size(variables.annotations) <= {{ int $limits.maxAnnotations }} || variables.annotations.all(key, key in variables.oldAnnotations))
      messageExpression: >-
        "each " + request.kind.kind + " can have {{ int $limits.maxLabels }} labels and {{ int $limits.maxAnnotations }} annotations"
      reason: Forbidden
    # The API server keeps updating an existing copy. If that is only removed, a later apply can no longer remove the fields in it.
    - expression: size(variables.tooLong) == 0
      messageExpression: >-
        "the annotation " + variables.tooLong[0] + " of this " + request.kind.kind + " can have " +
        (variables.tooLong[0].endsWith("-configuration") ? "{{ int $limits.maxCopyLength }}" : "{{ int $limits.maxAnnotationLength }}") + " characters" +
        (variables.tooLong[0] != "kubectl.kubernetes.io/last-applied-configuration" ? "" :
          "; apply with --server-side, which makes no such copy" + (!(variables.tooLong[0] in variables.oldAnnotations) ? "" :
            ". To get rid of the existing one first, run: kubectl apply view-last-applied " + variables.target +
            " | kubectl apply --server-side --force-conflicts --filename - && kubectl annotate " + variables.target + " " + variables.tooLong[0] + "-"))
      reason: Forbidden
    - expression: size(variables.tooLarge) == 0
      messageExpression: >-
        "metadata." + variables.tooLarge[0] + " of this " + request.kind.kind + " can have " +
        string(variables.maxBytes[?variables.tooLarge[0]].orValue({{ int $limits.maxBytes.other }})) +
        " bytes" + (variables.tooLarge[0] != "managedFields" || oldObject == null ? "" :
          "; to reset the field, run: kubectl patch " + variables.target + r""" --type merge --patch '{"metadata":{"managedFields":[{}]}}'""")
      reason: Forbidden
{{- end }}
