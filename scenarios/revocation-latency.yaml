# yaml-language-server: $schema=../schemas/scenario.schema.json
# Each request with its time is a line of attempts.jsonl. Expired tokens are not tested, because no
# token can be valid for less than ten minutes.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: revocation-latency
  title: Open watches keep receiving changes after you revoke access
  summary: How long can clients still read after you revoke access?
spec:
  risk: revocation-latency
  severity: major
  question: >-
    One client loses its permission to read Todos, and another client's account is deleted. How long
    do their new requests still succeed? Does the first client's open watch receive Todos that are
    created seven seconds later, and when does it end? etcd runs without fsync; no write is timed.
    In NATS, a connected subscriber's user loses all permissions, by a reload of the server's
    configuration.
  evidence:
    - says: The API server authorizes a watch only when it starts
      url: https://github.com/upbound/kubernetes-cedar-authorizer/issues/50
  mitigation: >-
    After you revoke access, close the open watches: a change of the CRD's schema does that for one
    kind. Not tested: restart the API servers, or let clients subscribe through a gateway that
    checks their permissions again.
  impact: exposure
  affects: { when: you must be able to block a client immediately }
  headline:
    what: new objects that an open watch or subscription received 7 s after the revocation
    value: stream.count - 1
    of: written.outcomes.applied
    for: { conventional: secret.delivery.delivered }
    better: lower
  remedies:
    - name: close-watches
      demonstration: true
      what: After the revocation, change a description in the CRD's schema, which closes its watches.
      cost: >-
        The watches close only about 1 s after the change, and you need permission to change the CRD.
      tradeOff: >-
        This is a side effect and no guarantee of the API. It disconnects all other watchers of the kind,
        which can then miss events.
      managed: true
      expect: refuted
    - name: short-request-timeout
      what: Lower the API server's `--min-request-timeout`; in this short test, to two seconds.
      cost: The flag applies only to clients that send no `timeoutSeconds` of their own.
      managed: false
      expect: confirmed
      set: { cluster.apiserver.flags.min-request-timeout: "2" }
  picture:
    shows: A client loses its permission while it has an open watch or subscription.
    setups:
      - { label: Kubernetes }
      - { label: An edit of the CRD closes all watches, in: close-watches }
      - { label: NATS, in: conventional }
    steps:
      - { label: A client with an open watch loses its permission }
      - { label: A new request, value: requests.status, harm: is 200, words: { "403": rejected, "200": works } }
      - { label: "7 s later, another client creates 20 objects" }
      - { label: New objects that the client still receives, value: stream.count - 1, for: { conventional: secret.delivery.delivered }, harm: above 0 }
  tier: quick
  systems: [hardened, conventional]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }
  optional:
    - parts: [steps.denied, claims.open-subscriptions-go-on, steps.delay, steps.secret, steps.leaked, headline.for]
      without: NATS runs in a container here, so kab tests only the database session.

  steps:
    # The watch receives this Todo first, which shows that it was open.
    - name: row
      request:
        method: POST
        path: /api/todo
        body: { code: earlier, message: for you, when: "2030-01-01T00:00:00Z" }
    # In parallel: 50 requests/s, and an open watch. After 3 s, the permission is revoked.
    - name: requests
      systems: [naive, hardened]
      request:
        via: apiserver
        as: watcher
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?limit=1"
        rate: 50/s
        repeat: 400
    - name: stream
      systems: [naive, hardened]
      parallel: true
      request:
        via: apiserver
        as: watcher
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?watch=1&timeoutSeconds=15"
        select: ""
        deadline: 30s
    - name: revoked
      systems: [naive, hardened]
      parallel: true
      after: 3s
      request:
        via: apiserver
        as: admin
        method: DELETE
        path: "/apis/rbac.authorization.k8s.io/v1/namespaces/{namespace}/rolebindings/watcher"
    - name: closed
      systems: [naive, hardened]
      arms: [close-watches]
      parallel: true
      after: 3500ms
      request:
        via: apiserver
        as: admin
        method: PATCH
        path: /apis/apiextensions.k8s.io/v1/customresourcedefinitions/todos.k8sasbackend.com
        headers: { content-type: application/json-patch+json }
        body: [{ op: add, path: /spec/versions/0/schema/openAPIV3Schema/description, value: A task. }]
    - name: written
      systems: [naive, hardened]
      parallel: true
      after: 10s
      request:
        via: apiserver
        as: admin
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: "later-{i}" }
          spec: { message: not for you, when: "2030-01-01T00:00:00Z" }
        repeat: 20

    # The same with an account that is deleted.
    - name: orphans
      arms: [problem]
      parallel: true
      systems: [naive, hardened]
      request:
        via: apiserver
        as: load
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?limit=1"
        rate: 20/s
        repeat: 300
    - name: deleted
      arms: [problem]
      systems: [naive, hardened]
      parallel: true
      after: 3s
      request:
        via: apiserver
        as: admin
        method: DELETE
        path: "/api/v1/namespaces/{namespace}/serviceaccounts/load-0"

    # The counterpart of the watch is a NATS subscription.
    - name: consumer
      systems: [conventional]
      subscribe: { count: 1 }
    - name: allowed
      systems: [conventional]
      seed: { count: 1 }
    - name: consumed
      systems: [conventional]
      wait: { until: delivered, atMost: 10s }
    - name: denied
      systems: [conventional]
      servers: revokeSubscribers
    - name: delay
      systems: [conventional]
      wait: { until: elapsed, atMost: 7s }
    - name: secret
      systems: [conventional]
      seed: { count: 20, inFlight: 1 }
    - name: leaked
      systems: [conventional]
      wait: { until: delivered, atMost: 5s }
    - name: published
      systems: [conventional]
      sql: { as: admin, statement: "SELECT FROM kab.outbox WHERE published IS NOT NULL" }

    # An open database session that reads again after the revocation.
    - name: before
      systems: [conventional]
      sql: { statement: SELECT code FROM kab.todo LIMIT 1 }
    - name: session
      systems: [conventional]
      sql: { statement: SELECT pg_sleep(4); SELECT code FROM kab.todo }
    - name: taken
      systems: [conventional]
      parallel: true
      after: 2s
      sql:
        as: admin
        statement: >-
          DO $$ BEGIN
            EXECUTE format('REVOKE ALL ON kab.todo FROM %I', current_database() || '_gateway');
          END $$

  claims:
    - id: open-watches-go-on
      problem: confirmed
      statement: >-
        A client that lost its read permission still receives every change over an open watch.
      otherwise: Seven seconds after the revocation, the client receives no more changes over its watch.
      systems: [naive, hardened]
      needs:
        - revoked.status == 200
        - written.outcomes.applied == 20
        # The revocation works for everything except the watch.
        - requests.outcomes.applied >= 10 && requests.outcomes.denied >= 100
      confirmed: stream.count == 21
      refuted: stream.count == 1
      threshold: One Todo existed before; 20 more are created seven seconds after the revocation.
      # By design, the API server checks permissions only when a request starts.
      expect: { hardened: confirmed }

    - id: open-subscriptions-go-on
      systems: [conventional]
      statement: A NATS subscriber that lost its permissions still receives changes.
      otherwise: Seven seconds after the revocation, the NATS subscriber receives no more changes.
      problem: confirmed
      needs: [allowed.delivery.delivered == 1, secret.ops.ok == 20, published.rows == 22]
      confirmed: secret.delivery.delivered > 0
      refuted: secret.delivery.delivered == 0
      threshold: >-
        One message confirms this. The subscriber must have received a message before the revocation, and
        NATS must have stored all later ones.

    - id: the-client-chooses-the-end
      statement: The watch stays open until the timeout that the client chose.
      otherwise: The API server closes the watch before the timeout that the client chose.
      problem: confirmed
      systems: [naive, hardened]
      needs: [revoked.status == 200, stream.status == 200]
      confirmed: stream.took >= duration("15s")
      refuted: stream.took < duration("15s")
      threshold: The client sends `timeoutSeconds=15`. The API server's source has no upper limit for it.
      expect: { hardened: confirmed }

    - id: open-sessions-go-on
      # This tests queries, not notifications: subscribers of the broker have their own credentials.
      statement: A client that lost its read permission can still read in an open database session.
      otherwise: >-
        The database rejects the next query of an open session after the client lost its read
        permission.
      problem: confirmed
      systems: [conventional]
      needs: [before.rows == 1, taken.ok]
      confirmed: session.ok && session.rows > 0
      refuted: session.state == "42501"
      threshold: One row confirms this.
      # By design, PostgreSQL checks permissions for each statement.
      expect: { conventional: refuted }

    - id: requests-end-within-a-second
      arms: [problem]
      problem: refuted
      statement: The API server rejects new requests at most 1 s after the revocation.
      otherwise: The API server still accepts new requests more than 2 s after the revocation.
      systems: [naive, hardened]
      needs:
        - revoked.status == 200
        - requests.outcomes.applied + requests.outcomes.denied == 400
        - requests.outcomes.applied >= 10
      # 150 requests are scheduled before the revocation (3 s at 50/s).
      confirmed: requests.outcomes.applied <= 200
      refuted: requests.outcomes.applied > 250
      threshold: >-
        1 s counts as immediate. Between 1 s and 2 s the claim is inconclusive, because the
        revocation itself may be late on a busy machine.

    - id: deleted-accounts-end-within-a-second
      arms: [problem]
      problem: refuted
      statement: >-
        The API server rejects the token of a deleted account at most 1 s after the deletion.
      otherwise: >-
        The API server still accepts the token of a deleted account more than 2 s after the
        deletion.
      systems: [naive, hardened]
      needs:
        - deleted.status == 200
        - orphans.outcomes.applied + orphans.outcomes.denied == 300
        - orphans.outcomes.applied >= 10
      confirmed: orphans.outcomes.applied <= 80
      refuted: orphans.outcomes.applied > 100
      threshold: As above.
      # The API server caches a valid token for ten seconds after its first use, so it rejects the
      # token seven seconds after the deletion.
      expect: { hardened: refuted }

    - id: everybody-could-read-before
      statement: >-
        Before the revocation, the client could read; afterwards, the API server rejected its
        requests.
      otherwise: The client could never read, or the API server never rejected its requests.
      control: true
      systems: [naive, hardened]
      confirmed: >-
        requests.outcomes.applied >= 10 && requests.outcomes.denied >= 10 && revoked.status == 200
      refuted: requests.outcomes.applied == 0 || requests.outcomes.denied == 0

    - id: the-session-could-read-before
      statement: Before the revocation, the database role could read.
      otherwise: Before the revocation, the database role could not read.
      control: true
      systems: [conventional]
      confirmed: before.ok && before.rows == 1
      refuted: "!before.ok || before.rows == 0"
