#!/bin/sh
# release.sh VERSION: builds dist/herald_VERSION_OS_ARCH.tar.gz for each platform, with the
# gateway, its systemd units, openapi.yaml, the licences and the manual (manual.sh), also as a site.
# Beside each is a list of its Go modules, herald_VERSION_OS_ARCH.cdx.json (CycloneDX), and dist/SHA256SUMS has
# the checksums of all. For releases that no workflow of GitHub signs (SECURITY.md), SIGNING_KEY=FILE
# signs those with an SSH key, and BUILDER=URI adds herald_VERSION.provenance.json (provenance.sh).
# PLATFORMS="linux/amd64 …" builds only those, and SBOM=off omits the lists, whose tool is downloaded.
# Go downloads and uses its newest patch (toolchain.sh), unless TOOLCHAIN names one or is `local`.
# Two runs on one commit and Go release give equal archives. Needs GNU tar, GNU sed and Node.js.
set -eu
cd "$(dirname "$0")/.."
version=$1
GOTOOLCHAIN=$(scripts/toolchain.sh)
export GOTOOLCHAIN
sbom=github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@v1.10.0
time=$(git log -1 --format=%ct)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

rm -rf dist
mkdir dist
scripts/manual.sh "$work/manual"
scripts/deps.sh site node site/build.js "$work/manual" "$work/manual/site"
for platform in ${PLATFORMS:-linux/amd64 linux/arm64 darwin/amd64 darwin/arm64}; do
	os=${platform%/*} arch=${platform#*/}
	name=herald_${version}_${os}_${arch}
	cp -R "$work/manual" "$work/$name"
	echo "release: $name, with $(go env GOVERSION)"
	GOOS=$os GOARCH=$arch CGO_ENABLED=0 GOGC=400 GOMEMLIMIT=1GiB go build -trimpath -gcflags=all=-dwarf=false -buildvcs=false \
		-ldflags "-s -X main.version=$version" -o "$work/$name/gateway" ./cmd/gateway
	[ "${SBOM:-}" = off ] ||
		go run $sbom bin -json -std -noserial -notimestamp -version "$version" -output "dist/$name.cdx.json" "$work/$name/gateway"
	cp docs/openapi.yaml docs/openapi-portable.yaml deploy/systemd/* "$work/$name"
	tar -C "$work" --sort=name --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX --mtime="@$time" -cf - "$name" |
		gzip -n >"dist/$name.tar.gz"
done
[ -z "${BUILDER:-}" ] || (cd dist && sha256sum -- *.tar.gz) |
	scripts/provenance.sh "$version" "$(git rev-parse HEAD)" >"dist/herald_$version.provenance.json"
(cd dist && sha256sum herald_* >SHA256SUMS)
cat dist/SHA256SUMS
[ -z "${SIGNING_KEY:-}" ] || ssh-keygen -q -Y sign -n herald-release -f "$SIGNING_KEY" dist/SHA256SUMS
