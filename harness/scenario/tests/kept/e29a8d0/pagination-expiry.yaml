# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: pagination-expiry
  title: A slow walk through pages misses objects
  summary: Does a client that reads page by page see every object?
spec:
  risk: pagination-expiry
  question: >-
    A client reads 500 objects in pages, and pauses after the first page for longer than the API
    server keeps old versions. Then other clients create objects. Does the client get an error,
    and does it see every object if it continues?
  evidence:
    - says: An expired continue token returns 410, with a token to continue at the latest version
      url: https://kubernetes.io/docs/reference/using-api/api-concepts/#retrieving-large-results-sets-in-chunks
  mitigation: >-
    Read the pages without a pause. After a 410, start again from the first page, unless you can
    accept missing objects. For reports, use a watch and your own cache, or a database.
  impact: dataLoss
  affects: { when: clients read page by page and pause for minutes }
  headline: { what: "new objects that the client missed, of 20", value: missed.count }
  tier: nightly
  systems: [bare]
  cluster:
    etcd: { fsync: false }
    # 5 min by default: then the client would have to pause for up to 10 min.
    apiserver: { flags: { etcd-compaction-interval: 20s } }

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
    # Their names come before the first page's last one.
    - name: late
      apply:
        count: 20
        manifests: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: "a-{i}", labels: { part: crowd } } }]
    - name: pause
      wait: { until: elapsed, atMost: 50s }
    - name: expired
      request:
        { via: apiserver, as: admin, path: "/api/v1/namespaces/{namespace}/configmaps?labelSelector=part%3Dcrowd&limit=1000&continue={first}", select: /metadata/continue }
    - name: rest
      request:
        { via: apiserver, as: admin, path: "/api/v1/namespaces/{namespace}/configmaps?labelSelector=part%3Dcrowd&limit=1000&continue={expired}", select: /items }
    - name: missed
      request:
        { via: apiserver, as: admin, path: "/api/v1/namespaces/{namespace}/configmaps?labelSelector=part%3Dcrowd&limit=20", select: /items }

  claims:
    - id: it-misses-new-objects
      statement: >-
        A client that continues after the pause misses all 20 new objects, although it reads the last
        pages after their creation.
      otherwise: A client that continues after the pause sees every object.
      needs: [atOnce.count == 400, expired.status == 410, rest.status == 200]
      confirmed: rest.count == 400
      refuted: rest.count == 420
      expect: { bare: confirmed }

    - id: the-token-expires
      statement: After the pause, the API server rejects the token of the next page (410).
      otherwise: After the pause, the API server still accepts the token of the next page.
      problem: confirmed
      needs: [first.found]
      confirmed: expired.status == 410
      refuted: expired.status == 200
      expect: { bare: confirmed }

    - id: without-a-pause-all-is-seen
      statement: Without a pause, the client sees all 500 objects.
      otherwise: Even without a pause, the client does not see all 500 objects.
      control: true
      needs: [first.found]
      confirmed: atOnce.count == 400
      refuted: atOnce.count != 400
