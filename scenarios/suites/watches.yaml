# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: watches
  summary: When do watchers overload the API server, and which events do they miss?
spec:
  withoutNeeds: true
  parts:
    - title: Watch storms
      run:
        - { scenario: watch-storm }
        - { scenario: rolling-restart-storm }
        - { scenario: watch-fan-out }
        - { scenario: slow-consumer-eviction }
        - { scenario: restart-thundering-herd }
        - { scenario: schema-change-drops-subscribers }
        - { scenario: watch-is-not-a-log }
        - { scenario: watch-resume }
        - { scenario: no-consumer-semantics }
        - { scenario: no-cross-resource-order }
        - { scenario: stale-reads }
        - { scenario: stale-cache-delete }
        - { scenario: poison-object }
