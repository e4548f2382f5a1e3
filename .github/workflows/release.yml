name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
  packages: write
  # Signs the archives and the images with this workflow's identity. To check one:
  # gh attestation verify FILE --repo OWNER/REPOSITORY
  id-token: write
  attestations: write
jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    env:
      # In a private repository, attestations need GitHub Enterprise Cloud.
      ATTEST: ${{ !github.event.repository.private || vars.ATTEST == 'true' }}
    steps:
      - uses: actions/checkout@v7
        with: {fetch-depth: 0}
      - uses: actions/setup-go@v7
        with: {go-version: "1.27", check-latest: true}
      - uses: actions/setup-node@v7
        with: {node-version: 26}
      - run: make quick
      - run: make chart
      - run: make release
      - uses: actions/attest-build-provenance@v4
        if: env.ATTEST == 'true'
        with: {subject-path: "dist/*"}
      # The name of an image has no capitals.
      - run: echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}" >>"$GITHUB_ENV"
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - uses: docker/login-action@v4
        with: {registry: ghcr.io, username: "${{ github.actor }}", password: "${{ github.token }}"}
      - uses: docker/build-push-action@v7
        id: image
        with:
          context: .
          file: deploy/Dockerfile
          pull: true
          platforms: linux/amd64,linux/arm64
          build-args: VERSION=${{ github.ref_name }}
          labels: |
            org.opencontainers.image.source=${{ github.server_url }}/${{ github.repository }}
            org.opencontainers.image.revision=${{ github.sha }}
          tags: ${{ env.IMAGE }}:${{ github.ref_name }}
          sbom: true
          provenance: mode=max
          push: true
      - uses: actions/attest-build-provenance@v4
        if: env.ATTEST == 'true'
        with:
          subject-name: ${{ env.IMAGE }}
          subject-digest: ${{ steps.image.outputs.digest }}
          push-to-registry: true
      - uses: docker/build-push-action@v7
        id: data
        with:
          context: .
          file: deploy/Dockerfile
          pull: true
          target: data
          platforms: linux/amd64,linux/arm64
          build-args: VERSION=${{ github.ref_name }}
          labels: |
            org.opencontainers.image.source=${{ github.server_url }}/${{ github.repository }}
            org.opencontainers.image.revision=${{ github.sha }}
          tags: ${{ env.IMAGE }}:${{ github.ref_name }}-data
          sbom: true
          provenance: mode=max
          push: true
      - uses: actions/attest-build-provenance@v4
        if: env.ATTEST == 'true'
        with:
          subject-name: ${{ env.IMAGE }}
          subject-digest: ${{ steps.data.outputs.digest }}
          push-to-registry: true
      # The release appears only if all images start. Docker keeps one platform of a digest at a time.
      - run: |
          for platform in linux/amd64 linux/arm64; do
            for digest in "$DIGEST" "$DATA_DIGEST"; do
              docker run --rm --platform "$platform" "$IMAGE@$digest" --version
              docker image rm "$IMAGE@$digest"
            done
          done
        env:
          DIGEST: ${{ steps.image.outputs.digest }}
          DATA_DIGEST: ${{ steps.data.outputs.digest }}
      - run: gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
