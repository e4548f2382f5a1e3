// Package workspaces stores the names and branding of registered workspaces. The routes under /workspaces write them,
// and the email channel reads them. A workspace that is not registered is only a label on notifications. Read
// workspaces.go first.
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

// Workspace holds the settings that a backend has registered. Treat the values as untrusted, because the app's customer
// may have chosen them. "" means that the deployment's setting applies.
type Workspace struct {
	Name    string `json:"name"` // required
	LogoURL string `json:"logoUrl,omitempty"`
	Accent  string `json:"accent,omitempty"` // #rrggbb or #rgb
	ReplyTo string `json:"replyTo,omitempty"`
	AppURL  string `json:"appUrl,omitempty"`
	From    string `json:"from,omitempty"` // an address without a name
}

// Store reads and writes registered workspaces. It is safe for concurrent use. Its methods fail with
// redisx.ErrUnavailable.
type Store struct {
	// Builtin holds the workspaces that Get returns for IDs that are not in Redis. Set it before the first call.
	Builtin map[string]Workspace

	rdb    redisx.Commands
	keys   redisx.Keyspace
	budget time.Duration

	lacksAppURL recent.Map[string, bool] // keyed by workspace ID
}

// New returns a Store. budget is the timeout of one call to Redis.
func New(rdb redisx.Commands, keys redisx.Keyspace, budget time.Duration) *Store {
	return &Store{rdb: rdb, keys: keys, budget: budget, lacksAppURL: recent.Map[string, bool]{Life: 5 * time.Second, Most: 10_000}}
}

// Key returns a workspace's Redis key.
func (s *Store) Key(id string) string { return Family.Key(s.keys, redisx.Escape(id)) }

// Get returns a workspace. If it is not registered, or its record is damaged, the result has no Name.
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

// LacksAppURL reports whether a workspace is known to have no AppURL. The result is only used for warnings to
// publishers, so it is cached. A change made on another node can go unnoticed for up to ten seconds.
func (s *Store) LacksAppURL(ctx context.Context, id string) bool {
	if lacks, known := s.lacksAppURL.Get(id); known {
		return lacks
	}

	w, err := s.Get(ctx, id)
	lacks := err == nil && w.AppURL == ""
	s.lacksAppURL.Set(id, lacks)

	return lacks
}

// Put registers or replaces a workspace. w must come from Parse.
func (s *Store) Put(ctx context.Context, id string, w Workspace) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	text, _ := json.Marshal(w) // strings always encode
	if err := s.rdb.Set(ctx, s.Key(id), text, 0).Err(); err != nil {
		return redisx.Unavailable("store a workspace", err)
	}
	s.lacksAppURL.Set(id, w.AppURL == "")

	return nil
}

// Delete unregisters a workspace. Its notifications and its users' preferences stay.
func (s *Store) Delete(ctx context.Context, id string) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	if err := s.rdb.Del(ctx, s.Key(id)).Err(); err != nil {
		return redisx.Unavailable("delete a workspace", err)
	}
	s.lacksAppURL.Set(id, true)

	return nil
}
