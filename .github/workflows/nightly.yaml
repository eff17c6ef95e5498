# Runs the suites, the benchmarks and the slow tests every night, as docs/nightly-ci.md describes.
name: Nightly
on:
  schedule: [{ cron: "17 1 * * *" }]
  workflow_dispatch:
permissions: { contents: read }
concurrency: { group: nightly }
jobs:
  suites:
    runs-on: ubuntu-24.04
    timeout-minutes: 330
    permissions: { contents: read, issues: write, pages: write, id-token: write }
    environment: { name: github-pages, url: "${{ steps.pages.outputs.page_url }}" }
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: { go-version: "1.26", cache: false }
      - name: Get the results of the night before
        uses: actions/cache/restore@v5
        with: { path: earlier, key: night-, restore-keys: night- }
      - name: Run the suites
        id: run
        run: mkdir -p earlier && sudo --preserve-env=PATH,HOME nightly/run.sh night earlier
      # With Go, kab would build what it cannot download, and a wrong digest would go unnoticed.
      - name: Download each control plane without Go
        if: always()
        run: |
          for module in harness/lab/controlplane/*/go.mod; do
            minor=$(basename "$(dirname "$module")")
            env PATH=/nonexistent KAB_CACHE="$RUNNER_TEMP/empty" target/release/kab assets --kubernetes "$minor"
          done
      - name: Open an issue with the summary
        if: failure() && steps.run.outcome == 'failure'
        env: { GH_TOKEN: "${{ github.token }}" }
        run: gh issue create --title "Nightly run $(date -I)" --body-file night/summary.md
      - name: Keep the results for the next night
        if: always()
        run: |
          sudo chown -R "$USER" night
          rm -rf earlier && mv night earlier
      - uses: actions/cache/save@v5
        if: always()
        with: { path: earlier, key: "night-${{ github.run_id }}" }
      - uses: actions/upload-pages-artifact@v5
        if: always()
        with: { path: earlier/pages }
      - uses: actions/deploy-pages@v5
        id: pages
        if: always()

  benchmarks:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    permissions: { contents: read, issues: write }
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: { go-version: "1.26", cache: false }
      - name: Install the peers h2load, wrk and oha
        run: |
          sudo apt-get update -qq
          sudo apt-get install -qq -y nghttp2-client wrk
          cargo install --locked oha@1.17.0
      - name: Get the results of the night before
        uses: actions/cache/restore@v5
        with: { path: earlier/bench.json, key: bench-, restore-keys: bench- }
      - name: Run the benchmarks
        id: run
        run: nightly/bench.sh night earlier
      - name: Open an issue with the summary
        if: failure() && steps.run.outcome == 'failure'
        env: { GH_TOKEN: "${{ github.token }}" }
        run: gh issue create --title "Nightly benchmarks $(date -I)" --body-file night/summary.md
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: benchmarks, path: night }
      - name: Keep the results for the next night
        id: keep
        if: always() && hashFiles('night/bench.json') != ''
        run: |
          cat night/summary.md >> "$GITHUB_STEP_SUMMARY"
          mkdir -p earlier && cp night/bench.json earlier/
      - uses: actions/cache/save@v5
        if: always() && steps.keep.outcome == 'success'
        with: { path: earlier/bench.json, key: "bench-${{ github.run_id }}" }

  operators:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: { go-version: "1.26", cache: false }
      - uses: actions/setup-java@v5
        with: { distribution: temurin, java-version: "17" }
      - run: nightly/operators.sh night
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: operators
          path: |
            night
            !night/build

  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: { go-version: "1.26", cache: false }
      - run: sudo --preserve-env=PATH,HOME,CI,GITHUB_ACTIONS bash .ci/run nightly
