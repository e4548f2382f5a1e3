#!/bin/sh
# linkcache.sh COMMAND...: for go's -toolexec. Go's cache holds compiled packages, but it links every test
# and program again, which takes a tenth of the tests' CPU time. This keeps what the linker wrote, under
# the build ID, which go derives from all of the linker's input. It passes other commands on.
set -eu
KEPT=150 # the most recently used programs; both tiers link about 120

linker='' id='' output='' previous=''
for argument; do
	case $argument in
	*/link) linker=$argument ;;
	-buildid=?*) id=${id:-$argument} ;; # go's own comes first
	esac
	[ "$previous" != -o ] || output=$argument
	previous=$argument
done
[ -n "$linker" ] && [ -n "$id" ] && [ -n "$output" ] || exec "$@"

cache=${XDG_CACHE_HOME:-${HOME:-}/.cache}/herald/linked
kept=$cache/$(echo "${id#*=}" | tr / .)
# A crash can leave an empty file, which a shell would run with success.
if [ -s "$kept" ] && cp "$kept" "$output" 2>/dev/null; then
	touch -c "$kept" 2>/dev/null || true
	exit
fi

rm -f "$output"
"$@"
# A cache that is full or read-only fails no build.
{
	mkdir -p "$cache" && cp "$output" "$kept.$$" && mv "$kept.$$" "$kept" || rm -f "$kept.$$"
	cd "$cache" && ls -t | tail -n +$((KEPT + 1)) | xargs -r rm -f --
} 2>/dev/null || true
