# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: stale-reads
  title: Reads with `resourceVersion=0` can return an old version after a newer one
  summary: Can a client read an old version after a newer one?
spec:
  risk: stale-reads
  question: >-
    With `resourceVersion=0`, a client accepts any version from an API server's cache. kab delays
    the connection between one of two API servers and etcd by 3 s in each direction.
    Can this client read an old
    version after a newer one? Does the delay also mislead default reads, or writes with a
    precondition? `stale-cache-delete` tests a client that acts on an outdated watch.
  documented:
    says: A read with `resourceVersion=0` can return much older data than the client has already seen
    url: https://kubernetes.io/docs/reference/using-api/api-concepts/#semantics-for-get-and-list
  evidence:
    - says: A controller can go back in time and act on outdated data
      url: https://github.com/kubernetes/kubernetes/issues/59848
    - says: An operator read outdated data, and deleted a volume that was in use
      url: https://github.com/instaclustr/cassandra-operator/issues/402
  mitigation: >-
    Read without `resourceVersion` to get the latest version. Send the resourceVersion that you read
    with each update, and as a precondition with each delete.
  impact: delay
  affects: { when: clients read with `resourceVersion=0` from several API servers }
  picture:
    shows: A client reads one object through two API servers, of which one is behind.
    setups: [{ label: resourceVersion=0 }, { label: Default reads, in: consistent-read }]
    steps:
      - { label: The second API server falls behind }
      - { label: Change the value from old to new, value: changed }
      - { label: Read from the first API server, value: first.value, harm: is old }
      - { label: Then read from the second, value: second.value, harm: is old }
      - { label: Write there with the old version, value: staleUpdate, harm: works }
  tier: quick
  systems: [hardened]
  cluster: { apiserver: { replicas: 2 } }

  remedies:
    - name: consistent-read
      what: Read without `resourceVersion`, which is the default.
      cost: Each read waits for a round trip to etcd, here 6 s through the delayed connection.
      managed: true
      set:
        steps.second.request.path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/seen"
      expect: refuted

  steps:
    - name: made
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: seen }
          spec: { message: old, when: "2030-01-01T00:00:00Z" }
        select: /metadata/resourceVersion
    - name: known
      request:
        via: apiserver
        server: 1
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/seen?resourceVersion=0"
        select: /spec/message
        until: { status: 200, atMost: 10s }
    # This API server receives updates from etcd 3 s late.
    - name: behind
      fault: { node: { name: kube-apiserver-1, becomes: slow, by: 3s } }
    - name: changed
      request:
        via: apiserver
        method: PATCH
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/seen"
        body: { spec: { message: new } }
    - name: told
      wait: { until: elapsed, atMost: 500ms }
    - name: first
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/seen?resourceVersion=0"
        select: /spec/message
        until: { status: 200, value: new, atMost: 30s }
    - name: second
      request:
        via: apiserver
        server: 1
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/seen?resourceVersion=0"
        select: /spec/message
        deadline: 30s
    # At the same time, so that the cache is still behind.
    - name: latest
      parallel: true
      request:
        via: apiserver
        server: 1
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/seen"
        select: /spec/message
        deadline: 30s
    # Writes that are based on the old version, sent to the API server whose cache still has it.
    - name: staleUpdate
      parallel: true
      request:
        via: apiserver
        server: 1
        method: PATCH
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/seen"
        body: { metadata: { resourceVersion: "{made}" }, spec: { when: "2031-01-01T00:00:00Z" } }
        deadline: 30s
    - name: staleDelete
      parallel: true
      request:
        via: apiserver
        server: 1
        method: DELETE
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/seen"
        body: { preconditions: { resourceVersion: "{made}" } }
        deadline: 30s
    - name: well
      fault: { node: { name: kube-apiserver-1, becomes: healthy } }
    - name: caught
      wait: { until: elapsed, atMost: 3s }
    - name: again
      request:
        via: apiserver
        server: 1
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/seen?resourceVersion=0"
        select: /spec/message
        until: { status: 200, value: new, atMost: 1m }

  claims:
    - id: back-in-time
      statement: >-
        A client that read the new version from one API server can read the old version from
        another.
      otherwise: >-
        After a client read the new version from one API server, the other one returns the new
        version, too.
      problem: never
      needs: [changed.status == 200, first.value == "new"]
      confirmed: second.value == "old"
      refuted: second.value == "new"
      threshold: One old version confirms this.
      expect: { naive: confirmed, hardened: confirmed }

    - id: the-latest-can-be-had
      statement: >-
        A read without `resourceVersion` returns the latest version, even from the API server that
        is behind.
      otherwise: >-
        A read without `resourceVersion` returns the old version from the API server that is behind.
      problem: refuted
      needs: [changed.status == 200, latest.answered == 1]
      confirmed: latest.value == "new"
      refuted: latest.value == "old"
      expect: { naive: confirmed, hardened: confirmed }

    - id: a-stale-write-succeeds
      statement: The API server that is behind accepts an update or a delete with the old resourceVersion.
      otherwise: The API server that is behind rejects an update and a delete with the old resourceVersion.
      problem: confirmed
      needs: [made.found, changed.status == 200]
      confirmed: staleUpdate.status == 200 || staleDelete.status == 200
      refuted: staleUpdate.status == 409 && staleDelete.status == 409
      expect: { naive: refuted, hardened: refuted }

    - id: when-it-has-caught-up-it-is-right
      statement: After the delay is removed, the second API server returns the new version.
      otherwise: After the delay is removed, the second API server still returns the old version.
      control: true
      needs: [known.value == "old", again.status == 200]
      confirmed: again.value == "new"
      refuted: again.value == "old"
