# yaml-language-server: $schema=../../schemas/suite.schema.json
# Short runs found these sizes. The suite takes almost ten hours, needs 23 GB of memory, and is in no night.
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: size-limits
  summary: >-
    How many flat records or orders survive a crash of an API server with 4 GB or 16 GB, and what ends a size that is up to half as large again?
    Of the recommended design, these runs have only the priority level.
spec:
  withoutNeeds: true
  set: [writes=5/s, watchers=10, noPriorityLevel=false, controllerManager=true]
  # The sizes with `advisory` are at or above the limit on purpose.
  parts:
    - title: Flat records with 4 GB
      run:
        - { scenario: budgets, as: flat-4gb, repeat: 3, set: [objects=70000, noun=flat records, size=134B, records=2, memory=4GB, before=11m, after=2m] }
        - { scenario: budgets, as: flat-4gb-more, set: [objects=100000, noun=flat records, size=134B, records=2, memory=4GB, before=30s, after=2m, advisory=true] }
        - { scenario: budgets, as: flat-4gb-streamed, repeat: 3, set: [objects=160000, noun=flat records with streamed lists, size=134B, records=2, memory=4GB, before=11m, after=3m, relist=stream] }
        - { scenario: budgets, as: flat-4gb-streamed-more, set: [objects=240000, noun=flat records with streamed lists, size=134B, records=2, memory=4GB, before=30s, after=4m, relist=stream, advisory=true] }
    - title: Orders with 4 GB
      run:
        - { scenario: budgets, as: orders-4gb, repeat: 3, set: [objects=15000, noun=orders, size=1075B, records=47, memory=4GB, before=11m, after=2m] }
        - { scenario: budgets, as: orders-4gb-more, set: [objects=22000, noun=orders, size=1075B, records=47, memory=4GB, before=30s, after=2m, advisory=true] }
        - { scenario: budgets, as: orders-4gb-streamed, repeat: 3, set: [objects=40000, noun=orders with streamed lists, size=1075B, records=47, memory=4GB, before=11m, after=150s, relist=stream] }
        - { scenario: budgets, as: orders-4gb-streamed-more, set: [objects=60000, noun=orders with streamed lists, size=1075B, records=47, memory=4GB, before=30s, after=3m, relist=stream, advisory=true] }
    - title: Flat records with 16 GB
      run:
        - { scenario: budgets, as: flat-16gb, repeat: 3, set: [objects=300000, noun=flat records, size=134B, records=2, memory=16GB, before=11m, after=4m] }
        - { scenario: budgets, as: flat-16gb-more, set: [objects=450000, noun=flat records, size=134B, records=2, memory=16GB, before=30s, after=5m, advisory=true] }
        - { scenario: budgets, as: flat-16gb-more-streamed, set: [objects=450000, noun=flat records with streamed lists, size=134B, records=2, memory=16GB, before=30s, after=5m, relist=stream, advisory=true] }
        # Slow cores need more time for that size, and time ends the next one.
        - { scenario: budgets, as: flat-16gb-streamed, repeat: 3, set: [objects=450000, noun=flat records with streamed lists, size=134B, records=2, memory=16GB, before=11m, after=19m, relist=stream] }
        - { scenario: budgets, as: flat-16gb-streamed-more, set: [objects=675000, noun=flat records with streamed lists, size=134B, records=2, memory=16GB, before=30s, after=14m, relist=stream, advisory=true] }
    - title: Orders with 16 GB
      run:
        - { scenario: budgets, as: orders-16gb, repeat: 3, set: [objects=70000, noun=orders, size=1075B, records=47, memory=16GB, before=11m, after=3m] }
        - { scenario: budgets, as: orders-16gb-more, set: [objects=100000, noun=orders, size=1075B, records=47, memory=16GB, before=30s, after=3m, advisory=true] }
        - { scenario: budgets, as: orders-16gb-streamed, repeat: 3, set: [objects=115000, noun=orders with streamed lists, size=1075B, records=47, memory=16GB, before=11m, after=12m, relist=stream] }
        # On slow cores, time ends this size.
        - { scenario: budgets, as: orders-16gb-more-streamed, repeat: 3, set: [objects=170000, noun=orders with streamed lists, size=1075B, records=47, memory=16GB, before=11m, after=14m, relist=stream, advisory=true] }
