package redisinfo

import (
	"context"
	"slices"
	"strings"

	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// PassedFamily is the note that a Redis has had no Risks. It describes the server, so it must not be copied to another.
var PassedFamily = keyschema.Declare(keyschema.Family{
	Name: "herald:durable1", Type: keyschema.String, Ends: keyschema.AtErasure, Housekeeping: true,
	Doc: "exists once this Redis has passed a public gateway's [check at startup](redis.md#the-check-at-startup)",
})

// Risks returns the ways in which the primaries' configuration will lose data, each with the commands that correct it.
// Of a Cluster's primaries, it reports the first that has any.
func (r Report) Risks() []string {
	for _, server := range r.Primaries() {
		info := server.Info
		name := "Redis"
		if server.Addr != "" {
			name += " at " + server.Addr
		}

		var risks []string
		if info.MaxMemory > 0 && (strings.HasPrefix(info.Policy, "allkeys-") || strings.HasPrefix(info.Policy, "volatile-")) {
			risks = append(risks, name+" deletes data when its memory is full, because maxmemory-policy is "+info.Policy+
				". Run "+server.change("maxmemory-policy", "noeviction")+".")
		}
		// A server that is itself a replica has a copy on its primary.
		if !info.AOF && len(info.Replicas) == 0 && info.Role == "master" {
			risks = append(risks, name+" loses data when it stops, because it has neither an append-only file nor a replica. Run "+
				server.change("appendonly", "yes")+". Keep this order: a restart with that setting, before the file is complete, empties Redis.")
		}
		if len(risks) > 0 {
			return risks
		}
	}

	return nil
}

// NotePassed stores the note of PassedFamily, if the report covers all primaries and shows no Risks. It works when
// Redis is full.
func NotePassed(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace, r Report) error {
	isIncomplete := len(r.Silent) > 0 || slices.ContainsFunc(r.each(), func(server Report) bool { return server.Info == nil })
	if isIncomplete || len(r.Risks()) > 0 {
		return nil
	}

	return redisx.Insist(ctx, rdb, rdb.SetNX(ctx, PassedFamily.Key(keys), 1, 0))
}
