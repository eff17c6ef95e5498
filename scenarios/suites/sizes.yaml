# yaml-language-server: $schema=../../schemas/suite.schema.json
# A test holds the cost model to the published runs. The suite takes over two hours, and is in no night.
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: sizes
  summary: >-
    Does an API server with 4 GB survive a crash with 54,000 flat records or 9,000 orders?
    And with 162,000 or 27,000, if the watchers reload them with streamed lists? Of the recommended design, these runs have only the priority level.
spec:
  withoutNeeds: true
  set: [writes=5/s, watchers=10, memory=4000MB, quota=2048MiB, noPriorityLevel=false]
  parts:
    - title: A flat record with one short text
      run:
        - { scenario: budgets, as: budgets-flat, repeat: 3, set: [objects=54000, noun=flat records, size=134B, records=2, before=11m, after=2m] }
        - { scenario: budgets, as: budgets-flat-streamed, repeat: 3, set: [objects=162000, noun=flat records with streamed lists, size=134B, records=2, before=30s, after=6m, relist=stream] }
    - title: An order with 20 lines
      run:
        - { scenario: budgets, as: budgets-orders, repeat: 3, set: [objects=9000, noun=orders, size=1075B, records=47, before=11m, after=2m] }
        - { scenario: budgets, as: budgets-orders-streamed, repeat: 3, set: [objects=27000, noun=orders with streamed lists, size=1075B, records=47, before=30s, after=4m, relist=stream] }
