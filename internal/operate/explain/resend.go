package explain

import (
	"time"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
)

// resendRoute names the HTTP request that resends a message, for use at the end of a piece of advice. The advice
// recommends a resend, because publishing the notification again would add a second inbox item.
const resendRoute = `POST /users/<id>/notifications/<id>/resend and the body {"via":["` + channelPlaceholder + `"]}`

// channelPlaceholder stands for the channel's name until elaborate replaces it.
const channelPlaceholder = "<channel>"

var resendEndsSuppression = " If the address is right, a resend alone " + endsSuppression

// resend describes the last request to resend a notification on a channel.
type resend struct {
	at      time.Time
	by      string                  // the name of the API key, if it is known
	earlier map[string]inbox.Record // for each receiver, the record of the last message before the resend
}

// resendsOf returns a notification's last resend on each channel.
func resendsOf(journal []history.Event, id notify.ID) map[string]resend {
	resends := map[string]resend{}
	for _, e := range journal {
		requested := e.ID == id && e.What == history.Channel && e.Detail == delivery.ResendRequested
		if requested && e.At.After(resends[e.Ref].at) {
			resends[e.Ref] = resend{at: e.At, earlier: map[string]inbox.Record{}}
		}
	}

	for _, e := range journal {
		r := resends[e.Ref]
		if e.ID == id && e.What == history.Repaired && e.At.Equal(r.at) {
			r.by = e.Kind
			resends[e.Ref] = r
		}
	}

	return resends
}

// follows reports whether a delivery record holds a final outcome from before the resend was requested.
func (r resend) follows(record inbox.Record) bool {
	return record.At < r.at.UnixMilli() && record.Outcome != inbox.DeliveryWaiting
}

func (r resend) addEarlier(record inbox.Record) {
	if record.Attempted() && record.At >= r.earlier[record.Subscription].At {
		r.earlier[record.Subscription] = record
	}
}

// describe adds two facts to a channel's step: that a resend was requested, and how the previous message ended. If the
// resend was skipped but the previous message was sent, the returned step has the state Sent.
func (r resend) describe(channel string, s Step) Step {
	if r.at.IsZero() {
		return s
	}

	request := " A resend was requested at " + clock(r.at)
	if r.by != "" {
		request += " by " + r.by
	}
	request += "."

	if len(r.earlier) == 0 {
		s.resend = request
		return s
	}

	receivers := map[string]Step{}
	for receiver, record := range r.earlier {
		one := attempted(record.Delivery)
		one.address = record.Address
		receivers[receiver] = one
	}

	earlier := combine(channel, receivers)
	if s.State == Skipped && earlier.State == Sent {
		earlier.resend = request + " Its result: " + s.Detail
		return earlier
	}

	s.resend = request + " Before that: " + earlier.Detail
	return s
}
