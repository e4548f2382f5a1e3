#!/bin/sh
# jslint.sh: checks the JavaScript and TypeScript files below the current directory, except
# those in scripts/lint/exempt.txt. oxlint checks all of them. tsc checks all but tests, with
# strict types. Without these tools it succeeds, unless CI is set.
set -eu
scripts=$(cd "$(dirname "$0")" && pwd)
oxlint=$scripts/lint/node_modules/.bin/oxlint
tsc=$scripts/../web/client/node_modules/.bin/tsc

if [ ! -x "$oxlint" ] || [ ! -x "$tsc" ]; then
	echo "jslint: oxlint or tsc is not installed: run \`make deps\`"
	[ -z "${CI:-}" ]
	exit
fi

# unexempt: drops the lines that begin with an exempt path.
unexempt() {
	awk 'NR == FNR { if (/^[^#]/) exempt[$0]; next }
		{ for (path in exempt) if ($0 == path || index($0, path ~ /\/$/ ? path : path "(") == 1) next; print }' \
		"$scripts/lint/exempt.txt" -
}

files=$(find . \( -name node_modules -o -path ./site/dist -o -name '.?*' ! -name .vitepress \) -prune -o -type f -print |
	sed -nE 's#^\./(.*\.([cm]?[jt]s|[jt]sx))$#\1#p' | unexempt | sort)
[ -n "$files" ] || exit 0

status=0
# shellcheck disable=SC2086 # a list of paths
"$oxlint" --config "$scripts/lint/oxlintrc.jsonc" --deny-warnings --report-unused-disable-directives --format unix $files || status=1

# The browser client and the inbox have strict projects, which include every file of their source.
for project in web/client web/inbox; do
	[ ! -d "$project" ] || "$tsc" --project "$project" --noEmit || status=1
done

source=$(echo "$files" | grep -vE '^web/(client/src|inbox)/|(^|/)(tests?|testdata)/|\.test\.') || exit $status
# tsc also reports on the exempt files that these import.
# shellcheck disable=SC2086 # a list of paths
if ! errors=$("$tsc" --ignoreConfig --noEmit --pretty false --strict --allowJs --checkJs --skipLibCheck --jsx preserve \
	--target es2022 --module preserve $source 2>&1); then
	if [ -z "$errors" ] || echo "$errors" | grep -v '^ ' | unexempt | grep .; then
		status=1
	fi
fi
exit $status
