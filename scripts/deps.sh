#!/bin/sh
# deps.sh [lint|test|integration|site|compare [COMMAND...]]: installs what that target of make needs and this machine
# lacks: npm packages, programs from conda-forge, and as root Debian packages. `compare` is for
# `make bench-compare`. The default is `test`. Then it runs the command, and exits with its status.
#
# Its last lines say what it could not install, and how to install that. With CI set it fails instead of running
# the command.
set -eu
cd "$(dirname "$0")/.."

target=${1:-test}
[ $# -eq 0 ] || shift

# npm writes node_modules/.package-lock.json last, so an interrupted install counts as missing.
need_npm() {
	for dir; do
		case "$npm " in *" $dir "*) continue ;; esac
		installed=$dir/node_modules/.package-lock.json
		[ -f "$installed" ] && [ -z "$(find "$dir/package-lock.json" -newer "$installed")" ] || npm="$npm $dir"
	done
}

# need_debian PROGRAM|PATH [PACKAGE...]: the package has the name of the program by default.
need_debian() {
	file=$1
	[ $# -eq 1 ] || shift
	# shellcheck disable=SC2086 # a pattern
	command -v "$file" >/dev/null 2>&1 || ls -d $file >/dev/null 2>&1 || debian="$debian $*"
}

# need_conda PROGRAM=VERSION...: for what Debian lacks. Each gets an environment in $tools, and a link in
# $tools/bin, where goenv.sh and the tests look.
tools=${XDG_CACHE_HOME:-$HOME/.cache}/herald
need_conda() {
	for package; do
		program=${package%=*}
		case $(command -v "$program" || true) in "" | "$tools"/*) ;; *) continue ;; esac # installed otherwise
		[ -x "$tools/$package/bin/$program" ] || conda="$conda $package"
		mkdir -p "$tools/bin"
		ln -sf "$tools/$package/bin/$program" "$tools/bin"
	done
}

# need_server PROGRAM=VERSION...: like need_conda, but beside Debian's version of the program. The link is
# in $tools/newest, which is not on the PATH.
need_server() {
	for package; do
		program=${package%=*}
		[ -x "$tools/$package/bin/$program" ] || conda="$conda $package"
		mkdir -p "$tools/newest"
		ln -sf "$tools/$package/bin/$program" "$tools/newest"
	done
}

# need_dotnet VERSION: like need_conda, for a package that keeps its program outside bin.
need_dotnet() {
	case $(command -v dotnet || true) in "" | "$tools"/*) ;; *) return 0 ;; esac # installed otherwise
	[ -x "$tools/dotnet-sdk=$1/lib/dotnet/dotnet" ] || conda="$conda dotnet-sdk=$1"
	mkdir -p "$tools/bin"
	ln -sf "$tools/dotnet-sdk=$1/lib/dotnet/dotnet" "$tools/bin"
}

need_site() {
	need_npm site
}

need_lint() {
	need_site # for the types of its scripts
	need_npm scripts/lint web/client examples/team examples/channels examples/bookings examples/realtime
	need_conda ruff=0.16 mypy=1
}

need_test() {
	need_npm web/client examples/team tests/e2e/node
	for program in redis-server curl python3 caddy; do need_debian $program; done
	need_debian cc gcc libc6-dev
	need_debian chromium chromium fonts-liberation
	need_debian chromium-headless-shell
	need_debian luacheck lua-check
	need_conda mailpit=1
}

need_integration() {
	need_lint
	need_test
	need_npm tests/e2e/runtimes tests/e2e/frameworks tests/e2e/betterauth tests/e2e/authjs tests/pushsdks
	need_npm tests/e2e/oidcprovider
	need_conda traefik=3 valkey-server=9 gitea=1.25
	need_server redis-server=8 nginx=1.30
	for program in nginx haproxy prometheus firefox-esr xdotool valgrind jq; do need_debian $program; done
	need_debian /usr/sbin/postfix postfix
	need_debian '/usr/lib/postgresql/*/bin/initdb' postgresql
	need_debian /usr/sbin/mariadbd mariadb-server
	need_debian xvfb-run xvfb xauth
	need_debian systemd-analyze systemd
	need_debian '/usr/lib/*/webkit2gtk-4.*/MiniBrowser' libwebkit2gtk-4.1-0 libgl1-mesa-dri
	for module in django pip setuptools wheel; do need_debian /usr/lib/python3/dist-packages/$module python3-$module; done
	need_debian /usr/lib/python3/dist-packages/flask_login python3-flask-login
	need_debian '/usr/share/rubygems-integration/all/gems/devise-*' ruby-devise
	need_debian '/usr/share/rubygems-integration/all/gems/webrick-*' ruby-webrick
	need_debian /usr/share/php/Illuminate/Foundation php-laravel-framework
	# For the examples of docs/other-languages.md.
	need_debian php php-cli
	need_debian '/usr/lib/php/*/curl.so' php-curl
	need_debian ruby
	need_debian javac default-jdk-headless
	need_dotnet 10
}

need_compare() {
	need_npm loadtest/peers
	for program in redis-server nginx; do need_debian $program; done
	need_debian /usr/lib/nginx/modules/ngx_nchan_module.so libnginx-mod-nchan
}

# find_missing sets npm, conda and debian to lists of words.
find_missing() {
	npm='' conda='' debian=''
	"need_$target"
}

case $target in
lint | test | integration | site | compare) find_missing ;;
*) echo "usage: $0 [lint|test|integration|site|compare [COMMAND...]]" >&2 && exit 2 ;;
esac

