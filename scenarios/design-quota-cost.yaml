# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: design-quota-cost
  title: With two API servers, the quota makes clients retry creates
  summary: What does the quota of the recommended design cost for each create?
spec:
  partOf: quota-write-cost
  question: >-
    The recommended design runs on three etcd members and two API servers. Clients create 25 and then 50 orders per
    second through both API servers, for 30 s each: first without the quota, and then with it. How many creates need a
    retry, and how much CPU time do the servers use for each? The machine is the same in all four loads, so the
    difference is the cost of the quota. Updates do not pass through the quota.
  headline: { what: "creates that needed a retry at 50/s, with the quota", value: quota50.retried, of: quota50.ops.scheduled }
  picture:
    shows: Clients create orders through two API servers, and retry if the servers conflict over the quota.
    setups: [{ label: Result }]
    steps:
      - { label: Without the quota }
      - { label: "Creates that needed a retry, at 25/s", value: free25.retried, harm: above 0 }
      - { label: The same at 50/s, value: free50.retried, harm: above 0 }
      - { label: With the quota }
      - { label: "Creates that needed a retry, at 25/s", value: quota25.retried, harm: above 0 }
      - { label: The same at 50/s, value: quota50.retried, harm: above 0 }
      - { label: CPU time for each create at 50/s }
      - { label: Without the quota, value: free50.cost.cpuPerOp }
      - { label: With the quota, value: quota50.cost.cpuPerOp }
  tier: nightly
  systems: [bare]
  cluster:
    etcd: { members: 3 }
    apiserver: { replicas: 2 }
    controllerManager:
      flags: { controllers: "namespace-controller,garbage-collector-controller,resourcequota-controller" }
  entity:
    manifest: design/crd.yaml
    template:
      spec: { number: "{name}", customer: ann, quantity: "{number}", note: "{text}", address: { street: 1 Main Street, city: Springfield } }

  steps:
    - name: tenant
      apply:
        manifests:
          - { apiVersion: v1, kind: Namespace, metadata: { name: "{namespace}", labels: { shop.example.com/tenant: "true" } } }
          - design/role.yaml
          - design/tenant/account.yaml
    - name: design
      apply:
        manifests:
          - design-guards/keep-data.yaml
          - design-guards/keep-fields.yaml
          - design-guards/metadata.yaml
          - design/priority.yaml
          - design-templates/tenant-priority.yaml
    - name: guarded
      request: { as: admin, method: DELETE, path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/orders.shop.example.com?dryRun=All", until: { status: 403, atMost: 30s } }
    - name: free25
      load: { rate: 25/s, duration: 30s, payload: { size: 800B }, identities: 2, retries: 10 }
    - name: free50
      load: { rate: 50/s, duration: 30s, payload: { size: 800B }, identities: 2, retries: 10 }
    - name: quota
      apply: { manifests: [crds/large-quota.yaml] }
    - name: counted
      request:
        as: admin
        path: "/api/v1/namespaces/{namespace}/resourcequotas/orders"
        select: /status/used/count~1orders.shop.example.com
        until: { status: 200, found: true, atMost: 6m }
    - name: quota25
      load: { rate: 25/s, duration: 30s, payload: { size: 800B }, identities: 2, retries: 10 }
    - name: quota50
      load: { rate: 50/s, duration: 30s, payload: { size: 800B }, identities: 2, retries: 10 }

  claims:
    - id: creates-need-retries
      statement: With the quota, some creates with a new name succeed only after a retry.
      otherwise: In this run, the quota made no client retry at a steady 25 or 50 creates per second.
      problem: confirmed
      oneOutcome: The control check sends the same creates without the quota. A race causes each retry, so their number varies widely.
      chance: true
      needs: [counted.found, quota50.ops.ok > 0]
      confirmed: quota25.retried + quota50.retried > 0
      refuted: quota25.retried + quota50.retried == 0
      shows: { what: "creates that needed a retry, at both rates together", value: quota25.retried + quota50.retried, of: quota25.ops.scheduled + quota50.ops.scheduled }

    - id: creates-use-more-cpu
      statement: With the quota, the servers use at least a quarter more CPU time for each create, at both rates.
      otherwise: With the quota, the servers use less than a quarter more CPU time for each create, at one of the rates.
      problem: never
      needs: [counted.found, host.backgroundCores < 0.3, host.steal < 0.1]
      confirmed: quota25.cost.cores >= 1.25 * free25.cost.cores && quota50.cost.cores >= 1.25 * free50.cost.cores
      refuted: quota25.cost.cores < 1.25 * free25.cost.cores || quota50.cost.cores < 1.25 * free50.cost.cores
      shows: { what: "CPU time per create at 50/s, with the quota", value: quota50.cost.cpuPerOp }

    - id: no-retry-without-the-quota
      control: true
      statement: Without the quota, every create succeeds at the first attempt, although the policies are in force.
      otherwise: Creates fail even without the quota.
      needs: [guarded.status == 403]
      confirmed: free25.retried + free50.retried == 0 && free50.ops.ok == free50.ops.scheduled
      refuted: free25.retried + free50.retried > 0 || free50.ops.ok < free50.ops.scheduled
