# yaml-language-server: $schema=../../schemas/scenario.schema.json
# Defect 13 of the original application, `unboundedList`: refuted while the system has it, confirmed
# without.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: unbounded-list
  title: The gateway returns lists in pages
  summary: Does the gateway limit the length of a list?
spec:
  question: >-
    There are at least 600 Todos, and a client requests the list. How many does one response
    contain?
  tier: quick
  systems: [naive, hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    # More than necessary, because a busy machine may reject some writes.
    - name: fill
      load: { arrivals: { closed: { clients: 8, until: { operations: 640 } } } }
    - name: all
      request: { path: /api/todo, select: "" }
    - name: page
      request: { path: /api/todo, select: /items }

  claims:
    - id: lists-come-in-pages
      statement: The gateway returns at most 500 Todos per response, as a page.
      otherwise: The gateway returns all Todos, at least 600, in one response.
      problem: refuted
      needs: [fill.ops.ok >= 600, all.status == 200, page.status == 200]
      confirmed: page.found && page.count <= 500
      refuted: all.count >= 600
      threshold: The default page size of client-go (500), which the hardened gateway never exceeds.
      expect: { naive: refuted, hardened: confirmed }
