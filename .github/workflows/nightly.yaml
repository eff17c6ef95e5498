# Runs suite:nightly and suite:nodes every night, as docs/nightly-ci.md describes.
name: Nightly
on:
  schedule: [{ cron: "17 1 * * *" }]
  workflow_dispatch:
permissions: { contents: read, issues: write, pages: write, id-token: write }
concurrency: { group: nightly }
jobs:
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    environment: { name: github-pages, url: "${{ steps.pages.outputs.page_url }}" }
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with: { go-version: "1.26", cache: false }
      - name: Get the results of the night before
        uses: actions/cache/restore@v4
        with: { path: earlier, key: night-, restore-keys: night- }
      - name: Run the suites
        id: run
        run: sudo --preserve-env=PATH,HOME nightly/run.sh night $([ -d earlier ] && echo earlier)
      - name: Search for rare failures after kills
        if: always()
        run: sudo --preserve-env=PATH,HOME env KAB_TEST_SEARCH=50 cargo test -p kab --test all durability
      - name: Test other databases than etcd
        if: always()
        run: sudo --preserve-env=PATH,HOME env KAB_REQUIRE=kine cargo test -p kab --test all datastores
      - name: Find each known defect in both systems
        if: always()
        run: sudo --preserve-env=PATH,HOME env KAB_REQUIRE=both-systems cargo test -p kab --test all must_find -- --test-threads 1
      - name: Open an issue with the summary
        if: failure() && steps.run.outcome == 'failure'
        env: { GH_TOKEN: "${{ github.token }}" }
        run: gh issue create --title "Nightly run $(date -I)" --body-file night/summary.md
      - name: Keep the results for the next night
        if: always()
        run: |
          sudo chown -R "$USER" night
          rm -rf earlier && mv night earlier
      - uses: actions/cache/save@v4
        if: always()
        with: { path: earlier, key: "night-${{ github.run_id }}" }
      - uses: actions/upload-pages-artifact@v4
        if: always()
        with: { path: earlier/pages }
      - uses: actions/deploy-pages@v4
        id: pages
        if: always()
