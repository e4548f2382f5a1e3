package rules

// The fixed text of the pages in docs/reference, as blocks for markdown. Links are relative to docs/.

var settingsPreamble = []string{
	"This page describes every setting of the gateway. You need only about a dozen of them for [a first " +
		"deployment](one-server.md#2-write-the-settings), and `gateway help` lists those.",
	"## How to set a value",
	"You can give each setting as an environment variable or as a command-line flag. For example, " +
		"`HERALD_PING=10s` and `--ping=10s` do the same. If you give both, the flag wins.",
	"If a value is invalid, or a `HERALD_*` variable isn't a known setting, the gateway doesn't start, and " +
		"tells you which setting is wrong. It ignores the service link variables that Kubernetes and Docker add " +
		"to the environment.",
	"- **Durations** need a unit, as in `500ms`, `25s`, `1h30m`, `7d` or `2w`. You can also use months and " +
		"years: `6mo` is 180 days, and `1y` is 365 days.",
	"- **Rates** are a number and a period. For example, `1000/1m` means 1,000 a minute.",
	"- **Switches** are turned on with `on`, `true`, `yes` or `1`, and off with `off`, `false`, `no` or `0`.",
	"- **An empty variable** is the same as one that isn't set.",
	"- **Whitespace** around a value is removed. Secrets are the exception: only a line break at the end is " +
		"removed from them.",
	"- **Secrets** can also be read from a file. Add [`_FILE` to the variable's " +
		"name](key-rotation.md#keep-your-secrets-in-files), or `-file` to the flag's, and set it to the file's path. " +
		"The file has the value on one line, unless the setting says otherwise.",
	"- **Files** that a setting names, such as keys, certificates and templates, can have up to 1 MiB each.",
	"- **Tracing** is not covered here, because it uses [the standard `OTEL_*` " +
		"variables](operating.md#export-traces).",
}

var envFiles = []string{
	"## Env files",
	"If you keep your settings in an env file, write plain `NAME=value` lines, without quotes, trailing " +
		"comments or references to other variables. Each tool treats those differently:",
	"| In the file | `docker run --env-file` | systemd | Compose's `.env` |\n" +
		"|---|---|---|---|\n" +
		"| `NAME=\"value\"` | Keeps the quotes | Removes the quotes | Removes the quotes |\n" +
		"| `NAME=value # comment` | Keeps the comment | Keeps the comment | Removes the comment |\n" +
		"| `NAME=${OTHER}` | Doesn't expand it | Doesn't expand it | Expands it |",
	"The exception is a file for systemd that you also load into a shell, where a value with spaces needs double quotes.",
	"The gateway warns you when a value seems to contain such quotes, comments or references, but it never changes a secret. It rejects a secret that consists only of `${NAME}`.",
	"The gateway itself expands variables only in listen addresses, as in `HERALD_LISTEN=:$PORT`. It doesn't " +
		"use `PORT`, `REDIS_HOST` or similar variables that hosting platforms set, and only warns you that they " +
		"have no effect.",
}

var commandsPreamble = []string{
	"The `gateway` program does more than run the gateway. You can also use it to send notifications, sign " +
		"tokens, diagnose problems and manage your data. This page shows the help for each command. The flags of " +
		"the `serve` command have their own page, [Settings](reference/settings.md).",
	"## Output and exit codes",
	"A command exits with 0 when it succeeds, 1 when it fails, and 2 when an argument or a setting is " +
		"invalid. It writes errors to standard error. That is also where it tells you which gateway or Redis it " +
		"is using.",
	"`send` and `tail` print readable lines on a terminal. When you pipe their output to another program, " +
		"they print one JSON object per line.",
	"If text from a publisher or a server contains control characters, commands print them as escapes, such " +
		"as `\\x1b`, so that they can't affect your terminal.",
	"## How commands find the gateway",
	"`send` and `tail` talk to a running gateway, and fail at once if there is none. They read only three of " +
		"the gateway's settings: the listen address, the API keys and `HERALD_TLS_CERT`. The `sending` command " +
		"finds the gateway and the API key in the same way.",
	"If `HERALD_TLS_CERT` is set, these commands use HTTPS and verify the certificate. You then usually need " +
		"to pass `--url` with the host name that is in the certificate.",
	"## With a data directory",
	"When you give `--data DIR` to `backup`, `export`, `import`, `doctor` or `explain`, the command uses the " +
		"Redis server of the gateway that is running on that directory. If no gateway is running, the command " +
		"starts a Redis server of its own for as long as it needs one. A gateway can't start on the directory " +
		"during that time.",
	"Only `import` and `restore` create the directory if it doesn't exist. Run any command that uses the " +
		"directory as its owner or as root. If you run it as root, it starts the Redis server as the owner.",
	"These commands, and `serve` too, exit with 2 when trying again can't help. That happens if the Redis " +
		"server program is missing or too old, if `redis.conf` in the directory has a mistake, if the directory " +
		"has lost data, or if the server can't read the data.",
}

