// Package workspaces stores the names and looks of registered workspaces. Any other workspace is only a label.
package workspaces

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/recent"
	"herald/internal/redis/redisx"
)

// Workspace is what a backend has registered. A customer may have chosen each value. "" means the deployment's own.
type Workspace struct {
	Name    string `json:"name"` // required
	LogoURL string `json:"logoUrl,omitempty"`
	Accent  string `json:"accent,omitempty"` // #rrggbb or #rgb
	ReplyTo string `json:"replyTo,omitempty"`
	AppURL  string `json:"appUrl,omitempty"`
}

// Store is safe for concurrent use. Its methods fail with redisx.ErrUnavailable.
type Store struct {
	// Builtin has what Get returns for ids that are not stored. Set it before the first call.
	Builtin map[string]Workspace

	rdb    redisx.Commands
	keys   redisx.Keyspace
	budget time.Duration

	lacksAppURL recent.Map[string, bool] // by id
}

// New returns a Store. budget is the timeout of one call to Redis.
func New(rdb redisx.Commands, keys redisx.Keyspace, budget time.Duration) *Store {
	return &Store{rdb: rdb, keys: keys, budget: budget, lacksAppURL: recent.Map[string, bool]{Life: 5 * time.Second, Most: 10_000}}
}

// Key returns a workspace's Redis key.
func (s *Store) Key(id string) string { return Family.Key(s.keys, redisx.Escape(id)) }

// Get returns a workspace. One that is not registered, or is damaged, has no Name.
func (s *Store) Get(ctx context.Context, id string) (w Workspace, _ error) {
	if id == "" {
		return w, nil
	}

	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	text, err := s.rdb.Get(ctx, s.Key(id)).Bytes()
	if err != nil && !errors.Is(err, redis.Nil) && !redis.HasErrorPrefix(err, "WRONGTYPE") {
		return w, redisx.Unavailable("read a workspace", err)
	}
	if json.Unmarshal(text, &w) != nil {
		return s.Builtin[id], nil
	}

	return w, nil
}

// LacksAppURL reports whether a workspace is known to have no AppURL. It is for warnings to publishers, so it rarely
// asks Redis, and may miss another node's change for ten seconds.
func (s *Store) LacksAppURL(ctx context.Context, id string) bool {
	if lacks, known := s.lacksAppURL.Get(id); known {
		return lacks
	}

	w, err := s.Get(ctx, id)
	lacks := err == nil && w.AppURL == ""
	s.lacksAppURL.Set(id, lacks)

	return lacks
}

// Put registers a workspace from Parse, or replaces it.
func (s *Store) Put(ctx context.Context, id string, w Workspace) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	text, _ := json.Marshal(w) // strings cannot fail
	if err := s.rdb.Set(ctx, s.Key(id), text, 0).Err(); err != nil {
		return redisx.Unavailable("store a workspace", err)
	}
	s.lacksAppURL.Set(id, w.AppURL == "")

	return nil
}

// Delete makes a workspace a mere label again. Its notifications and its users' preferences stay.
func (s *Store) Delete(ctx context.Context, id string) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	if err := s.rdb.Del(ctx, s.Key(id)).Err(); err != nil {
		return redisx.Unavailable("delete a workspace", err)
	}
	s.lacksAppURL.Set(id, true)

	return nil
}
