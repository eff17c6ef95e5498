# yaml-language-server: $schema=../schemas/scenario.schema.json
# Each round takes 4 s; for more precise results: --set steps.put.contend.for=30s, and so on.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: conflict-rate
  title: Concurrent updates of one object without backoff often fail with conflicts
  summary: How often do concurrent updates of one object conflict, and which ones get lost?
spec:
  risk: conflict-rate
  severity: minor
  question: >-
    The API server cannot increment a number. A client reads an object, changes it and writes it
    back with its version. Up to 16 clients do this to one object, without a pause or backoff. In
    PostgreSQL, they do the same to one row. How often must they retry? Which ways of writing lose
    updates?
  evidence:
    - says: In Karmada, 10 to 35 % of a controller's updates failed with a conflict
      url: https://github.com/karmada-io/karmada/issues/4093
    - says: In Flux, a reconciler conflicts with other writers of the same objects
      url: https://github.com/fluxcd/kustomize-controller/issues/171
    - says: Kubernetes issue about conflicts between writers
      url: https://github.com/kubernetes/kubernetes/issues/107417
  mitigation: >-
    Always send the resourceVersion that you read, and retry after a 409. Not tested: backoff between
    retries. If many clients count,
    give each its own object, or use a database that can increment.
  impact: delay
  affects: { when: several clients update the same object at the same time }
  headline:
    what: update attempts rejected with a conflict, 16 writers of one counter with version checks
    value: put.with.w16.conflictRate
    for: { conventional: version.with.w16.conflictRate }
  picture:
    shows: 16 writers add 1 to a counter. Each line is a writer, and each dash an attempt. Of those that read the same version, one wins.
    note: Half a second from the middle of each load. The percentages cover the whole load. Writers retry without backoff.
    setups:
      - { label: "Kubernetes, one object", during: [put], says: "{put.with.w16.conflictRate} rejected" }
      - { label: "PostgreSQL, version check", in: conventional, during: [version], says: "{version.with.w16.conflictRate} rejected" }
      - { label: "Kubernetes, an object per writer", in: object-per-writer, during: [put], says: "{put.with.w16.conflictRate} rejected" }
      - { label: "PostgreSQL, atomic increment", in: conventional, during: [increment], says: "{increment.with.w16.conflictRate} rejected" }
    timeline:
      rows: [{ requests: [put, version, increment], lanes: true, words: [stored, conflicts] }]
  tier: nightly
  systems: [hardened, conventional]

  remedies:
    - name: object-per-writer
      what: Split the counter into one object for each writer. This cannot enforce a limit on the total.
      cost: >-
        Readers must list and add the parts. This works for sums, but cannot enforce a limit on the
        total, such as a stock. PostgreSQL avoids the conflicts in one row, with an atomic increment.
      managed: true
      system: hardened
      # With as many keys as writers, `sequential` gives each writer its own key.
      set:
        steps.put.contend.writers: [16]
        steps.put.contend.keys: 16
        steps.put.contend.pick: sequential
      expect: refuted

  steps:
    # The way that Kubernetes' API conventions recommend.
    - name: put
      systems: [naive, hardened]
      contend: { strategy: put, writers: [1, 4, 16], for: 4s }
    # The same number of writers, but 64 objects.
    - name: spread
      arms: [problem]
      systems: [naive, hardened]
      contend: { strategy: put, writers: [16], keys: 64, for: 4s }
    - name: skewed
      arms: [problem]
      systems: [naive, hardened]
      contend: { strategy: put, writers: [16], keys: 64, pick: { zipf: { exponent: 0.99 } }, for: 4s }
    - name: jsonPatch
      arms: [problem]
      systems: [naive, hardened]
      contend: { strategy: jsonPatch, writers: [16], for: 4s }
    - name: mergePatch
      arms: [problem]
      systems: [naive, hardened]
      contend: { strategy: mergePatch, writers: [16], for: 4s }
    - name: apply
      arms: [problem]
      systems: [naive, hardened]
      contend: { strategy: apply, writers: [16], for: 4s }
    - name: forceApply
      arms: [problem]
      systems: [naive, hardened]
      contend: { strategy: forceApply, writers: [16], for: 4s }
    # The API server requires a resourceVersion to replace a custom resource, but not a ConfigMap.
    - name: blindTodo
      arms: [problem]
      systems: [naive, hardened]
      contend: { strategy: blindPut, writers: [1], for: 1s }
    - name: blindMap
      arms: [problem]
      systems: [naive, hardened]
      contend: { strategy: blindPut, counter: configMap, writers: [16], for: 4s }

    # A client applies an object that was deleted in the meantime.
    - name: made
      arms: [problem]
      systems: [naive, hardened]
      request:
        via: apiserver
        method: PATCH
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/gone?fieldManager=late&force=true"
        headers: { content-type: application/apply-patch+yaml }
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: gone }
          spec: { message: "1", when: "2030-01-01T00:00:00Z" }
    - name: deleted
      arms: [problem]
      systems: [naive, hardened]
      request:
        via: apiserver
        method: DELETE
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/gone"
    - name: appliedLate
      arms: [problem]
      systems: [naive, hardened]
      request:
        via: apiserver
        method: PATCH
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/gone?fieldManager=late&force=true"
        headers: { content-type: application/apply-patch+yaml }
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: gone }
          spec: { message: "1", when: "2030-01-01T00:00:00Z" }

    # The same in a database, and an increment, which only a database has.
    - name: version
      systems: [conventional]
      contend: { strategy: sqlVersion, writers: [1, 4, 16], for: 4s }
    - name: increment
      systems: [conventional]
      contend: { strategy: sqlIncrement, writers: [16], for: 4s }
    - name: blindRow
      systems: [conventional]
      contend: { strategy: sqlBlind, writers: [16], for: 4s }

  claims:
    - id: counting-conflicts
      statement: >-
        With 16 writers of one counter, at least 10 % of the update attempts fail with a conflict.
      otherwise: >-
        With 16 writers of one counter, fewer than 10 % of the update attempts fail with a conflict.
      systems: [naive, hardened]
      problem: confirmed
      needs: [put.with.w16.attempts >= 100]
      confirmed: put.with.w16.conflictRate >= 0.1
      refuted: put.with.w16.conflictRate < 0.1
      threshold: The lower end of a reported problem, 10 to 35 % (karmada-io/karmada#4093).
      expect: { naive: confirmed, hardened: confirmed }

    - id: a-database-conflicts-as-well
      statement: >-
        With 16 writers that read a database row and write it back with its version, at least 10 %
        of the attempts fail with a conflict.
      otherwise: >-
        With 16 writers that read a database row and write it back with its version, fewer than 10 %
        of the attempts fail with a conflict.
      problem: confirmed
      systems: [conventional]
      needs: [version.with.w16.attempts >= 100]
      confirmed: version.with.w16.conflictRate >= 0.1
      refuted: version.with.w16.conflictRate < 0.1
      threshold: As above.

    # The difference between the systems: only the database has an atomic increment.
    - id: adding-conflicts
      statement: >-
        With 16 writers that increment one database row, at least 10 % of the attempts fail with a
        conflict.
      otherwise: >-
        With 16 writers that increment one database row, fewer than 10 % of the attempts fail with a
        conflict.
      problem: confirmed
      systems: [conventional]
      needs: [increment.with.w16.attempts >= 100]
      confirmed: increment.with.w16.conflictRate >= 0.1
      refuted: increment.with.w16.conflictRate < 0.1
      baselineVariant: with an atomic increment
      shows: { what: conflicts, value: increment.with.w16.conflictRate }
      threshold: As above.

    - id: more-writers-do-less
      arms: [problem]
      statement: >-
        With version checks, 16 writers of one record complete less than 67 % of the updates/s of a single writer.
      otherwise: >-
        With version checks, 16 writers of one record complete at least as many updates/s as a single writer.
      problem: confirmed
      needs:
        - 'system.webhook ? put.with.w1.acknowledged >= 20 : version.with.w1.acknowledged >= 20'
      confirmed: >-
        system.webhook ? put.with.w16.goodput < 0.67 * put.with.w1.goodput
        : version.with.w16.goodput < 0.67 * version.with.w1.goodput
      refuted: >-
        system.webhook ? put.with.w16.goodput >= put.with.w1.goodput
        : version.with.w16.goodput >= version.with.w1.goodput
      threshold: >-
        Between 67 % and 100 % the claim is inconclusive, because other load on the machine could
        explain the difference.

    - id: as-the-theory-says
      arms: [problem]
      statement: >-
        The share of conflicts differs by at most 10 percentage points from a model of optimistic
        concurrency.
      otherwise: >-
        The share of conflicts differs by more than 10 percentage points from a model of optimistic
        concurrency.
      problem: never
      needs:
        - 'system.webhook ? put.with.w4.attempts >= 200 : version.with.w4.attempts >= 200'
        # The model treats all times as independent, but other load on the machine delays all
        # writers at once.
        - host.backgroundCores < 0.3
      # Also with 64 objects, where only the model can predict the share.
      confirmed: >-
        system.webhook
        ? put.model.largestError <= 0.1 && spread.model.largestError <= 0.1 && skewed.model.largestError <= 0.1
        : version.model.largestError <= 0.1
      refuted: >-
        system.webhook
        ? put.model.largestError > 0.1 || spread.model.largestError > 0.1 || skewed.model.largestError > 0.1
        : version.model.largestError > 0.1
      threshold: >-
        Chosen by kab. The model does not know when exactly the server reads the object, which
        explains a few percentage points.

    - id: merge-patches-lose-updates
      arms: [problem]
      statement: Writers that send merge patches without a resourceVersion lose acknowledged increments.
      otherwise: Writers that send merge patches without a resourceVersion lose no acknowledged increment.
      problem: confirmed
      systems: [naive, hardened]
      needs: [mergePatch.acknowledged >= 50]
      confirmed: mergePatch.lost > 0
      refuted: mergePatch.lost == 0
      threshold: One acknowledged increment that is missing in the counter confirms this.

    - id: forced-apply-loses-updates
      arms: [problem]
      statement: Writers that use server-side apply with `force` and no resourceVersion lose acknowledged increments.
      otherwise: Writers that use server-side apply with `force` and no resourceVersion lose no acknowledged increment.
      problem: confirmed
      systems: [naive, hardened]
      needs: [forceApply.acknowledged >= 20]
      confirmed: forceApply.lost > 0
      refuted: forceApply.lost == 0
      threshold: One acknowledged increment that is missing in the counter confirms this.

    - id: apply-loses-updates
      arms: [problem]
      statement: >-
        Writers that use server-side apply without `force` or a resourceVersion lose acknowledged increments when two
        apply the same value.
      otherwise: Writers that use server-side apply without `force` or a resourceVersion lose no acknowledged increment.
      problem: confirmed
      systems: [naive, hardened]
      needs: [apply.acknowledged >= 2]
      confirmed: apply.lost > 0
      refuted: apply.lost == 0
      threshold: One acknowledged increment that is missing in the counter confirms this.

    # Two writers that apply the same value at the same time own the field together. Then neither
    # can change it, and retrying does not help.
    - id: apply-without-force-gets-stuck
      arms: [problem]
      statement: >-
        16 writers complete fewer increments with server-side apply without `force` than with PUT.
      otherwise: >-
        16 writers complete at least as many increments with server-side apply without `force` as
        with PUT.
      problem: confirmed
      systems: [naive, hardened]
      needs: [apply.with.w16.attempts >= 100, put.with.w16.acknowledged >= 10]
      confirmed: apply.with.w16.acknowledged < put.with.w16.acknowledged
      refuted: apply.with.w16.acknowledged >= put.with.w16.acknowledged
      threshold: These conflicts are about field ownership, by design. A retry does not resolve them.

    - id: apply-brings-back-what-was-deleted
      arms: [problem]
      statement: Server-side apply creates an object again after another client has deleted it.
      otherwise: The API server rejects a server-side apply of a deleted object.
      problem: confirmed
      systems: [naive, hardened]
      needs: [made.status == 201, deleted.status == 200]
      confirmed: appliedLate.status == 201
      refuted: appliedLate.status >= 400

    - id: who-looks-loses-nothing
      arms: [problem]
      statement: >-
        Writers that send the state that they read lose no acknowledged increment, and add none.
      otherwise: >-
        Writers that send the state that they read lose acknowledged increments, or add some.
      control: true
      needs: ['system.webhook ? put.acknowledged >= 50 : version.acknowledged >= 50']
      confirmed: >-
        system.webhook ? put.lost + put.invented + jsonPatch.lost + jsonPatch.invented == 0
        : version.lost + version.invented + increment.lost + increment.invented == 0
      refuted: >-
        system.webhook ? put.lost + put.invented + jsonPatch.lost + jsonPatch.invented > 0
        : version.lost + version.invented + increment.lost + increment.invented > 0

    - id: the-parts-add-up
      arms: [object-per-writer]
      statement: The parts of the split counter contain exactly the acknowledged increments.
      otherwise: The parts of the split counter differ from the acknowledged increments.
      control: true
      systems: [naive, hardened]
      needs: [put.acknowledged >= 50]
      confirmed: put.lost + put.invented == 0
      refuted: put.lost + put.invented > 0

    # A planted fault: if kab does not find these losses, "none lost" means nothing.
    - id: who-does-not-look-is-found-out
      arms: [problem]
      statement: Writers that overwrite without a version check lose increments, and kab detects it.
      otherwise: kab detects no lost increment, although writers overwrite without a version check.
      control: true
      needs: ['system.webhook ? blindMap.acknowledged >= 50 : blindRow.acknowledged >= 50']
      confirmed: 'system.webhook ? blindMap.lost > 0 : blindRow.lost > 0'
      refuted: 'system.webhook ? blindMap.lost == 0 : blindRow.lost == 0'

    - id: no-blind-replacement
      arms: [problem]
      statement: The API server rejects each PUT of a custom resource without a resourceVersion.
      otherwise: The API server accepts a PUT of a custom resource without a resourceVersion.
      systems: [naive, hardened]
      control: true
      needs: [blindTodo.refused >= 5]
      confirmed: blindTodo.acknowledged == 0
      refuted: blindTodo.acknowledged > 0
