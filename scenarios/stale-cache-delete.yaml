# yaml-language-server: $schema=../schemas/scenario.schema.json
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata:
  name: stale-cache-delete
  title: A controller with an outdated cache can delete an object that is in use
  summary: Can a controller delete an object because its watch is behind?
spec:
  risk: stale-cache-delete
  severity: major
  question: >-
    A controller deletes Todos that its watch shows as unused. kab delays the connection between the
    controller's API server and etcd by 5 s in each direction. A user then marks a Todo as in use,
    through a second API server. Does the controller still delete it? kab sends the controller's watch
    and DELETE itself; no client-go informer runs. This shows that the loss is possible, not how often it occurs.
  evidence:
    - says: A controller can go back in time and act on outdated data
      url: https://github.com/kubernetes/kubernetes/issues/59848
    - says: An operator read outdated data, and deleted a volume that was in use
      url: https://github.com/instaclustr/cassandra-operator/issues/402
  mitigation: Send the resourceVersion from the cache as a precondition with each delete.
  impact: dataLoss
  affects: { when: a controller decides from its cache what to delete }
  noBaseline: >-
    kab runs no cache or replica of PostgreSQL. A client that deletes rows because of an outdated copy
    needs a condition, too.
  remedies:
    - name: delete-precondition
      what: Send the resourceVersion from the cache as a precondition with the DELETE.
      cost: It protects only against changes of the deleted object, not of other objects that the decision used.
      managed: true
      set:
        steps.deleted.request.body.preconditions: { resourceVersion: "{cachedVersion}" }
        steps.cleaned.request.body.preconditions: { resourceVersion: "{made}" }
      expect: refuted
  picture:
    shows: A controller deletes unused objects, while its API server is behind.
    setups: [{ label: A plain DELETE }, { label: With a precondition, in: delete-precondition }]
    steps:
      - { label: "The controller's API server falls behind" }
      - { label: A user marks the object as in use, value: used }
      - { label: "The controller's watch shows it as", value: cached.value, harm: is unused }
      - { label: The controller deletes it, value: deleted, harm: works }
      - { label: The object in use, value: read, harm: fails, words: { "404": is gone, "200": still exists } }
  tier: quick
  systems: [hardened]
  cluster: { apiserver: { replicas: 2 } }

  steps:
    # The user will need todo-0 again, but not todo-1.
    - name: made
      request:
        via: apiserver
        method: POST
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos"
        body:
          apiVersion: k8sasbackend.com/v1
          kind: Todo
          metadata: { name: "todo-{i}" }
          spec: { message: unused, when: "2030-01-01T00:00:00Z" }
        select: /metadata/resourceVersion
        repeat: 2
    # With a selector, the LIST succeeds only when the watch cache is ready.
    - name: known
      request:
        via: apiserver
        server: 1
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?resourceVersion=0&fieldSelector=metadata.name%3Dtodo-1"
        select: /items/0/spec/message
        until: { status: 200, found: true, atMost: 20s }
    - name: behind
      fault: { node: { name: kube-apiserver-1, becomes: slow, by: 5s } }
    - name: used
      request:
        via: apiserver
        method: PATCH
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/todo-0"
        body: { spec: { message: in use } }
    # The first event has the latest version that this API server can have sent to any watcher.
    - name: cached
      request:
        via: apiserver
        server: 1
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?watch=true&resourceVersion=0&timeoutSeconds=1&fieldSelector=metadata.name%3Dtodo-0"
        select: /0/object/spec/message
    - name: cachedVersion
      parallel: true
      request:
        via: apiserver
        server: 1
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos?watch=true&resourceVersion=0&timeoutSeconds=1&fieldSelector=metadata.name%3Dtodo-0"
        select: /0/object/metadata/resourceVersion
    - name: deleted
      request:
        via: apiserver
        server: 1
        method: DELETE
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/todo-0"
        body: { propagationPolicy: Background }
        deadline: 60s
    - name: recovered
      parallel: true
      after: 1s
      fault: { node: { name: kube-apiserver-1, becomes: healthy } }
    - name: read
      request: { via: apiserver, path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/todo-0" }
    - name: cleaned
      request:
        via: apiserver
        server: 1
        method: DELETE
        path: "/apis/k8sasbackend.com/v1/namespaces/{namespace}/todos/todo-1"
        body: { propagationPolicy: Background }
        deadline: 60s

  claims:
    - id: an-object-in-use-is-deleted
      statement: The watch still shows the Todo as unused, and the controller's DELETE removes it.
      otherwise: The watch still shows the Todo as unused, but the API server rejects the controller's DELETE.
      problem: confirmed
      needs: [used.status == 200, cached.value == "unused"]
      confirmed: deleted.status == 200 && read.status == 404
      refuted: deleted.status == 409 && read.status == 200
      threshold: One deleted object confirms this.
      expect: { hardened: confirmed }

    - id: an-unused-object-is-deleted
      control: true
      statement: The same DELETE succeeds for a Todo that did not change.
      otherwise: The same DELETE fails for a Todo that did not change.
      confirmed: cleaned.status == 200
      refuted: cleaned.status != 200
