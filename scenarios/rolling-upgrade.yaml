# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: rolling-upgrade
  title: Rolling upgrades disrupt writes or notifications
  summary: Does a rolling upgrade cause failed writes, or lost or duplicate notifications?
spec:
  risk: rolling-upgrade
  question: >-
    The operator upgrades the application by replacing its pods one by one, and the informer is
    replaced, too. Do writes fail or get lost? Do subscribers miss changes, or receive them twice?
  evidence:
    - says: Endpoints are updated late, so clients still send requests to pods that are terminating
      url: https://github.com/kubernetes/kubernetes/issues/106476
  mitigation: >-
    Not tested: let a pod continue to serve for some seconds after it should terminate (a preStop hook),
    and let clients retry.
  noBaseline: "Not tested. The pods of any application are replaced in the same way, whatever its database."
  severity: minor
  impact: outage
  affects: { when: you upgrade the application while clients write }
  headline:
    what: failed writes, and lost or duplicate notifications during the upgrade
    value: upgraded.ops.failed + upgraded.ops.indeterminate + upgraded.delivery.lost + upgraded.delivery.duplicated
  tier: quick
  # The naive system is not tested: its operator never updates an instance.
  systems: [hardened, hardenedPolicy]
  cluster: { provider: kind, etcd: { fsync: false } }
  # The upgrade ends the processes of the old version.
  toleratedExits: [gateway, webhook, informer, operator]

  steps:
    - name: listen
      subscribe: { count: 1 }
    - name: calm
      load: { rate: 20/s, duration: 5s }
    - name: heard
      wait: { until: delivered, atMost: 15s }
    - name: upgraded
      load: { rate: 20/s, duration: 30s }
    - name: version
      parallel: true
      after: 3s
      apply:
        manifests:
          - apiVersion: k8s-as-backend.example.com/v1alpha1
            kind: K8sAsBackend
            metadata: { name: kab01 }
            spec: { productVersion: 1.1.0, image: "kab:1.1.0" }
    # Like `kubectl rollout restart`.
    - name: informer
      parallel: true
      after: 12s
      apply:
        manifests:
          - apiVersion: apps/v1
            kind: Deployment
            metadata: { name: informer-0 }
            spec: { template: { metadata: { annotations: { version: 1.1.0 } } } }
    - name: settle
      wait: { until: delivered, atMost: 30s }
    - name: linger
      wait: { until: elapsed, atMost: 3s }
    - name: stored
      check: { stored: upgraded }
    - name: after
      request:
        via: apiserver
        as: admin
        path: "/apis/k8s-as-backend.example.com/v1alpha1/namespaces/{namespace}/k8sasbackends/kab01"
        select: /status/productVersion

  claims:
    - id: it-is-felt
      statement: >-
        During the upgrade, some writes fail, or subscribers miss changes or receive them twice.
      otherwise: During the upgrade, no write fails, and subscribers receive every change once.
      problem: confirmed
      needs:
        - upgraded.ops.ok >= 300
        # The upgrade did happen.
        - after.value == "1.1.0"
      confirmed: >-
        upgraded.ops.failed + upgraded.ops.indeterminate > 0
        || upgraded.delivery.lost + upgraded.delivery.duplicated > 0
      refuted: >-
        upgraded.ops.failed + upgraded.ops.indeterminate == 0
        && upgraded.delivery.lost + upgraded.delivery.duplicated == 0
      threshold: One such write or change confirms this.
      oneOutcome: Every cell has the upgrade. The control check counts the same errors without one.

    - id: nothing-acknowledged-is-lost
      statement: Every write that was acknowledged during the upgrade is stored.
      otherwise: At least one write that was acknowledged during the upgrade is missing.
      problem: refuted
      needs: [upgraded.stored.expected >= 300]
      confirmed: upgraded.stored.missing == 0
      refuted: upgraded.stored.missing > 0
      expect: { hardened: confirmed, hardenedPolicy: confirmed }

    - id: without-it-nothing-fails
      statement: Without an upgrade, no write fails, and subscribers receive every change once.
      otherwise: >-
        Without an upgrade, some writes fail, or subscribers miss changes or receive them twice.
      control: true
      needs: [calm.ops.sent >= 90]
      confirmed: >-
        calm.ops.failed + calm.ops.indeterminate == 0
        && calm.delivery.lost + calm.delivery.duplicated == 0
      refuted: >-
        calm.ops.failed + calm.ops.indeterminate > 0
        || calm.delivery.lost + calm.delivery.duplicated > 0
