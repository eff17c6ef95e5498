# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: watch-is-not-a-log
  title: Subscribers miss deletes and intermediate updates if the API server restarts while they are offline
  summary: Does a subscriber receive all changes that were made during an outage?
spec:
  risk: watch-is-not-a-log
  severity: major
  question: >-
    kab kills the process that notifies a subscriber. Clients then delete some objects, and update
    others twice. The servers restart: the API server, or PostgreSQL and NATS. kab also compacts etcd,
    as the API server does by default within ten minutes; NATS keeps messages for a day. The notifier then
    starts from its saved position, without a copy of the objects. Which changes does the subscriber
    never receive? This outage lasts only seconds, so the cause of a loss is the restart and not the
    duration. An earlier outage has no server restart and no compaction.
  evidence:
    - says: >-
        Controllers should react to the current state, not to single changes; a watch does not
        deliver each change
      url: https://github.com/kubernetes/community/blob/master/contributors/devel/sig-api-machinery/controllers.md
    - says: >-
        That a watch cannot resume from a deleted version "is working as designed"; clients must
        list again
      url: https://github.com/kubernetes/kubernetes/issues/72187
    - says: >-
        An SDK for applications on the Kubernetes API lost every delete that it found through a list
      url: https://github.com/grafana/grafana-app-sdk/issues/1352
  mitigation: >-
    If every change counts, write it to a log: an outbox table and a broker. After an API server restart, a
    CRD change, or as little as 75 s offline, a subscriber can miss changes (`watch-resume`). A finalizer
    preserves deletes, but not updates. Not tested: store each change as a new object, or let subscribers
    compare a LIST with their own copy.
  impact: dataLoss
  affects: { when: "subscribers need every change, not only the latest state" }
  headline:
    what: deletes and updates that a subscriber without a cache never received
    value: removed.deletes.expected - removed.deletes.announced + changed.delivery.lost
    of: removed.deletes.expected + changed.delivery.expected
  remedies:
    - name: keep-history
      what: >-
        Compact etcd only once a day, and serve watches from etcd (`--watch-cache=false`).
      cost: >-
        etcd serves every watch and LIST, and an outage of more than a day still loses changes. The test
        lasts seconds and skips the compaction, because none would be due, so it does not test a day of
        history.
      tradeOff: >-
        Both flags apply to the whole cluster, and etcd's quota must hold two days of writes. That is 16 GiB
        for 100 writes/s of 1 KiB.
      managed: false
      system: hardened
      set:
        cluster.apiserver.flags.etcd-compaction-interval: 24h
        cluster.apiserver.flags.watch-cache: "false"
      expect: refuted
    - name: finalizer
      since: "1.36"
      what: Give each object a finalizer when it is created.
      cost: >-
        Deletes arrive, but of several updates only the last. Deleted objects stay until the
        subscriber removes its finalizer.
      managed: true
      system: hardened
      overhead: { what: updates lost, value: changed.delivery.lost, of: changed.delivery.expected }
      expect: confirmed
  picture:
    shows: Clients update and delete objects while a subscriber is offline. After it returns, it should receive each of these changes.
    note: Before the restart, clients update 20 objects twice, and delete 10 others. The subscriber keeps no copy of the objects.
    setups:
      - { label: Kubernetes }
      - { label: PostgreSQL and NATS, in: conventional }
    bars:
      - label: Changes that an offline subscriber never receives if the servers restart meanwhile
        value: removed.deletes.expected - removed.deletes.announced + changed.delivery.lost
        of: removed.deletes.expected + changed.delivery.expected
        harm: above 0
      - { label: Deletes among these changes, value: removed.deletes.expected - removed.deletes.announced, of: removed.deletes.expected, harm: above 0 }
      - { label: "Changes that it never receives in another outage, without a restart", value: recent.delivery.lost, of: recent.delivery.expected, harm: above 0 }
  tier: quick
  systems: [hardened, conventional]
  optional:
    - parts: [steps.databaseRestarted, steps.brokerRestarted]
      without: In this run, PostgreSQL and NATS are in containers and do not restart, which favours them.

  steps:
    # The gateway sets no finalizers, so an admission policy adds one.
    - name: guard
      arms: [finalizer]
      systems: [hardened]
      apply:
        manifests:
          - apiVersion: admissionregistration.k8s.io/v1
            kind: MutatingAdmissionPolicy
            metadata: { name: todo-finalizer }
            spec:
              matchConstraints:
                resourceRules:
                  - { apiGroups: [k8sasbackend.com], apiVersions: [v1], operations: [CREATE], resources: [todos] }
              reinvocationPolicy: Never
              mutations:
                - patchType: JSONPatch
                  jsonPatch:
                    expression: >-
                      [JSONPatch{op: "add", path: "/metadata/finalizers", value: ["k8sasbackend.com/notified"]}]
          - apiVersion: admissionregistration.k8s.io/v1
            kind: MutatingAdmissionPolicyBinding
            metadata: { name: todo-finalizer }
            spec: { policyName: todo-finalizer }
    # Admission policies read the schemas of new CRDs every 5 s.
    - name: guarded
      arms: [finalizer]
      wait: { until: elapsed, atMost: 6s }
    - name: guardInForce
      arms: [finalizer]
      systems: [hardened]
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?dryRun=All"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: probe }
          spec: { message: probe, when: "2030-01-01T00:00:00Z" }
        select: /metadata/finalizers/0
        until: { status: 201, found: true, atMost: 1m }
    - name: listen
      subscribe: { count: 1 }
    - name: fill
      seed: { count: 20 }
    - name: obsolete
      seed: { count: 10 }
    - name: filled
      wait: { until: delivered, atMost: 30s }
    # Control check: no outage.
    - name: present
      load: { rate: 20/s, duration: 2s, mix: { patch: 1 }, keys: { of: fill } }
    - name: heard
      wait: { until: delivered, atMost: 20s }
    # The informer saves its checkpoint once per second.
    - name: rest
      wait: { until: elapsed, atMost: 2s }

    # The watch cache still has the whole history.
    - name: leaves
      arms: [problem]
      systems: [naive, hardened]
      fault: { kill: informer-0 }
    - name: quits
      arms: [problem]
      systems: [conventional]
      fault: { kill: consumer-0 }
    - name: recent
      arms: [problem]
      load: { rate: 20/s, duration: 2s, mix: { patch: 1 }, keys: { of: fill } }
    - name: returns
      arms: [problem]
      systems: [naive, hardened]
      fault: { restart: informer-0 }
    - name: resumes
      arms: [problem]
      systems: [conventional]
      fault: { restart: consumer-0 }
    - name: caughtUp
      arms: [problem]
      wait: { until: delivered, atMost: 6s }
    - name: pause
      arms: [problem]
      wait: { until: elapsed, atMost: 2s }

    # The restart empties the watch cache, which a compaction alone does not.
    - name: leavesAgain
      systems: [naive, hardened]
      fault: { kill: informer-0 }
    - name: quitsAgain
      systems: [conventional]
      fault: { kill: consumer-0 }
    - name: changed
      load: { rate: 20/s, duration: 2s, mix: { patch: 1 }, keys: { of: fill, pick: sequential } }
    - name: removed
      load: { rate: 10/s, duration: 1s, mix: { delete: 1 }, keys: { of: obsolete, pick: sequential } }
    - name: compacted
      arms: [problem, finalizer]
      systems: [naive, hardened]
      etcd: compact
    - name: restarted
      systems: [naive, hardened]
      fault: { restart: kube-apiserver }
    - name: databaseRestarted
      systems: [conventional]
      fault: { restart: postgres }
    - name: brokerRestarted
      systems: [conventional]
      fault: { restart: nats-server }
    - name: returnsAgain
      systems: [naive, hardened]
      fault: { restart: informer-0 }
    - name: resumesAgain
      systems: [conventional]
      fault: { restart: consumer-0 }
    - name: settle
      wait: { until: delivered, atMost: 10s }
    # The step before does not wait for deletes.
    - name: linger
      wait: { until: elapsed, atMost: 1s }

  claims:
    - id: changes-are-never-heard-of
      statement: Subscribers miss some deletes or updates made during an outage with a server restart.
      otherwise: Subscribers receive every delete and update made during an outage with a server restart.
      problem: confirmed
      needs:
        - changed.ops.ok >= 30
        - removed.deletes.expected >= 5
        # The subscriber receives changes again: the last update of each object arrives.
        - changed.delivery.delivered > 0
      confirmed: changed.delivery.lost > 0 || removed.deletes.announced < removed.deletes.expected
      refuted: changed.delivery.lost == 0 && removed.deletes.announced == removed.deletes.expected
      threshold: One change that does not arrive within 11 s of the restart confirms this.
      expect: { hardened: confirmed, conventional: refuted }

    - id: deletes-are-never-heard-of
      statement: Subscribers receive none of the deletes made during an outage with a server restart.
      otherwise: Subscribers receive every delete made during an outage with a server restart.
      problem: confirmed
      needs: [removed.deletes.expected >= 5, changed.delivery.delivered > 0]
      confirmed: removed.deletes.announced == 0
      refuted: removed.deletes.announced == removed.deletes.expected
      threshold: All or none. Anything in between is inconclusive.
      expect: { hardened: confirmed, conventional: refuted }

    - id: its-position-is-refused
      statement: After the outage, the API server rejects the informer's old resourceVersion.
      otherwise: After the outage, the API server accepts the informer's old resourceVersion.
      problem: confirmed
      systems: [hardened]
      needs: [changed.ops.ok >= 30]
      confirmed: watch.expired > 0
      refuted: watch.expired == 0
      threshold: One response 410 confirms this.
      expect: { hardened: confirmed }

    - id: short-absence-is-made-up-for
      arms: [problem]
      statement: After an outage without a server restart, subscribers receive every change.
      otherwise: After an outage without a server restart, subscribers miss some changes.
      problem: refuted
      needs: [recent.ops.ok >= 30]
      confirmed: recent.delivery.lost == 0
      refuted: recent.delivery.lost > 0
      threshold: One change that does not arrive within 6 s of the restart refutes this.
      expect: { hardened: confirmed, conventional: confirmed }

    - id: hears-all-while-listening
      statement: Without an outage, subscribers receive every change.
      otherwise: Without an outage, subscribers miss some changes.
      control: true
      needs: [present.ops.ok >= 30]
      confirmed: present.delivery.lost == 0
      refuted: present.delivery.lost > 0
