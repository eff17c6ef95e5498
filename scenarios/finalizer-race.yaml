# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: finalizer-race
  title: A DELETE can ignore a finalizer that is added at the same time
  summary: Can an object be deleted although the API server acknowledged its finalizer?
spec:
  risk: finalizer-race
  severity: major
  question: >-
    A controller adds a finalizer to an object before it creates something that needs a cleanup.
    Another client deletes the object at the same time. For 300 objects, kab schedules the PATCH and
    the DELETE up to about 25 ms apart. No client removes a finalizer during the race. Does every object with an
    acknowledged finalizer still exist?
    PostgreSQL has no finalizers. There, a row with a foreign key blocks the delete, and two sessions
    follow the same schedule.
    The share of lost races depends on kab's schedule and on the speed of etcd, so it does not say how often they occur in
    production.
  evidence:
    - says: The API server reads the finalizers first, and then deletes without checking them again
      url: https://github.com/kubernetes/kubernetes/issues/77988
    - says: On GKE, a custom resource was deleted although the PATCH of its finalizer succeeded
      url: https://github.com/kubernetes/kubernetes/issues/110521
    - says: A fix was merged, and then reverted
      url: https://github.com/kubernetes/kubernetes/pull/129768
  mitigation: >-
    Set the finalizer when you create the object. Or send the resourceVersion as a precondition with
    each DELETE. A resourceVersion in the PATCH does not help.
  impact: dataLoss
  affects: { when: a client can delete an object while a controller adds its first finalizer }
  headline:
    what: objects deleted despite an acknowledged finalizer, in a provoked race
    value: guard.outcomes.applied - left.count
    of: guard.outcomes.applied
    for: { conventional: rowsGuarded.rows - rowsLeft.rows }
    better: lower
  picture:
    shows: For each of 300 objects, one client adds a finalizer while another deletes the object. An acknowledged finalizer must keep it.
    note: In PostgreSQL, a row with a foreign key takes the place of the finalizer.
    setups:
      - { label: A plain DELETE }
      - { label: DELETE with a precondition, in: delete-precondition }
      - { label: Finalizer at creation, in: finalizer-at-creation }
      - { label: PostgreSQL with a foreign key, in: conventional }
    steps:
      - { label: "For each of 300 objects, one client adds a finalizer while another deletes the object" }
      - { label: Finalizers that were acknowledged, value: guard.outcomes.applied, for: { conventional: rowsGuarded.rows } }
      - { label: Objects that still exist, value: left.count, for: { conventional: rowsLeft.rows } }
      - label: Deleted despite their finalizer
        value: guard.outcomes.applied - left.count
        for: { conventional: rowsGuarded.rows - rowsLeft.rows }
        harm: above 0
  tier: nightly
  systems: [bare, conventional]

  remedies:
    - name: finalizer-at-creation
      what: Create the object with the finalizer, so that no later PATCH has to add it.
      cost: Every client that creates objects must set it. Every delete then waits for the controller.
      managed: true
      set:
        steps.made.request.body.metadata.finalizers: [shop.example.com/refund]
      expect: refuted
    - name: delete-precondition
      what: Send the object's resourceVersion as a precondition of the DELETE.
      cost: >-
        Every client that deletes must read the object first, and retry after a 409. Clients that you
        do not control, such as the namespace controller, send no resourceVersion.
      managed: true
      set:
        steps.remove.request.body: { preconditions: { resourceVersion: "{made}" } }
      expect: refuted
    - name: version-in-patch
      what: Send the object's resourceVersion with the PATCH that adds the finalizer.
      cost: The version protects only the PATCH. The DELETE that follows stays unconditional.
      managed: true
      set:
        steps.guard.request.body.metadata.resourceVersion: "{made}"
      expect: confirmed

  steps:
    - name: defined
      systems: [bare]
      apply:
        until: served
        manifests:
          - apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: bookings.shop.example.com }
            spec:
              group: shop.example.com
              scope: Namespaced
              names: { plural: bookings, singular: booking, kind: Booking }
              versions:
                - name: v1
                  served: true
                  storage: true
                  schema:
                    openAPIV3Schema:
                      type: object
                      properties:
                        spec: { type: object, properties: { guest: { type: string } } }
    - name: made
      systems: [bare]
      request:
        via: apiserver
        method: POST
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/bookings"
        body: { apiVersion: shop.example.com/v1, kind: Booking, metadata: { name: "b-{i}" }, spec: { guest: Ann } }
        select: /metadata/resourceVersion
        repeat: 300
        inFlight: 8
    # The rates differ a little: the first DELETE is 25 ms before its PATCH, the last one 25 ms after
    # it. So some pairs overlap, even if the two steps do not start exactly on time.
    - name: remove
      systems: [bare]
      request:
        via: apiserver
        method: DELETE
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/bookings/b-{i}"
        paired: true
        repeat: 300
        rate: 29.85/s
        deadline: 30s
    - name: guard
      systems: [bare]
      parallel: true
      after: 25ms
      request:
        via: apiserver
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/bookings/b-{i}"
        body: { metadata: { finalizers: [shop.example.com/refund] } }
        paired: true
        repeat: 300
        rate: 30/s
        deadline: 30s
    # After a 409, the client reads the object and deletes it again. Deleted objects return 404.
    - name: reread
      systems: [bare]
      arms: [delete-precondition]
      request:
        via: apiserver
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/bookings/b-{i}"
        select: /metadata/resourceVersion
        repeat: 300
        inFlight: 8
    - name: retry
      systems: [bare]
      arms: [delete-precondition]
      request:
        via: apiserver
        method: DELETE
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/bookings/b-{i}"
        body: { preconditions: { resourceVersion: "{reread}" } }
        paired: true
        repeat: 300
        inFlight: 8
    - name: left
      systems: [bare]
      request: { via: apiserver, path: "/apis/shop.example.com/v1/namespaces/{namespace}/bookings", select: /items }

    # The same requests, one after the other.
    - name: calm
      systems: [bare]
      apply:
        manifests: [{ apiVersion: shop.example.com/v1, kind: Booking, metadata: { name: calm }, spec: { guest: Bob } }]
    - name: calmGuard
      systems: [bare]
      request:
        via: apiserver
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/bookings/calm"
        body: { metadata: { finalizers: [shop.example.com/refund] } }
    - name: calmRemove
      systems: [bare]
      request: { via: apiserver, method: DELETE, path: "/apis/shop.example.com/v1/namespaces/{namespace}/bookings/calm" }
    - name: calmLeft
      systems: [bare]
      request:
        via: apiserver
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/bookings/calm"
        select: /metadata/deletionTimestamp

    # The finalizers would block the clean-up of a cluster that outlives the run.
    - name: released
      systems: [bare]
      request:
        via: apiserver
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/bookings/b-{i}"
        body: { metadata: { finalizers: null } }
        repeat: 300
        inFlight: 8
    - name: calmReleased
      systems: [bare]
      request:
        via: apiserver
        method: PATCH
        path: "/apis/shop.example.com/v1/namespaces/{namespace}/bookings/calm"
        body: { metadata: { finalizers: null } }

    # Each session logs the result and the time of its transactions.
    - name: tables
      systems: [conventional]
      sql:
        as: admin
        statement: |
          CREATE TABLE booking (id int PRIMARY KEY);
          CREATE TABLE refund (booking int REFERENCES booking);
          INSERT INTO booking SELECT generate_series(0, 299);
          CREATE TABLE deletes (id int, ok bool, during tstzrange);
          CREATE TABLE guards (LIKE deletes);
          CREATE TABLE schedule AS SELECT clock_timestamp() + interval '1 s' AS start
    - name: removeRows
      systems: [conventional]
      sql:
        as: admin
        deadline: 1m
        statement: |
          DO $$ DECLARE began timestamptz; ok bool; BEGIN
            FOR i IN 0..299 LOOP
              PERFORM pg_sleep_until(start + (i / 29.85) * interval '1 s') FROM schedule;
              began := clock_timestamp();
              BEGIN
                DELETE FROM booking WHERE id = i;
                ok := true;
              EXCEPTION WHEN foreign_key_violation THEN ok := false;
              END;
              COMMIT;
              INSERT INTO deletes VALUES (i, ok, tstzrange(began, clock_timestamp()));
              COMMIT;
            END LOOP;
          END $$
    - name: guardRows
      systems: [conventional]
      parallel: true
      sql:
        as: admin
        deadline: 1m
        statement: |
          DO $$ DECLARE began timestamptz; ok bool; BEGIN
            FOR i IN 0..299 LOOP
              PERFORM pg_sleep_until(start + (0.025 + i / 30.0) * interval '1 s') FROM schedule;
              began := clock_timestamp();
              BEGIN
                INSERT INTO refund VALUES (i);
                ok := true;
              EXCEPTION WHEN foreign_key_violation THEN ok := false;
              END;
              COMMIT;
              INSERT INTO guards VALUES (i, ok, tstzrange(began, clock_timestamp()));
              COMMIT;
            END LOOP;
          END $$
    - name: rowsGuarded
      systems: [conventional]
      sql: { as: admin, statement: "SELECT FROM guards WHERE ok" }
    - name: rowsLeft
      systems: [conventional]
      sql: { as: admin, statement: "SELECT FROM guards JOIN booking USING (id) WHERE ok" }
    - name: overlaps
      systems: [conventional]
      sql: { as: admin, statement: "SELECT FROM guards g JOIN deletes d USING (id) WHERE g.during && d.during" }

  claims:
    - id: the-finalizer-is-ignored
      systems: [bare]
      statement: The API server deletes some objects although it acknowledged their finalizer.
      otherwise: Every object with an acknowledged finalizer still exists.
      problem: confirmed
      chance: true
      needs:
        - remove.outcomes.applied + remove.outcomes.conflict == made.attempts
        # Each PATCH succeeded, or came too late (404 or 409).
        - guard.outcomes.applied + guard.outcomes.invalid + guard.outcomes.conflict == made.attempts
        - guard.outcomes.applied >= 20
      confirmed: left.count < guard.outcomes.applied
      refuted: left.count == guard.outcomes.applied
      threshold: >-
        One deleted object confirms this.
      expect: { bare: confirmed }

    - id: the-foreign-key-is-ignored
      systems: [conventional]
      statement: PostgreSQL deletes some rows although it committed a row that refers to them.
      otherwise: Every row with a committed reference still exists.
      problem: confirmed
      needs: [removeRows.ok, guardRows.ok, rowsGuarded.rows >= 20]
      confirmed: rowsLeft.rows < rowsGuarded.rows
      refuted: rowsLeft.rows == rowsGuarded.rows
      threshold: >-
        One deleted row confirms this. Unlike a finalizer, a foreign key rejects the DELETE, so the
        client must repeat it after the cleanup.

    - id: both-orders-occur
      systems: [bare]
      statement: The PATCH comes first for some objects, and the DELETE for others.
      otherwise: The same request comes first for all objects, so there may have been no race.
      control: true
      arms: [problem, delete-precondition, version-in-patch]
      confirmed: guard.outcomes.applied > 0 && guard.outcomes.applied < guard.attempts
      refuted: guard.outcomes.applied == 0 || guard.outcomes.applied == guard.attempts

    - id: rejected-deletes-succeed-later
      systems: [bare]
      statement: Each DELETE that was rejected with a conflict succeeds with the new resourceVersion.
      otherwise: A DELETE that was rejected with a conflict fails again with the new resourceVersion.
      control: true
      arms: [delete-precondition]
      needs: [remove.outcomes.conflict > 0]
      confirmed: retry.outcomes.applied == remove.outcomes.conflict
      refuted: retry.outcomes.applied != remove.outcomes.conflict

    - id: the-finalizer-holds
      systems: [bare]
      statement: Without a race, the finalizer keeps the object after a DELETE.
      otherwise: Even without a race, the finalizer does not keep the object.
      control: true
      needs: [calmGuard.status == 200, calmRemove.outcomes.applied == 1]
      confirmed: calmLeft.found
      refuted: '!calmLeft.found'

    - id: transactions-overlap
      systems: [conventional]
      statement: For some rows, the INSERT and the DELETE run at the same time.
      otherwise: No INSERT overlaps its DELETE, so there was no race.
      control: true
      needs: [overlaps.ok]
      confirmed: overlaps.rows > 0
      refuted: overlaps.rows == 0
