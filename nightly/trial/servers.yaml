apiVersion: kab.dev/v1alpha1
kind: Suite
metadata: { name: servers, summary: The two ways to a second API server. }
spec:
  parts:
    - title: A second API server
      run:
        - { scenario: own-api-server }
        - { scenario: rolling-restart-storm }
