package rules

// The fixed text of the pages in docs/reference, as blocks for markdown. Links are relative to docs/.

var settingsPreamble = []string{
	"Each setting is an environment variable and a flag, and the flag wins. An invalid value or an " +
		"unknown `HERALD_*` variable stops the start with a message that names it. Service link variables " +
		"from Kubernetes and Docker are ignored. `gateway help` lists the dozen that [a first " +
		"deployment](one-server.md#2-write-the-settings) needs.",
	"- Durations need a unit: `500ms`, `25s`, `1h30m`, `7d`, `2w`, `6mo` (180 days), `1y` (365 days).",
	"- A switch is `on`, `true`, `yes` or `1`, or the opposite.",
	"- An empty variable counts as unset. Surrounding whitespace is trimmed; for secrets, only a final " +
		"line break is.",
	"- Secrets also have a [`_FILE` form](security.md#rotate-a-key).",
	"- [Tracing](operating.md#logs-and-traces) uses the `OTEL_*` variables.",
	"Below, the text after `--flag=` is the default or a placeholder.",
}

var envFiles = []string{
	"## Env files",
	"Write plain `NAME=value` lines, because tools disagree about the rest:",
	"| In the file | `docker run --env-file` | systemd | Compose's `.env` |\n" +
		"|---|---|---|---|\n" +
		"| `NAME=\"value\"` | keeps the quotes | removes them | removes them |\n" +
		"| `NAME=value # comment` | keeps the comment | keeps it | removes it |\n" +
		"| `NAME=${OTHER}` | does not expand | does not expand | expands |",
	"The gateway warns about such leftovers but never alters a secret, and rejects a secret that is just " +
		"`${NAME}`. It expands variables only in listen addresses, as in `HERALD_LISTEN=:$PORT`. `PORT`, " +
		"`REDIS_HOST` and similar variables only cause a warning.",
}

var commandsPreamble = []string{
	"The program that runs the gateway also sends notifications, signs tokens and looks after the data. " +
		"This page has the help of each command. The flags of `serve` are the [settings](reference/settings.md).",
	"- The exit code is 0 on success, 1 after a failure, and 2 for an invalid argument or setting. " +
		"Errors go to standard error, and so does the name of the gateway or Redis in use.",
	"- Control characters in the text of publishers and servers are printed as escapes, such as `\\x1b`.",
	"- `send` and `tail` print readable lines on a terminal, and one JSON object per line in a pipe. They fail at once " +
		"if no gateway is running. They read only the listen address, the API keys and `HERALD_TLS_CERT`, with which they " +
		"use HTTPS. The certificate is verified, so you usually need `--url` with its name. " +
		"`sending` finds the gateway and the key in the same way.",
	"## With a data directory",
	"`backup`, `export`, `import`, `doctor` and `explain` use the Redis of the gateway that runs on `--data DIR`. " +
		"If none does, they start a server for as long as they need it, and a gateway that starts meanwhile is refused. " +
		"Only `import` and `restore` create DIR. Run them as DIR's owner or as root, who then runs the server as that owner.",
	"The exit code is 2, for `serve` too, if trying again cannot help: the server program is missing or " +
		"too old, `redis.conf` in DIR has a mistake, or the server cannot read the data.",
}

var routesPreamble = []string{
	"[openapi.yaml](openapi.yaml) has the fields, limits and statuses of these routes. A backend calls them with an API " +
		"key or a JWT that has the scope. \"User\" is a logged-in user, with a cookie or a token.",
}

var metricsPreamble = []string{
	"`/metrics` on the admin listener has these series, as well as `go_*` and `process_*`. Some appear only when their " +
		"feature is configured. No label contains a user, path or User-Agent. See also the [alerts](reference/alerts.md).",
}

var alertsPreamble = []string{
	"These alerts tell you of a filling disk, a missing backup or a failing channel, and each says what " +
		"to do. [Troubleshooting](operating.md) has the longer procedures. Without Prometheus, [watch " +
		"`/health`](operating.md#is-it-healthy) instead.",
	"Add [alerts.yml](../deploy/prometheus/alerts.yml) to Prometheus, and import " +
		"[herald.json](../deploy/grafana/herald.json) into Grafana. Scrape each gateway's " +
		"`HERALD_ADMIN_LISTEN` directly, not through a load balancer:",
	"```yaml\n" +
		"rule_files: [alerts.yml]\n" +
		"scrape_configs:\n" +
		"  - job_name: herald\n" +
		"    static_configs:\n" +
		"      - targets: [\"10.0.0.1:3001\", \"10.0.0.2:3001\"]\n" +
		"```",
	"The label `instance` names the gateway. The thresholds assume at least a few hundred connections per " +
		"node.",
}

