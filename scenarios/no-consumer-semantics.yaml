# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: no-consumer-semantics
  title: Without a leader and a checkpoint, replicas repeat changes, and a crash skips updates
  summary: Do replicas share the changes, and is each one processed at least once after a crash?
spec:
  risk: no-consumer-semantics
  severity: major
  question: >-
    Two subscribers have notifiers with three and two replicas. During writes, kab pauses the first
    replica of one for 5 s, and later kills the first replica of the other. With leader election, these
    are the leaders. Then one application stops responding while clients update ten objects repeatedly,
    and kab kills and restarts both its replicas. Which changes does an
    application get several times, or never?
    A run without duplicates does not prove exactly-once delivery.
  evidence:
    - says: Each replica of a controller receives all events; server-side sharding is new, and alpha
      url: https://github.com/kubernetes/enhancements/issues/5866
  mitigation: >-
    Let the replicas elect a leader that saves its position, or use a broker with acknowledgements. Both
    deliver at least once, not exactly once. Not tested: make the application idempotent, for example by
    UID and resourceVersion.
  impact: dataLoss
  affects: { when: subscribers have replicas and must process every change }
  headline:
    what: intermediate updates that the subscriber never received after all its replicas crashed
    value: atWork.delivery.lost
    of: atWork.ops.ok
  remedies:
    - name: leader-and-checkpoint
      what: >-
        Elect a leader with a Lease, retry notifications, and save the last processed resourceVersion. An
        API server restart, a CRD change, or 75 s offline can still make that position invalid.
      cost: >-
        Duplicates remain: a new leader repeats the changes since the last checkpoint. The replicas do not
        share the load. The checkpoint works only while the watch cache has the history (`watch-resume`), so
        any upgrade of the control plane can lose changes.
      managed: true
      system: hardened
  picture:
    shows: An application with several replicas subscribes to changes. It should get each change once.
    setups:
      - { label: "Kubernetes, each replica watches", in: naive }
      - { label: "Kubernetes, with a leader and a checkpoint", in: hardened }
      - { label: NATS, in: conventional }
    steps:
      - { label: "An application with several replicas should get each change once" }
      - { label: Surplus deliveries, value: write.delivery.duplicated, harm: above 0 }
      - { label: One replica crashes }
      - { label: Surplus deliveries, value: duringCrash.delivery.duplicated, harm: above 0 }
      - { label: Lost changes, value: duringCrash.delivery.lost, harm: above 0 }
      - { label: All replicas crash while they are busy }
      - { label: Lost changes, value: atWork.delivery.lost, harm: above 0 }
  tier: quick
  systems: [naive, hardened, conventional]

  steps:
    - name: replicated
      subscribe: { count: 1, replicas: 3 }
    - name: pair
      subscribe: { count: 1, replicas: 2 }
    # Three replicas with Kubernetes' client library, without any coordination.
    - name: plain
      systems: [naive, hardened]
      subscribe: { count: 3, client: runtime }
    - name: write
      load: { rate: 10/s, duration: 3s }
    - name: told
      wait: { until: delivered, atMost: 20s }
    - name: linger
      wait: { until: elapsed, atMost: 2s }

    # The pause is longer than the Lease, which lasts 3 s.
    - name: duringPause
      load: { rate: 20/s, duration: 3s }
    - name: leaderPaused
      systems: [naive, hardened]
      parallel: true
      after: 1500ms
      fault: { pause: informer-1 }
    - name: consumerPaused
      systems: [conventional]
      parallel: true
      after: 1500ms
      fault: { pause: consumer-1 }
    - name: leaderResumed
      systems: [naive, hardened]
      parallel: true
      after: 6500ms
      fault: { resume: informer-1 }
    - name: consumerResumed
      systems: [conventional]
      parallel: true
      after: 6500ms
      fault: { resume: consumer-1 }
    # The leader saves its checkpoint once per second, so it crashes with changes processed since then.
    - name: duringCrash
      load: { rate: 20/s, duration: 3s }
    - name: leaderKilled
      systems: [naive, hardened]
      parallel: true
      after: 2s
      fault: { kill: informer-0 }
    - name: consumerKilled
      systems: [conventional]
      parallel: true
      after: 2s
      fault: { kill: consumer-0 }

    - name: fill
      seed: { count: 10 }
    - name: filled
      wait: { until: delivered, atMost: 20s }
    - name: rest
      wait: { until: elapsed, atMost: 2s }
    # Both replicas crash after they received the changes, but before the application processed them.
    - name: busy
      fault: { subscriber: { index: 1, behaves: silent } }
    - name: atWork
      load: { rate: 20/s, duration: 2s, mix: { patch: 1 }, keys: { of: fill } }
    - name: dies
      systems: [naive, hardened]
      fault: { kill: informer-1 }
    - name: ends
      systems: [conventional]
      fault: { kill: consumer-1 }
    - name: diesToo
      systems: [naive, hardened]
      fault: { kill: informer-1-1 }
    - name: endsToo
      systems: [conventional]
      fault: { kill: consumer-1-1 }
    - name: free
      fault: { subscriber: { index: 1, behaves: normal } }
    - name: returns
      systems: [naive, hardened]
      fault: { restart: informer-1 }
    - name: resumes
      systems: [conventional]
      fault: { restart: consumer-1 }
    - name: returnsToo
      systems: [naive, hardened]
      fault: { restart: informer-1-1 }
    - name: resumesToo
      systems: [conventional]
      fault: { restart: consumer-1-1 }
    # The broker waits 10 s for an acknowledgement before it sends a change again.
    - name: settle
      wait: { until: delivered, atMost: 20s }

  claims:
    - id: several-times-or-never
      statement: The application gets changes once per replica, or loses some in a crash.
      otherwise: The application gets each change once without a fault, and at least once after a crash.
      problem: confirmed
      needs: [write.ops.ok >= 20, atWork.ops.ok >= 20, write.delivery.delivered == write.ops.ok * 2]
      confirmed: write.delivery.duplicated >= write.ops.ok || atWork.delivery.lost > 0
      refuted: write.delivery.duplicated == 0 && atWork.delivery.lost == 0
      threshold: >-
        One change that does not arrive within 20 s of the restart confirms this. In the original design,
        a restarted replica sends the latest state of every object again, which adds duplicates.
      expect: { naive: confirmed, hardened: refuted, conventional: refuted }

    - id: twice-after-a-crash
      statement: After a crash of an active replica, the application got some changes twice.
      otherwise: After a crash of an active replica, the application got no change twice in this run.
      problem: confirmed
      systems: [hardened, conventional]
      needs: [duringCrash.ops.ok >= 40]
      confirmed: duringCrash.delivery.duplicated > 0
      refuted: duringCrash.delivery.duplicated == 0
      threshold: >-
        One duplicate confirms this. It needs a fault between processing and the checkpoint or
        acknowledgement, so a run without duplicates does not prove exactly-once delivery.

    - id: twice-after-a-pause
      statement: After a pause of an active replica, the application got some changes twice.
      otherwise: After a pause of an active replica, the application got no change twice in this run.
      problem: confirmed
      systems: [hardened, conventional]
      needs: [duringPause.ops.ok >= 40]
      confirmed: duringPause.delivery.duplicated > 0
      refuted: duringPause.delivery.duplicated == 0
      threshold: >-
        One duplicate confirms this. It needs a fault between processing and the checkpoint or
        acknowledgement, so a run without duplicates does not prove exactly-once delivery.

    - id: failover-loses-nothing
      statement: The application gets every change if only one replica pauses or crashes.
      otherwise: The application misses changes if one replica pauses or crashes.
      problem: refuted
      needs: [duringPause.ops.ok >= 40, duringCrash.ops.ok >= 40]
      confirmed: duringPause.delivery.lost + duringCrash.delivery.lost == 0
      refuted: duringPause.delivery.lost + duringCrash.delivery.lost > 0

    - id: each-replica-gets-everything
      statement: Kubernetes' client library delivers every change to each of the three replicas.
      otherwise: >-
        Kubernetes' client library does not deliver every change to each of the three replicas.
      problem: never
      systems: [naive, hardened]
      needs: [plain.openedWatchers == 3, plain.expected >= write.ops.ok * 3]
      confirmed: plain.delivered == plain.expected
      refuted: plain.delivered < plain.expected
      threshold: One missing change refutes this.

    - id: everything-is-sent
      statement: Without a crash, the application gets every change.
      otherwise: Without a crash, the application misses some changes.
      control: true
      needs: [write.ops.ok >= 20]
      confirmed: write.delivery.delivered == write.ops.ok * 2
      refuted: write.delivery.lost > 0
