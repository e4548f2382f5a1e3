package push

import (
	"cmp"
	"context"
	"net/http"
	"regexp"
	"time"

	"herald/internal/delivery"
	"herald/internal/net/tracing"
	"herald/internal/notify"
	"herald/internal/notify/via"
)

// NewChannel returns Web Push as a delivery channel. send is Sender.Send. tracer may be nil.
func NewChannel(send func(ctx context.Context, userID string, n Notification, only ...string) ([]Outcome, error), tracer *tracing.Tracer) delivery.Channel {
	return channel{send, tracer}
}

type channel struct {
	send   func(ctx context.Context, userID string, n Notification, only ...string) ([]Outcome, error)
	tracer *tracing.Tracer
}

var results = map[Result]delivery.Result{Delivered: delivery.Sent, Gone: delivery.Gone, Retry: delivery.Retry, Refused: delivery.Refused}

func (channel) Spec() via.Spec { return via.WebPush }

func (c channel) Send(ctx context.Context, m delivery.Message) (list []delivery.Outcome, _ error) {
	content, err := m.Content()
	if err != nil {
		return nil, err
	}
	var only []string
	if m.Receiver != "" {
		only = []string{m.Receiver}
	}
	span := c.tracer.Step(tracing.Push, notify.TraceParentOf(m.Frame), time.Now())
	n := Notification{
		ID: m.ID, Kind: content.Kind, Message: content.Message, Urgency: m.Urgency, CollapseKey: m.PushKey(content.ScopedKey()), TTL: m.TTL,
		Workspace: content.Workspace, About: notify.LabelsOf(m.Frame).About, Broadcast: content.Broadcast, Group: content.Group,
	}
	if m.Digest != nil {
		n = n.summarize(m.Digest)
	}
	outcomes, err := c.send(ctx, m.UserID, n, only...)
	failure := err
	for _, o := range outcomes {
		failure = cmp.Or(failure, o.Err)
		list = append(list, o.translated())
	}
	if len(outcomes) > 0 || err != nil { // a user without a browser gets no span
		span.End(failure)
	}
	return list, err
}

// secrets matches what may be an endpoint or a token where a response quotes the request.
var secrets = regexp.MustCompile(`https?:[^\s"]+|[\w%:=+/.-]*\d[\w%:=+/.-]{19,}|[\w%:=+/.-]{19,}\d[\w%:=+/.-]*|[\w%:=+/.-]{32,}`)

func (o Outcome) translated() delivery.Outcome {
	t := delivery.Outcome{Receiver: o.Subscription, Host: o.Host, Result: results[o.Result], Status: o.Status, RetryAfter: o.RetryAfter}
	t.Listing = o.listing
	switch {
	case o.Err != nil && o.Status == 0:
		t.Detail = o.Err.Error()
	case o.Result == Refused || o.Result == Retry:
		t.Detail = secrets.ReplaceAllString(o.words, "***")
	}
	// A service rejects our key or subject in the same way as one subscription that was made with another key.
	if o.Status == http.StatusUnauthorized || o.Status == http.StatusForbidden {
		t.Blame = delivery.Unclear
	}
	return t
}
