# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: rolling-upgrade
  title: Writes fail during a rolling upgrade of the application
  summary: Does a rolling upgrade cause failed writes, or lost or duplicate notifications?
spec:
  risk: rolling-upgrade
  question: >-
    While clients send 20 creates/s, the operator upgrades the application, and kab replaces the informer's pod. Each new pod is
    ready before the old one stops. The clients use the gateway for 40 s, and do not retry. Do writes
    fail or get lost? Do subscribers miss changes, or receive them twice? Kubernetes itself is not upgraded.
    A write fails only in a race, so one upgrade without a failure does not rule it out.
  evidence:
    - says: Endpoints are updated late, so clients still send requests to pods that are terminating
      url: https://github.com/kubernetes/kubernetes/issues/106476
  mitigation: >-
    Let a terminating pod serve for some more seconds, with a preStop hook. The API server keeps its connection to the old webhook
    until that pod stops, so a call can still fail at that moment. Not tested: let clients retry.
  remedies:
    - name: pre-stop-hook
      what: Give the gateway and the webhook a preStop hook that sleeps for 5 s.
      cost: Each pod needs 5 s longer to stop.
      managed: true
      system: hardened
      reducesBy: 0.5
  noBaseline: "Not tested. The pods of any application are replaced in the same way, whatever its database."
  severity: minor
  impact: outage
  affects: { when: you upgrade the application while clients write }
  headline:
    what: writes that got an error or no response in the 40 s around the upgrade
    value: upgraded.ops.failed + upgraded.ops.indeterminate
    of: upgraded.ops.sent
  tier: quick
  # The naive system is not tested: its operator never updates an instance.
  systems: [hardened, hardenedPolicy]
  cluster: { provider: kind, etcd: { fsync: false } }
  # The upgrade ends the processes of the old version.
  toleratedExits: [gateway, webhook, informer, operator]

  steps:
    - name: hooks
      arms: [pre-stop-hook]
      apply:
        manifests:
          - apiVersion: apps/v1
            kind: Deployment
            metadata: { name: kab01-app }
            spec: { template: { spec: { containers: [{ name: gateway, lifecycle: { preStop: { sleep: { seconds: 5 } } } }] } } }
          - apiVersion: apps/v1
            kind: Deployment
            metadata: { name: kab01-webhook }
            spec: { template: { spec: { containers: [{ name: webhook, lifecycle: { preStop: { sleep: { seconds: 5 } } } }] } } }
    # Adding the hooks replaces the pods, too.
    - name: hooked
      arms: [pre-stop-hook]
      wait: { until: elapsed, atMost: 20s }
    - name: listen
      subscribe: { count: 1 }
    - name: calm
      load: { rate: 20/s, duration: 5s }
    - name: heard
      wait: { until: delivered, atMost: 15s }
    - name: oldPods
      request:
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/{namespace}/pods?labelSelector=app.kubernetes.io%2Fversion%21%3D1.1.0"
        select: /items
    # The writes race with the start and the end of each pod.
    - name: upgraded
      chance: true
      load: { rate: 20/s, duration: 40s }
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
            spec: { template: { metadata: { labels: { app.kubernetes.io/version: 1.1.0 } } } }
    - name: oldPodsLeft
      parallel: true
      after: 39s
      request:
        via: apiserver
        as: admin
        path: "/api/v1/namespaces/{namespace}/pods?labelSelector=app.kubernetes.io%2Fversion%21%3D1.1.0"
        select: /items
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
        until: { status: 200, value: 1.1.0, atMost: 2m }

  claims:
    - id: it-is-felt
      statement: During the upgrade, some writes fail.
      otherwise: During this upgrade, no write fails.
      problem: confirmed
      chance: true
      oneOutcome: A race decides it, and the remedy leaves a smaller one. A control check shows that no write fails before the upgrade.
      needs: [upgraded.ops.ok >= 300]
      confirmed: upgraded.ops.failed + upgraded.ops.indeterminate > 0
      refuted: upgraded.ops.failed + upgraded.ops.indeterminate == 0
      threshold: >-
        One failed write confirms this. It needs a pod that stops before kube-proxy has removed its
        address, so one upgrade without a failure does not rule it out.

    - id: notifications-suffer
      statement: During the upgrade, the subscriber misses changes or receives them twice.
      otherwise: During this upgrade, the subscriber receives every change once.
      problem: confirmed
      needs: [upgraded.delivery.expected >= 300]
      confirmed: upgraded.delivery.lost + upgraded.delivery.duplicated > 0
      refuted: upgraded.delivery.lost + upgraded.delivery.duplicated == 0

    - id: nothing-acknowledged-is-lost
      statement: Every write that was acknowledged during the upgrade is stored.
      otherwise: At least one write that was acknowledged during the upgrade is missing.
      problem: refuted
      needs: [upgraded.stored.expected >= 300]
      confirmed: upgraded.stored.missing == 0
      refuted: upgraded.stored.missing > 0
      expect: { hardened: confirmed, hardenedPolicy: confirmed }

    - id: the-pods-are-replaced
      statement: The upgrade replaces all pods while the clients still write.
      otherwise: The upgrade has not replaced all pods when the clients stop writing.
      control: true
      needs: [oldPods.count > 0]
      confirmed: oldPodsLeft.count == 0 && after.value == "1.1.0"
      refuted: oldPodsLeft.count > 0 || after.value != "1.1.0"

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
