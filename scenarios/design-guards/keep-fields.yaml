# Rejects a change of a CRD that can lose stored data; docs/design.md says what it checks. It needs Kubernetes 1.33.
# release/render-keep-fields.sh generates this file from release/chart/templates/keep-fields.yaml, which explains it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: shop-keep-fields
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
    - { name: group, expression: object.spec.group == "shop.example.com" }
    - { name: spec-changes, expression: object.spec != oldObject.spec }
    # The annotation is UID.GENERATION.DEADLINE. It allows one change, because each change raises the generation, and a copy of
    # the CRD has another UID. The deadline, in seconds since 1970, ends an allowance that was never used.
    - name: not-allowed-once
      expression: >-
        ![oldObject.metadata.?annotations[?"shop.example.com/may-lose-data"].orValue("")].exists(value,
          value.matches("^" + oldObject.metadata.uid + "[.]" + string(oldObject.metadata.generation) + "[.][0-9]{1,18}$") &&
          ([0] + object.metadata.?managedFields.orValue([]).map(entry, has(entry.time), int(timestamp(entry.time)))).max() <= int(value.split(".")[2]))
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
        " shop.example.com/may-lose-data=" + oldObject.metadata.uid + "." + string(oldObject.metadata.generation) + "." +
        string(([0] + object.metadata.?managedFields.orValue([]).map(entry, has(entry.time), int(timestamp(entry.time)))).max() + 3600)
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
    - name: pairs1
      expression: >-
        variables.pairs0.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !(child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses1
      expression: >-
        size(variables.losses0) > 0 ? variables.losses0 : variables.pairs1.transformList(path, pair,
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
    - name: pairs2
      expression: >-
        variables.pairs1.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses2
      expression: >-
        size(variables.losses1) > 0 ? variables.losses1 : variables.pairs2.transformList(path, pair,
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
    - name: pairs3
      expression: >-
        variables.pairs2.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses3
      expression: >-
        size(variables.losses2) > 0 ? variables.losses2 : variables.pairs3.transformList(path, pair,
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
    - name: pairs4
      expression: >-
        variables.pairs3.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses4
      expression: >-
        size(variables.losses3) > 0 ? variables.losses3 : variables.pairs4.transformList(path, pair,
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
    - name: pairs5
      expression: >-
        variables.pairs4.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses5
      expression: >-
        size(variables.losses4) > 0 ? variables.losses4 : variables.pairs5.transformList(path, pair,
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
    - name: pairs6
      expression: >-
        variables.pairs5.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses6
      expression: >-
        size(variables.losses5) > 0 ? variables.losses5 : variables.pairs6.transformList(path, pair,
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
    - name: pairs7
      expression: >-
        variables.pairs6.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses7
      expression: >-
        size(variables.losses6) > 0 ? variables.losses6 : variables.pairs7.transformList(path, pair,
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
    - name: pairs8
      expression: >-
        variables.pairs7.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses8
      expression: >-
        size(variables.losses7) > 0 ? variables.losses7 : variables.pairs8.transformList(path, pair,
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
    - name: pairs9
      expression: >-
        variables.pairs8.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses9
      expression: >-
        size(variables.losses8) > 0 ? variables.losses8 : variables.pairs9.transformList(path, pair,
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
    - name: pairs10
      expression: >-
        variables.pairs9.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses10
      expression: >-
        size(variables.losses9) > 0 ? variables.losses9 : variables.pairs10.transformList(path, pair,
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
    - name: pairs11
      expression: >-
        variables.pairs10.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses11
      expression: >-
        size(variables.losses10) > 0 ? variables.losses10 : variables.pairs11.transformList(path, pair,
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
    - name: pairs12
      expression: >-
        variables.pairs11.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses12
      expression: >-
        size(variables.losses11) > 0 ? variables.losses11 : variables.pairs12.transformList(path, pair,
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
    - name: pairs13
      expression: >-
        variables.pairs12.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses13
      expression: >-
        size(variables.losses12) > 0 ? variables.losses12 : variables.pairs13.transformList(path, pair,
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
    - name: pairs14
      expression: >-
        variables.pairs13.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses14
      expression: >-
        size(variables.losses13) > 0 ? variables.losses13 : variables.pairs14.transformList(path, pair,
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
    - name: pairs15
      expression: >-
        variables.pairs14.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses15
      expression: >-
        size(variables.losses14) > 0 ? variables.losses14 : variables.pairs15.transformList(path, pair,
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
    - name: pairs16
      expression: >-
        variables.pairs15.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses16
      expression: >-
        size(variables.losses15) > 0 ? variables.losses15 : variables.pairs16.transformList(path, pair,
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
    - name: pairs17
      expression: >-
        variables.pairs16.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses17
      expression: >-
        size(variables.losses16) > 0 ? variables.losses16 : variables.pairs17.transformList(path, pair,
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
    - name: pairs18
      expression: >-
        variables.pairs17.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses18
      expression: >-
        size(variables.losses17) > 0 ? variables.losses17 : variables.pairs18.transformList(path, pair,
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
    - name: pairs19
      expression: >-
        variables.pairs18.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses19
      expression: >-
        size(variables.losses18) > 0 ? variables.losses18 : variables.pairs19.transformList(path, pair,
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
    - name: pairs20
      expression: >-
        variables.pairs19.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses20
      expression: >-
        size(variables.losses19) > 0 ? variables.losses19 : variables.pairs20.transformList(path, pair,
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
    - name: pairs21
      expression: >-
        variables.pairs20.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses21
      expression: >-
        size(variables.losses20) > 0 ? variables.losses20 : variables.pairs21.transformList(path, pair,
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
    - name: pairs22
      expression: >-
        variables.pairs21.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses22
      expression: >-
        size(variables.losses21) > 0 ? variables.losses21 : variables.pairs22.transformList(path, pair,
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
    - name: pairs23
      expression: >-
        variables.pairs22.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses23
      expression: >-
        size(variables.losses22) > 0 ? variables.losses22 : variables.pairs23.transformList(path, pair,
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
    - name: pairs24
      expression: >-
        variables.pairs23.transformMapEntry(path, pair, (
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
          child[2] != variables.kept && !("x-kubernetes-embedded-resource" in pair.new && child[0] in ["apiVersion", "kind", "metadata"]),
          {path + (child[0] == "[]" ? "" : ".") + child[0].replace(".", "\\."): [[1, 2].map(side,
            type(child[side].?additionalProperties.orValue(false)) != bool ? child[side].additionalProperties :
            child[side].?additionalProperties.orValue(false) ? dyn({}) :
            variables.keep in child[side] || child[0] == "[]" && (side == 1 ? pair.oldRest : pair.newRest) == variables.kept ? variables.kept : variables.dropped
          )].map(rests, {"old": child[1], "oldRest": rests[0], "new": child[2], "newRest": rests[1],
            ?"known": !has(pair.known) || type(pair.known) == bool ? optional.none() :
              pair.known.?properties[?child[0]].or(pair.known.?additionalProperties).or(variables.keep in pair.known ? optional.of(variables.kept) : pair.known.?items)})[0]}))
    - name: losses24
      expression: >-
        size(variables.losses23) > 0 ? variables.losses23 : variables.pairs24.transformList(path, pair,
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
    - name: losses
      expression: >-
        size(variables.losses24) > 0 ? variables.losses24 : variables.pairs24.transformList(path, pair,
          pair.?known != optional.of(pair.old) && ["properties", "items", "additionalProperties"].exists(part, pair.old[?part] != pair.new[?part]),
          path + " changes below the 24 levels that the guard can check")
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: shop-keep-fields
spec:
  policyName: shop-keep-fields
  validationActions: [Deny]
