apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: slow-storage, summary: "Does the disk become slow?" }
spec:
  question: Clients create objects on a fast disk, and then update them on a slow one.
  systems: [naive]
  cluster: { disk: 512MiB, diskLimit: { iops: 3000, perSecond: 125MB } }
  steps:
    - { name: fill, seed: { count: 20, resource: configMap } }
    - { name: calm, load: { via: apiserver, resource: configMap, rate: 10/s, duration: 20s } }
    - { name: throttled, fault: { node: { name: store, becomes: throttled, to: { iops: 30, perSecond: 25MB } } } }
    - { name: slow, load: { via: apiserver, resource: configMap, mix: { patch: 1 }, keys: { of: fill, pick: sequential }, rate: 10/s, duration: 40s } }
  claims:
    - { id: written, statement: Updates succeed., confirmed: slow.ops.ok > 0, refuted: slow.ops.ok == 0 }