var routesPreamble = []string{
	"This page lists every route of the HTTP API, and who can call it. For each route's fields, limits and " +
		"status codes, see the [API reference](openapi.yaml).",
	"Where a route names a scope, your backend calls it with an API key or a JWT that has that scope. Where " +
		"it says \"user\", a logged-in user calls it with a cookie or a token.",
}

var metricsPreamble = []string{
	"The gateway serves Prometheus metrics at `/metrics` on its admin listener. Besides the metrics below, " +
		"you get the standard `go_*` and `process_*` metrics. Some metrics appear only after you have configured " +
		"their feature. No label ever contains a user, a path or a User-Agent.",
	"To be told when something is wrong, use the ready-made [alerts](reference/alerts.md).",
}

var alertsPreamble = []string{
	"Herald comes with Prometheus alerts that warn you about problems such as a disk that is filling up, a " +
		"missing backup or a failing channel. Each alert says what to do. For longer procedures, see " +
		"[server problems](server-problems.md) and [missing notifications](troubleshooting.md). If you don't use Prometheus, [monitor `/health`](operating.md#check-that-herald-is-up) " +
		"instead.",
	"## Set up the alerts",
	"Add [alerts.yml](../deploy/prometheus/alerts.yml) to Prometheus as a rule file. Have Prometheus scrape " +
		"each node directly at its `HERALD_ADMIN_LISTEN` address, not through a load balancer:",
	"```yaml\n" +
		"rule_files: [alerts.yml]\n" +
		"scrape_configs:\n" +
		"  - job_name: herald\n" +
		"    static_configs:\n" +
		"      - targets: [\"10.0.0.1:3001\", \"10.0.0.2:3001\"]\n" +
		"```",
	"For charts of the same metrics, import [herald.json](../deploy/grafana/herald.json) into Grafana.",
	"## The alerts",
	"An alert's `instance` label tells you which node it is about. The thresholds assume that each node has " +
		"at least a few hundred connections.",
}

var keysPreamble = []string{
	"This page lists the keys and channels that Herald uses in Redis. Your own programs may read them under " +
		"these names.",
	"In the tables, the Ends column says when a key is removed. If a description ends with a length of time, " +
		"that is how long the key is kept. \"Exported\" means that `gateway export` includes the key.",
	"## How names are formed",
	"The braces in a name are part of the name. They make a Redis Cluster keep all of a user's keys in one " +
		"slot. In the user ID (`id`), every byte outside `A-Za-z0-9._@-` is percent-encoded in uppercase. For " +
		"example, the notification history of the user `auth0|5f` is in `user:{auth0%7C5f}:log`.",
	"If you set `HERALD_KEY_PREFIX`, Herald puts it in front of every key and channel, except the sessions " +
		"that another program stores. A prefix can have up to 64 ASCII characters, but no spaces, no quotes and " +
		"none of `*?[]{}^\\`. It must not contain `user:` or end in `db<number>:`.",
	"All databases of a Redis server share the same channels. If you use a database other than 0, Herald " +
		"therefore also adds `db<number>:` to channel names. For example, with the prefix `herald:` and database " +
		"1, user 42 has the key `herald:user:{42}:log` and the channel `herald:db1:user:42:events`.",
}