var keysPreamble = []string{
	"Other programs may read these names. Braces are literal, and put all of a user's keys in one Cluster " +
		"slot. In `id`, every byte outside `A-Za-z0-9._@-` is percent-encoded in upper case: `auth0|5f` " +
		"becomes `user:{auth0%7C5f}:log`.",
	"`HERALD_KEY_PREFIX` precedes every key and channel, except another program's sessions. Redis " +
		"databases share channels, so with a database other than 0, channels also get `db<number>:`. With the " +
		"prefix `herald:` and database 1, the names are `herald:user:{42}:log` and " +
		"`herald:db1:user:42:events`. A prefix has at most 64 ASCII characters without spaces, quotes or " +
		"`*?[]{}^\\`. It must not contain `user:` or end in `db<number>:`.",
}

// channelsAndFormats is what the families do not declare.
var channelsAndFormats = []string{
	"## Channels",
	"| Name | Type | Content |\n" +
		"|---|---|---|\n" +
		"| `user:<id>:events` | channel | finished frames |\n" +
		"| `user:!read:<id>:events` | channel | the encoded id, a space, a read frame |\n" +
		"| `user:!quiet:<id>:events` | channel | finished frames in the user's quiet hours |\n" +
		"| `user:!<node>:events` | channel | a node's canary |\n" +
		"| `user:{id}:events` | sharded channel | finished frames; a read frame after a `!` |\n" +
		"| `user:{!<node>}:events` | sharded channel | a node's canary on one shard |\n" +
		"| `herald:ask` | channel | one node's request to all others |\n" +
		"| `herald:answer:<node>` | channel | responses to it |\n" +
		"| `herald:broadcast` | channel | ephemeral broadcasts; empty when those to everyone have changed |\n" +
		"| `cache:<namespace>:filled` | channel | keys that have been loaded |\n" +
		"| `herald:quiet` | channel | ids of users whose quiet hours have changed |\n" +
		"| `herald:revoked` | channel | revoked sessions |\n" +
		"| `herald-sub-<node>` | client name | the node's subscriptions in `CLIENT LIST` |",
	"## Formats",
	"- A log entry has `f` (the frame), `n` (its sequence number) and `x` (expiry in Unix ms, or `0`). " +
		"Entries past the retention stay until the next publish or cleanup. After many removals " +
		"the log is renumbered.",
	"- The field `np` in a state says that the user has no preferences. Delete it if you write them.",
	"- An idempotency record has `print`, `answer` and `online`. For a request that schedules, it has " +
		"`token`, `until` (the end of its lease), `scheduled` and `result`. For a broadcast it has `print`, " +
		"`broadcast` and `at`. On a cluster, the key without a suffix has only `print` unless the request " +
		"schedules, and is then not written for a [unique key](scale.md#publishing-on-a-cluster).",
	"- A scheduled id is `<due, Unix ms>-<accepted>-<user id>`. Queues have 16 shards; on a single " +
		"server, a user's shard is the FNV-1a hash of the id modulo 16.",
	"- A presence entry is `<connections> <valid until, Unix ms>`. A session index may list ended " +
		"sessions.",
	"- Locks and fencing tokens are on each of `HERALD_LOCK_REDIS_URLS`.",
	"- Another program's sessions are strings such as `session:<id>` or `sess:<id>`.",
	"- The cache namespaces are `recipients` (by user id), `jwks` (by the SHA-256 of the URL) and `login` " +
		"(by the SHA-256 of the cookies and the forwarded headers).",
	"- Nodes subscribe to `user:*:events` or to their own users' channels ([routing](scale.md#add-nodes)), and to " +
		"`__keyspace@<db>__:<HERALD_SESSION_PREFIX>*` for another program's sessions. Other programs must " +
		"always use PUBLISH, not SPUBLISH.",
}
