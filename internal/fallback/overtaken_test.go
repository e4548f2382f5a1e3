package fallback

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/notify/via"
	"herald/internal/testing/redistest"
)

// interruption calls do before the command with a given number, counted from 1.
type interruption struct {
	before int
	do     func()
}

func (*interruption) DialHook(next redis.DialHook) redis.DialHook { return next }

func (i *interruption) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error { i.count(); return next(ctx, cmd) }
}

func (i *interruption) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error { i.count(); return next(ctx, cmds) }
}

func (i *interruption) count() {
	if i.before--; i.before == 0 {
		i.do()
	}
}

// An event without a fallback replaces the group's item before each command in turn.
func TestAnEventThatOvertakesAPendingMessageDoesNotCancelIt(t *testing.T) {
	const group = `"group":{"key":"g"}`
	for name, prepare := range map[string]func(o *office) (send func() []delivery.Message){
		"digest": func(o *office) func() []delivery.Message {
			o.due(hourlyCode+via.GroupMark, o.publish("alice", "one", group+","+hourly))
			timer := o.timer()
			return func() []delivery.Message { o.f.handle(o.Context(), timer); return o.pager.take() }
		},
		"stored": func(o *office) func() []delivery.Message {
			id := o.publish("alice", "one", group)
			n, _, err := o.b.Boxes().Notification(o.Context(), "alice", id)
			o.must(err)
			return func() []delivery.Message {
				m, ok, err := o.f.Refresh(o.Context(), "webhook", "alice", delivery.Message{UserID: "alice", ID: id}.EventID(), n.JSON)
				if o.must(err); !ok {
					return nil
				}
				return []delivery.Message{m}
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := redistest.StartAlone(t)
			other := newOffice(t, server.Client())
			for at, interrupted := 1, true; interrupted; at++ {
				other.must(other.rdb.FlushAll(t.Context()).Err())
				hook, rdb := &interruption{}, server.Client()
				rdb.AddHook(hook)
				send := prepare(newOffice(t, rdb))
				other.publish("alice", "two", group)
				interrupted = false
				*hook = interruption{at, func() { interrupted = true; other.publish("alice", "three", group) }}
				sent := send()
				if len(sent) != 1 || strings.Contains(sent[0].Frame, `"one"`) || sent[0].Digest != nil && sent[0].Digest.Count != 1 {
					t.Errorf("with an event before command %d: %.300s", at, fmt.Sprintf("%+v", sent))
				}
			}
		})
	}
}
