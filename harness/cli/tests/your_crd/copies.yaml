apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: copies, summary: Are the copies of a bulk seed valid objects? }
spec:
  question: Does the API server accept a change of each copy, and of one with a counter in an annotation?
  systems: [bare]
  entity:
    manifest: crd.yaml
    version: v2
    skipConversion: true
    template: { area: { id: "{name}", since: "{time}" }, metadata: { annotations: { note: "{text}" } } }
    patch: {}
    status: { points: [{ "{repeat:100..100}": a point of this survey }] }
  steps:
    - { name: fill, seed: { count: 120, bulk: true, withStatus: true, shares: 3 } }
    - { name: listen, subscribe: { count: 3, client: raw, shares: 3 } }
    - name: complete
      wait:
        of: fill
        until: object.area.id == object.metadata.name && object.area.grid == "utm" && size(object.status.points) == 100
        atMost: 30s
    - name: change
      load: { arrivals: { closed: { clients: 2, until: { operations: 120 } } }, mix: { patch: 1 }, keys: { of: fill, pick: sequential } }
    - { name: all, request: { path: "/apis/{entity:group}/{entity:version}/{entity:plural}", as: admin, select: /items } }
    - { name: third, request: { path: "/apis/{entity:group}/v2/{entity:plural}?labelSelector=kab.dev/share%3D1", as: admin, select: /items } }
    - { name: count, contend: { strategy: put, counter: annotation, writers: [2], for: 500ms } }
  claims:
    - id: copies-are-valid
      statement: Each copy has its own name, the defaults and the status, and can be changed.
      confirmed: complete.missing == 0 && change.ops.ok == 120 && all.count == 120
      refuted: complete.missing > 0 || change.ops.ok < 120 || all.count != 120
      expect: { bare: confirmed }
    - id: the-size-has-the-status
      statement: The stored size includes 2,500 bytes of points, and less than 1,500 of other fields.
      confirmed: fill.objectBytes > 2500 && fill.objectBytes < 4000
      refuted: fill.objectBytes <= 2500 || fill.objectBytes >= 4000
      expect: { bare: confirmed }
    - id: the-annotation-counts
      statement: The counter has each acknowledged update.
      confirmed: count.acknowledged > 0 && count.lost + count.invented == 0
      refuted: count.acknowledged == 0 || count.lost + count.invented > 0
      expect: { bare: confirmed }
    - id: copies-have-shares
      statement: After the changes, a share still has a third of the copies.
      confirmed: third.count == 40 && listen.openedWatchers == 3
      refuted: third.count != 40 || listen.openedWatchers < 3
      expect: { bare: confirmed }
