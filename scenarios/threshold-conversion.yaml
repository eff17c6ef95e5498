# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: threshold-conversion
  title: With a conversion webhook, the first LIST after a restart takes longer than 30 s from a certain size on
  summary: How many custom resources of a kind can a cluster have if a webhook converts between two versions?
spec:
  question: >-
    kab kills and restarts the API server, while a CRD has two versions and a conversion webhook. The server must then convert
    every object for its watch cache. Up to how many objects of 10 kB does a
    client get its first LIST of the converted version within 30 s? The time starts when the API server is
    ready. The webhook runs on the same machine. etcd has a quota of 8 GiB and no fsync.
  evidence:
    - says: In 2019, the target was about half of that without a conversion webhook
      url: https://github.com/kubernetes/enhancements/tree/master/keps/sig-api-machinery/95-custom-resource-definitions
  tier: nightly
  systems: [bare]
  entity:
    manifest:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: { name: records.archive.example.com }
      spec:
        group: archive.example.com
        scope: Namespaced
        names: { plural: records, singular: record, kind: Record, listKind: RecordList }
        versions:
          - name: v1
            served: true
            storage: true
            schema:
              openAPIV3Schema:
                type: object
                properties: { spec: { type: object, properties: { text: { type: string } } } }
          - name: v2
            served: true
            storage: false
            schema:
              openAPIV3Schema:
                type: object
                properties: { spec: { type: object, properties: { text: { type: string } } } }
    template: { spec: { text: "{text}" } }
  # Durability does not matter here, and the largest size that etcd's maintainers recommend leaves room.
  cluster: { etcd: { fsync: false, quota: 8GiB } }
  matrix:
    objects:
      path: steps.rest.copy.count
      search:
        from: 10000
        precision: 0.5
        upTo: 200000
        claim: list-in-time
        what: objects of 10 kB of a kind with a conversion webhook
  curves:
    - { over: objects, show: [list.response.max, converted.number] }

  steps:
    - name: model
      seed: { count: 1, payload: { size: 10kB } }
    - name: made
      request:
        via: apiserver
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records"
        select: /items/0/metadata/name
    - name: hook
      webhook: { behaves: allows, converts: records.archive.example.com }
    - name: rest
      copy: { of: "/apis/archive.example.com/v1/namespaces/{namespace}/records/{made}", count: 5000 }
    # A filled cache contains converted objects, so its LISTs never call the webhook.
    - name: killed
      fault: { kill: kube-apiserver }
    - name: restarted
      fault: { restart: kube-apiserver }
    # The first request starts the caches of the kind. kab repeats it while it is rejected.
    - name: list
      request:
        via: apiserver
        path: "/apis/archive.example.com/v2/namespaces/{namespace}/records"
        until: { status: 200, atMost: 60s }
        deadline: 60s
    - name: converted
      request:
        via: apiserver
        as: admin
        path: /metrics
        select: /apiserver_conversion_webhook_request_total
        deadline: 60s

  claims:
    - id: list-in-time
      statement: After a restart, the first LIST succeeds within 30 s, retries included.
      otherwise: After a restart, the first LIST does not succeed within 30 s, retries included.
      problem: refuted
      needs: [rest.copied > 0, list.outcomes.denied == 0]
      confirmed: list.response.max <= duration("30s") && list.outcomes.applied == 1
      refuted: list.response.max > duration("30s") || list.outcomes.applied == 0
      threshold: >-
        The time that Kubernetes allows for a LIST (kubernetes/community,
        sig-scalability/slos/api_call_latency.md). For a cold cache, it has no objective.

    - id: the-webhook-converts
      control: true
      statement: The API server calls the webhook after the restart.
      otherwise: The API server does not call the webhook after the restart.
      confirmed: converted.number > 0.0
      refuted: converted.number == 0.0
