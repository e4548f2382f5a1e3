package webhook

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"herald/internal/delivery/outbox"
)

// ScriptEvents stores events of one type in the scripts that cause them. It implements inbox.Events.
type ScriptEvents struct {
	outbox *outbox.Outbox
	kind   string
}

// ScriptEvents returns nil if events of a type are not wanted.
func (s *Sender) ScriptEvents(kind string) *ScriptEvents {
	if !s.Wants(kind) {
		return nil
	}
	return &ScriptEvents{s.outbox, kind}
}

// Lua defines queueItem(key, event).
func (s *ScriptEvents) Lua() string { return s.outbox.Lua() }

// Key returns the key that queueItem gets.
func (s *ScriptEvents) Key(userID string) string { return s.outbox.ItemsKey(userID) }

// Prepare returns an event without the end of its body, where the script adds members to data. It
// fails with redisx.ErrUnavailable.
func (s *ScriptEvents) Prepare(ctx context.Context, userID string, within time.Duration) (event string, stored func(context.Context, []string), _ error) {
	e := Event{Type: s.kind, UserID: userID, Time: time.Now()}
	body, err := e.encode()
	if err != nil {
		return "", nil, fmt.Errorf("encode a webhook: %w", err)
	}
	intent, err := s.outbox.Intend(ctx, userID, e.source(), within)
	if err != nil {
		return "", nil, err
	}
	return idPrefix + rand.Text() + "\n" + strings.TrimSuffix(string(body), "}}"),
		func(ctx context.Context, list []string) { s.outbox.Stored(ctx, intent, list) }, nil
}
