# yaml-language-server: $schema=../schemas/scenario.schema.json
# Each round takes 4 s; for more precise results: --set steps.put.contend.for=30s, and so on.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: conflict-rate
  title: Without a resourceVersion, concurrent patches silently lose updates
  summary: Which concurrent updates of one object get lost, and which does a client give up?
spec:
  risk: conflict-rate
  severity: major
  question: >-
    The API server cannot increment a number, so a client reads an object, changes it and writes it back. Up to 16
    clients do this to one object, or to one row of PostgreSQL. Which ways of writing lose updates?
  evidence:
    - says: In Karmada, 10 to 35 % of a controller's updates failed with a conflict
      url: https://github.com/karmada-io/karmada/issues/4093
    - says: In Flux, a reconciler conflicts with other writers of the same objects
      url: https://github.com/fluxcd/kustomize-controller/issues/171
    - says: Kubernetes issue about conflicts between writers
      url: https://github.com/kubernetes/kubernetes/issues/107417
  mitigation: >-
    Patch with the resourceVersion that you read, and retry after a 409 with backoff. If many clients count, give each its own
    object, or use a database.
  impact: dataLoss
  affects: { when: several clients update the same object at the same time }
  headline:
    what: acknowledged updates that were lost, with 16 writers of one counter
    value: mergePatch.lost
    of: mergePatch.acknowledged
    for: { conventional: blindRow.lost }
  picture:
    shows: 16 writers each read one counter, add 1, and write it back.
    note: With the backoff, a writer makes 8 attempts with doubling delays. If it gives up, it gets an error, so that update is not lost unnoticed.
    setups:
      - { label: "Kubernetes, no version check" }
      - { label: Kubernetes with resourceVersion and retries, in: version-and-backoff }
      - { label: "PostgreSQL, no version check", in: conventional }
    steps:
      - { label: "16 writers each read one counter, add 1, and write it back" }
      - { label: Acknowledged updates, value: mergePatch.acknowledged, for: { conventional: blindRow.acknowledged } }
      - { label: "Of these, lost without an error", value: mergePatch.lost, for: { conventional: blindRow.lost }, harm: above 0 }
      - { label: Updates that fail after eight attempts, value: mergePatch.with.w16.givenUp, harm: above 0 }
      - { label: Lost if the database itself adds the 1, value: increment.lost, harm: above 0 }
  tier: nightly
  systems: [hardened, conventional]

  remedies:
    - name: version-and-backoff
      what: >-
        Send the resourceVersion, here in a PUT, and make up to 8 attempts with exponential backoff and jitter. In client-go, that is
        `wait.Backoff{Steps: 8, Duration: 10 * time.Millisecond, Factor: 2, Jitter: 1}`, with `QPS: -1`.
      cost: Single updates wait for seconds, or run out of attempts. An older client's PUT erases newer fields.
      managed: true
      system: hardened
      set:
        steps.mergePatch.contend: { strategy: put, writers: [16], for: 4s, retry: exponential, attempts: 8 }
      overhead: { what: slowest update of 16 writers without a pause, value: mergePatch.with.w16.latency.max }
      expect: refuted
    - name: object-per-writer
      what: Split the counter into one object for each writer.
      cost: >-
        Readers must add the parts, and nothing can limit the total, such as a stock.
      managed: true
      system: hardened
      # With as many keys as writers, `sequential` gives each writer its own key.
      set:
        steps.put.contend.writers: [16]
        steps.put.contend.keys: 16
        steps.put.contend.pick: sequential
        steps.mergePatch.contend.keys: 16
        steps.mergePatch.contend.pick: sequential
      expect: refuted

  steps:
    # The way that Kubernetes' API conventions recommend.
    - name: put
      arms: [problem, object-per-writer]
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

    # As controllers write: now and then, several at the same time.
    - name: bursts
      arms: [problem]
      systems: [naive, hardened]
      contend: { strategy: put, writers: [8, 16], for: 6s, retry: clientGo, bursts: { pause: 200ms } }
    - name: backoff
      arms: [problem]
      systems: [naive, hardened]
      contend: { strategy: put, writers: [16], for: 8s, retry: exponential, attempts: 8, bursts: { pause: 200ms } }
    # One writer updates twice in a row.
    - name: cached
      arms: [problem]
      systems: [naive, hardened]
      contend: { strategy: put, writers: [1], for: 3s, retry: clientGo, bursts: { updates: 2, pause: 50ms }, cached: true }
    - name: uncached
      arms: [problem]
      systems: [naive, hardened]
      contend: { strategy: put, writers: [1], for: 2s, retry: clientGo, bursts: { updates: 2, pause: 50ms } }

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
    - name: rowBursts
      systems: [conventional]
      contend: { strategy: sqlVersion, writers: [8, 16], for: 3s, retry: clientGo, bursts: { pause: 200ms } }
    - name: blindRow
      systems: [conventional]
      contend: { strategy: sqlBlind, writers: [16], for: 4s }

  claims:
    - id: merge-patches-lose-updates
      statement: 16 writers of one counter lose increments that the API server has acknowledged.
      otherwise: 16 writers lose no increment that the API server has acknowledged.
      problem: confirmed
      systems: [naive, hardened]
      needs: [mergePatch.acknowledged >= 50]
      confirmed: mergePatch.lost > 0
      refuted: mergePatch.lost == 0
      threshold: Without a remedy, they send merge patches without a resourceVersion. One missing increment confirms this.
      expect: { naive: confirmed, hardened: confirmed }

    - id: blind-updates-are-lost-too
      statement: 16 writers that read a database row and write it back without a version lose acknowledged increments.
      otherwise: 16 writers that read a database row and write it back without a version lose no acknowledged increment.
      problem: confirmed
      systems: [conventional]
      needs: [blindRow.acknowledged >= 50]
      confirmed: blindRow.lost > 0
      refuted: blindRow.lost == 0

    - id: increments-are-lost
      statement: 16 writers that increment one database row lose or give up updates.
      otherwise: 16 writers that increment one database row neither lose nor give up an update.
      problem: confirmed
      systems: [conventional]
      needs: [increment.acknowledged >= 50]
      confirmed: increment.lost + increment.with.w16.givenUp > 0
      refuted: increment.lost + increment.with.w16.givenUp == 0
      baselineVariant: with an atomic increment
      shows: { what: lost updates, value: increment.lost, of: increment.acknowledged }

    - id: retries-give-up
      arms: [problem]
      statement: In bursts of 16 writers, client-go's `RetryOnConflict` gives up at least 5 % of the updates.
      otherwise: In bursts of 16 writers, client-go's `RetryOnConflict` gives up less than 5 % of the updates.
      problem: confirmed
      systems: [naive, hardened]
      needs: [bursts.with.w16.acknowledged + bursts.with.w16.givenUp >= 48]
      confirmed: bursts.with.w16.givenUpRate >= 0.05
      refuted: bursts.with.w16.givenUpRate < 0.05
      shows: { what: updates given up, value: bursts.with.w16.givenUpRate }
      threshold: Chosen by kab. The caller gets an error for these updates, so they are lost only if it ignores that.

    - id: backoff-gives-up
      arms: [problem]
      statement: In bursts of 16 writers, 8 attempts with exponential backoff give up at least 5 % of the updates.
      otherwise: In bursts of 16 writers, 8 attempts with exponential backoff give up less than 5 % of the updates.
      problem: confirmed
      systems: [naive, hardened]
      needs: [backoff.with.w16.acknowledged + backoff.with.w16.givenUp >= 32]
      confirmed: backoff.with.w16.givenUpRate >= 0.05
      refuted: backoff.with.w16.givenUpRate < 0.05
      shows: { what: slowest update, value: backoff.with.w16.latency.max }
      threshold: As above.

    - id: a-cache-conflicts-with-its-writer
      arms: [problem]
      statement: A single writer that reads from a cache conflicts with its own earlier write, but not if it reads from the server.
      otherwise: A single writer that reads from a cache has no conflict.
      problem: confirmed
      chance: true
      systems: [naive, hardened]
      needs: [cached.acknowledged >= 20, uncached.acknowledged >= 10]
      confirmed: cached.conflicts > 0 && uncached.conflicts == 0
      refuted: cached.conflicts == 0
      shows: { what: attempts with a conflict, value: cached.with.w1.conflictRate }
      threshold: The writer updates twice in a row, and its watch can be slower than the response to its first write.

    - id: counting-conflicts
      arms: [problem, object-per-writer]
      statement: >-
        With 16 writers, at least 10 % of the attempts conflict.
      otherwise: >-
        With 16 writers of one counter, fewer than 10 % of the attempts conflict.
      systems: [naive, hardened]
      problem: confirmed
      needs: [put.with.w16.attempts >= 100]
      confirmed: put.with.w16.conflictRate >= 0.1
      refuted: put.with.w16.conflictRate < 0.1
      threshold: The lower end of a reported problem, 10 to 35 % (karmada-io/karmada#4093).
      expect: { naive: confirmed, hardened: confirmed }

    - id: a-database-conflicts-as-well
      statement: >-
        In PostgreSQL with a version column, at least 10 % of the attempts conflict.
      otherwise: >-
        In PostgreSQL with a version column, fewer than 10 % of the attempts of 16 writers conflict.
      problem: confirmed
      systems: [conventional]
      needs: [version.with.w16.attempts >= 100]
      confirmed: version.with.w16.conflictRate >= 0.1
      refuted: version.with.w16.conflictRate < 0.1
      threshold: As above.

    # The difference between the systems: only the database has an atomic increment.
    - id: adding-conflicts
      statement: >-
        With PostgreSQL's atomic increment, at least 10 % of the attempts of 16 writers conflict.
      otherwise: >-
        With PostgreSQL's atomic increment, fewer than 10 % of the attempts conflict.
      problem: confirmed
      systems: [conventional]
      needs: [increment.with.w16.attempts >= 100]
      confirmed: increment.with.w16.conflictRate >= 0.1
      refuted: increment.with.w16.conflictRate < 0.1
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

    - id: forced-apply-loses-updates
      arms: [problem]
      statement: Server-side apply with `force` and no resourceVersion loses acknowledged increments.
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
        Server-side apply without `force` or a resourceVersion loses increments when two writers apply the same value.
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

    - id: the-version-holds
      arms: [version-and-backoff]
      statement: The writers conflict, and the counter has no more than the acknowledged increments.
      otherwise: The writers never conflict, or the counter has more than the acknowledged increments.
      control: true
      systems: [naive, hardened]
      confirmed: mergePatch.conflicts > 0 && mergePatch.invented == 0
      refuted: mergePatch.conflicts == 0 || mergePatch.invented > 0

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
