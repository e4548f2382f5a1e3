package stream

import (
	"context"
	"testing"

	"herald/internal/inbox"
	"herald/internal/notify"
)

// overtaken is a node whose responses are slower than the announcement of a later recall.
type overtaken struct{ *node }

func (o overtaken) Apply(context.Context, inbox.Change) (inbox.State, error) {
	o.announce(notify.Frame{Event: "recall", JSON: `{"type":"recall","id":1,"last":1,"unread":0,"unseen":0}`})
	return inbox.State{Last: 1, Unread: 1}, nil
}

func TestOvertakenCountsAreSentAgain(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.streams.Boxes = overtaken{n}
		c := n.connect(Admission{})
		c.expect("hello 0")
		c.send(`{"type":"seen","upTo":1}`)
		c.expect("recall 1", "read", "read")
		c.send(`{"type":"ping"}`)
		c.expect("pong")
	})
}
