# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: object-size-ceiling
  title: Records that pass validation can be too large for etcd
  summary: How large can a record become before writes fail, and which component rejects it?
spec:
  risk: object-size-ceiling
  severity: minor
  question: >-
    Each object is one value in etcd. How large can a record become, and which component rejects it?
    The test application allows messages of 1 MiB. kab tries the worst case for JSON, a message of
    only `<` characters. etcd runs without fsync; nothing is timed.
  evidence:
    - says: >-
        Workflows with some thousand steps fail, because their status becomes too large for an
        object
      url: https://github.com/kubeflow/pipelines/issues/4175
    - says: Reports of 2.2 MB cannot be written
      url: https://github.com/aquasecurity/trivy-operator/issues/757
    - says: Near the limit, the API server drops managedFields and stores the rest
      url: https://github.com/kubernetes/kubernetes/issues/87508
  mitigation: >-
    Count sizes as etcd stores them: in JSON, `<`, `>` and `&` need six bytes each. Base64 makes the
    stored size independent of the content. Not tested: store data that grow (texts, histories,
    lists of results) outside the object, with a reference inside.
  impact: outage
  affects: { when: "a record can reach 1.5 MiB as JSON, where one character can need six bytes" }
  remedies:
    - name: base64-text
      demonstration: true
      what: Store the text in base64, so that JSON escapes cannot enlarge it. The limit of 1.5 MiB stays.
      cost: >-
        The text grows by a third, so only 1.1 MiB of UTF-8 fit. kab tested this on a kind without
        validation, and without the gateway.
      tradeOff: >-
        The schema cannot validate the text, and a million non-ASCII characters still do not fit. The usual
        remedy, a lower `maxLength`, was not tested.
      managed: true
      expect: refuted
      # The gateway cannot encode, so kab writes to the API server. `PDw8` is `<<<` in base64.
      set:
        steps.message.boundary:
          via: apiserver
          as: admin
          method: POST
          path: "/apis/example.com/v1/namespaces/{namespace}/records"
          body:
            apiVersion: example.com/v1
            kind: Record
            metadata: { name: "message-{i}" }
            spec: { text: "{filler}" }
          filler: { of: PDw8, from: 1kB, upTo: 1600kB }
    - name: higher-etcd-limit
      what: Raise etcd's `--max-request-bytes` to 10 MiB.
      cost: The API server's etcd client still sends at most 2 MiB.
      managed: false
      expect: confirmed
      set: { cluster.etcd.flags.max-request-bytes: "10485760" }
  picture:
    shows: The application allows messages of 1,048,576 characters. kab searches the longest one that can be stored.
    note: The message has only < characters, which JSON stores as six bytes each.
    setups:
      - { label: Kubernetes }
      - { label: A higher limit in etcd, in: higher-etcd-limit }
      - { label: Stored in base64, in: base64-text }
      - { label: PostgreSQL, in: conventional }
    steps:
      - { label: Longest message that is stored, value: message.accepted.filler, harm: below 1048576 }
      - { label: A longer one is rejected by, value: message.refused.by, words: { etcdClient: "etcd's client" } }
  tier: quick
  systems: [hardened, conventional]
  # Durability of etcd does not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    # A kind without validation rules, so that only the API server or etcd can reject it.
    - name: define
      systems: [naive, hardened]
      apply:
        until: served
        manifests:
          - apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: records.example.com }
            spec:
              group: example.com
              scope: Namespaced
              names: { plural: records, singular: record, kind: Record, listKind: RecordList }
              versions:
                - name: v1
                  served: true
                  storage: true
                  subresources: { status: {} }
                  schema:
                    openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true }
    # Up to 4 MB, to find the limits of all components. For the other steps, the first limit is
    # enough.
    - name: create
      systems: [naive, hardened]
      arms: [problem]
      boundary:
        via: apiserver
        as: admin
        method: POST
        path: /apis/example.com/v1/namespaces/{namespace}/records
        body:
          apiVersion: example.com/v1
          kind: Record
          metadata: { name: "create-{i}" }
          spec: { text: "{filler}" }
        filler: { from: 1kB, upTo: 4MB }
    - name: update
      systems: [naive, hardened]
      arms: [problem]
      boundary:
        via: apiserver
        as: admin
        method: PUT
        path: /apis/example.com/v1/namespaces/{namespace}/records/update-{i}
        body:
          apiVersion: example.com/v1
          kind: Record
          metadata: { name: "update-{i}", resourceVersion: "{before}" }
          spec: { text: "{filler}" }
        filler: { from: 1kB, upTo: 2MB }
        before:
          method: POST
          path: /apis/example.com/v1/namespaces/{namespace}/records
          body: { apiVersion: example.com/v1, kind: Record, metadata: { name: "update-{i}" } }
          select: /metadata/resourceVersion
    - name: merge
      systems: [naive, hardened]
      arms: [problem]
      boundary:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/example.com/v1/namespaces/{namespace}/records/update-0000
        body: { spec: { text: "{filler}" } }
        filler: { from: 1kB, upTo: 2MB }
    - name: serverSide
      systems: [naive, hardened]
      arms: [problem]
      boundary:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/example.com/v1/namespaces/{namespace}/records/apply-{i}?fieldManager=kab
        headers: { content-type: application/apply-patch+yaml }
        body:
          apiVersion: example.com/v1
          kind: Record
          metadata: { name: "apply-{i}" }
          spec: { text: "{filler}" }
        filler: { from: 1kB, upTo: 2MB }
    - name: status
      systems: [naive, hardened]
      arms: [problem]
      boundary:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/example.com/v1/namespaces/{namespace}/records/update-0001/status
        body: { status: { text: "{filler}" } }
        filler: { from: 1kB, upTo: 2MB }
    - name: annotation
      systems: [naive, hardened]
      arms: [problem]
      boundary:
        via: apiserver
        as: admin
        method: POST
        path: /apis/example.com/v1/namespaces/{namespace}/records
        body:
          apiVersion: example.com/v1
          kind: Record
          metadata: { name: "annotation-{i}", annotations: { note: "{filler}" } }
        filler: { from: 1kB, upTo: 2MB }
    # Many fields instead of one long one, because managedFields lists every field. The names are
    # long because the time of a write grows with the square of the number of fields.
    - name: few
      systems: [naive, hardened]
      arms: [problem]
      request:
        via: apiserver
        as: admin
        method: POST
        path: /apis/example.com/v1/namespaces/{namespace}/records
        body: { apiVersion: example.com/v1, kind: Record, metadata: { name: few }, spec: { first: 1 } }
        select: /metadata/managedFields
    - name: fields
      systems: [naive, hardened]
      arms: [problem]
      boundary:
        via: apiserver
        as: admin
        method: POST
        path: /apis/example.com/v1/namespaces/{namespace}/records
        body: >-
          {"apiVersion":"example.com/v1","kind":"Record","metadata":{"name":"fields-{i}"},"spec":{"first":1{filler}}}
        filler:
          of: ',"this-is-the-name-of-a-field-in-a-record-that-an-application-keeps-as-a-map-from-long-keys-to-short-values-such-as-addresses-or-paths-in-a-tree-of-files-or-the-subjects-of-messages-{n}":1'
          from: 1kB
          upTo: 2MB
        select: /metadata/managedFields

    # The application allows messages of 1 MiB. In this one, each character needs six bytes.
    - name: message
      boundary:
        method: POST
        path: /api/todo
        body: { code: "message-{i}", message: "{filler}", when: "2030-01-01T00:00:00Z" }
        filler: { of: "<", from: 1kB, upTo: 1200kB }

  claims:
    - id: the-store-refuses-what-the-business-allows
      problem: confirmed
      statement: >-
        A message can pass validation (up to 1 MiB) but exceed the limit of etcd or its client, because
        `<` is stored as six bytes.
      otherwise: A message of 1 MiB can be stored, even if it contains only `<`.
      needs: [message.accepted.filler >= 1000]
      confirmed: >-
        message.accepted.filler < 1048576
        && (message.refused.by == "etcd" || message.refused.by == "etcdClient")
      refuted: message.accepted.filler >= 1048576
      threshold: >-
        The validation rule of the application: at most 1 MiB (1,048,576 characters) per message.
      expect: { hardened: confirmed, conventional: refuted }

    - id: base64-is-counted
      arms: [base64-text]
      control: true
      statement: The accepted base64 text is long enough to contain a message of 1 MiB.
      otherwise: The accepted base64 text contains less than 1 MiB.
      confirmed: message.accepted.filler * 3 >= 1048576 * 4
      refuted: message.accepted.filler * 3 < 1048576 * 4
      threshold: Base64 needs four characters for three bytes.

    - id: finds-a-limit-that-is-known
      control: true
      systems: [naive, hardened]
      arms: [problem]
      statement: >-
        The API server accepts a request body of exactly 3 MiB, and rejects one that is a byte
        larger.
      otherwise: kab finds another limit than 3 MiB for the API server's request bodies.
      confirmed: create.layers.apiserver == 3145729
      refuted: create.layers.apiserver != 3145729
      threshold: >-
        3,145,728 bytes, the API server's MaxRequestBodyBytes, which its error message also names.
        If kab did not find this known limit, it would not find unknown ones either.

    - id: etcd-refuses-first
      systems: [naive, hardened]
      arms: [problem]
      statement: >-
        etcd rejects records larger than 1.5 MiB, half of what the API server accepts, whichever way
        they are written.
      otherwise: etcd stores records larger than 1.5 MiB for at least one way of writing.
      problem: confirmed
      needs: [create.accepted.body > 0, update.accepted.body > 0, merge.accepted.body > 0,
              serverSide.accepted.body > 0, status.accepted.body > 0]
      confirmed: >-
        create.refused.by == "etcd" && update.refused.by == "etcd" && merge.refused.by == "etcd"
        && serverSide.refused.by == "etcd" && status.refused.by == "etcd"
        && create.accepted.body <= 1572864 && update.accepted.body <= 1572864
        && merge.accepted.body <= 1572864 && serverSide.accepted.body <= 1572864
        && status.accepted.body <= 1572864
      refuted: >-
        create.accepted.body > 1572864 || update.accepted.body > 1572864
        || merge.accepted.body > 1572864 || serverSide.accepted.body > 1572864
        || status.accepted.body > 1572864
      threshold: 1.5 MiB, the default of etcd's `--max-request-bytes` (etcd, system limits).
      expect: { hardened: confirmed }

    - id: annotations-are-smaller
      systems: [naive, hardened]
      arms: [problem]
      statement: Annotations can hold at most 256 KiB per object.
      otherwise: Annotations can hold more than 256 KiB per object.
      problem: never
      needs: [annotation.accepted.filler > 0]
      confirmed: annotation.refused.by == "validation" && annotation.refused.filler <= 262144
      refuted: annotation.accepted.filler > 262144
      threshold: 256 KiB for all annotations together (apimachinery, TotalAnnotationSizeLimitB).
      expect: { hardened: confirmed }

    - id: ownership-is-lost-silently
      systems: [naive, hardened]
      arms: [problem]
      statement: >-
        Near the size limit, the API server stores a record without managedFields and reports no
        error. Server-side apply then cannot detect conflicts.
      otherwise: Near the size limit, the API server stores a record with its managedFields.
      problem: confirmed
      needs: [few.status == 201, few.found, fields.accepted.body > 0]
      confirmed: '!fields.accepted.found'
      refuted: fields.accepted.found
      threshold: The field is there or not.
      expect: { hardened: confirmed }
