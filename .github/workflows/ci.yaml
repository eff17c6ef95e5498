name: CI
on:
  push: { branches: [main] }
  pull_request:
permissions: { contents: read }
jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: { go-version: "1.27", cache: false }
      - uses: actions/setup-python@v6
        with: { python-version-file: .python-version }
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cache
            ~/.cargo/registry
          key: kab-${{ hashFiles('Cargo.lock', 'harness/lab/*/go.sum', 'harness/lab/controlplane/*/go.sum') }}
      - run: sudo --preserve-env=PATH,HOME,CI,GITHUB_ACTIONS bash .ci/run
      - name: Let the cache action read what root has written
        run: sudo chown -R "$USER" ~/.cache ~/.cargo
