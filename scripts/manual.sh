#!/bin/sh
# manual.sh DIRECTORY: creates the documentation of a release archive, whose reader has the
# program but no source. It copies the pages, deploy/, the Python SDK, examples/backend and the
# licence, writes THIRD_PARTY_NOTICES, and in each page
#   - omits the lines from <!-- checkout: begin --> to <!-- checkout: end -->,
#   - calls ./gateway where a checkout runs or builds it,
#   - says above the other commands that they need a checkout,
#   - and replaces a link to a file that is not copied with the file's path.
# Needs Go and GNU sed.
set -eu
mkdir "$1"
to=$(cd "$1" && pwd -P)
cd "$(dirname "$0")/.."
git ls-files -z README.md CHANGELOG.md SECURITY.md LICENSE docs deploy \
	internal/channel/email/template sdk/python examples/backend ':!deploy/Dockerfile' | xargs -0 cp --parents -t "$to"
scripts/notices.sh >"$to/THIRD_PARTY_NOTICES"
cd "$to"

find . -name '*.md' | while read -r page; do
	sed -Ei '/^<!-- checkout: begin -->$/,/^<!-- checkout: end -->$/d
		/^make build$/d
		s#go run \./cmd/gateway|scripts/run\.sh|make run\b#./gateway#g
		s#(^|[ `(])bin/gateway#\1./gateway#g' "$page"
	sed -Ezi 's%(```sh\n)(([^`]*[ \n(])?(go (run|test|build) (-[^C]|\./)|make |scripts/))%\1# In a checkout of the source:\n\2%g' "$page"
	grep -oE '\]\([^):#]+[)#]' "$page" | sed 's/^..//; s/.$//' | sort -u | while read -r target; do
		path=$(realpath -m --relative-to=. "$(dirname "$page")/$target")
		[ -e "$path" ] ||
			sed -Ezi "s|\[([^][]*)\]\($target(#[^)]*)?\)|\1 (\`$path\` in the source)|g" "$page"
	done
done
