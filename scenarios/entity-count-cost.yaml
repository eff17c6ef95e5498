# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: entity-count-cost
  title: Structured objects use several times their size in API server memory
  summary: How much API server memory does each stored object use?
spec:
  risk: entity-count-cost
  severity: minor
  question: >-
    The watch cache of each API server contains every custom resource in decoded form. How much live
    heap does an object use, after a garbage collection? kab copies small objects into etcd, and objects
    of 10 kB in three shapes. The process needs more memory than its live heap. etcd runs without fsync.
  evidence:
    - says: >-
        The design goal for custom resources is 1,500 objects per namespace and 10,000 per cluster
      url: https://github.com/kubernetes/enhancements/issues/95
  mitigation: >-
    Store data that the API server need not validate as one string. Plan memory by the number of fields,
    not by bytes.
  impact: cost
  affects: { when: the application stores tens of thousands of objects with many fields }
  headline:
    what: live heap of the API server per stored object
    value: (heapOfMany.number - heapOfSome.number) / more.copied
    unit: bytes
  remedies:
    - name: one-string
      demonstration: true
      what: Store each object's 10 kB of data as one string that clients decode.
      cost: >-
        The cost of the metadata stays.
      tradeOff: >-
        The API server cannot validate, select or patch the fields, which are the reasons to use a CRD.
      managed: true
      where: { shape: 10 kB in 250 records }
      expect: refuted
    - name: no-watch-cache
      what: Start the API server with --watch-cache=false.
      cost: etcd then serves every LIST and every watch, of all kinds.
      tradeOff: >-
        It suits only a small control plane.
      managed: false
      where: { shape: 10 kB in 250 records }
      expect: refuted
      set:
        cluster.apiserver.flags: { watch-cache: "false" }
  noBaseline: "Not tested: kab does not measure PostgreSQL's memory. Its cache has a fixed size (shared_buffers)."
  picture:
    shows: The API server's memory before and after it gets 2,000 more objects, for three shapes of object.
    note: The live heap is what remains after a garbage collection. The process needs more.
    setups:
      - { label: 10 kB in 250 records, where: { shape: 10 kB in 250 records }, says: "{headline} per object" }
      - { label: 10 kB in 300 fields, where: { shape: 10 kB in 300 fields }, says: "{headline} per object" }
      - { label: 10 kB in one string, where: { shape: 10 kB in one string }, says: "{headline} per object" }
    curve:
      x: stored objects
      y: Live heap of the API server, MiB
      points:
        - { at: 200, value: heapOfSome.number / 1048576 }
        - { at: 2200, value: heapOfMany.number / 1048576 }
  tier: nightly
  systems: [bare]
  cluster: { etcd: { fsync: false } }

  # For more: --set steps.more.copy.count=20000
  steps:
    - name: defined
      systems: [bare, naive, hardened]
      apply:
        until: served
        manifests:
          - apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: records.archive.example.com }
            spec:
              group: archive.example.com
              scope: Namespaced
              names: { plural: records, singular: record, kind: Record, listKind: RecordList }
              versions:
                - name: v1
                  served: true
                  storage: true
                  schema:
                    openAPIV3Schema:
                      type: object
                      properties:
                        spec:
                          type: object
                          properties:
                            text: { type: string }
                            fields: { type: object, additionalProperties: { type: string } }
                            records:
                              type: array
                              items: { type: object, properties: { key: { type: string }, value: { type: integer } } }
    - name: model
      systems: [bare, naive, hardened]
      apply:
        manifests: [{ apiVersion: archive.example.com/v1, kind: Record, metadata: { name: record-0 } }]
    # Replaces the spec, because both steps apply as the same field manager.
    - name: packed
      systems: [bare, naive, hardened]
      arms: [one-string]
      apply:
        filler: 10kB
        manifests:
          - { apiVersion: archive.example.com/v1, kind: Record, metadata: { name: record-0 }, spec: { text: "{filler}" } }
    # What the API server allocates only once does not count.
    - name: some
      systems: [bare, naive, hardened]
      copy: { of: "/apis/archive.example.com/v1/namespaces/{namespace}/records/record-0", count: 200 }
    # Each request runs a garbage collection. Several are needed to empty Go's pools of buffers.
    - name: heapAtFirst
      systems: [bare, naive, hardened]
      request: { via: apiserver, as: admin, path: "/debug/pprof/heap?gc=1&debug=1", select: /HeapAlloc, repeat: 3, deadline: 60s }
    - name: heapOfSome
      systems: [bare, naive, hardened]
      request: { via: apiserver, as: admin, path: "/debug/pprof/heap?gc=1&debug=1", select: /HeapAlloc, repeat: 3, deadline: 60s }
    - name: more
      systems: [bare, naive, hardened]
      copy: { of: "/apis/archive.example.com/v1/namespaces/{namespace}/records/record-0", from: 1000, count: 2000 }
    # Succeeds only when the watch cache, if there is one, contains all objects.
    - name: cached
      systems: [bare, naive, hardened]
      request:
        via: apiserver
        as: admin
        path: "/apis/archive.example.com/v1/namespaces/{namespace}/records?labelSelector=none%3Dsuch"
        until: { status: 200, atMost: 2m }
        deadline: 60s
    - name: heapOfMany
      systems: [bare, naive, hardened]
      request: { via: apiserver, as: admin, path: "/debug/pprof/heap?gc=1&debug=1", select: /HeapAlloc, repeat: 3, deadline: 60s }
    # Only with --system: these systems read Todos in pages, through their gateway.
    - name: someTodos
      systems: [hardened, conventional]
      request:
        method: POST
        path: /api/todo
        body: { code: "some-{i}", message: "some {i}", when: "2030-01-01T00:00:00Z" }
        repeat: 200
        inFlight: 4
    - name: pageOfSome
      systems: [hardened, conventional]
      request: { path: "/api/todo?limit=100", repeat: 200, within: 10s, deadline: 60s }
    - name: moreTodos
      systems: [hardened, conventional]
      request:
        method: POST
        path: /api/todo
        body: { code: "more-{i}", message: "more {i}", when: "2030-01-01T00:00:00Z" }
        repeat: 800
        inFlight: 4
    - name: pageOfMany
      systems: [hardened, conventional]
      request: { path: "/api/todo?limit=100", repeat: 200, within: 10s, deadline: 60s }

  claims:
    - id: entities-take-memory
      systems: [bare, naive, hardened]
      statement: Objects use more than three times their stored size in the API server's live heap.
      otherwise: Objects use at most three times their stored size in the API server's live heap.
      problem: confirmed
      needs: [cached.status == 200]
      confirmed: heapOfMany.number - heapOfSome.number > 3.0 * double(more.bytes)
      refuted: heapOfMany.number - heapOfSome.number <= 3.0 * double(more.bytes)
      threshold: Three times the JSON in etcd, including metadata and managedFields.

    - id: a-page-costs-more
      systems: [hardened, conventional]
      statement: Reading one page takes more than twice the CPU time when five times as many objects exist.
      otherwise: Reading one page takes at most twice the CPU time when five times as many objects exist.
      problem: confirmed
      needs:
        - someTodos.outcomes.applied == 200 && moreTodos.outcomes.applied == 800
        - pageOfSome.attempts >= 5 && pageOfSome.outcomes.applied == pageOfSome.attempts
        - pageOfMany.attempts >= 5 && pageOfMany.outcomes.applied == pageOfMany.attempts
      confirmed: pageOfMany.cost.cpuPerOp > pageOfSome.cost.cpuPerOp + pageOfSome.cost.cpuPerOp
      refuted: pageOfMany.cost.cpuPerOp <= pageOfSome.cost.cpuPerOp + pageOfSome.cost.cpuPerOp
      threshold: Twice the CPU time for a page of the same length.

    - id: the-heap-is-steady
      systems: [bare, naive, hardened]
      control: true
      statement: Without new objects, the live heap grows by less than 3 MB between two measurements.
      otherwise: Without new objects, the live heap grows by 3 MB or more between two measurements.
      confirmed: heapOfSome.number - heapAtFirst.number < 3000000.0
      refuted: heapOfSome.number - heapAtFirst.number >= 3000000.0

  matrix:
    shape:
      path: steps.model.apply
      names: [100 B in one string, 10 kB in one string, 10 kB in 300 fields, 10 kB in 250 records]
      values:
        - filler: 100B
          manifests:
            - apiVersion: archive.example.com/v1
              kind: Record
              metadata: { name: record-0 }
              spec: { text: "{filler}" }
        - filler: 10kB
          manifests:
            - apiVersion: archive.example.com/v1
              kind: Record
              metadata: { name: record-0 }
              spec: { text: "{filler}" }
        - filler: 23B
          manifests:
            - apiVersion: archive.example.com/v1
              kind: Record
              metadata: { name: record-0 }
              spec:
                fields: {
                  f000: "{filler}", f001: "{filler}", f002: "{filler}", f003: "{filler}", f004: "{filler}", f005: "{filler}",
                  f006: "{filler}", f007: "{filler}", f008: "{filler}", f009: "{filler}", f010: "{filler}", f011: "{filler}",
                  f012: "{filler}", f013: "{filler}", f014: "{filler}", f015: "{filler}", f016: "{filler}", f017: "{filler}",
                  f018: "{filler}", f019: "{filler}", f020: "{filler}", f021: "{filler}", f022: "{filler}", f023: "{filler}",
                  f024: "{filler}", f025: "{filler}", f026: "{filler}", f027: "{filler}", f028: "{filler}", f029: "{filler}",
                  f030: "{filler}", f031: "{filler}", f032: "{filler}", f033: "{filler}", f034: "{filler}", f035: "{filler}",
                  f036: "{filler}", f037: "{filler}", f038: "{filler}", f039: "{filler}", f040: "{filler}", f041: "{filler}",
                  f042: "{filler}", f043: "{filler}", f044: "{filler}", f045: "{filler}", f046: "{filler}", f047: "{filler}",
                  f048: "{filler}", f049: "{filler}", f050: "{filler}", f051: "{filler}", f052: "{filler}", f053: "{filler}",
                  f054: "{filler}", f055: "{filler}", f056: "{filler}", f057: "{filler}", f058: "{filler}", f059: "{filler}",
                  f060: "{filler}", f061: "{filler}", f062: "{filler}", f063: "{filler}", f064: "{filler}", f065: "{filler}",
                  f066: "{filler}", f067: "{filler}", f068: "{filler}", f069: "{filler}", f070: "{filler}", f071: "{filler}",
                  f072: "{filler}", f073: "{filler}", f074: "{filler}", f075: "{filler}", f076: "{filler}", f077: "{filler}",
                  f078: "{filler}", f079: "{filler}", f080: "{filler}", f081: "{filler}", f082: "{filler}", f083: "{filler}",
                  f084: "{filler}", f085: "{filler}", f086: "{filler}", f087: "{filler}", f088: "{filler}", f089: "{filler}",
                  f090: "{filler}", f091: "{filler}", f092: "{filler}", f093: "{filler}", f094: "{filler}", f095: "{filler}",
                  f096: "{filler}", f097: "{filler}", f098: "{filler}", f099: "{filler}", f100: "{filler}", f101: "{filler}",
                  f102: "{filler}", f103: "{filler}", f104: "{filler}", f105: "{filler}", f106: "{filler}", f107: "{filler}",
                  f108: "{filler}", f109: "{filler}", f110: "{filler}", f111: "{filler}", f112: "{filler}", f113: "{filler}",
                  f114: "{filler}", f115: "{filler}", f116: "{filler}", f117: "{filler}", f118: "{filler}", f119: "{filler}",
                  f120: "{filler}", f121: "{filler}", f122: "{filler}", f123: "{filler}", f124: "{filler}", f125: "{filler}",
                  f126: "{filler}", f127: "{filler}", f128: "{filler}", f129: "{filler}", f130: "{filler}", f131: "{filler}",
                  f132: "{filler}", f133: "{filler}", f134: "{filler}", f135: "{filler}", f136: "{filler}", f137: "{filler}",
                  f138: "{filler}", f139: "{filler}", f140: "{filler}", f141: "{filler}", f142: "{filler}", f143: "{filler}",
                  f144: "{filler}", f145: "{filler}", f146: "{filler}", f147: "{filler}", f148: "{filler}", f149: "{filler}",
                  f150: "{filler}", f151: "{filler}", f152: "{filler}", f153: "{filler}", f154: "{filler}", f155: "{filler}",
                  f156: "{filler}", f157: "{filler}", f158: "{filler}", f159: "{filler}", f160: "{filler}", f161: "{filler}",
                  f162: "{filler}", f163: "{filler}", f164: "{filler}", f165: "{filler}", f166: "{filler}", f167: "{filler}",
                  f168: "{filler}", f169: "{filler}", f170: "{filler}", f171: "{filler}", f172: "{filler}", f173: "{filler}",
                  f174: "{filler}", f175: "{filler}", f176: "{filler}", f177: "{filler}", f178: "{filler}", f179: "{filler}",
                  f180: "{filler}", f181: "{filler}", f182: "{filler}", f183: "{filler}", f184: "{filler}", f185: "{filler}",
                  f186: "{filler}", f187: "{filler}", f188: "{filler}", f189: "{filler}", f190: "{filler}", f191: "{filler}",
                  f192: "{filler}", f193: "{filler}", f194: "{filler}", f195: "{filler}", f196: "{filler}", f197: "{filler}",
                  f198: "{filler}", f199: "{filler}", f200: "{filler}", f201: "{filler}", f202: "{filler}", f203: "{filler}",
                  f204: "{filler}", f205: "{filler}", f206: "{filler}", f207: "{filler}", f208: "{filler}", f209: "{filler}",
                  f210: "{filler}", f211: "{filler}", f212: "{filler}", f213: "{filler}", f214: "{filler}", f215: "{filler}",
                  f216: "{filler}", f217: "{filler}", f218: "{filler}", f219: "{filler}", f220: "{filler}", f221: "{filler}",
                  f222: "{filler}", f223: "{filler}", f224: "{filler}", f225: "{filler}", f226: "{filler}", f227: "{filler}",
                  f228: "{filler}", f229: "{filler}", f230: "{filler}", f231: "{filler}", f232: "{filler}", f233: "{filler}",
                  f234: "{filler}", f235: "{filler}", f236: "{filler}", f237: "{filler}", f238: "{filler}", f239: "{filler}",
                  f240: "{filler}", f241: "{filler}", f242: "{filler}", f243: "{filler}", f244: "{filler}", f245: "{filler}",
                  f246: "{filler}", f247: "{filler}", f248: "{filler}", f249: "{filler}", f250: "{filler}", f251: "{filler}",
                  f252: "{filler}", f253: "{filler}", f254: "{filler}", f255: "{filler}", f256: "{filler}", f257: "{filler}",
                  f258: "{filler}", f259: "{filler}", f260: "{filler}", f261: "{filler}", f262: "{filler}", f263: "{filler}",
                  f264: "{filler}", f265: "{filler}", f266: "{filler}", f267: "{filler}", f268: "{filler}", f269: "{filler}",
                  f270: "{filler}", f271: "{filler}", f272: "{filler}", f273: "{filler}", f274: "{filler}", f275: "{filler}",
                  f276: "{filler}", f277: "{filler}", f278: "{filler}", f279: "{filler}", f280: "{filler}", f281: "{filler}",
                  f282: "{filler}", f283: "{filler}", f284: "{filler}", f285: "{filler}", f286: "{filler}", f287: "{filler}",
                  f288: "{filler}", f289: "{filler}", f290: "{filler}", f291: "{filler}", f292: "{filler}", f293: "{filler}",
                  f294: "{filler}", f295: "{filler}", f296: "{filler}", f297: "{filler}", f298: "{filler}", f299: "{filler}",
                  }
        - filler: 18B
          manifests:
            - apiVersion: archive.example.com/v1
              kind: Record
              metadata: { name: record-0 }
              spec:
                records: [
                  {key: "{filler}", value: 100}, {key: "{filler}", value: 101}, {key: "{filler}", value: 102}, {key: "{filler}", value: 103},
                  {key: "{filler}", value: 104}, {key: "{filler}", value: 105}, {key: "{filler}", value: 106}, {key: "{filler}", value: 107},
                  {key: "{filler}", value: 108}, {key: "{filler}", value: 109}, {key: "{filler}", value: 110}, {key: "{filler}", value: 111},
                  {key: "{filler}", value: 112}, {key: "{filler}", value: 113}, {key: "{filler}", value: 114}, {key: "{filler}", value: 115},
                  {key: "{filler}", value: 116}, {key: "{filler}", value: 117}, {key: "{filler}", value: 118}, {key: "{filler}", value: 119},
                  {key: "{filler}", value: 120}, {key: "{filler}", value: 121}, {key: "{filler}", value: 122}, {key: "{filler}", value: 123},
                  {key: "{filler}", value: 124}, {key: "{filler}", value: 125}, {key: "{filler}", value: 126}, {key: "{filler}", value: 127},
                  {key: "{filler}", value: 128}, {key: "{filler}", value: 129}, {key: "{filler}", value: 130}, {key: "{filler}", value: 131},
                  {key: "{filler}", value: 132}, {key: "{filler}", value: 133}, {key: "{filler}", value: 134}, {key: "{filler}", value: 135},
                  {key: "{filler}", value: 136}, {key: "{filler}", value: 137}, {key: "{filler}", value: 138}, {key: "{filler}", value: 139},
                  {key: "{filler}", value: 140}, {key: "{filler}", value: 141}, {key: "{filler}", value: 142}, {key: "{filler}", value: 143},
                  {key: "{filler}", value: 144}, {key: "{filler}", value: 145}, {key: "{filler}", value: 146}, {key: "{filler}", value: 147},
                  {key: "{filler}", value: 148}, {key: "{filler}", value: 149}, {key: "{filler}", value: 150}, {key: "{filler}", value: 151},
                  {key: "{filler}", value: 152}, {key: "{filler}", value: 153}, {key: "{filler}", value: 154}, {key: "{filler}", value: 155},
                  {key: "{filler}", value: 156}, {key: "{filler}", value: 157}, {key: "{filler}", value: 158}, {key: "{filler}", value: 159},
                  {key: "{filler}", value: 160}, {key: "{filler}", value: 161}, {key: "{filler}", value: 162}, {key: "{filler}", value: 163},
                  {key: "{filler}", value: 164}, {key: "{filler}", value: 165}, {key: "{filler}", value: 166}, {key: "{filler}", value: 167},
                  {key: "{filler}", value: 168}, {key: "{filler}", value: 169}, {key: "{filler}", value: 170}, {key: "{filler}", value: 171},
                  {key: "{filler}", value: 172}, {key: "{filler}", value: 173}, {key: "{filler}", value: 174}, {key: "{filler}", value: 175},
                  {key: "{filler}", value: 176}, {key: "{filler}", value: 177}, {key: "{filler}", value: 178}, {key: "{filler}", value: 179},
                  {key: "{filler}", value: 180}, {key: "{filler}", value: 181}, {key: "{filler}", value: 182}, {key: "{filler}", value: 183},
                  {key: "{filler}", value: 184}, {key: "{filler}", value: 185}, {key: "{filler}", value: 186}, {key: "{filler}", value: 187},
                  {key: "{filler}", value: 188}, {key: "{filler}", value: 189}, {key: "{filler}", value: 190}, {key: "{filler}", value: 191},
                  {key: "{filler}", value: 192}, {key: "{filler}", value: 193}, {key: "{filler}", value: 194}, {key: "{filler}", value: 195},
                  {key: "{filler}", value: 196}, {key: "{filler}", value: 197}, {key: "{filler}", value: 198}, {key: "{filler}", value: 199},
                  {key: "{filler}", value: 200}, {key: "{filler}", value: 201}, {key: "{filler}", value: 202}, {key: "{filler}", value: 203},
                  {key: "{filler}", value: 204}, {key: "{filler}", value: 205}, {key: "{filler}", value: 206}, {key: "{filler}", value: 207},
                  {key: "{filler}", value: 208}, {key: "{filler}", value: 209}, {key: "{filler}", value: 210}, {key: "{filler}", value: 211},
                  {key: "{filler}", value: 212}, {key: "{filler}", value: 213}, {key: "{filler}", value: 214}, {key: "{filler}", value: 215},
                  {key: "{filler}", value: 216}, {key: "{filler}", value: 217}, {key: "{filler}", value: 218}, {key: "{filler}", value: 219},
                  {key: "{filler}", value: 220}, {key: "{filler}", value: 221}, {key: "{filler}", value: 222}, {key: "{filler}", value: 223},
                  {key: "{filler}", value: 224}, {key: "{filler}", value: 225}, {key: "{filler}", value: 226}, {key: "{filler}", value: 227},
                  {key: "{filler}", value: 228}, {key: "{filler}", value: 229}, {key: "{filler}", value: 230}, {key: "{filler}", value: 231},
                  {key: "{filler}", value: 232}, {key: "{filler}", value: 233}, {key: "{filler}", value: 234}, {key: "{filler}", value: 235},
                  {key: "{filler}", value: 236}, {key: "{filler}", value: 237}, {key: "{filler}", value: 238}, {key: "{filler}", value: 239},
                  {key: "{filler}", value: 240}, {key: "{filler}", value: 241}, {key: "{filler}", value: 242}, {key: "{filler}", value: 243},
                  {key: "{filler}", value: 244}, {key: "{filler}", value: 245}, {key: "{filler}", value: 246}, {key: "{filler}", value: 247},
                  {key: "{filler}", value: 248}, {key: "{filler}", value: 249}, {key: "{filler}", value: 250}, {key: "{filler}", value: 251},
                  {key: "{filler}", value: 252}, {key: "{filler}", value: 253}, {key: "{filler}", value: 254}, {key: "{filler}", value: 255},
                  {key: "{filler}", value: 256}, {key: "{filler}", value: 257}, {key: "{filler}", value: 258}, {key: "{filler}", value: 259},
                  {key: "{filler}", value: 260}, {key: "{filler}", value: 261}, {key: "{filler}", value: 262}, {key: "{filler}", value: 263},
                  {key: "{filler}", value: 264}, {key: "{filler}", value: 265}, {key: "{filler}", value: 266}, {key: "{filler}", value: 267},
                  {key: "{filler}", value: 268}, {key: "{filler}", value: 269}, {key: "{filler}", value: 270}, {key: "{filler}", value: 271},
                  {key: "{filler}", value: 272}, {key: "{filler}", value: 273}, {key: "{filler}", value: 274}, {key: "{filler}", value: 275},
                  {key: "{filler}", value: 276}, {key: "{filler}", value: 277}, {key: "{filler}", value: 278}, {key: "{filler}", value: 279},
                  {key: "{filler}", value: 280}, {key: "{filler}", value: 281}, {key: "{filler}", value: 282}, {key: "{filler}", value: 283},
                  {key: "{filler}", value: 284}, {key: "{filler}", value: 285}, {key: "{filler}", value: 286}, {key: "{filler}", value: 287},
                  {key: "{filler}", value: 288}, {key: "{filler}", value: 289}, {key: "{filler}", value: 290}, {key: "{filler}", value: 291},
                  {key: "{filler}", value: 292}, {key: "{filler}", value: 293}, {key: "{filler}", value: 294}, {key: "{filler}", value: 295},
                  {key: "{filler}", value: 296}, {key: "{filler}", value: 297}, {key: "{filler}", value: 298}, {key: "{filler}", value: 299},
                  {key: "{filler}", value: 300}, {key: "{filler}", value: 301}, {key: "{filler}", value: 302}, {key: "{filler}", value: 303},
                  {key: "{filler}", value: 304}, {key: "{filler}", value: 305}, {key: "{filler}", value: 306}, {key: "{filler}", value: 307},
                  {key: "{filler}", value: 308}, {key: "{filler}", value: 309}, {key: "{filler}", value: 310}, {key: "{filler}", value: 311},
                  {key: "{filler}", value: 312}, {key: "{filler}", value: 313}, {key: "{filler}", value: 314}, {key: "{filler}", value: 315},
                  {key: "{filler}", value: 316}, {key: "{filler}", value: 317}, {key: "{filler}", value: 318}, {key: "{filler}", value: 319},
                  {key: "{filler}", value: 320}, {key: "{filler}", value: 321}, {key: "{filler}", value: 322}, {key: "{filler}", value: 323},
                  {key: "{filler}", value: 324}, {key: "{filler}", value: 325}, {key: "{filler}", value: 326}, {key: "{filler}", value: 327},
                  {key: "{filler}", value: 328}, {key: "{filler}", value: 329}, {key: "{filler}", value: 330}, {key: "{filler}", value: 331},
                  {key: "{filler}", value: 332}, {key: "{filler}", value: 333}, {key: "{filler}", value: 334}, {key: "{filler}", value: 335},
                  {key: "{filler}", value: 336}, {key: "{filler}", value: 337}, {key: "{filler}", value: 338}, {key: "{filler}", value: 339},
                  {key: "{filler}", value: 340}, {key: "{filler}", value: 341}, {key: "{filler}", value: 342}, {key: "{filler}", value: 343},
                  {key: "{filler}", value: 344}, {key: "{filler}", value: 345}, {key: "{filler}", value: 346}, {key: "{filler}", value: 347},
                  {key: "{filler}", value: 348}, {key: "{filler}", value: 349},
                  ]
