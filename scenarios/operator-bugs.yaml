# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: operator-bugs
  title: The operator reaches the same state after each tested fault
  summary: Does a crash, a stale cache or another object leave your operator's objects in a wrong state?
spec:
  question: >-
    kab creates, updates, deletes and recreates an object. It repeats that with a fault at each write
    of the operator, with a late garbage collector, and beside other objects. Are the resulting objects
    the same as without the fault?
  headline: { what: "cases that ended in a wrong state", value: life.undisturbedBugs + life.failed }
  tier: quick
  systems: [bare]
  cluster: { etcd: { fsync: false }, controllerManager: {} }
  # A small example. Yours: kab run operator-bugs --operator FILE
  operator: {}

  steps:
    - name: life
      disturb: { payload: { size: 16B } }

  claims:
    - id: objects-end-in-the-right-state
      statement: The operator cleans up after a delete, and reaches the same state after each tested fault.
      otherwise: The operator leaves objects in a wrong state.
      problem: refuted
      needs: [life.writes > 0]
      # What kab did not run or compare may hide a bug.
      confirmed: >-
        life.cases > 0 && life.undisturbedBugs + life.failed == 0 &&
        life.undecided + life.leftOut + life.varyingKinds == 0
      refuted: life.undisturbedBugs > 0 || life.failed > 0
      expect: { bare: confirmed }
