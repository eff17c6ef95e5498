# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: pagination-expiry
  title: The continue token of a paged LIST expires after compaction
  summary: What happens when a client pauses between the pages of a LIST?
spec:
  risk: pagination-expiry
  question: >-
    A client reads 500 ConfigMaps in pages, and pauses after the first page. The API server compacts
    etcd every 10 s, instead of every 5 min, and etcd runs without fsync. Does the continue token
    expire? Can the client still read the remaining objects?
    After an expiry, the new token reads the latest state, so the pages are no longer one snapshot. The effect of that is
    not tested.
  documented:
    says: A continue token expires, by default after 5 min, and the API server then returns 410
    url: https://kubernetes.io/docs/reference/using-api/api-concepts/#retrieving-large-results-sets-in-chunks
  mitigation: >-
    Read the pages without long pauses. After a 410, continue with the token in the response. If
    you need one consistent snapshot, start again from the first page.
  impact: delay
  affects: { when: clients read page by page and pause for minutes }
  tier: nightly
  systems: [bare]
  cluster:
    etcd: { fsync: false }
    apiserver: { flags: { etcd-compaction-interval: 10s } }
  # A token lasts one to two intervals. The watch cache needs up to 15 s more to notice a compaction.
  matrix:
    pause: { path: steps.pause.wait.atMost, values: [1s, 40s] }

  steps:
    - name: crowd
      apply:
        count: 500
        manifests: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: "m-{i}", labels: { part: crowd } } }]
    - name: first
      request:
        { via: apiserver, as: admin, path: "/api/v1/namespaces/{namespace}/configmaps?labelSelector=part%3Dcrowd&limit=100", select: /metadata/continue }
    - name: atOnce
      request:
        { via: apiserver, as: admin, path: "/api/v1/namespaces/{namespace}/configmaps?labelSelector=part%3Dcrowd&limit=1000&continue={first}", select: /items }
    # A change, so that the first page's snapshot is no longer the latest one.
    - name: late
      apply:
        manifests: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: other } }]
    - name: pause
      wait: { until: elapsed, atMost: 40s }
    - name: expired
      request:
        { via: apiserver, as: admin, path: "/api/v1/namespaces/{namespace}/configmaps?labelSelector=part%3Dcrowd&limit=100&continue={first}", select: /metadata/continue }
    - name: rest
      request:
        { via: apiserver, as: admin, path: "/api/v1/namespaces/{namespace}/configmaps?labelSelector=part%3Dcrowd&limit=1000&continue={expired}", select: /items }

  claims:
    - id: the-token-expires
      statement: After the pause, the API server rejects the token of the next page (410).
      otherwise: After the pause, the API server still accepts the token of the next page.
      problem: never
      needs: [first.found]
      confirmed: expired.status == 410
      refuted: expired.status == 200

    - id: continuing-skips-objects
      statement: With the new token in the 410 response, the client skips or repeats objects.
      otherwise: With the new token in the 410 response, the client receives the remaining 400 objects.
      problem: confirmed
      where: { pause: 40s }
      needs: [expired.status == 410, rest.status == 200]
      confirmed: rest.count != 400
      refuted: rest.count == 400
      threshold: >-
        Only the count is checked, and no listed object changes during the pause.
      expect: { bare: refuted }

    - id: without-a-pause-all-is-seen
      statement: Without a pause, the client sees all 500 objects.
      otherwise: Even without a pause, the client does not see all 500 objects.
      control: true
      needs: [first.found]
      confirmed: atOnce.count == 400
      refuted: atOnce.count != 400
