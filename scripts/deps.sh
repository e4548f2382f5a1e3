#!/bin/sh
# deps.sh [compare|lint]: installs what the tests need and this machine lacks: Debian
# packages, Traefik and mailpit (as root), and the npm packages of the tests and of web/client, in a few minutes.
# With `compare` also what `make bench-compare` needs: nchan and the npm packages of
# loadtest/peers. With `lint` only what `make lint` needs: npm packages, ruff and mypy.
# Does nothing if nothing is missing. Without root or apt-get it
# prints what it could not install and succeeds, unless CI is set.
set -eu
cd "$(dirname "$0")/.."
compare=
[ "${1:-}" != compare ] || compare=yes

work=$(mktemp -d)
log=$work/log
trap 'rm -rf "$work"' EXIT

# lacking THING...: the tests that need it are skipped, or fail in CI.
lacking() {
	echo "deps: not installed: $*. Tests that need it are skipped; with CI=true they fail."
}

# quietly COMMAND...: prints its output only if it fails.
quietly() {
	"$@" >"$log" 2>&1 || { cat "$log" >&2; return 1; }
}

# packages DIRECTORY...: installs their npm packages. npm writes node_modules/.package-lock.json
# last, so an interrupted install counts as missing.
packages() {
	for dir; do
		installed=$dir/node_modules/.package-lock.json
		[ ! -f "$installed" ] || [ -n "$(find "$dir/package-lock.json" -newer "$installed")" ] || continue
		if ! command -v npm >/dev/null 2>&1; then
			lacking "the packages of $dir (no npm)"
		else
			echo "deps: installing the npm packages of $dir"
			if ! npm --prefix "$dir" ci --no-audit --no-fund --loglevel=error; then
				[ -z "${CI:-}" ] || exit 1
				lacking "the packages of $dir (npm failed)"
			fi
		fi
	done
}

packages scripts/lint web/client examples/team
# Debian has no ruff. Delete the directory after changing a version.
linters=$PWD/scripts/lint/.python
if [ -x "$linters/bin/mypy" ] && [ -x "$linters/bin/ruff" ]; then
	:
elif ! command -v micromamba >/dev/null 2>&1; then
	lacking "ruff and mypy (no micromamba)"
else
	echo "deps: installing ruff and mypy with micromamba"
	if ! quietly micromamba create -y -p "$linters" -c conda-forge ruff=0.16 mypy=1; then
		[ -z "${CI:-}" ] || exit 1
		lacking "ruff and mypy (micromamba failed)"
	fi
fi
[ "${1:-}" != lint ] || exit 0

# tests/install takes the dependencies of Herald's module from this cache.
quietly go mod download || [ -z "${CI:-}" ]

missing=
for program in redis-server nginx chromium firefox-esr; do    # each is the name of its package, too
	command -v "$program" >/dev/null 2>&1 || missing="$missing $program"
done
command -v xvfb-run >/dev/null 2>&1 || missing="$missing xvfb xauth"
command -v xdotool >/dev/null 2>&1 || missing="$missing xdotool"
ls /usr/lib/*/webkit2gtk-4.*/MiniBrowser >/dev/null 2>&1 || missing="$missing libwebkit2gtk-4.1-0"
/usr/bin/python3 -c 'import setuptools, pip, wheel' 2>/dev/null || missing="$missing python3-pip python3-setuptools python3-wheel"
command -v luacheck >/dev/null 2>&1 || missing="$missing lua-check"
command -v systemd-analyze >/dev/null 2>&1 || missing="$missing systemd"
[ -z "$compare" ] || [ -e /usr/lib/nginx/modules/ngx_nchan_module.so ] || missing="$missing libnginx-mod-nchan"
# Without the packages that Debian recommends with them, such as another daemon.
bare=
[ -d /usr/lib/python3/dist-packages/django ] || bare=" python3-django"
for program in prometheus haproxy caddy; do
	command -v "$program" >/dev/null 2>&1 || bare="$bare $program"
done

if [ -n "$missing$bare" ]; then
	if ! command -v apt-get >/dev/null 2>&1; then
		lacking "$missing$bare (no apt-get)"
	elif [ "$(id -u)" -ne 0 ]; then
		lacking "$missing$bare (not root)"
	else
		echo "deps: installing$missing$bare with apt-get; a few minutes"
		export DEBIAN_FRONTEND=noninteractive
		# A mirror that is just being updated refuses once.
		# shellcheck disable=SC2086 # lists of words
		if ! { quietly apt-get update || { sleep 5; quietly apt-get update; }; } || ! quietly apt-get install -y $missing ||
			! quietly apt-get install -y --no-install-recommends $bare; then
			[ -z "${CI:-}" ] || exit 1
			lacking "$missing$bare (apt-get failed)"
		fi
	fi
fi

# Debian has neither, and conda-forge's are single files.
for package in traefik=3 mailpit=1; do
	program=${package%=*}
	if command -v "$program" >/dev/null 2>&1; then
		continue
	elif ! command -v micromamba >/dev/null 2>&1; then
		lacking "$program (no micromamba)"
	elif [ "$(id -u)" -ne 0 ]; then
		lacking "$program (not root)"
	else
		echo "deps: installing $program with micromamba"
		if quietly micromamba create -y -p "$work/$program" -c conda-forge "$package"; then
			install "$work/$program/bin/$program" /usr/local/bin
		else
			[ -z "${CI:-}" ] || exit 1
			lacking "$program (micromamba failed)"
		fi
	fi
done

packages tests/e2e/node tests/e2e/runtimes tests/e2e/frameworks tests/e2e/betterauth ${compare:+loadtest/peers}
