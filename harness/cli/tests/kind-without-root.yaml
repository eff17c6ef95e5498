# Runs on kind as a user who can only use the container engine. The engine sends all signals.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: kind-without-root, summary: A real cluster without root. }
spec:
  question: Do writes and faults of processes work without root?
  # Its webhook timeout does not reject writes on a busy machine.
  systems: [naive]
  cluster: { provider: kind, etcd: { fsync: false } }
  toleratedExits: [gateway, webhook, informer, operator]
  steps:
    - name: write
      seed: { count: 10 }
    - name: stored
      check: { stored: write }
    # Fails unless a new process replaces the old one.
    - name: restart
      fault: { restart: gateway }
    - name: pause
      fault: { pause: kube-apiserver }
    - name: paused
      request: { via: apiserver, as: admin, path: /version, deadline: 1s }
    - name: resume
      fault: { resume: kube-apiserver }
    - name: resumed
      request: { via: apiserver, as: admin, path: /version, deadline: 60s }
    # Fails unless the process exits.
    - name: kill
      fault: { kill: webhook }
  claims:
    - id: writes-are-stored
      statement: Every acknowledged write is stored.
      needs: [write.stored.expected > 0]
      confirmed: write.stored.missing == 0
      refuted: write.stored.missing > 0
      expect: { naive: confirmed }
    - id: a-pause-has-an-effect
      statement: The API server responds only after it is resumed.
      needs: [paused.attempts == 1]
      confirmed: paused.answered == 0 && resumed.status == 200
      refuted: paused.answered > 0 || resumed.status != 200
      expect: { naive: confirmed }