// channelsAndFormats is what the families do not declare.
var channelsAndFormats = []string{
	"## Channels",
	"A frame is one JSON message for a client. A canary is a test message that a node sends to itself, to " +
		"check that its subscription works.",
	"| Name | Type | Content |\n" +
		"|---|---|---|\n" +
		"| `user:<id>:events` | channel | frames that are ready to be sent to the user's clients |\n" +
		"| `user:!read:<id>:events` | channel | the encoded user ID, a space, and a `read` frame |\n" +
		"| `user:!quiet:<id>:events` | channel | frames that are ready to be sent, during the user's quiet hours |\n" +
		"| `user:!<node>:events` | channel | a node's canary |\n" +
		"| `user:{id}:events` | sharded channel | frames that are ready to be sent; a `read` frame has a `!` in front |\n" +
		"| `user:{!<node>}:events` | sharded channel | a node's canary on one shard |\n" +
		"| `herald:ask` | channel | a request from one node to all other nodes |\n" +
		"| `herald:answer:<node>` | channel | the responses to that node's request |\n" +
		"| `herald:broadcast` | channel | ephemeral broadcasts; an empty message means that the announcements have changed |\n" +
		"| `cache:<namespace>:filled` | channel | the keys that have been loaded into the cache |\n" +
		"| `herald:quiet` | channel | the IDs of users whose quiet hours have changed |\n" +
		"| `herald:acks` | channel | hints for requests with `wait=ack`: who waits for a notification, and that it was acknowledged |\n" +
		"| `herald:logout` | channel | the cutoff of a logout in Unix seconds, a space, and the user's ID; an erasure's cutoff has a `+` in front; or `repaired` after a repair |\n" +
		"| `herald:revoked` | channel | sessions that have been revoked |\n" +
		"| `herald-sub-<node>` | client name | the name of the node's subscriber connections in `CLIENT LIST` |",
	"Each node subscribes either to `user:*:events` or to the channels of its own users, depending on its " +
		"[routing](tuning.md#choose-a-routing-mode). If another program stores the sessions, nodes also subscribe to " +
		"`__keyspace@<db>__:<HERALD_SESSION_PREFIX>*`. When your own program publishes to a channel, it must " +
		"always use `PUBLISH`, not `SPUBLISH`.",
	"## Formats",
	"- **Notification history.** Each entry in `user:{id}:log` has the fields `f` (the frame), `n` (its " +
		"sequence number) and `x` (when it expires, in Unix milliseconds, or `0`). Entries that are older than " +
		"the retention period stay in the stream until the next notification or cleanup. After many entries have " +
		"been removed, Herald renumbers the rest.",
	"- **User state.** The field `np` in `user:{id}:state` means that the user has no preferences. If you " +
		"write a user's preferences to Redis yourself, delete this field.",
	"- **Idempotency records.** A record has the fields `print`, `answer` and `online`. The record of a " +
		"request that schedules a notification has `token`, `until` (the end of its lease), `scheduled` and " +
		"`result`. The record of a broadcast has `print`, `broadcast` and `at`.",
	"- **Idempotency records on a Cluster.** Unless the request schedules a notification, the key without a " +
		"suffix has only the field `print`. In that case, Herald doesn't write that key at all if the request has " +
		"a [unique idempotency key](reference/cluster-behavior.md#sending-notifications).",
	"- **Scheduled notifications.** The ID of a scheduled notification is `<due, Unix ms>-<accepted>-<user " +
		"id>`.",
	"- **Queues.** Each queue has 16 shards. On a single Redis server, a user's shard is the FNV-1a hash of " +
		"the user ID, modulo 16.",
	"- **Presence.** Each value in `user:{id}:presence` is `<connections> <valid until, Unix ms>`.",
	"- **Sessions.** The index in `user:{id}:sessions` may still list sessions that have ended. Sessions that " +
		"another program stores are strings with names such as `session:<id>` or `sess:<id>`.",
	"- **Locks.** Locks and fencing tokens are stored on each server in `HERALD_LOCK_REDIS_URLS`.",
	"- **Caches.** There are three cache namespaces. `recipients` is keyed by user ID, `jwks` by the SHA-256 " +
		"of the URL, and `login` by the SHA-256 of the cookies and the forwarded headers.",
}
