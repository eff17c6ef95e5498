apiVersion: kab.dev/v1alpha1
kind: Suite
metadata: { name: clients, summary: "Detours to a tenant's data, an old client, and hung clients." }
spec:
  parts:
    - title: Clients and permissions
      run:
        - { scenario: indirect-access }
        - { scenario: confused-controller }
        - { scenario: old-client-erases }
        - { scenario: stalled-clients }
