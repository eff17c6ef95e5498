apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: credentials, summary: Do credentials work although kab stores none? }
spec:
  question: Do credentials work although kab stores none?
  systems: [bare]
  entity:
    manifest: coupons.crd.yaml
    template: { spec: { text: "{text}" } }
  operator:
    command:
      - sh
      - -c
      - >-
        echo $DB_PASSWORD $API_KEY $CLOUD_TOKEN ${#DB_PASSWORD} ${#API_KEY} ${#CLOUD_TOKEN} >&2;
        exec "$0" app coupon-operator --config "$KUBECONFIG"
      - "{kab}"
    reconciled: object.status.phase == "Ready"
    env: { DB_PASSWORD: hunter2-file }
    manifests:
      - { apiVersion: v1, kind: Secret, metadata: { name: own }, data: { password: aHVudGVyMg== } }
  steps:
    - name: account
      apply: { manifests: [{ apiVersion: v1, kind: ServiceAccount, metadata: { name: robot } }] }
    - name: token
      request:
        as: admin
        method: POST
        path: "/api/v1/namespaces/{namespace}/serviceaccounts/robot/token"
        body: { apiVersion: authentication.k8s.io/v1, kind: TokenRequest, spec: {} }
        select: /status/token
    - name: used
      request: { as: anonymous, path: /apis, headers: { authorization: "Bearer {token}" } }
    - name: secret
      request: { as: admin, path: "/api/v1/namespaces/{namespace}/secrets/own", select: /data/password }
  claims:
    - id: they-work
      statement: The token is valid, and the Secret has its data.
      confirmed: used.status == 200 && secret.found
      refuted: used.status != 200 || !secret.found
