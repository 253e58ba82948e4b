# Builds the selected commit with `./dev release`, and publishes the result. See docs/internals/releasing.md.
name: Release
on: workflow_dispatch
concurrency: release
permissions:
  contents: read
defaults:
  run:
    shell: bash

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The package must link against the libraries of Debian 12. The runner shares its Docker engine with this container.
    container:
      image: debian:bookworm
      options: --init
    outputs:
      version: ${{ steps.release.outputs.version }}
    steps:
      - name: Install what the actions need
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Install a Docker client that is as recent as the runner's engine
        run: tools/test/conda_programs.sh docker-cli >>"$GITHUB_PATH"
      - name: Install the tools that are too old in Debian 12
        run: |
          tools/test/conda_programs.sh cmake=4.4 "python=$(<.python-version)" nodejs=26 >>"$GITHUB_PATH"
          echo CC=clang-22 >>"$GITHUB_ENV"
      - run: ./dev test
      - id: release
        run: |
          ./dev release
          echo "version=$(dpkg-deb --field build/dist/tercet_*.deb Version)" >>"$GITHUB_OUTPUT"
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: build/dist
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
      VERSION: ${{ needs.build.outputs.version }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: dist
      - run: sha256sum --check SHA256SUMS
      - name: Refuse to overwrite a release
        run: |
          if gh release view "v$VERSION"; then
            echo "::error::Version $VERSION is already published. Release a newer commit."
            exit 1
          fi
      - name: Push the images and the chart
        run: |
          registry=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for image in tercet tercet-local tercet-balancer; do
            docker load --input "$image-image_${VERSION}_amd64.tar.gz"
            docker tag "$image:$VERSION" "$registry/$image:$VERSION"
            docker push "$registry/$image:$VERSION"
          done
          helm push "tercet-$VERSION.tgz" "oci://$registry/charts"
      - name: Create the release
        run: |
          gh release create "v$VERSION" tercet* SHA256SUMS --target "$GITHUB_SHA" --title "Tercet $VERSION" \
            --notes "Read the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_SHA/CHANGELOG.md) before you upgrade."
