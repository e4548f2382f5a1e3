# shellcheck shell=sh
# The linters, the tests and run.sh source this. With the same flags they share one compilation, also between
# checkouts. These flags halve its cost:
#
#   - no debug information;
#   - no inlining in our packages and go-redis, which otherwise has its clients' methods compiled again in
#     each package that uses them. The limiter keeps it for a test that counts an iterator's allocations;
#   - less garbage collection in the compiler and the linker. The tests keep the default.
GOFLAGS=$(go env GOFLAGS)
case $GOFLAGS in
*-dwarf=false*) ;; # an outer script has set them
*)
	GOFLAGS="-trimpath -ldflags=-w -gcflags=all=-dwarf=false \
'-gcflags=herald/...=-dwarf=false -l' '-gcflags=github.com/redis/go-redis/...=-dwarf=false -l' \
-gcflags=herald/limiter=-dwarf=false '-toolexec=env GOGC=400' $GOFLAGS"
	;;
esac
export GOFLAGS CGO_ENABLED=0
# By default the race detector makes every process sleep for a second before it exits.
export GORACE="atexit_sleep_ms=0 ${GORACE:-}"
# Where deps.sh links the programs that Debian lacks.
PATH=$PATH:${XDG_CACHE_HOME:-$HOME/.cache}/herald/bin
