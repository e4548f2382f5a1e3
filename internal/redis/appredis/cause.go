package appredis

import (
	"strings"

	"herald/internal/redis/redisx"
)

// Cause explains why sessions cannot be read. Its texts name no address, because /health is public.
type Cause struct {
	Text   string // completes "the session Redis …"
	Advice string
}

var (
	clusterMember = Cause{"is only one server of a Cluster", "write redis+cluster://… in HERALD_SESSION_REDIS_URL: redis:// is for a single server"}
	wrongLogin    = Cause{"rejects the user or the password", "correct the user and password in HERALD_SESSION_REDIS_URL, or HERALD_SESSION_REDIS_PASSWORD"}
)

// causes are found by a part of the error, because the text around it differs for a script, and between versions.
var causes = []struct {
	part string
	Cause
}{
	{"MOVED ", clusterMember},
	{"SELECT is not allowed in cluster mode", clusterMember},
	{"CLUSTERDOWN", Cause{"is a Cluster that does not serve all of its keys", "repair the Cluster, and check that HERALD_SESSION_REDIS_URL begins with redis+cluster://"}},
	{"cluster support disabled", Cause{"does not run in cluster mode", "write redis://… in HERALD_SESSION_REDIS_URL"}},
	{"READONLY", Cause{"is a read-only replica, on which sessions cannot be extended", "let HERALD_SESSION_REDIS_URL name the primary, or turn HERALD_SESSION_SLIDE off"}},
	{"MASTERDOWN", Cause{"is a replica that has lost its primary", "let HERALD_SESSION_REDIS_URL name the primary"}},
	{"LOADING", Cause{"is loading its data", "wait until it has finished"}},
	{"WRONGPASS", wrongLogin},
	{"AUTH", wrongLogin},
}

// Explain returns the cause of an error from the session Redis.
func Explain(err error) Cause {
	if redisx.Forbidden(err) {
		return Cause{"does not permit reading sessions", "gateway doctor names the missing ACL rule"}
	}

	for _, known := range causes {
		if strings.Contains(err.Error(), known.part) {
			return known.Cause
		}
	}

	if redisx.IsReply(err) {
		return Cause{"responds with an error", "correct what the error says: until then, requests with a cookie get 503"}
	}

	return Cause{"is not available", "start it, or correct HERALD_SESSION_REDIS_URL: until it responds, requests with a cookie get 503"}
}
