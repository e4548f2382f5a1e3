package redisinfo

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// Conditions say what a Redis must meet to pass the check at startup. A higher value demands more.
type Conditions int

const (
	// Lenient conditions accept a replica as persistence, and a hidden memory limit as none. They apply to deployments
	// without the key of CreatedFamily, which an update must not lock out.
	Lenient Conditions = 1
	// Full conditions accept only the append-only file, because a primary that restarts empty also empties its replicas.
	Full Conditions = 2
)

var (
	// PassedFamily holds the highest Conditions that a Redis has met. It describes the server, so it must not be copied
	// to another.
	PassedFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:durable1", Type: keyschema.String, Ends: keyschema.AtErasure, Housekeeping: true,
		Doc: "2 once this Redis has passed [the check at startup](redis.md#the-check-at-startup); 1 if it has only met the conditions for older deployments",
	})

	// CreatedFamily marks a deployment to which the Full conditions apply.
	CreatedFamily = keyschema.Declare(keyschema.Family{
		Name: "herald:created1", Type: keyschema.String, Ends: keyschema.AtErasure, Housekeeping: true,
		Doc: "exists if all conditions of [the check at startup](redis.md#the-check-at-startup) apply to this deployment",
	})
)

// Risks returns the ways in which the primaries' configuration will lose data, each with the commands that correct it.
// Of a Cluster's primaries, it reports the first that has any.
func (r Report) Risks(conditions Conditions) []string {
	for _, server := range r.Primaries() {
		name := "Redis"
		if server.Addr != "" {
			name += " at " + server.Addr
		}

		var risks []string
		if server.evicts(conditions) {
			risks = append(risks, name+" deletes data when its memory is full, because maxmemory-policy is "+server.Info.Policy+
				". Run "+server.change("maxmemory-policy", "noeviction")+".")
		}
		if !server.persists(conditions) {
			risks = append(risks, name+" loses data when it stops, because it has no append-only file. Run "+
				server.change("appendonly", "yes")+". Keep this order: a restart with that setting, before the file is complete, empties Redis.")
		}
		if len(risks) > 0 {
			return risks
		}
	}

	return nil
}

func (r Report) evicts(conditions Conditions) bool {
	info := r.Info
	hasLimit := info.MaxMemory > 0 || (info.HidesLimit && conditions == Full)

	return hasLimit && (strings.HasPrefix(info.Policy, "allkeys-") || strings.HasPrefix(info.Policy, "volatile-"))
}

func (r Report) persists(conditions Conditions) bool {
	info := r.Info

	switch {
	case info.AOF, info.Role != "master": // a replica's settings say nothing about its primary
		return true
	case conditions == Lenient:
		return len(info.Replicas) > 0
	default: // a provider may keep the data in ways that INFO does not show
		return r.isManaged
	}
}

// NotePassed stores the highest Conditions that the report meets, if it covers all primaries. It works when Redis is
// full.
func NotePassed(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace, r Report) error {
	isIncomplete := len(r.Silent) > 0 || slices.ContainsFunc(r.each(), func(server Report) bool { return server.Info == nil })

	switch {
	case isIncomplete:
		return nil
	case len(r.Risks(Full)) == 0:
		return redisx.Insist(ctx, rdb, rdb.Set(ctx, PassedFamily.Key(keys), int(Full), 0))
	case len(r.Risks(Lenient)) == 0:
		return redisx.Insist(ctx, rdb, rdb.SetNX(ctx, PassedFamily.Key(keys), int(Lenient), 0))
	default:
		return nil
	}
}

// Passed returns the highest Conditions that NotePassed has stored, or 0.
func Passed(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace) (Conditions, error) {
	passed, err := rdb.Get(ctx, PassedFamily.Key(keys)).Int()
	if errors.Is(err, redis.Nil) {
		return 0, nil
	}

	return Conditions(passed), err
}

// NoteCreated records that the Full conditions apply to this deployment. It works when Redis is full.
func NoteCreated(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace) error {
	return redisx.Insist(ctx, rdb, rdb.SetNX(ctx, CreatedFamily.Key(keys), 1, 0))
}
