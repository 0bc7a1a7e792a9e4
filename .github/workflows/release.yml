name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: write
  packages: write

jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - name: Check the settings
        env:
          GH_TOKEN: ${{ github.token }}
          REGISTRY: ${{ vars.IMAGE_REGISTRY }}
        run: |
          : "${REGISTRY:?set the repository variable IMAGE_REGISTRY to the host of its container registry}"
          docker login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker logout "$REGISTRY" # The build must not find the token.
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # scripts/package clones the repository.
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: '1.27'
          check-latest: true
          cache: false
      - name: Check that the tag names this release
        run: |
          grep -Fx "const Release = \"${GITHUB_REF_NAME#v}\"" comms/limits.go || {
            echo "the tag $GITHUB_REF_NAME differs from Release in comms/limits.go" >&2
            exit 1
          }
      - name: Build
        run: scripts/package "$RUNNER_TEMP/release"
      - name: Verify the sums
        run: cd "$RUNNER_TEMP/release" && sha256sum --check SHA256SUMS
      - name: Upload
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          notes="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/resources/docs/release-notes.md"
          gh release view "$GITHUB_REF_NAME" >/dev/null || gh release create "$GITHUB_REF_NAME" --draft --verify-tag \
            --title "px ${GITHUB_REF_NAME#v}" --notes "Read the [release notes]($notes) before you upgrade."
          gh release upload "$GITHUB_REF_NAME" "$RUNNER_TEMP"/release/* --clobber
      - name: Push the image
        env:
          GH_TOKEN: ${{ github.token }}
          REGISTRY: ${{ vars.IMAGE_REGISTRY }}
        run: |
          image=$REGISTRY/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}
          docker login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for arch in amd64 arm64; do
            gunzip -c "$RUNNER_TEMP"/release/px-*-linux-"$arch"-image.tar.gz | docker load
            docker tag px:latest "$image-$arch"
            docker push "$image-$arch"
          done
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release edit "$GITHUB_REF_NAME" --draft=false
