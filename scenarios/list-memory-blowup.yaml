# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: list-memory-blowup
  title: Concurrent LISTs use several times their response size in memory
  summary: How much API server memory do 16 concurrent LISTs of 20 MB use?
spec:
  risk: list-memory-blowup
  severity: major
  question: >-
    A LIST returns all objects at once. After a restart, many informers send LISTs at the same time.
    Does the API server need a multiple of the response size in memory? Here, 16 clients list
    1,000 objects as JSON from the watch cache. Each object has one string of 20 kB.
  evidence:
    - says: >-
        A LIST uses about 5 times its response size in memory; 16 informers that listed 400 MB took
        a cluster down
      url: https://github.com/kubernetes/enhancements/issues/3157
    - says: Since Kubernetes 1.33, the API server encodes lists piece by piece, not as a whole
      url: https://github.com/kubernetes/enhancements/issues/5116
    - says: After a few LISTs of 50 MiB, the API server holds 1.5 GiB of memory
      url: https://github.com/kubernetes/kubernetes/issues/114276
  mitigation: >-
    Read in pages (`limit` and `continue`), and do not list with `pretty=true`. That is the default for
    curl, Wget and browsers, so send `pretty=false` from them. Objects with many small fields need far more
    memory, as `watch-storm` shows. Not tested: YAML, and LISTs that etcd serves.
  impact: outage
  affects: { when: many clients list a large collection at the same time }
  headline:
    what: additional API server memory (peak RSS) while 16 clients list 20 MB of long strings each in compact JSON
    value: sixteen.server.apiserver.residentPeak - before.server.apiserver.residentPeak
    unit: bytes
    better: lower
  noBaseline: >-
    The question is about the API server's encoder. The gateway for PostgreSQL returns pages of at most
    500 rows.
  picture:
    shows: 16 clients list the same 20 MB at once.
    note: Each object is one long string. With structured objects, the API server runs out of memory in the scenario watch-storm.
    setups: [{ label: 16 clients list the same 20 MB at once }]
    bars:
      - { label: "Size of all responses, as compact JSON", value: 16 * sixteen.bytes, unit: bytes }
      - { label: Additional memory of the API server for them, value: sixteen.server.apiserver.residentPeak - before.server.apiserver.residentPeak, unit: bytes }
      - { label: Additional memory if the clients ask for pretty=true, value: whole.server.apiserver.residentPeak - before.server.apiserver.residentPeak, unit: bytes }
  tier: nightly
  # Clients connect to the API server directly, so one system is enough.
  systems: [hardened]

  # 1,000 objects of 20 kB. Be careful with `--set steps.rest.copy.count=9999` (200 MB): the step
  # `whole` then uses about 20 GB.
  steps:
    - name: fill
      seed: { count: 1, payload: { size: 20kB } }
    - name: made
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        select: /items/0/metadata/name
    - name: rest
      copy:
        of: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/{made}"
        count: 999
    # Wait until the API server has released the memory that the writes used.
    - name: calm
      wait: { until: elapsed, atMost: 5s }
    - name: before
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/{made}"
    # From small to large, because the API server releases memory only after minutes. It encodes a
    # response with indentation as a whole, as it did with all responses before Kubernetes 1.33.
    - name: sixteen
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        repeat: 32
        inFlight: 16
        deadline: 120s
    - name: paged
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?pretty=true&limit=50"
        repeat: 320
        inFlight: 16
        deadline: 120s
    - name: whole
      request:
        via: apiserver
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?pretty=true"
        repeat: 32
        inFlight: 16
        deadline: 120s

  claims:
    - id: lists-take-a-multiple
      statement: >-
        16 concurrent LISTs in compact JSON use more than 3 times their total size in API server memory.
      otherwise: 16 concurrent LISTs of long strings in compact JSON use less than 3 times their total size in API server memory.
      problem: confirmed
      oneOutcome: >-
        Since Kubernetes 1.33, the API server encodes these responses piece by piece. A control check
        shows that the same measurement exceeds the threshold with `pretty=true`.
      needs:
        - run.valid
        - sixteen.outcomes.applied == sixteen.attempts
        - sixteen.bytes > 1000000
      confirmed: >-
        sixteen.server.apiserver.residentPeak - before.server.apiserver.residentPeak
        > 3 * 16 * sixteen.bytes
      refuted: >-
        sixteen.server.apiserver.residentPeak - before.server.apiserver.residentPeak
        < 3 * 16 * sixteen.bytes
      threshold: >-
        KEP-3157 reports 5 times. 3 times would still be a multiple, even without garbage that is
        not collected yet.
      # Partly fixed: for JSON responses from the cache.
      expect: { naive: refuted, hardened: refuted }

    - id: whole-lists-take-a-multiple
      statement: >-
        If the API server encodes lists as a whole (with `pretty=true`), the same LISTs use more than
        3 times the size of their responses.
      otherwise: >-
        If the API server encodes lists as a whole (with `pretty=true`), the same LISTs use less than
        3 times the size of their responses.
      control: true
      needs:
        - run.valid
        - whole.outcomes.applied == whole.attempts
        - whole.bytes > 1000000
      confirmed: >-
        whole.server.apiserver.residentPeak - before.server.apiserver.residentPeak
        > 3 * 16 * whole.bytes
      refuted: >-
        whole.server.apiserver.residentPeak - before.server.apiserver.residentPeak
        < 3 * 16 * whole.bytes
      threshold: As above.

    - id: pages-do-not
      statement: >-
        With `pretty=true`, LISTs of one page of 50 objects use less than a third of the memory of full LISTs.
      otherwise: >-
        With `pretty=true`, LISTs of one page of 50 objects use more than a third of the memory of full LISTs.
      problem: refuted
      needs:
        - run.valid
        - paged.outcomes.applied == paged.attempts
        - whole.outcomes.applied == whole.attempts
      confirmed: >-
        3 * (paged.server.apiserver.residentPeak - before.server.apiserver.residentPeak)
        < whole.server.apiserver.residentPeak - before.server.apiserver.residentPeak
      refuted: >-
        3 * (paged.server.apiserver.residentPeak - before.server.apiserver.residentPeak)
        > whole.server.apiserver.residentPeak - before.server.apiserver.residentPeak
      threshold: >-
        A page is 1/20 of the whole list. A third leaves room for garbage that is not collected yet.
        kab repeats the first page, and does not follow `continue`.
