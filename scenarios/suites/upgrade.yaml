# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: upgrade
  summary: Compares new clusters of several Kubernetes versions; it upgrades none. Add --kubernetes 1.37,1.38.
spec:
  set: ["remedies=[]"]
  parts:
    - title: Load
      run:
        - { scenario: write-anatomy, systems: [hardened] }
        - { scenario: client-throttling }
    - title: etcd size limits
      run:
        - { scenario: entity-count-cost }
        - { scenario: pagination-expiry }
    - title: Watch storms
      run:
        - { scenario: slow-consumer-eviction }
    - title: Conflict rates
      run:
        - { scenario: stale-reads }
        - { scenario: schema-evolution-loss, systems: [bare] }
    - title: Operation
      run:
        - { scenario: admission-outage, systems: [hardened] }
        - { scenario: conversion-outage }
