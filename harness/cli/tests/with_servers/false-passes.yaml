# The id of each claim starts with its right verdict.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: false-passes, summary: A test }
spec:
  question: Does a claim pass on what its step did not see?
  systems: [bare]
  cluster: { etcd: { fsync: false }, apiserver: { audit: metadata } }
  entity:
    template: { spec: { label: "{text}" } }
    patch: { spec: { short: "{text}" } }
    status: { label: "{op}" }
    manifest: &crd
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: { name: lamps.test.example.com }
      spec: &kind
        group: test.example.com
        scope: Namespaced
        names: { plural: lamps, kind: Lamp }
        versions:
          - name: v1
            served: true
            storage: true
            subresources: { status: {} }
            schema:
              openAPIV3Schema:
                type: object
                properties:
                  spec:
                    type: object
                    properties:
                      label: { type: string }
                      short: { type: string, x-kubernetes-validations: [{ rule: size(self) <= 20, message: "no" }] }
                      fixed: { type: string, x-kubernetes-validations: [{ rule: "false && self == oldSelf", message: "no" }] }
                  status: { type: object, properties: { label: { type: string, maxLength: 40 } } }
  steps:
    - name: named
      access:
        identities: [hall/guest]
        namespaces: [cellar]
        resources: [bulbs]
        intent: []
        objects:
          - { <<: *crd, metadata: { name: bulbs.test.example.com }, spec: { <<: *kind, names: { plural: bulbs, kind: Bulb } } }
          - { apiVersion: test.example.com/v1, kind: Bulb, metadata: { name: spare, namespace: cellar }, spec: { label: private } }
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: { name: spare, namespace: cellar }
            rules:
              - { apiGroups: [test.example.com], resources: [bulbs], resourceNames: [spare], verbs: [get, list, update, patch, delete] }
              - { apiGroups: [test.example.com], resources: [lamps/finalizers], verbs: [update] }
          - apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: { name: spare, namespace: cellar }
            roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: spare }
            subjects: [{ kind: ServiceAccount, name: guest, namespace: hall }]
    - { name: spare, request: { as: admin, path: &spare /apis/test.example.com/v1/namespaces/cellar/bulbs/spare, select: /metadata/generation } }
    - { name: finalizers, access: &lamps { identities: [hall/guest], namespaces: [cellar], resources: [lamps], intent: [] } }
    - { name: intended, access: { <<: *lamps, intent: [{ who: ["*"], may: [update], what: [lamps/finalizers] }] } }

    - { name: denied, request: { path: *spare, select: /status } }
    - { name: why, request: { path: *spare, select: /reason } }

    - name: sameName
      boundary: &sized
        method: POST
        path: &lamps-path /apis/test.example.com/v1/namespaces/{namespace}/lamps
        body: &lamp { apiVersion: test.example.com/v1, kind: Lamp, metadata: { name: desk }, spec: { label: "{filler}" } }
        filler: { of: x, from: 4B, upTo: 64B }
    - { name: byRule, boundary: { <<: *sized, body: { <<: *lamp, metadata: { name: "wall-{i}" }, spec: { short: "{filler}" } } } }
    - name: setOnce
      boundary: { <<: *sized, method: PATCH, path: &desk "/apis/test.example.com/v1/namespaces/{namespace}/lamps/desk", body: { spec: { fixed: "{i}{filler}" } } }

    - { name: listen, subscribe: { count: 3 } }
    - { name: fill, seed: { count: 6 } }
    - { name: statuses, load: &four { arrivals: { closed: { clients: 1, until: { operations: 4 } } }, resource: status, mix: { patch: 1 }, keys: { of: fill, pick: sequential } } }
    - { name: rejected, load: { arrivals: { closed: { clients: 1, until: 2500ms, think: 500ms } }, payload: { size: 2KiB }, mix: { patch: 1 }, keys: { of: fill } } }
    - { name: thin, load: { <<: *four, resource: entity, mix: { delete: 1 } } }
    - { name: thinned, wait: { until: has(object.spec), of: fill, atMost: 1m } }
    - { name: byHand, request: { method: PATCH, path: *desk, body: { spec: { label: other } } } }
    - { name: more, load: { arrivals: { closed: { clients: 1, until: { operations: 3 } } } } }
    - { name: settle, wait: { until: delivered, atMost: 1m } }
    - { name: first, request: { path: *lamps-path, select: /items/3/metadata/name } }
    - { name: lose, request: { as: admin, method: DELETE, path: "/apis/test.example.com/v1/namespaces/{namespace}/lamps/{first}" } }
    - { name: rest, wait: { until: has(object.spec), of: more, atMost: 1m } }
    - { name: never, request: { path: *desk, until: { status: 404, atMost: 300ms } } }
    - { name: gone, request: { path: "/apis/test.example.com/v1/namespaces/{namespace}/lamps/{first}", until: { status: 404, atMost: 1m } } }

    - { name: calm, audit: { user: "system:anonymous", since: fill } }
    - { name: during, audit: { user: "system:anonymous", for: 3s } }
    - { name: freeze, parallel: true, after: 300ms, fault: { pause: apiserver } }
    - { name: thaw, parallel: true, after: 1s, fault: { resume: apiserver } }
    - { name: across, audit: { user: "system:anonymous", since: fill } }
    - { name: afterwards, audit: { user: "system:anonymous", since: thaw } }

    - { name: three, seed: { count: 3 } }
    - { name: remove, apply: { delete: true, manifests: [{ apiVersion: test.example.com/v1, kind: Lamp, metadata: { name: three-1-0 } }] } }
    - { name: two, wait: { until: has(object.spec), of: three, atMost: 1m } }
    - { name: wipe, etcd: deleteObjects }
    - { name: wiped, request: { path: *desk, until: { status: 404, atMost: 1m } } }
    - { name: lost, wait: { until: has(object.spec), of: three, atMost: 500ms } }
  claims:
    - { id: confirmed-named-leaks, statement: It holds., problem: refuted, confirmed: 'named.leaks == 5 && named.untried == 0', refuted: '!(named.leaks == 5 && named.untried == 0)' }
    - { id: confirmed-untouched, statement: It holds., problem: refuted, confirmed: 'spare.number == 1.0', refuted: '!(spare.number == 1.0)' }
    - { id: inconclusive-untried, statement: It holds., problem: refuted, confirmed: 'finalizers.leaks == 0', refuted: '!(finalizers.leaks == 0)' }
    - { id: confirmed-intended, statement: It holds., problem: refuted, confirmed: 'intended.leaks == 0', refuted: '!(intended.leaks == 0)' }
    - { id: inconclusive-field-of-error, statement: It holds., problem: refuted, confirmed: 'denied.found', refuted: '!(denied.found)' }
    - { id: inconclusive-value-of-error, statement: It holds., problem: refuted, confirmed: 'denied.value != "Broken"', refuted: '!(denied.value != "Broken")' }
    - { id: inconclusive-size-of-error, statement: It holds., problem: refuted, confirmed: 'denied.bytes < 5000 && denied.status < 500', refuted: '!(denied.bytes < 5000 && denied.status < 500)' }
    - { id: confirmed-expected-error, statement: It holds., problem: refuted, confirmed: 'denied.found && denied.status == 403', refuted: '!(denied.found && denied.status == 403)' }
    - { id: confirmed-reason, statement: It holds., problem: refuted, confirmed: 'why.found && why.value != ""', refuted: '!(why.found && why.value != "")' }
    - { id: inconclusive-conflict, statement: It holds., problem: refuted, confirmed: 'sameName.accepted.filler <= 20', refuted: '!(sameName.accepted.filler <= 20)' }
    - { id: inconclusive-immutable, statement: It holds., problem: refuted, confirmed: 'setOnce.accepted.filler <= 20', refuted: '!(setOnce.accepted.filler <= 20)' }
    - { id: confirmed-limit, statement: It holds., problem: refuted, confirmed: 'byRule.accepted.filler == 20', refuted: '!(byRule.accepted.filler == 20)' }
    - { id: confirmed-events, statement: It holds., problem: refuted, confirmed: 'statuses.watched.received == 12 && thin.watched.received == 12 && settle.missing == 0', refuted: '!(statuses.watched.received == 12 && thin.watched.received == 12 && settle.missing == 0)' }
    - { id: confirmed-own-delay, statement: It holds., problem: refuted, confirmed: 'statuses.watched.lag.max < duration("1h")', refuted: '!(statuses.watched.lag.max < duration("1h"))' }
    - { id: inconclusive-other-delay, statement: It holds., problem: refuted, confirmed: 'watch.lag.max < duration("1h")', refuted: '!(watch.lag.max < duration("1h"))' }
    - { id: confirmed-vanished, statement: It holds., problem: refuted, confirmed: 'thinned.missing == 0 && rest.missing + two.missing == 0 && lost.missing == 2', refuted: '!(thinned.missing == 0 && rest.missing + two.missing == 0 && lost.missing == 2)' }
    - { id: inconclusive-gave-up, statement: It holds., problem: refuted, confirmed: 'never.response.max < duration("1h")', refuted: '!(never.response.max < duration("1h"))' }
    - { id: confirmed-awaited, statement: It holds., problem: refuted, confirmed: 'never.gaveUp == 1 && gone.gaveUp == 0', refuted: '!(never.gaveUp == 1 && gone.gaveUp == 0)' }
    - { id: confirmed-quiet, statement: It holds., problem: refuted, confirmed: 'calm.requests == 0 && afterwards.requests == 0', refuted: '!(calm.requests == 0 && afterwards.requests == 0)' }
    - { id: inconclusive-fault-during, statement: It holds., problem: refuted, confirmed: 'during.requests == 0', refuted: '!(during.requests == 0)' }
    - { id: inconclusive-fault-since, statement: It holds., problem: refuted, confirmed: 'across.requests == 0', refuted: '!(across.requests == 0)' }
    - { id: inconclusive-no-write, statement: It holds., problem: refuted, confirmed: 'rejected.server.db.inUseGrowth < 1000000', refuted: '!(rejected.server.db.inUseGrowth < 1000000)' }
    - { id: confirmed-no-write, statement: It holds., problem: refuted, confirmed: 'rejected.server.db.inUseGrowth < 1000000 && rejected.ops.ok == 0', refuted: '!(rejected.server.db.inUseGrowth < 1000000 && rejected.ops.ok == 0)' }
