# A tag `v1.2.3` releases the version that Cargo.toml has: image, packages, SBOMs and chart, each signed and attested.
name: Release
on:
  push: {tags: ["v*"]}
permissions: {}
concurrency: release

jobs:
  ci:
    uses: ./.github/workflows/ci.yml
    permissions:
      contents: read

  nightly:
    uses: ./.github/workflows/nightly.yml
    permissions:
      contents: read

  # Runs the code of all dependencies, and so may write nothing. It uses no cache, so that a release contains nothing
  # that another workflow has compiled.
  build:
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    container: rust:1.95.0-bookworm # the oldest system that the packages are for
    timeout-minutes: 120
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - name: Compare the tag with the versions of program and chart
        run: |
          version=${GITHUB_REF_NAME#v}
          grep -qx "version = \"$version\"" Cargo.toml
          grep -Eqx "appVersion: \"?$version\"?" helm/automatosx/Chart.yaml
      - run: git config --global --add safe.directory "$PWD" # the folder belongs to a user outside of the container
      - run: make image package
      - id: sbom
        run: echo "file=$(ls target/package/*.image.cdx.json)" >>"$GITHUB_OUTPUT"
      - name: Refuse known vulnerabilities that have a fix
        uses: anchore/scan-action@e1165082ffb1fe366ebaf02d8526e7c4989ea9d2 # v7.4.0
        with:
          sbom: ${{ steps.sbom.outputs.file }}
          only-fixed: true
          severity-cutoff: high
          output-format: table
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: package-${{ matrix.architecture }}
          path: target/package
          if-no-files-found: error

  publish:
    needs: [ci, nightly, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write # the release
      packages: write # image and chart
      id-token: write # signatures without a key to keep
      attestations: write # of origin and contents
      artifact-metadata: write # which links them to the image
    outputs:
      image: ${{ steps.push.outputs.image }}@${{ steps.push.outputs.image-digest }}
      chart: ${{ steps.push.outputs.chart }}@${{ steps.push.outputs.chart-digest }}
    env:
      # A private repository can store attestations only with GitHub Enterprise Cloud. There, set the variable ATTEST to true.
      ATTEST: ${{ !github.event.repository.private || vars.ATTEST == 'true' }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: {pattern: package-*, merge-multiple: true, path: package}
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
      - name: Pack the chart, with the image and the runbooks of this release
        run: |
          sed -i "s|^\(  repository: [^/]*\)/[^/]*|\1/${GITHUB_REPOSITORY_OWNER,,}|" helm/automatosx/values.yaml
          sed -i "s|runbook_url: .*/blob/main/|runbook_url: $GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/|" \
            helm/automatosx/alerts/*.yaml
          helm package helm/automatosx --destination package
      - name: Check the chart before anything is pushed
        env:
          GITHUB_TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v}
          registry=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}
          printf '%s\n' "VERSION=$version" "REGISTRY=$registry" >>"$GITHUB_ENV"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GITHUB_TOKEN"
          .github/check_chart.sh package/automatosx-*.tgz "$registry/automatosx:$version" "oci://$registry/charts/automatosx"

      # The files are signed and attested first. If either service is unavailable, the release fails with nothing pushed.
      - name: Sign the files
        run: |
          cd package
          sha256sum -- * >SHA256SUMS
          for file in *; do cosign sign-blob --yes --bundle "$file.sigstore.json" "$file"; done
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: env.ATTEST == 'true'
        with: {subject-checksums: package/SHA256SUMS}
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: env.ATTEST == 'true'
        with:
          subject-path: |
            package/*_amd64.deb
            package/*-amd64.tar.gz
          sbom-path: package/automatosx-${{ env.VERSION }}-linux-amd64.cdx.json
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: env.ATTEST == 'true'
        with:
          subject-path: |
            package/*_arm64.deb
            package/*-arm64.tar.gz
          sbom-path: package/automatosx-${{ env.VERSION }}-linux-arm64.cdx.json

      - name: Push image and chart, and sign them
        id: push
        run: |
          image=$REGISTRY/automatosx
          chart=$REGISTRY/charts/automatosx
          images=()
          for architecture in amd64 arm64; do
            skopeo copy --preserve-digests --digestfile digest \
              "oci-archive:package/automatosx-$VERSION-$architecture.image.tar" "docker://$image:$VERSION-$architecture"
            images+=("$image@$(cat digest)")
            echo "$architecture-digest=$(cat digest)" >>"$GITHUB_OUTPUT"
          done
          # The version's tag names an index, from which each machine pulls the image for its architecture.
          docker buildx imagetools create --tag "$image:$VERSION" "${images[@]}"
          index=sha256:$(skopeo inspect --raw "docker://$image:$VERSION" | sha256sum | cut -d ' ' -f 1)
          cosign sign --yes --recursive "$image@$index"
          echo "image=$image" >>"$GITHUB_OUTPUT"
          echo "image-digest=$index" >>"$GITHUB_OUTPUT"

          helm push package/automatosx-*.tgz "oci://${chart%/*}" 2>&1 | tee pushed
          digest=$(grep -o 'sha256:[0-9a-f]*' pushed)
          cosign sign --yes "$chart@$digest"
          echo "chart=$chart" >>"$GITHUB_OUTPUT"
          echo "chart-digest=$digest" >>"$GITHUB_OUTPUT"
      # The provenance of the image and the chart, and the SBOM of each image.
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: env.ATTEST == 'true'
        with:
          subject-name: ${{ steps.push.outputs.image }}
          subject-digest: ${{ steps.push.outputs.image-digest }}
          push-to-registry: true
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: env.ATTEST == 'true'
        with:
          subject-name: ${{ steps.push.outputs.chart }}
          subject-digest: ${{ steps.push.outputs.chart-digest }}
          push-to-registry: true
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: env.ATTEST == 'true'
        with:
          subject-name: ${{ steps.push.outputs.image }}
          subject-digest: ${{ steps.push.outputs.amd64-digest }}
          sbom-path: package/automatosx-${{ env.VERSION }}-amd64.image.cdx.json
          push-to-registry: true
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: env.ATTEST == 'true'
        with:
          subject-name: ${{ steps.push.outputs.image }}
          subject-digest: ${{ steps.push.outputs.arm64-digest }}
          sbom-path: package/automatosx-${{ env.VERSION }}-arm64.image.cdx.json
          push-to-registry: true

      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes package/*

  # A new package can be private even in a public repository. This is a separate job, so that you can change the
  # visibility and re-run the check without publishing again.
  check-public:
    needs: publish
    if: ${{ !github.event.repository.private }}
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - name: Pull the manifests of the image and the chart without credentials
        env:
          IMAGE: ${{ needs.publish.outputs.image }}
          CHART: ${{ needs.publish.outputs.chart }}
        run: |
          status=0
          for package in "$IMAGE" "$CHART"; do
            skopeo inspect --raw --no-creds --retry-times 3 "docker://$package" >/dev/null && continue
            echo "::error::Cannot pull ${package%@*} anonymously. See docs/getting-started/install.md#make-the-image-and-the-chart-public"
            status=1
          done
          exit "$status"

  # Like `build`, this job runs the code of dependencies, so it has no write permissions.
  docs:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: ./.github/actions/setup
        with: {cache: docs}
      - name: Build the manual
        run: |
          DOCS_REF=$GITHUB_REF_NAME DOCS_BASE=/${GITHUB_REPOSITORY#*/}/ make docs
          tar --create --dereference --file artifact.tar --directory "$CARGO_TARGET_DIR/site" .
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: {name: github-pages, path: artifact.tar, if-no-files-found: error}

  # In the repository's settings, the source of Pages must be GitHub Actions, and the environment must allow `v*` tags.
  publish-docs:
    needs: [publish, docs]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write # proves to Pages which workflow deploys
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@d6db90164ac5ed86f2b6aed7e0febac5b3c0c03e # v4.0.5
