#!/bin/sh
# Starts Gitea, mailpit, a gateway and the bridge on 127.0.0.1, with a few users and an issue.
# Ctrl-C stops them and deletes their data. README.md lists the options.
set -eu
cd "$(dirname "$0")"

: "${GITEA_PORT:=4100}" "${GATEWAY_PORT:=4101}" "${SMTP_PORT:=4102}" "${MAILBOX_PORT:=4103}" "${BRIDGE_PORT:=4104}"
: "${GITEA:=gitea}" "${MAILPIT:=mailpit}" "${EMAIL_AFTER:=30s}" "${GITEA_MAIL:=false}"
PATH=$PATH:${XDG_CACHE_HOME:-$HOME/.cache}/herald/bin # see scripts/deps.sh
gitea_url=http://127.0.0.1:$GITEA_PORT
gateway_url=http://127.0.0.1:$GATEWAY_PORT

fail() {
	echo "$*" >&2
	exit 1
}

random() { od -An -N12 -tx1 /dev/urandom | tr -d ' \n'; }

: "${PASSWORD:=$(random)}" "${GATEWAY_KEY:=$(random)}" "${WEBHOOK_SECRET:=$(random)}"

for program in "$GITEA" "$MAILPIT" git curl; do
	command -v "$program" >/dev/null || fail "$program is not installed: see examples/gitea/README.md"
done

dir=$(mktemp -d)
pids=''

cleanup() {
	trap '' HUP INT TERM
	# shellcheck disable=SC2086 # a list of words
	kill -KILL $pids 2>/dev/null || true
	wait
	rm -rf "$dir"
}
trap cleanup EXIT
trap 'exit 130' HUP INT TERM

check_running() {
	for pid in $pids; do
		kill -0 "$pid" 2>/dev/null || fail "A server has stopped."
	done
}

# await CURL_ARGUMENT...
await() {
	until curl -s -m 5 -o /dev/null "$@"; do
		check_running
		sleep 0.2
	done
	check_running
}

# api USER METHOD PATH [JSON]
api() {
	curl -fsS -o /dev/null -X "$2" "$gitea_url/api/v1$3" -d "${4:-}" \
		-H "Authorization: token $token" -H "Sudo: $1" -H 'Content-Type: application/json'
}

echo "Starting. The first build takes a few minutes."
[ -n "${GATEWAY:-}" ] || go build -o "$dir/gateway" ../../cmd/gateway
[ -n "${BRIDGE:-}" ] || go build -o "$dir/bridge" .

mkdir "$dir/home"
cat >"$dir/home/app.ini" <<END
[server]
DOMAIN = 127.0.0.1
HTTP_ADDR = 127.0.0.1
HTTP_PORT = $GITEA_PORT
ROOT_URL = $gitea_url/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
SQLITE_JOURNAL_MODE = WAL
SQLITE_TIMEOUT = 60000
[security]
INSTALL_LOCK = true
[log]
LEVEL = Error
[cron.update_checker]
ENABLED = false
[webhook]
ALLOWED_HOST_LIST = loopback
[service]
DISABLE_REGISTRATION = true
; The mailer stays on for password resets.
ENABLE_NOTIFY_MAIL = $GITEA_MAIL
[mailer]
ENABLED = true
PROTOCOL = smtp
SMTP_ADDR = 127.0.0.1
SMTP_PORT = $SMTP_PORT
FROM = gitea@example.com
END

# The bell, and the gateway's "who am I" route. Gitea's API takes no cookies, and a template cannot add a route, so
# that takes the place of the API's help page.
templates=$dir/home/custom/templates
mkdir -p "$templates/custom" "$templates/swagger"
echo '{"userId": {{if .IsSigned}}{{.SignedUserID}}{{else}}null{{end}}}' >"$templates/swagger/ui.tmpl"
cat >"$templates/custom/extra_links.tmpl" <<END
{{if .IsSigned}}
<script type="module" src="$gateway_url/inbox.js"></script>
<herald-inbox src="$gateway_url" stack push="off" channels="inbox email"
  {{if .Issue}}viewing="issue:{{.Issue.ID}}"{{end}}></herald-inbox>
{{end}}
END
cp kinds.json "$dir"

