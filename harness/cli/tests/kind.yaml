# Exercises a kind cluster: the operator deploys two instances and upgrades one, two pods send
# a load, processes are killed, a subscriber receives a change, and kab works with etcd and its files.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: kind, summary: A real cluster. }
spec:
  question: Does everything work in a cluster with nodes?
  systems: [hardened]
  instances: 2
  cluster:
    { provider: kind, workers: 1, disk: 512MiB, etcd: { fsync: false }, apiserver: { encryption: true, audit: request } }
  toleratedExits: [gateway, webhook, informer, operator]
  steps:
    - name: listen
      subscribe: { count: 1 }
    # Delays packets to the node, and reverts that. The test checks that no firewall rule remains.
    - name: slow
      fault: { node: { name: control-plane, becomes: slow, by: 300ms } }
    - name: late
      request: { via: apiserver, as: admin, path: /version, repeat: 5, deadline: 60s }
    - name: hurry
      fault: { node: { name: control-plane, becomes: healthy } }
    # Closed loops, because on a busy machine a fixed rate would queue up writes until they time out.
    - name: write
      load: { arrivals: { closed: { clients: 2, until: { operations: 100 } } }, workers: 2, deadline: 60s }
    - name: heard
      wait: { until: delivered, atMost: 5m }
    - name: stored
      check: { stored: write }
    # Kubernetes starts it again.
    - name: again
      fault: { restart: gateway }
    - name: after
      request: { path: /api/todo, repeat: 20, deadline: 60s }
    # It stays down until its restart, although the kubelet would replace it within a second or two.
    - name: killed
      fault: { kill: gateway }
    - name: down
      request: { path: /api/todo, rate: 2/s, repeat: 8, deadline: 1s }
    - name: revived
      fault: { restart: gateway }
    - name: secret
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/api/v1/namespaces/{namespace}/configmaps"
        body: { metadata: { name: key-in-plain-text }, data: { a: value-to-be-encrypted } }
        deadline: 60s
    - name: keys
      scanFiles: { find: key-in-plain-text }
    - name: values
      scanFiles: { find: value-to-be-encrypted }
    - name: compacted
      etcd: compact
    - name: hook
      webhook: { behaves: garbage, fail: [default], timeout: 30s }
    - name: hooked
      request:
        via: apiserver
        as: admin
        method: POST
        path: /api/v1/namespaces/default/configmaps
        body: { metadata: { name: rejected } }
        select: /message
        deadline: 60s
    - name: upgrade
      apply:
        manifests:
          - apiVersion: k8s-as-backend.example.com/v1alpha1
            kind: K8sAsBackend
            metadata: { name: kab02, namespace: kab02 }
            spec: { productVersion: 1.1.0, image: "kab:1.1.0" }
    - name: upgraded
      request:
        via: apiserver
        as: admin
        path: /apis/k8s-as-backend.example.com/v1alpha1/namespaces/kab02/k8sasbackends/kab02
        select: /status/productVersion
        until: { status: 200, value: 1.1.0, atMost: 5m }
    - name: beside
      request:
        via: apiserver
        as: admin
        path: /apis/k8s-as-backend.example.com/v1alpha1/namespaces/kab01/k8sasbackends/kab01
        select: /status/productVersion
        deadline: 60s
    - name: drained
      fault: { node: { name: worker, becomes: drained } }
    - name: undone
      fault: { node: { name: worker, becomes: healthy } }
    # If etcd exits, the kubelet restarts it when the disk has space again.
    - name: filled
      fault: { node: { name: store, becomes: full } }
    - name: full
      load: { arrivals: { closed: { clients: 5, until: { operations: 10 } } }, deadline: 2s }
    - name: roomy
      fault: { node: { name: store, becomes: healthy } }
    - name: open
      request:
        via: apiserver
        as: admin
        path: /api/v1/nodes?fieldSelector=spec.unschedulable%3Dtrue
        select: /items
        until: { status: 200, atMost: 2m }
  claims:
    - id: writes-are-stored-and-heard
      statement: Every write is stored, and heard of.
      # Not all of them: on a busy machine, webhook timeouts reject some writes.
      needs: [write.ops.ok > 50, write.stored.expected == write.ops.ok, watch.opened > 0]
      confirmed: write.stored.missing == 0 && write.delivery.delivered == write.ops.ok
      refuted: write.stored.missing > 0 || write.delivery.lost > 0
      expect: { hardened: confirmed }
    # However busy the machine is, none can be faster.
    - id: a-slow-node-answers-late
      statement: Every answer of a node that is slow is late by as much as was asked for.
      needs: [late.answered == 5]
      confirmed: late.response.p50 >= duration("300ms")
      refuted: late.response.p50 < duration("300ms")
      expect: { hardened: confirmed }
    - id: it-comes-back
      statement: A gateway that has ended is replaced.
      needs: [after.attempts == 20]
      confirmed: after.answered == 20
      refuted: after.answered < 20
      expect: { hardened: confirmed }
    - id: it-stays-down
      statement: A killed gateway stays down until its restart.
      needs: [down.attempts == 8]
      confirmed: down.answered == 0
      refuted: down.answered > 0
      expect: { hardened: confirmed }
    - id: files-are-read
      statement: etcd's files have the key but not the encrypted value, which is in the audit log.
      needs: [secret.status == 201, compacted.after.size > 0, values.logs.searched > 0]
      confirmed: keys.data.found > 0 && keys.wal.found > 0 && values.data.found + values.wal.found == 0 && values.audit.found > 0
      refuted: keys.data.found == 0 || keys.wal.found == 0 || values.data.found + values.wal.found > 0 || values.audit.found == 0
      expect: { hardened: confirmed }
    - id: the-webhook-is-called
      statement: The API server gets the response of a webhook on this machine.
      needs: [hooked.status == 500]
      confirmed: hooked.value.contains("json parse error")
      refuted: '!hooked.value.contains("json parse error")'
      expect: { hardened: confirmed }
    - id: one-is-upgraded
      statement: One instance is upgraded, and the one beside it is not.
      needs: [upgraded.status == 200, beside.status == 200]
      confirmed: upgraded.value == "1.1.0" && beside.value == "1.0.0"
      refuted: upgraded.value != "1.1.0" || beside.value != "1.0.0"
      expect: { hardened: confirmed }
    - id: what-was-done-is-undone
      statement: The node that was drained takes pods again, and etcd, whose disk was full, serves.
      needs: [full.ops.ok < full.ops.sent, open.status == 200]
      confirmed: open.count == 0
      refuted: open.count > 0
      expect: { hardened: confirmed }
