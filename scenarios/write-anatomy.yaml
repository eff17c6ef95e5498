# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: write-anatomy
  title: A webhook that lists other objects takes longer than the write to etcd
  summary: "Which part of a write takes the most time: gateway, validation, API server or etcd?"
spec:
  question: >-
    A write passes through the gateway, the API server and the webhook that validates it before etcd
    stores it. How much time does each part take? The webhook runs on the same machine. It checks
    only the new object, or it also lists all 100 to 220 objects to find duplicates. The API server
    traces every
    request. The write of a ResourceQuota's status counts as admission, not as storing the object.
  headline: { what: "time of a create in the webhook call, mean", value: write.apiserver.webhook.mean }
  tier: quick
  # The API server's traces show where the time goes. They use CPU time, so the search for the
  # highest write rate is a separate scenario.
  cluster: { apiserver: { tracing: true } }
  systems: [hardened]
  matrix:
    webhook: { path: uniqueMessages, values: [true, false], names: [lists all objects, checks one object] }

  steps:
    - name: fill
      seed: { count: 100 }
    - name: write
      load: { rate: 10/s, duration: 12s, payload: { size: 1KiB } }

  claims:
    - id: judging-takes-longer-than-storing
      statement: On average, webhook validation takes longer than storing the object in etcd.
      otherwise: On average, webhook validation takes less time than storing the object in etcd.
      problem: never
      systems: [naive, hardened]
      needs:
        - run.valid
        - write.ops.ok >= 100
        - write.apiserver.coverage >= 0.95
      confirmed: write.apiserver.webhook.mean > write.apiserver.etcd.mean
      refuted: write.apiserver.webhook.mean <= write.apiserver.etcd.mean
      threshold: The result depends on the disk of etcd and on the network to the webhook.

    - id: every-write-is-traced
      statement: >-
        The API server traces at least 95 % of the acknowledged writes, including their time in
        etcd.
      otherwise: The API server traces less than 95 % of the acknowledged writes.
      control: true
      needs: [write.ops.ok >= 100]
      confirmed: write.apiserver.coverage >= 0.95 && write.apiserver.etcd.mean > duration("0s")
      refuted: write.apiserver.coverage < 0.95
      threshold: Up to 5 % may be missing, because their trace arrived too late.
