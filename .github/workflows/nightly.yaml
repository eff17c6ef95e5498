# Runs the suites, the benchmarks and the slow tests every night, as docs/nightly-ci.md describes.
name: Nightly
on:
  schedule: [{ cron: "17 1 * * *" }]
  workflow_dispatch:
    inputs:
      accept:
        description: Scenarios whose change is intended, separated by commas; also `bench` and `all`.
permissions: { contents: read, issues: write }
concurrency: { group: nightly }
env:
  KAB_ACCEPT: ${{ inputs.accept }}
jobs:
  suites:
    runs-on: ubuntu-24.04
    timeout-minutes: 355
    outputs: { has-pages: "${{ steps.pages.outcome == 'success' }}" }
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: { go-version: "1.27", cache: false }
      - uses: actions/setup-python@v6
        with: { python-version-file: .python-version }
      # The evidence needs the space, and GitHub promises only 14 GB.
      - run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
      - name: Get the accepted runs and the trends
        uses: actions/cache/restore@v5
        with: { path: night/kept, key: kept-, restore-keys: kept- }
      # The timeout of the job would cancel it, and nothing would report that.
      - name: Run the suites
        run: sudo --preserve-env=PATH,HOME,KAB_ACCEPT timeout --signal=INT --kill-after=5m 325m nightly/run.sh --local night
      - name: Show the summary
        if: always()
        run: |
          sudo chown -R "$USER" night
          cat night/summary.md >> "$GITHUB_STEP_SUMMARY"
      # A red scenario never changes this folder.
      - uses: actions/cache/save@v5
        if: always() && hashFiles('night/kept/**') != ''
        with: { path: night/kept, key: "kept-${{ github.run_id }}-${{ github.run_attempt }}" }
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: suites
          retention-days: 14
          path: |
            night
            !night/kept
            !night/**/ops*.jsonl
            !night/**/series.jsonl
            !night/**/spans
            !night/**/watch
      # With Go, kab would build what it cannot download, and a wrong digest would go unnoticed.
      - name: Download each control plane without Go
        if: always()
        run: |
          trap 'sed -i "1i # kab could not download a control plane; see the log of the job" night/summary.md' ERR
          for module in harness/lab/controlplane/*/go.mod; do
            minor=$(basename "$(dirname "$module")")
            env PATH=/nonexistent KAB_CACHE="$RUNNER_TEMP/empty" target/release/kab assets --kubernetes "$minor"
          done
      - uses: actions/upload-artifact@v7
        id: pages
        if: always() && hashFiles('night/pages/index.html') != ''
        with: { name: pages-local, path: night/pages, retention-days: 1 }
      - if: failure()
        env: { GH_TOKEN: "${{ github.token }}" }
        run: nightly/comment.sh suites night/summary.md

  nodes-and-consistency:
    runs-on: ubuntu-24.04
    timeout-minutes: 130
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: { go-version: "1.27", cache: false }
      - run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
      - name: Get the accepted runs and the trends
        uses: actions/cache/restore@v5
        with:
          path: night/kept
          key: nodes-kept-
          # Until this job has a cache of its own, its references are in that of the job `suites`.
          restore-keys: |
            nodes-kept-
            kept-
      - name: Run suite:consistency and suite:nodes
        run: sudo --preserve-env=PATH,HOME,KAB_ACCEPT timeout --signal=INT --kill-after=5m 110m nightly/run.sh --nodes-and-consistency night
      - name: Show the summary
        if: always()
        run: |
          sudo chown -R "$USER" night
          cat night/summary.md >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/cache/save@v5
        if: always() && hashFiles('night/kept/**') != ''
        with: { path: night/kept, key: "nodes-kept-${{ github.run_id }}-${{ github.run_attempt }}" }
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: nodes-and-consistency
          retention-days: 14
          path: |
            night
            !night/kept
            !night/**/ops*.jsonl
            !night/**/series.jsonl
            !night/**/spans
            !night/**/watch
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: pages-nodes, path: night/pages, retention-days: 1 }
      - if: failure()
        env: { GH_TOKEN: "${{ github.token }}" }
        run: nightly/comment.sh nodes-and-consistency night/summary.md

  families-on-kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 130
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: { go-version: "1.27", cache: false }
      - name: Get the accepted runs and the trends
        uses: actions/cache/restore@v5
        with: { path: night/kept, key: families-kept-, restore-keys: families-kept- }
      - name: Run the main scenario of each family
        run: sudo --preserve-env=PATH,HOME,KAB_ACCEPT timeout --signal=INT --kill-after=5m 110m nightly/run.sh --families night
      - name: Show the summary
        if: always()
        run: |
          sudo chown -R "$USER" night
          cat night/summary.md >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/cache/save@v5
        if: always() && hashFiles('night/kept/**') != ''
        with: { path: night/kept, key: "families-kept-${{ github.run_id }}-${{ github.run_attempt }}" }
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: families
          retention-days: 14
          path: |
            night/summary.md
            night/pages
            night/logs
      - if: failure()
        env: { GH_TOKEN: "${{ github.token }}" }
        run: nightly/comment.sh families night/summary.md

  pages:
    needs: [suites, nodes-and-consistency]
    if: always() && needs.suites.outputs.has-pages == 'true'
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/download-artifact@v7
        with: { name: pages-local, path: pages }
      # That job reports its own failure.
      - uses: actions/download-artifact@v7
        continue-on-error: true
        with: { name: pages-nodes, path: others }
      - name: Join the pages of both jobs
        run: |
          if ! grep -qs '<h1>This night is green' others/index.html; then
            sed -i 's/<h1>This night is green/<h1>This night is red/' pages/index.html
          fi
          if [ -f others/index.html ]; then
            grep '^<ul>' others/index.html >> pages/index.html
            rm others/index.html
            cp -r others/. pages
          else
            echo '<p>suite:consistency and suite:nodes did not run to their end.</p>' >> pages/index.html
          fi
      # pages.yaml adds these to the site.
      - uses: actions/upload-artifact@v7
        with: { name: nightly-pages, path: pages, retention-days: 90, overwrite: true }
      - uses: actions/checkout@v5
        if: failure()
      - if: failure()
        env: { GH_TOKEN: "${{ github.token }}" }
        run: nightly/comment.sh pages

  benchmarks:
    runs-on: ubuntu-24.04
    timeout-minutes: 170
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: { go-version: "1.27", cache: false }
      - name: Install the peers h2load, wrk and oha
        run: |
          sudo apt-get update -qq
          sudo apt-get install -qq -y nghttp2-client wrk
          cargo install --locked oha@1.17.0
      - name: Get the reference
        uses: actions/cache/restore@v5
        with: { path: night/kept, key: bench-kept-, restore-keys: bench-kept- }
      - name: Run the benchmarks
        timeout-minutes: 130
        run: nightly/bench.sh night
      - name: Show the summary
        if: always()
        run: cat night/summary.md >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/cache/save@v5
        if: always() && hashFiles('night/kept/bench.json') != ''
        with: { path: night/kept, key: "bench-kept-${{ github.run_id }}-${{ github.run_attempt }}" }
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: benchmarks, path: night }
      - if: failure()
        env: { GH_TOKEN: "${{ github.token }}" }
        run: nightly/comment.sh benchmarks night/summary.md

  operators:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: { go-version: "1.27", cache: false }
      - uses: actions/setup-java@v5
        with: { distribution: temurin, java-version: "25" }
      - run: nightly/operators.sh night
        timeout-minutes: 80
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: operators
          path: |
            night
            !night/build
      - if: failure()
        env: { GH_TOKEN: "${{ github.token }}" }
        run: nightly/comment.sh operators

  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix: { half: [tests, searches] }
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: { go-version: "1.27", cache: false }
      - uses: actions/setup-python@v6
        with: { python-version-file: .python-version }
      - run: sudo --preserve-env=PATH,HOME,CI,GITHUB_ACTIONS bash .ci/run nightly ${{ matrix.half }}
        timeout-minutes: 230
      - if: failure()
        env: { GH_TOKEN: "${{ github.token }}" }
        run: nightly/comment.sh ${{ matrix.half }}
