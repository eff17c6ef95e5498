# A tag such as v0.4.0 makes a release: a static program for each architecture, an image, and the Helm chart.
# Every step calls a script of this repository, which also runs on a developer's machine.
name: Release
on:
  push: { tags: ["v*"] }
permissions: { contents: write, packages: write }
jobs:
  build:
    strategy:
      matrix: { runner: [ubuntu-24.04, ubuntu-24.04-arm] }
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/checkout@v5
      - run: release/build.sh dist
      - name: Push the image of this architecture
        env: { TOKEN: "${{ github.token }}" }
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}-$(uname -m)"
          echo "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          release/image.sh "$image" dist
          docker push "$image"
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: dist/*.tar.gz*
  publish:
    needs: build
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v7
        with: { merge-multiple: true, path: dist }
      - run: release/package-chart.sh dist "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      # All files go into this one command, because an immutable release accepts none later.
      - name: Publish programs, chart and checksums
        env: { GH_TOKEN: "${{ github.token }}" }
        run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --generate-notes dist/*
      - name: Join the images of both architectures
        env: { TOKEN: "${{ github.token }}" }
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}"
          echo "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          docker buildx imagetools create --tag "$image" "$image-x86_64" "$image-aarch64"
