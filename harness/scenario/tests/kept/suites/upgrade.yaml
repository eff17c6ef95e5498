# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: upgrade
  summary: Shows what another version of Kubernetes changes for you. Add --kubernetes 1.36,1.37.
spec:
  parts:
    - title: Load
      run:
        - { scenario: write-anatomy, systems: [hardened] }
        - { scenario: client-throttling }
    - title: Size
      run:
        - { scenario: entity-count-cost, systems: [hardened] }
        - { scenario: pagination-expiry }
    - title: Consistency
      run:
        - { scenario: stale-reads }
        - { scenario: schema-evolution-loss }
    - title: Operation
      run:
        - { scenario: admission-outage, systems: [hardened] }
        - { scenario: conversion-outage }
