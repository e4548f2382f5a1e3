#!/bin/bash
# Measures a long history, for docs/kvrocks.md. GATEWAY is the URL of a gateway with an empty server of
# its own at REDIS_URL, and API_KEY is the secret of one of its keys.
#
#   history.sh fill USERS EACH   stores EACH notifications of 200 B for each of USERS users
#   history.sh read USERS        fetches the newest 20 for 2,000 of them, one request at a time
#
# `fill 50000 100` needs up to 3 GiB of disk on Kvrocks, whose INFO then has the sizes in used_memory_rss and
# used_db_size. It stores each inbox in one place, so a real one can need more disk reads. read prints
# latencies. For CPU time, run loadtest with --target, --api-key, --redis and --redis-pid, against a
# gateway whose rate limits are off.
set -euo pipefail
call() { curl -sS --fail -H "Authorization: Bearer $API_KEY" "$@"; }

case ${1:-} in
fill)
	# Random messages, so that compression gains less than it would on real ones.
	for _ in $(seq "$3"); do
		call -o /dev/null -H 'Content-Type: application/json' "$GATEWAY/notify" \
			-d "{\"userId\":\"u0000000\",\"message\":\"$(head -c 148 /dev/urandom | base64 -w0 | tr -d =)\"}"
	done
	# Copying an inbox is much faster than publishing it. The users have the names of loadtest's.
	seq $(($2 - 1)) |
		awk '{ printf "COPY user:{u0000000}:log user:{u%07d}:log\r\nCOPY user:{u0000000}:state user:{u%07d}:state\r\n", $1, $1 }' |
		redis-cli -u "$REDIS_URL" --pipe --pipe-timeout 0
	;;
read)
	shuf -i "0-$(($2 - 1))" -n 2000 |
		awk -v url="$GATEWAY" '{ printf "url = %s/users/u%07d/inbox?before=&limit=20\noutput = /dev/null\n", url, $1 }' |
		call --fail-early -K - -w '%{time_total}\n' | sort -n |
		awk '{ ms[NR] = $1 * 1000 } END { printf "%d pages: p50 %.2f ms, p99 %.2f ms\n", NR, ms[int(NR * .5)], ms[int(NR * .99)] }'
	;;
*)
	echo "usage: history.sh fill USERS EACH | read USERS" >&2
	exit 2
	;;
esac
