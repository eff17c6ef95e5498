apiVersion: kab.dev/v1alpha1
kind: Suite
metadata: { name: races, summary: "A race, and a stolen token." }
spec:
  parts:
    - title: Races and permissions
      run:
        - { scenario: uniqueness-race }
        - { scenario: cluster-admin-operator }
