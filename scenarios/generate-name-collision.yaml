# yaml-language-server: $schema=../schemas/scenario.schema.json
# For more: --set steps.made.request.repeat=100000 (348 expected collisions instead of 14).
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: generate-name-collision
  title: Clients must handle `generateName` collisions
  summary: Do clients get errors when `generateName` repeats a name?
spec:
  risk: generate-name-collision
  severity: minor
  question: >-
    kab creates 20,000 ConfigMaps with `generateName` and one prefix. The API server adds five random characters to each, so
    about 14 collisions are expected. etcd runs without fsync. Must the client handle the collisions?
  evidence:
    - says: Generated names collide sooner than expected; the API server should retry up to 8 times
      url: https://github.com/kubernetes/enhancements/issues/4420
  mitigation: >-
    Use Kubernetes 1.31 or later, where the API server retries by default. Not tested: with older
    versions, retry after a 409, or build names from a key or a UUID.
  impact: delay
  affects: { when: thousands of objects have the same `generateName` prefix }
  noBaseline: PostgreSQL generates keys from sequences or UUIDs, and has no short random names.
  headline:
    what: creates rejected because of a name collision
    value: made.outcomes.conflict
  tier: nightly
  # The API server generates the names, so one system is enough.
  systems: [hardened]
  # Speed and durability of etcd do not matter here.
  cluster: { etcd: { fsync: false } }

  steps:
    # ConfigMaps, because no webhook validates them. Name generation is the same for all kinds.
    - name: made
      request:
        via: apiserver
        method: POST
        path: "/api/v1/namespaces/{namespace}/configmaps"
        body: { apiVersion: v1, kind: ConfigMap, metadata: { generateName: order- } }
        repeat: 20000
        inFlight: 32
    - name: rest
      request:
        via: apiserver
        path: "/api/v1/namespaces/{namespace}/configmaps?limit=1"
        select: /metadata/remainingItemCount
    # A name that exists already: the response is the same as for a collision.
    - name: taken
      request:
        via: apiserver
        method: POST
        path: "/api/v1/namespaces/{namespace}/configmaps"
        body: { apiVersion: v1, kind: ConfigMap, metadata: { name: order-bbbbb } }
        repeat: 5

  claims:
    - id: collisions-are-the-clients
      statement: Clients get an error when a generated name already exists.
      otherwise: >-
        Clients get no error from name collisions, because the API server retries with another name.
      problem: confirmed
      oneOutcome: >-
        The retry cannot be turned off in this version of Kubernetes. Eight collisions in a row need
        millions of objects. A control check shows that kab counts a rejected name.
      needs:
        # Each create succeeded or failed with a conflict, and not with another error.
        - made.outcomes.applied + made.outcomes.conflict == made.attempts
        # The expected number of collisions. With 10 or more, the probability of none at all is
        # below 1 in 20,000.
        - double(made.attempts) * double(made.attempts - 1) / 2.0 / 14348907.0 >= 10.0
      confirmed: made.outcomes.conflict > 0
      refuted: made.outcomes.conflict == 0
      threshold: >-
        One rejected create confirms this. There are 27^5 = 14,348,907 names (kube-apiserver,
        pkg/storage/names), so n creates cause n(n-1)/2 / 14,348,907 collisions on average.
      # Since 1.31, the API server retries with another name (KEP-4420).
      expect: { hardened: refuted }

    - id: none-takes-anothers-place
      statement: Every acknowledged create resulted in its own object.
      otherwise: There are fewer objects than acknowledged creates.
      problem: refuted
      needs: [made.outcomes.applied >= 1000, rest.found]
      confirmed: rest.number + 1.0 >= double(made.outcomes.applied)
      refuted: rest.number + 1.0 < double(made.outcomes.applied)
      expect: { hardened: confirmed }

    - id: a-taken-name-is-seen
      statement: The API server rejects a create with an existing name, and kab counts a conflict.
      otherwise: kab counts fewer than 4 conflicts for 5 creates with an existing name.
      control: true
      needs: [taken.attempts == 5]
      confirmed: taken.outcomes.conflict >= 4
      refuted: taken.outcomes.conflict < 4
