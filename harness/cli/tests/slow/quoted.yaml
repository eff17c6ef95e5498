# The results that hand-written sentences state. If a new publication fails one of these guards, rewrite the sentence.

# For each file: words in it, a folder in reports/, and a claim that must have this verdict in some matrix cell, in all rounds.
verdicts:
  harness/report/src/needs/needs.yaml:
    - words: tens of thousands of small objects on an API server with 4 GB
      run: size-limits/flat-4gb
      claim: it-recovers
      verdict: confirmed
    - words: a few hundred thousand with 16 GB
      run: size-limits/flat-16gb
      claim: it-recovers
      verdict: confirmed
    - words: it kept up with 50 writes per second
      run: published/design-size
      claim: the-load-is-carried
      verdict: confirmed
    - words: updates can still fill etcd
      run: published/etcd-quota-brownout
      claim: updates-bypass-the-limits
      verdict: confirmed
    - words: A quota stops creates
      run: published/etcd-quota-brownout
      claim: business-data-stop-the-cluster
      verdict: refuted
    - words: Encryption at rest only hides it
      run: published/data-exposure
      claim: encryption-helps
      verdict: confirmed
    - words: slowed down another in every run
      run: published/tenant-against-tenant
      claim: the-quiet-tenant-waits
      verdict: confirmed
    - words: its p99 stayed within 1 s
      run: published/design-remedies
      claim: the-quiet-tenant-meets-the-objective
      verdict: confirmed
    - words: the other has no remedy
      run: published/design-remedies
      claim: removing-finalizers-races
      verdict: confirmed
    - words: a separate run found violations
      run: consistency/consistency-kine
      claim: history-is-violated
      verdict: confirmed
    - words: a user who can deploy beside the application can read its objects
      run: published/indirect-access
      claim: detours-work
      verdict: confirmed
    - words: An API server of its own protects the cluster from it, but has no quotas
      run: published/own-api-server
      claim: the-quota-is-ignored
      verdict: confirmed
    - words: A cache keeps only the reads working
      run: published/control-plane-outage
      claim: writes-fail
      verdict: confirmed
    - words: With 3,000, small compactions did no harm
      run: published/slow-disk
      claim: an-ordinary-disk-is-too-slow
      verdict: refuted
  harness/report/src/register/register.yaml:
    - words: An object with a finalizer can change after its DELETE
      run: published/retention
      claim: a-finalizer-defeats-the-preconditions
      verdict: confirmed
    - words: repeats after a change of leader
      run: published/no-consumer-semantics
      claim: twice-after-a-crash
      verdict: confirmed
    - words: on NATS, watches skipped changes
      run: consistency/consistency-kine
      claim: history-is-violated
      verdict: confirmed
    - words: was consistent on SQLite and PostgreSQL
      run: consistency/consistency-kine
      claim: history-is-violated
      verdict: refuted
    - words: and streamed lists did not
      run: published/rolling-restart-storm
      claim: a-server-runs-out
      verdict: refuted
    - words: protects the Leases
      run: published/slow-disk-lease
      claim: the-lease-is-lost
      verdict: refuted
  harness/report/templates/calculator/review.js:
    - words: A second API server does not reduce the budget for a recovery
      run: published/rolling-restart-storm
      claim: one-server-gets-all
      verdict: confirmed
    - words: the published load is only 25 writes/s with 20 watchers
      run: published/design-size-replicated
      claim: the-load-is-carried
      verdict: confirmed
  docs/design.md:
    - words: The obvious ways lose data
      run: published/retention
      claim: the-archive-is-wrong
      verdict: confirmed
    - words: unless the controller waits longer
      run: published/references
      claim: orphans-remain
      verdict: refuted
  reports/design.md:
    - words: under the published load, in a single run
      run: published/design-bad-day
      claim: it-recovers
      verdict: confirmed
    - words: The published rolling restart decides nothing about a recovery
      run: published/design-bad-day-rolling
      claim: it-recovers
      verdict: inconclusive
  docs/update-loops.md:
    - words: This works only before etcd is full
      run: published/update-rate-limit
      claim: first-aid-comes-too-late
      verdict: confirmed
  docs/backup.md:
    - words: each status is missing
      run: published/cluster-loss
      claim: exported-data-are-lost
      verdict: confirmed
  reports/long-run.md:
    - words: Yes, for the 90 minutes that we tested
      run: long-run/design-long-run
      claim: etcd-levels-off
      verdict: confirmed
    - words: Both are within the limits
      run: long-run/design-long-run
      claim: memory-levels-off
      verdict: confirmed
    - words: Both are within the limits
      run: long-run/design-long-run
      claim: p99-levels-off
      verdict: confirmed
    - words: Without pruning, etcd's file
      run: long-run/design-long-run-unpruned
      claim: etcd-levels-off
      verdict: refuted
    - words: memory kept growing
      run: long-run/design-long-run-unpruned
      claim: memory-levels-off
      verdict: refuted
  harness/report/src/article/article.yaml:
    - words: a DELETE can ignore a new finalizer
      run: consistency/consistency-finalizers
      claim: a-finalizer-is-ignored
      verdict: confirmed
    - words: lets a watch skip changes
      run: consistency/consistency-kine
      claim: history-is-violated
      verdict: confirmed
    - words: which v0.17.8 and v0.16.9 fix
      run: consistency/lost-creates
      claim: creates-are-lost
      verdict: refuted
    - words: no other violation of consistency
      run: consistency/consistency-etcd
      claim: history-is-violated
      verdict: refuted
    - words: it carried 50 writes per second
      run: published/design-size
      claim: the-load-is-carried
      verdict: confirmed
    - words: we tested only 25 writes per second
      run: published/design-size-replicated
      claim: the-load-is-carried
      verdict: confirmed
  README.md:
    - words: A full etcd also rejected
      run: published/etcd-quota-brownout
      claim: business-data-stop-the-cluster
      verdict: confirmed
    - words: the API server ran out of memory
      run: published/watch-storm
      claim: a-crash-causes-more
      verdict: confirmed
    - words: Narrow roles stopped direct requests
      run: published/rbac-leak
      claim: more-than-was-meant
      verdict: refuted
    - words: could still act as the application
      run: published/indirect-access
      claim: detours-work
      verdict: confirmed
    - words: 16 writers of one counter lost
      run: published/conflict-rate
      claim: merge-patches-lose-updates
      verdict: confirmed
    - words: PostgreSQL had the same problem
      run: published/conflict-rate
      claim: blind-updates-are-lost-too
      verdict: confirmed

