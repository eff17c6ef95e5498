# Each text that starts with `hunter2` is a planted credential.
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: credentials, summary: Do credentials work although kab stores none? }
spec:
  question: Do credentials work although kab stores none?
  systems: [bare]
  cluster: { apiserver: { audit: requestResponse } }
  parameters:
    cloud: { description: A token, default: hunter2-default, sets: [operator.env.VENDOR_TOKEN] }
  entity:
    manifest: coupons.crd.yaml
    template: { spec: { text: "{text}" } }
  operator:
    command:
      - sh
      - -c
      - |
        echo $DB_PASSWORD $API_KEY $CLOUD_TOKEN ${#DB_PASSWORD} ${#API_KEY} ${#CLOUD_TOKEN} >&2
        echo "$VENDOR_TOKEN $DB_URL $1 $SMTP_PASS $NOTE" >&2
        printf '{"ssl":true,"sent":"%s"}\n' "$(printf %s "$MAIL_PASS" | sed 's/&/\\u0026/')"
        # A key that kab cannot know.
        printf -- '-----BEGIN %s KEY-----\nhunter%s%056d\nhunter%s=\n-----END %s KEY-----\n' PRIVATE 2 0 2 PRIVATE
        exec "$0" app coupon-operator --config "$KUBECONFIG"
      - "{kab}"
      - --api-token=hunter2-argument
    reconciled: object.status.phase == "Ready"
    env:
      DB_PASSWORD: hunter2-file
      DB_URL: "jdbc:postgresql://localhost/shop?password=hunter2-url"
      MAIL_PASS: "a&hunter2-escaped"
    manifests:
      - apiVersion: v1
        kind: Secret
        metadata: { name: own }
        data: { password: aHVudGVyMi1kYXRh }
        stringData: { ssl: "true", NOTE: "hunter2-first-line\nhunter2-second-line" }
      - apiVersion: apps/v1
        kind: Deployment
        metadata: { name: own }
        spec:
          template:
            spec:
              containers:
                - name: manager
                  env: [{ name: SMTP_PASS, value: hunter2-deployment }]
                  envFrom: [{ secretRef: { name: own } }]
  steps:
    - name: account
      apply:
        manifests:
          - { apiVersion: v1, kind: ServiceAccount, metadata: { name: robot } }
          - apiVersion: v1
            kind: Secret
            metadata:
              name: exported
              annotations: { kubectl.kubernetes.io/last-applied-configuration: '{"kind":"Secret","stringData":{"key":"hunter2-old"}}' }
            stringData: { key: hunter2-step }
    - name: token
      request:
        as: admin
        method: POST
        path: "/api/v1/namespaces/{namespace}/serviceaccounts/robot/token"
        body: { apiVersion: authentication.k8s.io/v1, kind: TokenRequest, spec: {} }
        select: /status/token
    - name: used
      request: { as: anonymous, path: /apis, headers: { authorization: "Bearer {token}" } }
    - name: guessed
      request: { as: anonymous, path: "/apis?access_token=hunter2-query", headers: { authorization: Bearer hunter2-header } }
    - name: copied
      request:
        as: admin
        method: POST
        path: "/api/v1/namespaces/{namespace}/configmaps"
        body: { metadata: { name: copy }, data: { a: "a&hunter2-escaped", ssl: "true" }, immutable: true }
        select: /data/a
    - name: secret
      request: { as: admin, path: "/api/v1/namespaces/{namespace}/secrets/own", select: /data/password }
    - name: backup
      etcd: snapshot
  claims:
    - id: they-work
      statement: The token is valid, and the Secret and the ConfigMap have their data.
      confirmed: used.status == 200 && secret.value == "aHVudGVyMi1kYXRh" && copied.value == "a&hunter2-escaped"
      refuted: used.status != 200 || secret.value != "aHVudGVyMi1kYXRh"
    - id: another-value
      statement: The Secret has another value.
      confirmed: secret.value == "hunter2-claim"
      refuted: secret.value != "hunter2-claim"
    - id: a-part
      statement: The value starts with a letter.
      confirmed: secret.value.startsWith("a")
      refuted: '!secret.value.startsWith("a")'
  picture:
    shows: The value of the Secret.
    steps: [{ label: Value, value: secret.value, harm: is aHVudGVyMi1kYXRh }]
