# Deploys the site, with the pages of the last night below nightly/. CONTRIBUTING.md describes it.
name: Pages
on:
  push: { branches: [main] }
  workflow_run: { workflows: [Nightly], types: [completed] }
  workflow_dispatch:
permissions: { contents: read }
concurrency: { group: pages }
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions: { contents: read, actions: read, pages: read }
    outputs:
      has-pages: ${{ steps.pages.outcome == 'success' }}
      build: ${{ steps.mark.outputs.build }}
    env: { GH_TOKEN: "${{ github.token }}" }
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with: { python-version-file: .python-version }
      - uses: actions/cache@v5
        with: { path: ~/.cache/kab/tools, key: "site-${{ hashFiles('release/site/build.sh') }}" }
      # If this fails, nothing is deployed, so the site keeps its night. A fork could upload an artifact of that name, too.
      - name: Get the pages of the last night
        run: |
          own='.workflow_run.head_repository_id == .workflow_run.repository_id and .workflow_run.head_branch == "main"'
          run=$(gh api "repos/$GITHUB_REPOSITORY/actions/artifacts?name=nightly-pages&per_page=100" \
            --jq "[.artifacts[] | select((.expired | not) and $own)] | max_by(.created_at) | .workflow_run.id // empty")
          [ -z "$run" ] || gh run download "$run" --name nightly-pages --dir "$RUNNER_TEMP/night"
      - name: Build the site
        run: |
          options=(--repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY")
          [ ! -d "$RUNNER_TEMP/night" ] || options+=(--nightly "$RUNNER_TEMP/night")
          release/site/build.sh "${options[@]}"
      - name: Write the id of this run into the site
        id: mark
        run: |
          build=$GITHUB_RUN_ID-$GITHUB_RUN_ATTEMPT
          echo "$build" > target/site/public/build.txt
          echo "build=$build" >> "$GITHUB_OUTPUT"
      - name: Check whether the repository has Pages
        id: pages
        continue-on-error: true
        run: test "$(gh api "repos/$GITHUB_REPOSITORY/pages" --jq .build_type)" = workflow
      - uses: actions/upload-pages-artifact@v5
        with: { path: target/site/public }

  deploy:
    needs: build
    if: needs.build.outputs.has-pages == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions: { contents: read, pages: write, id-token: write }
    environment: { name: github-pages, url: "${{ steps.deploy.outputs.page_url }}" }
    steps:
      - uses: actions/checkout@v5
      - uses: actions/deploy-pages@v5
        id: deploy
      - name: Read the site back
        env: { URL: "${{ steps.deploy.outputs.page_url }}", BUILD: "${{ needs.build.outputs.build }}" }
        run: release/site/check-deployed.sh "$URL" "$BUILD"

  report:
    needs: [build, deploy]
    if: failure()
    runs-on: ubuntu-24.04
    permissions: { contents: read, issues: write }
    steps:
      - uses: actions/checkout@v5
      - env: { GH_TOKEN: "${{ github.token }}" }
        run: nightly/comment.sh site
