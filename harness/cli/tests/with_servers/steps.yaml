apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: steps, summary: Does each step find what is known? }
spec:
  question: Does each step find what is known?
  systems: [naive]
  cluster: { etcd: { fsync: false } }
  steps:
    - name: label
      boundary:
        via: apiserver
        as: admin
        method: POST
        path: &maps /api/v1/namespaces/default/configmaps
        body: { metadata: { name: "size-{i}", labels: { a: "{filler}" } }, data: { text: a-stored-text } }
        filler: { of: x, from: 10B, upTo: 200B }
    - { name: stored, scanFiles: { find: a-stored-text } }
    - { name: absent, scanFiles: { find: a-text-of-no-object } }
    - { name: halves, transfer: { clients: 2, intent: true } }
    - { name: most, search: { rate: { from: 10/s, upTo: 20/s }, hold: ops.ok > 0, measure: 2s, warmUp: 100ms, lateAtMost: 1m } }
    - { name: hook, webhook: { behaves: garbage, fail: [default], timeout: 30s } }
    - { name: blocked, request: { via: apiserver, as: admin, method: POST, path: *maps, body: { metadata: { name: a } }, deadline: 1m } }
  claims:
    - { id: boundary, statement: A label has 63 characters., confirmed: label.accepted.filler == 63, refuted: label.accepted.filler != 63 }
    - { id: scan, statement: Only the stored text is found., confirmed: stored.wal.found > 0 && absent.wal.found == 0, refuted: stored.wal.found == 0 }
    - { id: transfer, statement: Each total is repaired., confirmed: halves.interrupted > 0 && halves.broken == 0, refuted: halves.broken > 0 }
    - { id: search, statement: A rate passes., confirmed: most.capacity.passed >= 10.0, refuted: most.capacity.passed < 10.0 }
    - { id: webhook, statement: The write fails., confirmed: blocked.status == 500, refuted: blocked.status != 500 }
