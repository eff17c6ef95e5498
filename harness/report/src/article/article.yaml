# The article on the front page of a published suite. Texts are Markdown.
#
# A section or a block appears only if the runs pass the tests in its `if`, and those that its placeholders name. Otherwise the
# page says `unsupported`, and a section keeps only its `topic` and its pictures. Tests are as in needs.yaml.
# {TEST} is the headline number of the test's cell, {TEST:PATH} a measurement, and {TEST/TEST:PATH} their ratio.
# {cores}, {cpus}, {version}, {postgresVersion} and {dates} are the CPU cores and models, the versions and the days of the runs.
# harness/cli/tests/slow/quoted.yaml holds the setups that the sentences quote to their scenarios.
# A link to a file that does not exist becomes plain text.

title: Can Kubernetes be your database?

unsupported: "*A passage is left out here, because the runs of this suite do not support it. [The results](results.md) show what they found.*"

tests:
  original: { run: three-backends, cell: naive, metIf: { the-full-load-is-served: confirmed } }
  hardened: { run: three-backends, cell: hardened, metIf: { the-full-load-is-served: confirmed, the-steady-rate-is-held: confirmed } }
  postgres: { run: three-backends, cell: conventional, metIf: { the-full-load-is-served: confirmed, the-steady-rate-is-held: confirmed } }
  hardenedKeepsUp: { run: three-backends, cell: hardened, metIf: { notifications-keep-up: confirmed } }
  originalQueues: { run: three-backends, cell: naive, metIf: { notifications-keep-up: refuted } }
  postgresQueues: { run: three-backends, cell: conventional, metIf: { notifications-keep-up: refuted } }
  rate: { run: write-throughput, cell: hardened, metIf: { no-hundred-writes-a-second: refuted } }
  postgresRate: { run: write-throughput, cell: conventional, metIf: { no-hundred-writes-a-second: refuted } }
  scan: { run: no-index-no-join, cell: hardened, metIf: { finding-grows-with-the-others: confirmed } }
  index: { run: no-index-no-join, cell: conventional, metIf: { finding-grows-with-the-others: refuted } }
  full: { run: etcd-quota-brownout, cell: hardened, metIf: { business-data-stop-the-cluster: confirmed, deleting-does-not-help: confirmed } }
  quota:
    run: etcd-quota-brownout
    cell: hardened-with_remedy=count-and-size-limits
    metIf: { business-data-stop-the-cluster: refuted, updates-bypass-the-limits: confirmed }
  budget: { run: update-rate-limit, cell: bare-with_remedy=write-budget, metIf: { updates-fill-etcd: refuted } }
  storm: { run: watch-storm, cell: bare, metIf: { a-crash-causes-more: confirmed, a-crd-change-causes-one: confirmed } }
  queued: { run: watch-storm, cell: bare-with_remedy=priority-level, metIf: { a-crash-causes-more: refuted } }
  streamed: { run: watch-storm, cell: bare-with_remedy=streamed-lists, metIf: { a-crash-causes-more: refuted } }
  rolling: { run: rolling-restart-storm, cell: bare, metIf: { a-server-runs-out: confirmed } }
  missed: { run: watch-is-not-a-log, cell: hardened, metIf: { changes-are-never-heard-of: confirmed } }
  narrow: { run: rbac-leak, cell: hardened, metIf: { more-than-was-meant: refuted } }
  detours: { run: indirect-access, cell: bare, metIf: { detours-work: confirmed } }
  names: { run: end-users, cell: bare, metIf: { no-list-and-a-leak: confirmed } }
  gateway: { run: end-users, cell: bare-with_remedy=gateway, metIf: { no-list-and-a-leak: refuted, a-forgotten-check-does-harm: confirmed } }
  blind: { run: conflict-rate, cell: hardened, metIf: { merge-patches-lose-updates: confirmed, retries-give-up: confirmed } }
  blindRow: { run: conflict-rate, cell: conventional, metIf: { blind-updates-are-lost-too: confirmed, increments-are-lost: refuted } }
  versioned: { run: conflict-rate, cell: hardened-with_remedy=version-and-backoff, metIf: { merge-patches-lose-updates: refuted } }
  orphans: { run: references, cell: bare-with_remedy=both, metIf: { orphans-remain: confirmed } }
  waited: { run: references, cell: bare-with_remedy=both-and-a-wait, metIf: { orphans-remain: refuted } }
  archiver: { run: retention, cell: bare-with_remedy=preconditions, metIf: { the-archive-is-wrong: refuted } }
  restore: { run: cluster-loss, cell: bare, metIf: { exported-data-are-lost: confirmed } }
  cascade: { run: cascade-delete, cell: bare, metIf: { all-objects-are-deleted: confirmed } }

