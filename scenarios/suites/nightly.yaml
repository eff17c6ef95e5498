# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: nightly
  summary: >-
    Tests the risks of Kubernetes as an application backend: where it fails, from which load on,
    and what it costs.
spec:
  leavesTo: [details, large-machine]
  parts:
    - title: Basic checks
      run:
        - { scenario: quickstart, systems: [naive, hardened, conventional] }
        - { scenario: budgets, set: [before=30s, after=1m] }
    - { title: Load, suite: load }
    - { title: etcd size limits, suite: etcd }
    - title: Costs
      run:
        - { scenario: cost-of-objects }
        - { scenario: cost-of-requests }
        - { scenario: cost-of-writes }
    - { title: Watch storms, suite: watches }
    - { title: RBAC leaks, suite: rbac }
    - { title: Conflict rates, suite: conflicts }
    - title: Outages and administration
      run:
        - { scenario: control-plane-outage }
        - { scenario: admission-outage }
        - { scenario: webhook-failures }
        - { scenario: conversion-outage }
        - { scenario: schema-evolution-loss }
        - { scenario: apply-after-version-removal }
        - { scenario: cascade-delete }
        - { scenario: namespace-deletion }
        - { scenario: stuck-deletes }
        - { scenario: crash-durability }
        - { scenario: restore-time-travel }
        - { scenario: restore-one-application }
        - { scenario: cluster-loss }
    - title: The recommended design
      run:
        # Two slow cores can carry these loads, and have enough CPU time left for the lists after a restart.
        - { scenario: design-size, set: [writes=45/s, watchers=30] }
        - scenario: design-size
          as: design-size-replicated
          set: [cluster.etcd.members=3, cluster.apiserver.replicas=2, writes=20/s, watchers=20]
        - { scenario: design-bad-day, set: [writes=45/s, watchers=30] }
        - scenario: design-bad-day
          as: design-bad-day-rolling
          set:
            - cluster.etcd.members=3
            - cluster.apiserver.replicas=2
            - writes=20/s
            - watchers=20
            - "steps.down.fault={restart: kube-apiserver}"
            - "steps.back={name: back, parallel: true, after: 75s, fault: {restart: kube-apiserver-1}}"
            - steps.current.after=90s
            - steps.current.wait.atMost=210s
            - "cluster.apiserver.flags={shutdown-delay-duration: 3s, shutdown-watch-termination-grace-period: 3s}"
        - { scenario: postgresql-size }
        - { scenario: design-operations }
        - { scenario: design-quota-cost }
        - { scenario: design-remedies }
        - { scenario: design-faults }
