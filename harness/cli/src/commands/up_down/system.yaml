# What `kab up --system` deploys. kab sets the system and the cluster from the options. Each scenario needs a step
# and a claim, but `kab up` neither runs nor evaluates them.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: up, summary: How does the system behave when you use it? }
spec:
  question: How does the system behave when you use it?
  systems: [hardened]
  steps:
    - { name: listen, subscribe: { count: 1 } }
  claims:
    - { id: valid, statement: The run is valid., confirmed: run.valid, refuted: "!run.valid" }
