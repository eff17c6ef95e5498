{{- /*
CEL has no recursion, so this template unrolls the walk through the two schemas. Each level has two variables:

- `pairsN` has the fields at that depth whose schema has changed, by their path. Equal parts are skipped, which keeps the cost low.
  A pair has both schemas, and for each the schema of the fields that it does not declare, which we call its rest.
  A pair that compares two versions of the new CRD also has `known`, the schema with which the field was stored until now.
  It counts only where the storage version differs from that, so that an earlier difference does not block each later change.
- `lossesN` describes the harmful pairs of the first level that has any. Variables are lazy, so the walk ends there.

After a change of this file, run release/render-keep-fields.sh.
*/}}
{{- $depth := 24 }}
{{- /* CEL has no clock, but the API server has already written the time of this request into managedFields. */}}
{{- $now := `([0] + object.metadata.?managedFields.orValue([]).map(entry, has(entry.time), int(timestamp(entry.time)))).max()` }}
{{- if and .Values.group .Values.guards.crdFields }}
{{ include "guard" (list . "keep-fields") }}
spec:
  # A change that exceeds the cost limit of CEL is rejected, because it may be the largest loss of all.
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - { apiGroups: [apiextensions.k8s.io], apiVersions: ["*"], operations: [UPDATE], resources: [customresourcedefinitions], scope: "*" }
  matchConditions:
    - { name: group, expression: object.spec.group == "{{ .Values.group }}" }
    - { name: spec-changes, expression: object.spec != oldObject.spec }
    # The annotation is UID.GENERATION.DEADLINE. It allows one change, because each change raises the generation, and a copy of
    # the CRD has another UID. The deadline, in seconds since 1970, ends an allowance that was never used.
    - name: not-allowed-once
      expression: >-
        ![oldObject.metadata.?annotations[?"{{ .Values.group }}/may-lose-data"].orValue("")].exists(value,
          value.matches("^" + oldObject.metadata.uid + "[.]" + string(oldObject.metadata.generation) + "[.][0-9]{1,18}$") &&
          {{ $now }} <= int(value.split(".")[2]))
  validations:
    # An error has no message of its own. If the walk fails, CEL reports the error on the left, which quotes the missing key.
    - expression: '{"": true}[variables.tooLarge] || size(variables.losses) >= 0'
    - expression: size(variables.losses) == 0
      messageExpression: >-
        "this change can delete stored data of the kind " + object.spec.names.kind + ", because " + variables.losses[0] +
        (variables.oldKeepsAll && !variables.newKeepsAll ? " without spec.preserveUnknownFields. " : ". ") +
        "`kab inspect --against` lists all changes. To roll back safely, deploy the older application with the current CRD. " +
        "To accept the loss and allow one change within an hour, run: " + variables.allow
      reason: Forbidden
  variables:
    - name: allow
      expression: >-
        "kubectl annotate --overwrite crd " + object.metadata.name +
        " {{ .Values.group }}/may-lose-data=" + oldObject.metadata.uid + "." + string(oldObject.metadata.generation) + "." +
        string({{ $now }} + 3600)
    - name: tooLarge
      expression: >-
        "this change is too large for the guard to check, so it may delete stored data. Check it with `kab inspect --against`. " +
        "To allow one change within an hour, run: " + variables.allow
    - { name: keep, expression: '"x-kubernetes-preserve-unknown-fields"' }
    - { name: shape, expression: '["type", "nullable", variables.keep, "x-kubernetes-embedded-resource", "x-kubernetes-int-or-string"]' }
    # These two stand for the schema of a field that is not declared, and that the API server keeps or drops.
    - { name: kept, expression: 'dyn({variables.keep: true, "undeclared": true})' }
    - { name: dropped, expression: 'dyn({"undeclared": true})' }
    # Only a CRD from the time of apiextensions.k8s.io/v1beta1 can keep all fields whatever its schema says, or have no schema.
    - { name: oldKeepsAll, expression: "oldObject.spec.?preserveUnknownFields.orValue(false)" }
    - { name: newKeepsAll, expression: "object.spec.?preserveUnknownFields.orValue(false)" }
    - { name: hadWebhook, expression: 'oldObject.spec.?conversion.?strategy.orValue("None") != "None"' }
    - { name: hasWebhook, expression: 'object.spec.?conversion.?strategy.orValue("None") != "None"' }
    - { name: served, expression: "oldObject.spec.versions.filter(old, old.served).map(old, old.name)" }
    # Without a webhook, the API server copies an object into the version of a request and into the storage version, and
    # drops what these lack. So a version counts from the change that first exposes stored objects to it.
    - name: versions
      expression: >-
        oldObject.spec.versions.transformMapEntry(i, old, object.spec.versions.transformMapEntry(j, new,
          old.name == new.name
            ? old.served && new.served || old.name in oldObject.status.storedVersions
            : !variables.hasWebhook && (variables.hadWebhook
              ? old.name in oldObject.status.storedVersions && (new.storage || new.served)
              : old.storage && (new.storage || new.served && !(new.name in variables.served))),
          {old.name == new.name ? old.name : "(" + old.name + (new.storage ? " stored as " : " served as ") + new.name + ")":
            {"old": old, "new": new}}))
    # A client that writes in another version erases each new field that this version lacks.
    - name: newVersions
      expression: >-
        object.spec.versions.transformMapEntry(i, stored, stored.storage && !variables.hasWebhook && !variables.oldKeepsAll,
          object.spec.versions.transformMapEntry(j, other, other.served && !other.storage,
            {"(new " + stored.name + " served as " + other.name + ")":
              {"old": stored, "new": other, "known": oldObject.spec.versions.filter(old, old.storage)[0].schema.openAPIV3Schema}}))
    - name: pairs0
      expression: >-
        [dyn(variables.versions), dyn(variables.newVersions)].transformMapEntry(i, versions, versions).transformMap(name, version,
          [[variables.oldKeepsAll ? variables.kept : version.old.schema.openAPIV3Schema,
            variables.newKeepsAll ? variables.kept : version.new.schema.openAPIV3Schema]].map(root, {
            "old": root[0], "oldRest": variables.keep in root[0] ? variables.kept : variables.dropped,
            "new": root[1], "newRest": variables.keep in root[1] ? variables.kept : variables.dropped,
            ?"known": version.?known})[0])
    # Without the status subresource, a PUT erases the status. Without a served version, the deletion of a namespace leaves its objects behind.
    - name: losses0
      expression: >-
        (oldObject.spec.versions.exists(old, old.served) && !object.spec.versions.exists(new, new.served) ? ["no version is served"] : []) +
        variables.versions.transformList(name, version,
          version.old.name == version.new.name && version.old.?subresources.?status.hasValue() && !version.new.?subresources.?status.hasValue(),
          name + " loses its status subresource")
    {{- range $level := untilStep 1 (add1 $depth | int) 1 }}
    {{- $above := sub $level 1 }}
    {{- /* The API server never drops these three fields of an object, or of an embedded one. */}}
    {{- $isResource := ternary "" `"x-kubernetes-embedded-resource" in pair.new && ` (eq $level 1) }}
    {{- /* A child is a name, its old schema and its new one. The items of a list keep unknown fields if the list does. */}}
    - name: pairs{{ $level }}
      expression: >-
        variables.pairs{{ $above }}.transformMapEntry(path, pair, (
          has(pair.known) && (pair.known == pair.old || pair.known == variables.kept || pair.new == variables.dropped) ? [] :
          pair.new.?type.orValue("") == "array" ? [[dyn("[]"), pair.old.?items.orValue(pair.oldRest), pair.new.?items.orValue(pair.newRest)]] :
          pair.new.?type.orValue("object") != "object" || "x-kubernetes-int-or-string" in pair.new ? [] :
          pair.old.?properties.orValue({}).transformList(name, old,
            old.?type.orValue("") in ["", "object", "array"] || has(old.nullable)
              ? pair.new.?properties[?name] != optional.of(old) : pair.new.?properties[?name].?type != old.?type,
            [dyn(name), old, pair.new.?properties[?name].orValue(pair.newRest)]) +
          (pair.oldRest == variables.dropped ? [] : [[dyn("*"), pair.oldRest, pair.newRest]] + pair.new.?properties.orValue({}).transformList(name, new,
            !pair.old.?properties[?name].hasValue(), [dyn(name), pair.oldRest, new]))
        ).transformMapEntry(i, child,
          child[2] != variables.kept && !({{ $isResource }}child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses{{ $level }}
      expression: >-
        size(variables.losses{{ $above }}) > 0 ? variables.losses{{ $above }} : variables.pairs{{ $level }}.transformList(path, pair,
          has(pair.known) && (type(pair.known) == bool || pair.known == variables.kept || pair.new == variables.dropped ||
            variables.shape.all(key, pair.known[?key] == pair.old[?key])) ? "" :
          pair.new == variables.dropped ? path + " would be dropped" :
          variables.keep in pair.old && pair.old != variables.kept && pair.oldRest == variables.kept && pair.newRest != variables.kept &&
            pair.new.?type.orValue("") != "array" ? path + " stops keeping unknown fields" :
          "x-kubernetes-embedded-resource" in pair.old && !("x-kubernetes-embedded-resource" in pair.new) &&
            (pair.newRest != variables.kept || pair.new.?properties.?metadata.hasValue()) ? path + " is no longer an embedded resource" :
          "x-kubernetes-embedded-resource" in pair.new && !("x-kubernetes-embedded-resource" in pair.old) &&
            (pair.oldRest != variables.dropped || pair.old.?properties.?metadata.hasValue()) ? path + " would drop the unknown keys of its metadata" :
          has(pair.old.nullable) && !has(pair.new.nullable) ? path + " stops keeping null" :
          [[pair.old, pair.new].map(schema, "x-kubernetes-int-or-string" in schema ? "int-or-string" : schema.?type.orValue("any"))].exists(types,
            types[0] != types[1] && !("any" in types) && !(types in [["integer", "number"], ["integer", "int-or-string"], ["string", "int-or-string"]]))
            ? path + " changes its type" : ""
        ).filter(loss, loss != "")
    {{- end }}
    - name: losses
      expression: >-
        size(variables.losses{{ $depth }}) > 0 ? variables.losses{{ $depth }} : variables.pairs{{ $depth }}.transformList(path, pair,
          pair.?known != optional.of(pair.old) && ["properties", "items", "additionalProperties"].exists(part, pair.old[?part] != pair.new[?part]),
          path + " changes below the {{ $depth }} levels that the guard can check")
{{- end }}