# Words in the article, and the settings that they quote from a scenario and from its published run. A list is searched by `name`.
setups:
  - { words: 32 clients send, scenario: three-backends, has: { steps.reads.load.arrivals.closed.clients: 32, steps.updates.load.arrivals.closed.clients: 32, steps.creates.load.arrivals.closed.clients: 32 } }
  - { words: At a modest 50 creates per second, scenario: three-backends, has: { steps.steady.load.rate: 50/s } }
  - { words: "more than 1,000 were in flight", scenario: write-throughput, has: { steps.creates.search.load.maxInFlight: 1000 } }
  - { words: lasted only six seconds, scenario: write-throughput, has: { steps.creates.search.measure: 6s } }
  - words: took more than a second, a request failed
    scenario: write-throughput
    has: { steps.creates.search.hold: 'response.p99 < duration("1s") && ops.failed == 0 && ops.indeterminate == 0' }
  - { words: "among 50,000", scenario: no-index-no-join, has: { steps.toSmall.copy.count: 989, steps.toMedium.copy.count: 9000, steps.toLarge.copy.count: 40000 } }
  - { words: that quota to 32 MiB, scenario: etcd-quota-brownout, has: { cluster.etcd.quota: 32MiB } }
  - { words: with a quota of 8 MiB, scenario: update-rate-limit, has: { cluster.etcd.quota: 8MiB } }
  - { words: "We stored 2,000 objects", scenario: watch-storm, has: { steps.fill.seed.count: 2000 } }
  - { words: We let 50 clients watch, scenario: watch-storm, has: { steps.listen.subscribe.count: 50, steps.listen.subscribe.relist: list } }
  - { words: its 4 GiB of memory, scenario: watch-storm, has: { cluster.memory.limit: 4GiB } }
  - { words: restarted two servers in turn, scenario: rolling-restart-storm, has: { cluster.apiserver.replicas: 2 } }
  - { words: ran out of its 1.5 GiB, scenario: rolling-restart-storm, has: { cluster.memory.limit: 1536MiB } }
  - { words: Sixteen clients each read, scenario: conflict-rate, has: { steps.mergePatch.contend.writers: [16] } }

# Words in the reports of reports/thresholds, whose limits the needs, the register, the calculator and `watch-fan-out` cite.
limits:
  threshold-storm: "A problem from 16 watchers on; none at 10"
  threshold-storm-streamed: "Kills for lack of memory: 0"
  threshold-bytes: "a problem from 16,000 objects on; none at 10,000"
  threshold-objects: "500,000"
  threshold-watchers: "10/s: a problem from 6,800 watchers on; none at 5,600"
