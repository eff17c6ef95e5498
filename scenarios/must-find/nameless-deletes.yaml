# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 7 of the original application, `namelessDeletes`: refuted while the system has it,
# confirmed without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: nameless-deletes
  title: Delete notifications name the deleted Todo
  summary: Does the subscriber learn which Todo was deleted?
spec:
  question: Clients delete Todos. Do the notifications contain the id of the deleted Todo?
  tier: quick
  systems: [naive, hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    - name: listen
      subscribe: { count: 1 }
    - name: fill
      seed: { count: 20 }
    - name: filled
      wait: { until: delivered, atMost: 20s }
    - name: gone
      load:
        arrivals: { closed: { clients: 1, until: { operations: 10 } } }
        mix: { delete: 1 }
        keys: { of: fill, pick: sequential }
    - name: linger
      wait: { until: elapsed, atMost: 3s }

  claims:
    - id: deletes-have-names
      statement: The subscriber receives the id of each deleted Todo.
      otherwise: The subscriber does not receive the id of each deleted Todo.
      problem: refuted
      needs: [gone.deletes.expected >= 5]
      confirmed: gone.deletes.announced == gone.deletes.expected
      refuted: gone.deletes.announced < gone.deletes.expected
      threshold: One missing id after 3 s refutes this.
      expect: { naive: refuted, hardened: confirmed }