# From here on, "$@" runs Gitea. It does not run as root, and other users may be unable to read root's programs.
set -- "$GITEA"
if [ "$(id -u)" -eq 0 ]; then
	install -m 755 "$(command -v "$GITEA")" "$dir/gitea"
	chmod 711 "$dir"
	chown -R nobody "$dir/home"
	set -- USER=nobody setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups "$dir/gitea"
fi
set -- env -u XDG_CONFIG_HOME HOME="$dir/home" "$@" -w "$dir/home" -c "$dir/home/app.ini"
cd "$dir"

output=$("$@" migrate) || fail "$output"
output=$("$@" admin user create --admin --username boss --email boss@example.com \
	--random-password --must-change-password=false --access-token)
token=$(echo "$output" | sed -n 's/^Access token.* //p')

"$@" web --quiet &
pids="$pids $!"

"$MAILPIT" --smtp "127.0.0.1:$SMTP_PORT" --listen "127.0.0.1:$MAILBOX_PORT" --database "$dir/mail.db" \
	--disable-version-check --smtp-disable-rdns --quiet &
pids="$pids $!"
await -f "http://127.0.0.1:$MAILBOX_PORT/readyz"

REDIS_URL='' HERALD_API_KEYS=gitea:$GATEWAY_KEY HERALD_LOG_LEVEL=warn \
	HERALD_SMTP_URL=smtp://127.0.0.1:$SMTP_PORT HERALD_EMAIL_FROM='Herald <herald@example.com>' \
	HERALD_FALLBACK="mention=$EMAIL_AFTER:never:email,*=1s:never:email:$EMAIL_AFTER:about" HERALD_KINDS_FILE=kinds.json \
	HERALD_AUTH_URL=$gitea_url/api/swagger HERALD_ALLOWED_ORIGINS=$gitea_url \
	HERALD_EMAIL_HEADER_PREFIXES=X-Gitea- HERALD_EMAIL_APP_URL=$gitea_url HERALD_PUBLIC_URL=$gateway_url \
	"${GATEWAY:-$dir/gateway}" serve --listen "127.0.0.1:$GATEWAY_PORT" --admin-listen off --demo off >/dev/null &
pids="$pids $!"

export GATEWAY_KEY WEBHOOK_SECRET
LISTEN=127.0.0.1:$BRIDGE_PORT GATEWAY_URL=$gateway_url GITEA_URL=$gitea_url GITEA_TOKEN=$token \
	"${BRIDGE:-$dir/bridge}" &
pids="$pids $!"

await -f "$gitea_url/api/healthz"
await -f "$gateway_url/health/ready"
await "http://127.0.0.1:$BRIDGE_PORT/"

for user in 'ana:Ana Alves' 'bo:Bo Björk' 'cy:Cy Chen' 'dee:Dee Diaz' 'eve:Eve Evans'; do
	login=${user%:*}
	api boss POST /admin/users "{\"username\": \"$login\", \"full_name\": \"${user#*:}\",
		\"email\": \"$login@example.com\", \"password\": \"$PASSWORD\", \"must_change_password\": false}"
done

api ana POST /user/repos '{"name": "shop", "private": true, "auto_init": true}'
api ana POST /repos/ana/shop/issues '{"title": "Login fails", "body": "It began on Monday."}'
for login in bo cy dee; do
	api ana PUT "/repos/ana/shop/collaborators/$login" '{"permission": "write"}'
done
api cy PUT /repos/ana/shop/subscription
api ana POST /repos/ana/shop/hooks "{\"type\": \"gitea\", \"active\": true, \"events\": [\"issue_comment\", \"pull_request_comment\"],
	\"config\": {\"url\": \"http://127.0.0.1:$BRIDGE_PORT/\", \"content_type\": \"json\", \"secret\": \"$WEBHOOK_SECRET\"}}"

echo "Log in as bo with the password $PASSWORD, and write a comment:"
echo "  $gitea_url/user/login?redirect_to=/ana/shop/issues/1"
echo "Log in as ana to see it in the bell. The emails arrive after $EMAIL_AFTER:"
echo "  http://127.0.0.1:$MAILBOX_PORT/"
echo "Ready. Ctrl-C stops everything."

while sleep 1; do check_running; done