sections:
  - id: answer
    blocks:
      - text: "*By the kab project, with runs from {dates}.*"
      - text: >-
          An application can keep its data in Kubernetes custom resources, and then needs no database and no message broker. Should it? We built such an
          application, overloaded and crashed it with our test tool kab, and compared it with PostgreSQL.
      - show: answer
      - text: |-
          | Objects | Memory of the API server | Plan with at most (LISTs) | Plan with at most (streamed lists) |
          |---|---:|---:|---:|
          | Flat records of 0.3 kB | 4 GB | **[50,000](../../reports/published/calculator.html?objects=50000&size=284B&fields=2&structure=6-4-61&writes=5&subscribers=10&memory=4&queued=on)** | **[120,000](../../reports/published/calculator.html?objects=120000&size=284B&fields=2&structure=6-4-61&writes=5&subscribers=10&memory=4&queued=on&streamed=on)** |
          | Flat records of 0.3 kB | 16 GB | **[210,000](../../reports/published/calculator.html?objects=210000&size=284B&fields=2&structure=6-4-61&writes=5&subscribers=10&memory=16&queued=on)** | **[120,000](../../reports/published/calculator.html?objects=120000&size=284B&fields=2&structure=6-4-61&writes=5&subscribers=10&memory=16&queued=on&streamed=on)** |
          | Orders with 20 items, 3 kB | 4 GB | **[11,000](../../reports/published/calculator.html?objects=11000&size=2951B&fields=108&structure=50-13-180&writes=5&subscribers=10&memory=4&queued=on)** | **[34,000](../../reports/published/calculator.html?objects=34000&size=2951B&fields=108&structure=50-13-180&writes=5&subscribers=10&memory=4&queued=on&streamed=on)** |
          | Orders with 20 items, 3 kB | 16 GB | **[49,000](../../reports/published/calculator.html?objects=49000&size=2951B&fields=108&structure=50-13-180&writes=5&subscribers=10&memory=16&queued=on)** | **[59,000](../../reports/published/calculator.html?objects=59000&size=2951B&fields=108&structure=50-13-180&writes=5&subscribers=10&memory=16&queued=on&streamed=on)** |

          **Larger or more deeply nested objects, or more watchers, allow far fewer.** The table is for 10 watchers, 5 writes per second, and [our Helm chart](../../docs/design.md), which queues the watchers' lists. Kubernetes' Go client has streamed its lists since 1.35, which needs less memory but more CPU time. If you have both kinds of client, take the lower number. Our model leaves a third of the memory free, and allows three minutes for a recovery on two cores. [We crashed servers with more objects](../../reports/budgets.md#the-sizes-that-we-ran) to check it.
      - text: >-
          Kubernetes itself [advises against this](https://kubernetes.io/docs/concepts/extend-kubernetes/api-extension/custom-resources/):
          “Avoid using a Custom Resource as data storage for application, end user, or monitoring data.” This article shows why, and when you can do it anyway.
          Each test ran Kubernetes {version} on one machine with {cores} CPU cores ({cpus}). Rates and times depend on that CPU, so each report names its own.
          If you already know your numbers, go to [the calculator](calculator.html).
      - show: contents

  - id: bugs
    topic: Bugs that we found
    blocks:
      - text: >-
          **In Kubernetes, [a DELETE can ignore a new finalizer](../../reports/finalizer-races.md).** A controller adds its finalizer while a user deletes the object. Both requests succeed,
          but the object disappears at once, so the controller never cleans up. This is known upstream, as [kubernetes#77988](https://github.com/kubernetes/kubernetes/issues/77988).
      - text: >-
          **The removal of the last finalizer can ignore its `resourceVersion`.** One client adds a label while another removes that finalizer, and both send the same version.
          One of them should get a conflict, but both succeed. We found no report of this. The source of Kubernetes 1.38.0 still has both races.
      - text: >-
          **The operator framework kopf 1.45.2 has [two bugs that leave an object unfinished](../../reports/public-operators.md).** If the operator is killed between marking a change as handled and writing the status, it never writes that status.
          If it loses the response to adding its finalizer, it skips the object until the next event. We found no report of these, either.
      - text: >-
          **kine v0.18.0, which can replace etcd, [lets a watch skip changes](../../reports/kine-on-nats.md) if it stores the objects in NATS.** We found two causes, and no report of either. On PostgreSQL, four
          earlier releases [could lose a create](../../reports/kine-lost-creates.md), which v0.17.8 and v0.16.9 fix. No final release of k3s had that bug.
      - text: >-
          On etcd, we found [no other violation of consistency](../../reports/consistency/consistency-etcd/report.md) while we killed, paused and disconnected servers. The risks below are no bugs, but follow from the design of Kubernetes.

  - id: gain
    topic: What you gain
    blocks:
      - text: >-
          One CustomResourceDefinition (CRD) gives you a REST API with validation and access control. Clients can *watch* its objects, which means that
          the API server sends them changes as they happen. You manage the data with `kubectl` and GitOps tools, and you run no server that keeps data.
      - architectures:
          title: The path of a write in both architectures
          legend: [You run this, "The cluster has this, and needs it itself"]
          columns:
            - title: Custom resources
              parts:
                - { name: Gateway, does: "is your REST API" }
                - { name: API server and etcd, does: "validate the object with your webhook, and store it", isShared: true }
                - { name: Watch, does: streams the change from the API server, isShared: true }
                - { name: Informer, does: notifies your subscribers }
            - title: Database and broker
              parts:
                - { name: Gateway, does: "is your REST API" }
                - { name: PostgreSQL, does: "validates the row, and stores it" }
                - { name: Relay and NATS, does: copy the change into a queue }
                - { name: Consumer, does: notifies your subscribers }
      - text: >-
          The price is that your data share the API server and its database, etcd, with everything else in the cluster. If your application overloads
          either of them, that can also stop deployments and the replacement of failed pods.

  - id: backends
    topic: Three backends compared
    if: [original, hardened, postgres]
    blocks:
      - text: >-
          We ran one application on three backends. The *original design* copies the demonstration [k8s-as-backend](https://github.com/crixo/k8s-as-backend),
          including its defects. The *hardened* backend adds a schema, a quota, narrow roles and retries. Both call a webhook to validate each write. The third uses PostgreSQL and the message broker NATS.
      - speeds:
          title: Requests per second at full load
          note: >-
            32 clients send as fast as they can. Each dot is one run, and each bar ends at the median. PostgreSQL has version {postgresVersion}.
            No read is served from a cache of the application.
          of: [original, hardened, postgres]
          groups:
            - { title: Reads, value: reads.rate.achieved }
            - { title: Updates, value: updates.rate.achieved }
            - { title: Creates, value: creates.rate.achieved }
      - text: >-
          PostgreSQL served {postgres/hardened:reads.rate.achieved} times as many reads as the hardened backend, and {postgres/hardened:creates.rate.achieved} times as many
          creates. At a modest 50 creates per second, the median create took {hardened:steady.response.p50} on Kubernetes and {postgres:steady.response.p50} on PostgreSQL.
          At that rate, the servers used {hardened:steady.cost.cpuPerOp} and {postgres:steady.cost.cpuPerOp} of CPU time for each create, including their idle work.
      - if: [hardenedKeepsUp, originalQueues, postgresQueues]
        text: >-
          [The comparison](three-backends/report.md) favours PostgreSQL, because only Kubernetes paid for TLS and for the call of a webhook. And at full load, only the hardened backend notified its subscribers as fast as it accepted writes.
          If a create counts only when its subscriber has it, PostgreSQL's lead in kab's published runs [falls to 4.3 times](../../reports/benchmark.md#what-if-a-write-must-reach-its-subscriber). For that, we made NATS wait for the disk after each message.

  - id: load
    topic: Load
    finding: Writes are limited, and queries have no index
    if: [rate, postgresRate, scan, index]
    blocks:
      - text: >-
          The 32 clients above send less when the backend slows down, but real users keep coming. So in a second test, [we raised a fixed rate of creates](write-throughput/report.md) until one in a hundred
          took more than a second, a request failed, or more than 1,000 were in flight.
      - text: >-
          The hardened backend reached {rate}, and PostgreSQL {postgresRate}, where our client may have been the limit. Brackets give the range of repeated runs.
          Each rate lasted only six seconds, which can hide a small overload, so plan for much less.
      - picture: write-throughput
      - text: >-
          Reads have another limit, because there is no index on your fields. [To find ten objects among 50,000](no-index-no-join/report.md), the API server looked at all of them, and
          took {scan}. With an index, PostgreSQL took {index}.
      - text: >-
          **What to do.** Read objects by their name. Keep data that change often, such as counters and positions, in a database.

  - id: etcd
    topic: etcd size limits
    finding: A full etcd stops the writes of the whole cluster
    if: [full, quota, budget]
    blocks:
      - text: >-
          etcd holds 2 GiB by default, and [some providers allow far less](../../docs/costs.md). We lowered that quota to 32 MiB, and [let the application fill it](etcd-quota-brownout/report.md). etcd then rejected the
          application's writes, and also {full} Lease renewals, which are the heartbeats of nodes and controllers.
      - picture: etcd-quota-brownout
      - text: >-
          The cause is that etcd has one quota for all its data. When it is full, it raises an alarm and stops accepting creates and updates. Deleting objects
          did not end the outage. An administrator had to shrink etcd's file and clear the alarm, and on a managed cluster only the provider can do that.
      - text: >-
          **What to do.** Limit the number of objects with a ResourceQuota, and their size in the CRD. That stopped the creates in time, but updates still filled our small etcd,
          because it keeps old versions for up to ten minutes. To fill the default quota, a client would have to update about 3.6 MB per second. Against such a loop, you need
          [a webhook that limits each tenant's writes](update-rate-limit/report.md), which we tested with a quota of 8 MiB.
      - if: [archiver]
        text: >-
          To stay below the quota, [move finished objects to an archive](retention/report.md).

  - id: watches
    topic: Watch storms
    finding: After a crash, the watchers can crash the API server again
    if: [storm, queued, streamed]
    blocks:
      - text: >-
          We stored 2,000 objects with many nested fields, only 20 MB in all. We let 50 clients watch them, and [crashed the API server once](watch-storm/report.md). After its restart, it ran out of its 4 GiB of memory.
          Adding a field to the CRD had the same effect as the crash.
      - picture: watch-storm
      - text: >-
          A watcher that cannot continue where it stopped must load all objects again, and after a restart, all watchers do so at once. The API server prepares a copy for each of them.
          Objects with many nested fields need far more memory than their size in JSON suggests. If the server is killed for that, the next restart begins the next storm.
      - if: [rolling]
        text: >-
          A second API server does not rule this out. [When we restarted two servers in turn](rolling-restart-storm/report.md), all watchers moved to one of them, and it ran out of its 1.5 GiB.
      - text: >-
          **What to do.** Give these requests a *priority level* in Kubernetes' API Priority and Fairness, which lets the API server run only a few of them at a time. With it, the server survived, as the picture shows,
          but you must still keep to the limit at the top of this page. Its price is that three hung clients block all LISTs in that level. The server also survived if all clients streamed the objects, instead of loading them in one response.
          Do not rely on that alone, because clients can fall back to the old way while the server starts.
      - if: [missed]
        text: >-
          A watch is also no message queue. [A subscriber that was offline during a restart](watch-is-not-a-log/report.md) got the current objects, but missed the deletes and updates in between.

  - id: access
    topic: RBAC leaks
    finding: A narrow role does not keep others from your data
    if: [narrow, detours]
    blocks:
      - text: >-
          We gave each account a role with only the kinds and verbs that it uses, and [tried every kind of request](rbac-leak/report.md). None was allowed beyond these roles.
          But [detours worked](indirect-access/report.md). A developer who could deploy in the same namespace acted as the application, and read its data. And an account that could only update an order had it deleted, by naming an owner that did not exist.
      - text: >-
          RBAC also has no rule such as “only the customer may read this order”. An authorization webhook can require such a filter, but managed clusters rarely allow one, and we did not test it.
      - if: [names, gateway]
        text: >-
          That matters [if you have end users](end-users/report.md). A user whose role named her orders could not list them, because RBAC allows a whole list or none of it. A gateway that filters for her worked,
          but without its filter, it returned the orders of all users.
      - text: >-
          **What to do.** Give each tenant a namespace and a narrow role, and keep the application's account where developers cannot deploy. Serve end users through a gateway, unless each can have a namespace.

  - id: conflicts
    topic: Conflict rates
    finding: Concurrent writers can lose updates without an error
    if: [blind, blindRow, versioned]
    blocks:
      - text: >-
          [Sixteen clients each read a counter, added one, and wrote it back](conflict-rate/report.md) with a PATCH. The API server acknowledged their writes, but {blind:mergePatch.lost} of {blind:mergePatch.acknowledged} were lost,
          because each client overwrote what others had written since its read.
      - text: >-
          PostgreSQL lost updates in the same way. The difference is that it can also add to a number in one step, and then it lost none. The API server cannot do that, and it cannot change two objects in one step either.
      - text: >-
          **What to do.** In each write, include the `resourceVersion` that you have read, so that the API server rejects an outdated write. Then retry with growing pauses, and expect that a few updates still fail.
          With its default pauses, the Go client's `RetryOnConflict` ran out of attempts when many clients wrote at once. Keep data that must change together in one object.

  - id: foreign-keys
    topic: References between objects
    finding: Without foreign keys, a delete can leave orphans
    if: [orphans, waited]
    blocks:
      - text: >-
          The API server lets you delete an object that others refer to. When we [deleted customers while their orders were being created](references/report.md), orders without a customer remained. That happened although
          a webhook looked for the customer of each new order, and a controller looked for orders before each deletion.
          When each deletion also waited for a minute, we found none, but that relies on timing.
      - text: >-
          **What to do.** Use a database if a reference must never break. Otherwise, combine the webhook with a controller that waits, and let readers tolerate a missing customer.

  - id: choice
    topic: A database, or custom resources?
    blocks:
      - text: "**Use a database if you need any of these,** and keep only configuration in custom resources:"
      - show: unmetNeeds
      - text: >-
          **If you need none of them, and the calculator accepts your numbers, start from [the recommended design](../../docs/design.md).** That is a Helm chart and a few rules for your own application. The chart has the priority level, and on request
          quotas and narrow roles. In a shared cluster, add the webhook that limits writes.
      - text: >-
          This design is none of the three backends above. In [kab's published runs of it](../../reports/design.md#loads-that-we-tested), it carried 50 writes per second with 30 watchers for 15 minutes, with single servers on two CPU cores.
          With replicated servers on the same cores, we tested only 25 writes per second.
      - if: [cascade, restore]
        text: >-
          You also need a backup outside the cluster, because the data do not outlive it. Practise the restore, because [one with kubectl alone lost objects](cluster-loss/report.md).
          And [deleting the CRD deletes all its objects](cascade-delete/report.md), so the design has a policy that rejects this.
      - text: >-
          If you outgrow custom resources, [a tested procedure](../../docs/leaving.md) moves the objects into PostgreSQL. The application cannot write in the meantime.

  - id: case
    topic: Your case
    blocks:
      - text: >-
          Here is an application that fits. A platform keeps 5,000 settings of 2 kB, which change once a second, and three controllers watch them. No change spans two objects, and a controller needs only the newest state.
          With 4 GB, [the calculator says “Yes”](calculator.html?objects=5000&size=2&writes=1&subscribers=3&queued=on), and gives the values for the chart and a command that tests them.
      - text: >-
          Enter your own numbers there, and print the page for a review. It works offline, so if GitHub shows you its source, download that one file. [The risk register](findings.md) lists each risk with its warning sign and its remedy.

  - id: limits
    topic: What these tests cannot tell you
    blocks:
      - text: |-
          - **They ran on no managed cluster** such as EKS, GKE or AKS. Clients and servers shared one machine, so your rates will differ.
          - **They show what can happen, and not how often.** We provoked each fault and each race.
          - **They are short.** The loads in this article last seconds or minutes. [kab's longest published run](../../reports/long-run.md) lasts 90 minutes, which says nothing about weeks of operation.
          - **Figures vary between runs.** Each report says whether it is from one run or the median of several.
      - text: >-
          [All results](results.md) has the tables behind this article, and links to every report. [The method](method.md) says how we measured.
