# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: read-mix
  title: If one request in ten lists 10,000 objects, the lists use most of the CPU time
  summary: How much CPU time do full lists use compared with all other requests?
spec:
  risk: read-mix
  severity: minor
  question: >-
    Clients read, update and list an application's 10,000 objects. Nine of ten requests read or update one object. The tenth lists
    all objects in pages of 500, or only the first 10 objects. Do the lists use more CPU time than all
    other requests together? kab measures the two kinds of requests one after the other.
  evidence:
    - says: Large lists use much API server memory; informers should stream them instead
      url: https://github.com/kubernetes/enhancements/issues/3157
  mitigation: >-
    Read only the page that the user needs. A client that reads all pages still causes work for every
    object. Not tested: serve frequent lists from an informer's cache in the application.
  impact: cost
  affects: { when: clients often read all objects of a large collection }
  headline: { what: CPU time of gateway and servers for one list, value: lists.cost.cpuPerOp }
  tier: nightly
  systems: [hardened, conventional]
  matrix:
    list:
      path: steps.lists.request
      names: [of the first 10 objects, of all objects]
      values:
        - { path: "/api/todo?limit=10", select: /items, repeat: 2000, within: 2s }
        - { path: "/api/todo?limit=500", allPages: true, select: /items, repeat: 50, within: 5s, deadline: 60s }

  steps:
    - name: fill
      seed: { count: 100 }
    # 10,000 objects in total. Clients read or change only the first 100.
    - name: other
      request:
        method: POST
        path: /api/todo
        body: { code: other-000000, message: one of many, when: "2030-01-01T00:00:00Z" }
    - name: others
      systems: [naive, hardened]
      copy:
        of: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/other-000000"
        count: 9899
    - name: rows
      systems: [conventional]
      sql:
        as: admin
        statement: >-
          SET session_replication_role = replica;
          INSERT INTO kab.todo (tenant, code, message, due, revision)
          SELECT '{namespace}', 'other-' || n, 'one of many', '2030-01-01', 0
          FROM generate_series(1, 9899) n;
          ANALYZE kab.todo;
          SELECT FROM kab.todo WHERE tenant = '{namespace}'
        deadline: 60s
    # Wait until the servers have finished the work that the writes caused.
    - name: calm
      wait: { until: elapsed, atMost: 2s }
    # Both steps send without a pause, so that the CPU time of idle servers hardly counts.
    - name: noLists
      load:
        arrivals: { closed: { clients: 1, until: 3s } }
        mix: { get: 7, update: 2 }
        keys: { of: fill, pick: { zipf: { exponent: 0.99 } } }
    - name: lists
      request: { path: "/api/todo?limit=500", allPages: true, select: /items }

  claims:
    - id: few-lists-take-most
      statement: One list uses more CPU time than nine requests for single objects.
      otherwise: One list uses at most as much CPU time as nine requests for single objects.
      problem: confirmed
      needs: [run.valid, noLists.ops.ok >= 50, lists.outcomes.applied == lists.attempts]
      # CPU time, because other load on the machine has less influence on it than on response times.
      confirmed: >-
        lists.cost.cpu.getMilliseconds() * noLists.ops.ok
        > 9 * noLists.cost.cpu.getMilliseconds() * lists.attempts
      refuted: >-
        lists.cost.cpu.getMilliseconds() * noLists.ops.ok
        <= 9 * noLists.cost.cpu.getMilliseconds() * lists.attempts
      threshold: Above this, a tenth of the requests uses more than half of the CPU time.

    - id: all-objects-are-read
      statement: The pages of a full list contain all 10,000 objects.
      otherwise: The pages of a full list do not contain exactly 10,000 objects.
      control: true
      systems: [hardened, conventional]
      where: { list: of all objects }
      confirmed: lists.count == 10000
      refuted: lists.count != 10000

    - id: without-them-none-fails
      statement: Every request for a single object succeeds.
      otherwise: At least one request for a single object does not succeed.
      control: true
      needs: [noLists.ops.sent > 0]
      confirmed: noLists.ops.ok == noLists.ops.sent
      refuted: noLists.ops.ok < noLists.ops.sent
      threshold: All requests must succeed. Otherwise their CPU time would prove nothing.
