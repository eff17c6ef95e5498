# yaml-language-server: $schema=../schemas/scenario.schema.json
# For more precise results: --set steps.killed.transfer.clients=200
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: no-transactions
  title: A client crash can leave a multi-object update half done
  summary: Can a client crash leave a change to two objects half done?
spec:
  risk: no-transactions
  severity: major
  question: >-
    A client transfers money between two accounts, and each account is an object. The API server
    writes one object at a time. With PostgreSQL, the client uses a transaction. kab kills 30
    clients, each at a random time while it transfers without a pause. Do readers then see correct totals?
    Can a later repair correct the wrong ones?
    The clients do nothing but transfer, so the share of half-done transfers is higher than among crashes of a real
    application.
  evidence:
    - says: Kubernetes has no transactions over several objects
      url: https://github.com/kubernetes/kubernetes/issues/49658
    - says: Kubernetes issue that requests all-or-nothing changes of several objects
      url: https://github.com/kubernetes/kubernetes/issues/27548
    - says: An earlier issue with the same request
      url: https://github.com/kubernetes/kubernetes/issues/6055
  mitigation: >-
    Store the planned change as an object first, and let a controller complete it. If readers must
    never see half a change, use a database. Not tested: keep data that changes together in one object.
  impact: dataLoss
  affects: { when: one change touches two objects }
  headline:
    what: pairs of accounts in which readers see a wrong total after a client crash, before any repair
    value: killed.halfDone
    of: killed.clients
  picture:
    shows: Each client moves money between its two accounts, with one write for each account or in one transaction.
    setups:
      - { label: "Kubernetes, one write for each account" }
      - { label: "Kubernetes, with a stored transfer and a repair", in: stored-intent }
      - { label: "PostgreSQL, one transaction", in: conventional }
    steps:
      - { label: "Each client moves money between its two accounts" }
      - { label: Wrong totals, value: peaceful.broken, harm: above 0 }
      - { label: The clients crash at a random time }
      - { label: Wrong totals that readers see, value: killed.halfDone, harm: above 0 }
      - { label: "Wrong totals in the end, after any repair", value: killed.broken, harm: above 0 }
  tier: nightly
  systems: [hardened, conventional]

  remedies:
    - name: stored-intent
      what: >-
        Store each transfer as an object first, and complete it from there after a crash. Readers still see
        wrong totals, until this repair corrects them.
      cost: >-
        The repair is not atomic. It needs a third write and your own controller, whose part kab takes here.
        A lower number before the repair is no gain: the third write probably only lowers the share of time
        between the two accounts' writes. Not tested: rollbacks, and concurrent transfers on one account.
      managed: true
      system: hardened
      set:
        steps.peaceful.transfer.intent: true
        steps.killed.transfer.intent: true
      overhead: { what: totals that stay wrong, value: killed.broken, of: killed.clients }
      expect: confirmed

  steps:
    - name: peaceful
      transfer: { clients: 3, killed: false }
    - name: killed
      transfer: { clients: 30 }

  claims:
    - id: readers-see-half-a-transfer
      statement: After a client crash, and before any repair, readers see a wrong total.
      otherwise: After a client crash, readers see correct totals without any repair.
      problem: confirmed
      chance: true
      needs: [killed.interrupted >= 20]
      confirmed: killed.halfDone > 0
      refuted: killed.halfDone == 0
      threshold: >-
        One wrong total, one second after the last client was killed, confirms this. kab repairs only
        after this read; a running controller would shorten that time, but not to zero.
      expect: { naive: confirmed, hardened: confirmed, conventional: refuted }

    - id: half-a-transfer-stays
      statement: The transfer of a killed client can stay half done permanently.
      otherwise: No transfer of a killed client stays half done permanently.
      problem: confirmed
      needs: [killed.interrupted >= 20]
      confirmed: killed.broken > 0
      refuted: killed.broken == 0
      threshold: One wrong total at the end confirms this. With the remedy, kab counts after the repair.
      expect: { naive: confirmed, hardened: confirmed, conventional: refuted }

    - id: left-in-peace-it-balances
      statement: When no client is killed, every total is correct.
      otherwise: When no client is killed, at least one total is wrong.
      control: true
      needs: [peaceful.transfers == 15]
      confirmed: peaceful.halfDone + peaceful.broken == 0
      refuted: peaceful.halfDone + peaceful.broken > 0
