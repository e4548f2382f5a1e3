package inbox

import (
	"context"
	"time"

	"herald/internal/redis/redisx"
)

// Events tells the backend what happens to notifications (webhook.ScriptEvents). The script that
// changes an inbox also stores the event about it, so there is none without the other.
type Events interface {
	// Lua defines queueItem(key, event), which stores an event and returns a list of texts.
	Lua() string
	// Key returns the key that queueItem gets. It is in the slot of the user's other keys.
	Key(userID string) string
	// Prepare is called before the script, which Redis runs within the given time or not at all. event
	// ends inside its JSON object data, where the script adds members. stored gets what queueItem has
	// returned, nothing if the script has not called it. If the node dies before stored is called, the
	// event must be sent nevertheless.
	Prepare(ctx context.Context, userID string, within time.Duration) (event string, stored func(context.Context, []string), _ error)
}

// changeTime returns how long both attempts of change can take.
func (b *Boxes) changeTime() time.Duration { return 2 * (b.o.Budget + redisx.AnswerTime) }

// changeWithEvent is change for a script that may store an event. event points to the field of op that gets the
// event's beginning. The script returns n values of its own.
func (b *Boxes) changeWithEvent(ctx context.Context, what string, s *redisx.Script, op *operation, event *string, n int) ([]string, error) {
	beginning, stored, err := op.outbox.Prepare(ctx, op.userID, b.changeTime()+time.Second)
	if err != nil {
		return nil, err
	}
	*event = beginning
	v, err := b.change(ctx, what, s, op)
	if err != nil {
		return nil, err // the change may have been made
	}
	n = min(n, len(v))
	stored(ctx, v[n:])
	return v[:n], nil
}
