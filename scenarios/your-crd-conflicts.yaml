# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: your-crd-conflicts
  summary: How often do writers of one of your objects conflict, and what does a patch without a version lose?
spec:
  question: >-
    Several clients read one of your objects, add 1 to a counter in an annotation, and write it back without a pause. How often does
    the API server reject a write whose resourceVersion is outdated? How many updates get lost if they send a patch without a version?
    Both happen with any CRD, so they are figures, and no problem of yours.
  mitigation: Send the resourceVersion that you read, and retry after a conflict.
  headline: { what: "attempts rejected with a conflict, 8 writers of one object", value: put.with.w8.conflictRate }
  picture:
    shows: Clients read one object, add 1 to a counter in it, and write it back without a pause.
    note: >-
      This happens with any CRD, and concerns you only if several clients change one object at the same time. Then send the
      resourceVersion, and retry after a conflict. Here, a client tries five times, as client-go does.
    setups: [{ label: Measured }]
    steps:
      - { label: An update with the resourceVersion }
      - { label: "Attempts rejected with a conflict, 2 writers", value: put.with.w2.conflictRate }
      - { label: "Attempts rejected with a conflict, 8 writers", value: put.with.w8.conflictRate }
      - { label: Acknowledged updates that are lost, value: put.lost, harm: above 0 }
      - { label: A patch without a version }
      - { label: "Acknowledged updates that are lost, 2 writers", value: patch.with.w2.lostRate }
      - { label: "Acknowledged updates that are lost, 8 writers", value: patch.with.w8.lostRate }
  tier: quick
  systems: [bare]
  # An example. Yours: kab run your-crd-conflicts --crd FILE
  entity:
    manifest: design/crd.yaml
    template: { spec: { number: "{name}", customer: "customer-{number}", quantity: "{number}", note: "{text}" } }
    status: { phase: Paid }
    textSize: 900B
  cluster:
    memory: { limit: 4GB }
  parameters:
    memory: { description: Memory of the API server, default: 4GB, sets: [cluster.memory.limit] }

  steps:
    - { name: put, contend: { strategy: put, counter: annotation, writers: [2, 8], for: 3s, retry: clientGo } }
    - { name: patch, contend: { strategy: mergePatch, counter: annotation, writers: [2, 8], for: 3s } }

  claims:
    - id: versions-lose-nothing
      statement: Writers that send the resourceVersion lose no update.
      otherwise: Writers lose updates although they send the resourceVersion.
      problem: refuted
      needs: [put.acknowledged > 0]
      confirmed: put.lost + put.invented == 0
      refuted: put.lost + put.invented > 0

    - id: a-loss-is-found
      control: true
      statement: kab notices the updates that patches without a version lose.
      otherwise: kab notices no lost update, even of patches without a version.
      confirmed: patch.lost > 0
      refuted: patch.lost == 0
