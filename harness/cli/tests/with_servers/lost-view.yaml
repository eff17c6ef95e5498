# The table of lost_view.rs. Each verb needs a row in `groups`, or a reason in `notObserving`.
notObserving:
  apply: It changes objects, and any error stops the run.
  copy: It creates objects, and any error stops the run.
  fault: It only changes a process.
  seed: It creates objects. The row of `load` tests how its requests are counted.
  servers: It only changes PostgreSQL and NATS.
  webhook: It only starts a server.

groups:
  # These steps let the run continue after an error, so they can share it. They read as an administrator, whom nothing can deny.
  tolerant:
    spec: &fans
      systems: [bare]
      cluster: { etcd: { fsync: false }, apiserver: { audit: metadata } }
      entity:
        manifest:
          apiVersion: apiextensions.k8s.io/v1
          kind: CustomResourceDefinition
          metadata: { name: fans.test.example.com }
          spec:
            group: test.example.com
            scope: Namespaced
            names: { plural: fans, kind: Fan }
            versions:
              - name: v1
                served: true
                storage: true
                schema:
                  openAPIV3Schema:
                    type: object
                    properties:
                      spec:
                        type: object
                        properties:
                          label: { type: string, x-kubernetes-validations: [{ rule: self.size() <= 1000 }] }
                          speed: { type: integer }
        template: { spec: { label: "{text}" } }
    server: kube-apiserver
    prepare:
      - { name: idle, seed: { count: 10 } }
      - &doomed { name: doomed, seed: { count: 5 } }
    plant:
      - &remove { name: remove, load: { arrivals: { closed: { clients: 1, until: { operations: 5 } } }, mix: { delete: 1 }, keys: { of: doomed, pick: sequential } } }
    beside:
      - { name: stranger, request: { as: anonymous, path: &path "/apis/test.example.com/v1/namespaces/{namespace}/fans", repeat: 20, rate: 5/s, deadline: 3s } }
    rows:
      check: { step: { check: { stored: doomed } }, isShort: true, problem: doomed.stored.missing > 0 }
      wait: { step: { wait: { until: has(object.spec.speed), of: idle, atMost: 2s } }, problem: STEP.missing > 2 }
      audit: { step: { audit: { user: "system:anonymous", for: 3s } }, problem: STEP.requests > 0 }

  request:
    spec: *fans
    server: kube-apiserver
    deny: &unbind
      - { name: lose, request: { as: admin, via: apiserver, method: DELETE, path: "/apis/rbac.authorization.k8s.io/v1/namespaces/{namespace}/rolebindings" } }
      # Each step would otherwise grant the permissions of its account again.
      - name: forbid
        apply:
          manifests:
            - apiVersion: admissionregistration.k8s.io/v1
              kind: ValidatingAdmissionPolicy
              metadata: { name: no-bindings }
              spec:
                matchConstraints:
                  resourceRules: [{ apiGroups: [rbac.authorization.k8s.io], apiVersions: [v1], operations: [CREATE], resources: [rolebindings] }]
                validations: [{ expression: "false", reason: Forbidden }]
            - apiVersion: admissionregistration.k8s.io/v1
              kind: ValidatingAdmissionPolicyBinding
              metadata: { name: no-bindings }
              spec: { policyName: no-bindings, validationActions: [Deny] }
      - name: forbidden
        request:
          as: admin
          via: apiserver
          method: POST
          path: "/apis/rbac.authorization.k8s.io/v1/namespaces/{namespace}/rolebindings?dryRun=All"
          body: { metadata: { name: probe }, roleRef: { kind: ClusterRole, name: view } }
          until: { status: 403, atMost: 1m }
    plant: [*doomed]
    rows:
      request: { step: { request: { path: *path, select: /items/0/spec/label, repeat: 10, rate: 5/s } }, problem: STEP.found }

  load:
    spec: *fans
    server: kube-apiserver
    deny: *unbind
    prepare: [*doomed]
    plant: [*remove]
    rows:
      load:
        step: { load: { arrivals: { closed: { clients: 1, think: 100ms, until: 2s } }, mix: { get: 1 }, keys: { of: doomed } } }
        problem: STEP.ops.failed > 0

  boundary:
    spec: *fans
    server: kube-apiserver
    deny: *unbind
    rows:
      boundary:
        step:
          boundary:
            method: POST
            path: "/apis/test.example.com/v1/namespaces/{namespace}/fans?dryRun=All"
            body: { apiVersion: test.example.com/v1, kind: Fan, metadata: { name: "large-{i}" }, spec: { label: "{filler}" } }
            filler: { of: x, from: 100B, upTo: 2KiB }
        isShort: true
        problem: STEP.refused.filler > 900

  search:
    spec: *fans
    server: kube-apiserver
    deny: *unbind
    rows:
      search:
        step:
          search:
            { rate: { from: 10/s, upTo: 20/s }, hold: ops.failed == 0, warmUp: 0s, measure: 2s, repeats: 1, lateAtMost: 1m, load: { payload: { size: 2KiB } } }
        problem: STEP.capacity.passed < 10.0

  contend:
    spec: *fans
    server: kube-apiserver
    deny: *unbind
    rows:
      contend: { step: { contend: { strategy: mergePatch, writers: [8], for: 3s, counter: { field: spec.speed } } }, problem: STEP.lost > 0 }

  history:
    spec: *fans
    server: kube-apiserver
    deny: *unbind
    beside:
      - { name: intruder, request: { as: admin, method: DELETE, path: *path, repeat: 2000, rate: 5/s, deadline: 1s, whileOthersRun: true } }
    rows:
      history: { step: { history: { operations: 600, clients: 3 } }, problem: STEP.violated }

  transfer:
    spec: { systems: [hardened], cluster: { etcd: { fsync: false } } }
    server: kube-apiserver
    deny: *unbind
    rows:
      transfer: { step: { transfer: { clients: 20 } }, problem: STEP.broken > 0 }

  # The system notifies a subscriber that rejects everything. The cases of plain watchers are in the verdict crate's tests/blind_spots.rs.
  subscribe:
    spec: { systems: [naive], cluster: { etcd: { fsync: false } } }
    server: informer-0
    prepare: [{ name: listen, subscribe: { count: 1 } }]
    plant: [{ name: deaf, fault: { subscriber: { index: 0, behaves: refuse } } }]
    rows:
      subscribe: { step: { load: { arrivals: { closed: { clients: 1, think: 100ms, until: 2s } } } }, problem: STEP.delivery.lost > 0 }

  sql:
    spec: { systems: [conventional] }
    server: postgres
    deny:
      - { name: lose, sql: { as: admin, statement: "DO $$ BEGIN EXECUTE format('REVOKE ALL ON SCHEMA kab FROM %s_gateway', current_database()); END $$" } }
    plant: [{ name: private, seed: { count: 2 } }]
    rows:
      sql: { step: { sql: { as: gateway, statement: "SELECT code FROM pg_sleep(2), kab.todo" } }, problem: STEP.rows > 0 }

  # The remaining steps use an administrator's account or etcd itself, so nothing can deny them.
  access:
    spec: *fans
    server: kube-apiserver
    rows:
      access:
        step:
          access:
            objects:
              - apiVersion: rbac.authorization.k8s.io/v1
                kind: RoleBinding
                metadata: { name: generous, namespace: zoo }
                roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
                subjects: [{ kind: ServiceAccount, name: clerk, namespace: shop }]
            identities: [shop/clerk]
            namespaces: [shop, zoo]
            resources: [configmaps, secrets]
            intent: []
        problem: STEP.leaks > 0

  scanFiles:
    spec: *fans
    server: etcd
    plant: [{ name: card, apply: { manifests: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: card }, data: { number: 4929-1204-8812 } }] } }]
    rows:
      scanFiles: { step: { scanFiles: { find: 4929-1204-8812 } }, isShort: true, problem: STEP.backup.found > 0 }

  etcd:
    spec: *fans
    server: etcd
    rows:
      etcd: { step: { etcd: defragment }, isShort: true, problem: STEP.after.size > 1000 }

  disturb:
    spec: { systems: [bare], cluster: { etcd: { fsync: false }, controllerManager: {} }, operator: { env: { FAULT: children }, manifests: [] } }
    server: kube-apiserver
    rows:
      # The name of the step selects the bug of kab's small operator.
      disturb: { name: noupdate, step: { disturb: { quiet: 250ms, retriesWithin: 1s, only: [undisturbed] } }, problem: STEP.undisturbedBugs > 0 }
