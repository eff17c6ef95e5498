apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: installed-crd, summary: Are the notes stored? }
spec:
  question: Can kab write objects of a CRD that the cluster has already?
  systems: [bare]
  entity:
    manifest:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: { name: notes.a.test }
      spec:
        group: a.test
        scope: Namespaced
        names: { kind: Note, plural: notes }
        versions:
          - name: v1
            served: true
            storage: true
            schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
    template: { spec: { text: "{text}" } }
  steps:
    - { name: write, seed: { count: 5 } }
    - { name: stored, check: { stored: write } }
  claims:
    - id: stored
      statement: All notes are stored.
      confirmed: write.stored.present == 5
      refuted: write.stored.present < 5
      expect: { bare: confirmed }
