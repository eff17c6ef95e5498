# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: no-cross-resource-order
  title: Events of different kinds can arrive out of order
  summary: Do events of two kinds arrive in the order in which they happened?
spec:
  risk: no-cross-resource-order
  documented:
    says: Watches are independent, and there is no guarantee of order between kinds
    url: https://github.com/kubernetes/community/blob/master/contributors/devel/sig-api-machinery/controllers.md
  question: >-
    One process watches Todos and ConfigMaps, as another might watch Orders and Payments. Does an
    event ever arrive before an earlier event of the other kind? In one cell, clients write both kinds
    at the same time; in the other, one kind after the other. etcd runs without fsync.
  evidence:
    - says: Clients may compare resourceVersions, but only within one kind
      url: https://github.com/kubernetes/enhancements/issues/5504
  mitigation: >-
    Not tested: put data that belong together into one object. Or name the cause in the effect, and
    wait for it.
  impact: delay
  affects: { when: the application acts on two kinds that depend on each other }
  tier: quick
  # Clients connect to the API server directly, so one system is enough.
  systems: [naive]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  matrix:
    secondKindStartsAfter: { path: steps.paid.after, values: [0s, 8s] }

  steps:
    - name: orders
      subscribe: { count: 1, client: raw }
    - name: payments
      subscribe: { count: 1, client: raw, resource: configMap }
    # Both kinds are in the same etcd, so their resourceVersions show what happened first.
    - name: ordered
      load: { rate: 100/s, duration: 6s, via: apiserver }
    - name: paid
      parallel: true
      after: 0s
      load: { rate: 100/s, duration: 6s, via: apiserver, resource: configMap }
    - name: settle
      wait: { until: delivered, atMost: 15s }

  claims:
    - id: effects-before-causes
      statement: Some events arrive before earlier events of the other kind.
      otherwise: All events of the two kinds arrive in the order in which they happened.
      problem: never
      needs: [ordered.ops.ok >= 500, paid.ops.ok >= 500, watch.across.received >= 1000]
      confirmed: watch.across.inverted > 0
      refuted: watch.across.inverted == 0
      threshold: >-
        One event out of etcd's order confirms this. The count depends on the load, and 200 writes/s can
        overload a small machine. The writes are independent: no write waits for one of the other kind.

    - id: events-are-lost
      statement: Some events never arrive.
      otherwise: All events of both kinds arrive.
      problem: confirmed
      where: { secondKindStartsAfter: 0s }
      needs: [watch.coverage >= 0.99]
      confirmed: watch.lost > 0
      refuted: watch.delivered == watch.expected
      expect: { naive: refuted }

    - id: one-kind-is-in-order
      statement: Within one kind, all events arrive in the order in which they happened.
      otherwise: Within one kind, some events arrive out of order.
      control: true
      needs: [ordered.ops.ok >= 500, watch.coverage >= 0.99]
      confirmed: watch.ordered
      refuted: '!watch.ordered'