if [ "$(uname -s)" != Linux ] && [ "$target" != lint ] && [ "$target" != site ]; then
	status=0
	"$@" || status=$?
	printf '\nINCOMPLETE: the tests that start Redis, a gateway or a browser did not run. They need Linux.\n'
	[ -z "${CI:-}" ] || status=1
	exit $status
fi

[ -z "$npm" ] || echo "deps: npm will install the packages of$npm"
[ -z "$conda" ] || echo "deps: micromamba will install$conda in $tools"
[ -z "$debian" ] || echo "deps: apt-get will install$debian"

# try COMMAND...: prints the command's output only if it fails. report_missing names the consequence.
try() {
	command -v "$1" >/dev/null 2>&1 || return 0
	log=$("$@" 2>&1) || printf '%s\n' "$log" >&2
}

apt_install() {
	[ "$(id -u)" -eq 0 ] || { echo "apt-get needs root" && return 1; }
	export DEBIAN_FRONTEND=noninteractive
	# A mirror that is just being updated refuses once.
	apt-get update || { sleep 5 && apt-get update; } || return
	# The tests run their own Postfix. Without a configuration the system's cannot start, now or at boot.
	case " $* " in *" postfix "*)
		echo 'postfix postfix/main_mailer_type select No configuration' | debconf-set-selections || return
		;;
	esac
	# --no-remove: Postfix would otherwise replace the machine's own mail server.
	apt-get install -y --no-install-recommends --no-remove "$@"
}

# report_missing prints the commands that install what is missing, and fails if anything is.
report_missing() {
	[ -n "$npm$conda$debian" ] || return 0

	echo
	echo "INCOMPLETE: the tests and checks that need the following did not run. To install it:"

	if [ -n "$debian" ]; then
		echo "  # On Debian; elsewhere, install your system's packages of these programs."
		echo "  sudo apt-get update && sudo apt-get install --no-install-recommends --no-remove$debian"
	fi

	if [ -n "$npm" ] && ! command -v npm >/dev/null 2>&1; then
		echo "  # First install Node.js with npm: https://nodejs.org/en/download"
	fi
	for dir in $npm; do
		echo "  npm --prefix $dir ci"
	done

	if [ -n "$conda" ] && ! command -v micromamba >/dev/null 2>&1; then
		echo "  # First install micromamba: https://mamba.readthedocs.io"
	fi
	for package in $conda; do
		echo "  micromamba create -y -p \"$tools/$package\" -c conda-forge $package"
	done

	return 1
}

# npm mostly waits for the network and the disk, so all directories are installed at once.
for dir in $npm; do
	try npm --prefix "$dir" ci --no-audit --no-fund --loglevel=error &
done
wait
for package in $conda; do
	try micromamba create -y -p "$tools/$package" -c conda-forge "$package"
done
# shellcheck disable=SC2086 # a list of words
[ -z "$debian" ] || try apt_install $debian
# tests/install takes the dependencies of Herald's module from this cache.
[ "$target" != integration ] || go mod download

find_missing
[ -z "${CI:-}" ] || report_missing

status=0
"$@" || status=$?
report_missing || true
exit $status
