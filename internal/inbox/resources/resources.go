// Package resources indexes notifications by the resource that they are about, so that recalling or editing a resource
// for all users needs no scan. Each resource has a list of the users and broadcasts that may have a notification about
// it. Publishing writes the lists, and package revise reads them. Read resources.go first.
//
// A resource's list is written before the notification is stored, and a recall does not shorten the list. So it may
// name too many users, but never too few, and no lock is needed. Members expire with the retention. Keys are named by
// short hashes. A collision is harmless, because whoever reads a list also checks each notification's own labels.
//
// Each user also has a reverse list, of the resources whose lists contain that user. It is written before the
// resource's list, and lets an erasure or the daily sweep find those resources.
//
// Errors are redisx.ErrUnavailable.
package resources

import (
	"context"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"slices"
	"strings"
	"time"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

//go:embed *.lua
var luaFiles embed.FS

// Lua provides lists.lua, which the publish script includes as things/lists.lua. The name "things" is part of the
// released names of scripts. A script that uses Lua needs Settings.
var Lua = &redisx.Lua{Name: "things", Files: luaFiles, Uses: []*redisx.Lua{inbox.Lua}, Defaults: Settings(inbox.Options{})}

// Settings returns the settings of the inbox's scripts, plus the ones that lists.lua needs.
func Settings(o inbox.Options) redisx.Settings {
	settings := o.Settings()
	settings["SWEEP_MARGIN"] = sweepMargin.Milliseconds()
	settings["THING_PREFIX"], _, _ = strings.Cut(workspacesFamily.Key(o.Keys, "\n"), "\n")

	return settings
}

// Store reads and writes the lists. It is safe for concurrent use.
type Store struct {
	rdb        redisx.Commands
	keys       redisx.Keyspace
	budget     time.Duration
	retention  func() time.Duration
	note, join *redisx.Script
}

// New returns a Store whose lists live as long as the notifications in boxes. budget is the timeout of one call to
// Redis.
func New(rdb redisx.Commands, keys redisx.Keyspace, budget time.Duration, boxes *inbox.Boxes) *Store {
	settings := Settings(inbox.Options{Keys: keys})

	return &Store{
		rdb: rdb, keys: keys, budget: budget, retention: boxes.Stored,
		note: boxes.FollowLimits(noteScript, settings), join: boxes.FollowLimits(joinScript, settings),
	}
}

// NewFixed is like New, but for a command-line tool that has no inbox.Boxes. It uses the options Keys, Budget and
// LogRetention.
func NewFixed(rdb redisx.Commands, o inbox.Options) *Store {
	settings := Settings(o)

	return &Store{
		rdb: rdb, keys: o.Keys, budget: o.Budget, retention: func() time.Duration { return o.LogRetention },
		note: noteScript.With(settings), join: joinScript.With(settings),
	}
}

// Name returns the string that identifies a resource in a user's list: the hashes of t.About and t.Workspace, separated
// by a colon.
func Name(t notify.Thing) string { return hash(t.About, 9) + ":" + hash(t.Workspace, 6) }

func hash(text string, bytes int) string {
	sum := sha256.Sum256([]byte(text))

	return base64.RawURLEncoding.EncodeToString(sum[:bytes])
}

// keysOf takes a resource's Name. members is the key of the resource's list of users and broadcasts. workspaces is the
// key of the list of all workspaces that have a resource with the same About. workspace is the hash that stands for
// this resource's workspace in that second list.
func (s *Store) keysOf(name string) (members, workspaces, workspace string) {
	about, workspace, _ := strings.Cut(name, ":")

	return membersFamily.Key(s.keys, about, workspace), workspacesFamily.Key(s.keys, about), workspace
}

// broadcastMark precedes a broadcast's ID in a resource's list, to tell it from a user ID. No user ID can contain it.
const broadcastMark = "\n"

// Members returns the IDs of the users and broadcasts that may have a notification about a resource. Unless ref is "",
// it leaves out broadcasts that certainly have a different ref.
func (s *Store) Members(ctx context.Context, t notify.Thing, ref string) (userIDs, broadcastIDs []string, _ error) {
	key, _, _ := s.keysOf(Name(t))

	var members []string
	for cursor, more := uint64(0), true; more; more = cursor != 0 {
		within, cancel := context.WithTimeout(ctx, s.budget)
		pairs, next, err := redisx.ZScan(within, s.rdb, key, cursor, "", 1000)
		cancel()
		if err != nil {
			return nil, nil, redisx.Unavailable("find a resource's users", err)
		}

		for pair := range slices.Chunk(pairs, 2) {
			if mayHaveRef(pair[1], ref) {
				members = append(members, pair[0])
			}
		}
		cursor = next
	}

	slices.Sort(members)
	for _, member := range slices.Compact(members) {
		if id, ok := strings.CutPrefix(member, broadcastMark); ok {
			broadcastIDs = append(broadcastIDs, id)
		} else {
			userIDs = append(userIDs, member)
		}
	}

	return userIDs, broadcastIDs, nil
}

// Workspaces reports in which workspaces there have been notifications about t.About. The result own is true if there
// were any in t.Workspace, and the result other is true if there were any in a different workspace.
func (s *Store) Workspaces(ctx context.Context, t notify.Thing) (own, other bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	members, workspaces, workspace := s.keysOf(Name(t))
	p := redisx.NewPipeline(s.rdb)
	exists := p.Exists(ctx, members)
	latest := p.ZRange(ctx, workspaces, -2, -1)
	if _, err := p.Exec(ctx); err != nil {
		return false, false, redisx.Unavailable("look for a resource", err)
	}

	return exists.Val() == 1, slices.ContainsFunc(latest.Val(), func(member string) bool { return member != workspace }), nil
}
