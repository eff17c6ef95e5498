# The name of each step is part of its objects' names, and selects a variant of kab's small operator.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: operator-bugs
  summary: Does kab find the planted bugs, and no others?
spec:
  question: Does each variant of the operator reach the right state?
  systems: [bare]
  cluster: { etcd: { fsync: false }, controllerManager: {} }
  operator: { env: { FAULT: children }, manifests: [] }
  steps:
    - name: good
      disturb: { quiet: 300ms, startWithin: 1h, only: [kill-1, conflict-1, lost-2, stale-2] }
    - name: dup
      disturb: { quiet: 250ms, startWithin: 1h, only: [kill-2, lost-2, kill-3], maxCases: 2 }
    - name: leak
      disturb: { quiet: 250ms, only: [undisturbed] }
    - name: stuck
      disturb: { quiet: 250ms, retriesWithin: 2s, only: [undisturbed] }
    - name: noupdate
      disturb: { quiet: 250ms, retriesWithin: 2s, only: [undisturbed] }
    - name: crash
      disturb: { quiet: 250ms, startWithin: 1h, only: [kill-1] }
    - name: stale
      disturb: { quiet: 500ms, startWithin: 1h, only: [stale-2] }
    - name: once
      disturb: { quiet: 250ms, retriesWithin: 2s, startWithin: 1h, only: [kill-1, lost-3] }
    - name: replace
      disturb: { quiet: 300ms, startWithin: 1h, only: [conflict-4] }
    - name: erratic
      disturb: { quiet: 250ms, only: [undisturbed] }
    - name: requests
      audit: {}
    # Last, because the garbage collector needs up to 30 s to notice the CRD.
    - name: owner
      disturb: { quiet: 300ms, startWithin: 1h, only: [skip-delete] }
  claims:
    - id: correct-variants-pass
      statement: The correct variants pass all their cases.
      needs: [good.cases == 4, owner.cases == 1, requests.unrestricted]
      confirmed: good.failed + owner.failed + replace.cases + replace.leftOut == 0
      refuted: good.failed + owner.failed > 0
    - id: varying-kinds-are-counted
      statement: Only the erratic variant has a varying number of children.
      confirmed: erratic.varyingKinds == 1 && good.varyingKinds == 0
      refuted: erratic.varyingKinds != 1 || good.varyingKinds > 0
