# A write cannot be faster than the limit allows, however idle the machine is.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: slow-disk, summary: A slow disk. }
spec:
  question: Does the limit act?
  systems: [naive, conventional]
  cluster: { disk: 512MiB, diskLimit: { iops: 3000, perSecond: 125MB } }
  steps:
    - { name: slow, fault: { node: { name: store, becomes: throttled, to: { iops: 20, perSecond: 25MB } } } }
    - { name: limited, load: { arrivals: { closed: { clients: 1, until: 3s } }, deadline: 60s } }
    - { name: fast, fault: { node: { name: store, becomes: healthy } } }
    - { name: rest, wait: { until: elapsed, atMost: 1ms } }
  claims:
    - id: the-limit-acts
      statement: One client writes at most 20 times a second.
      needs: [limited.ops.ok > 0]
      confirmed: limited.ops.ok <= 63
      refuted: limited.ops.ok > 63
      expect: { naive: confirmed, conventional: confirmed }
