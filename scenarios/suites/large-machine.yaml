# yaml-language-server: $schema=../../schemas/suite.schema.json
apiVersion: kab.dev/v1alpha1
kind: Suite
metadata:
  name: large-machine
  summary: Tests the recommended design on replicated servers, at loads for which two CPU cores are too few.
spec:
  withoutNeeds: true
  parts:
    - title: Loads for a larger machine
      run:
        - { scenario: design-writes }
        - { scenario: design-subscribers }
