package explain

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
)

// receipt names the devices that have acknowledged a notification: ": device … acknowledged it at …".
func receipt(n inbox.Notification) string {
	var acks []string

	for _, h := range n.Devices {
		if !h.Acknowledged {
			continue
		}

		ack := "a device with a token acknowledged it"
		if h.Device != inbox.Device("") {
			ack = "device " + short(h.Device) + " acknowledged it"
		}
		if !h.AcknowledgedAt.IsZero() {
			ack += " at " + clock(h.AcknowledgedAt)
		}
		if h.Hidden {
			ack += " without showing it"
		}

		acks = append(acks, ack)
	}

	if len(acks) == 0 {
		return ""
	}

	return ": " + strings.Join(acks, ", ")
}

// carried reports whether a notification is among those that were written or queued for the connection.
func (c Connection) carried(a Answer) bool {
	return c.First <= a.ID && a.ID <= c.Position
}

// sentOn returns the connection that has ended with an event, and whether it was sent a notification. A connection
// that was dead or too slow has lost an unknown part of its queue.
func sentOn(e history.Event, a Answer) (_ Connection, sent bool) {
	c := Connection{Session: e.Session, Opened: e.Opened, First: e.First, Position: e.ID}
	flushed := e.What == history.Closed && e.Why != history.Dead && e.Why != tooSlow

	return c, flushed && c.carried(a)
}

// short shortens a session's handle for people.
func short(handle string) string {
	if len(handle) <= 12 {
		return handle
	}
	return handle[:12] + "…"
}

// written returns to which devices a notification was written, and when: as it was published, or when
// the device came back for it. Connections that no node remembers are missing.
func (f *facts) written(a Answer) map[string]time.Time {
	devices := map[string]time.Time{}
	add := func(c Connection) {
		at := c.Opened
		if at.Before(a.At) {
			at = a.At
		}

		device := inbox.Device(c.Session)
		if earliest, ok := devices[device]; !ok || at.Before(earliest) {
			devices[device] = at
		}
	}

	for _, n := range f.nodes {
		for _, c := range n.Connections {
			if c.Waiting == 0 && c.carried(a) {
				add(c)
			}
		}
		for _, e := range n.Events {
			if c, sent := sentOn(e, a); sent {
				add(c)
			}
		}
	}

	return devices
}

// tooSlow is the reason of history.Closed for a client that did not take what was sent.
var tooSlow = strconv.Itoa(int(notify.CloseTooSlow))

// undelivered explains a stored notification that no device has acknowledged. quiet and paused are its frame's
// fields. Release 0.3.0 does not write the first, and 0.11.0 does not write the second.
func (f *facts) undelivered(a Answer, quiet, paused bool) Answer {
	sent, others, behind := f.connected(a)
	resumed := slices.IndexFunc(others, func(c Connection) bool { return c.Resumed })

	switch {
	case len(sent) > 0:
		return f.unacknowledged(a, sent)
	case quiet || slices.ContainsFunc(f.events(), func(e history.Event) bool { return e.What == history.Quiet && e.ID == a.ID }):
		return f.storedQuietly(a, paused)
	case slices.ContainsFunc(others, func(c Connection) bool { return c.Replaying }):
		return a.because(Unacknowledged, "The user's client is connected, and is still being sent what it has missed.")
	case resumed >= 0:
		return a.because(Unacknowledged, "The user's client resumed at %s from a later position, so that connection was not sent it. %s.", clock(others[resumed].Opened), notAcked)
	case len(others) > 0:
		return a.because(OpenedLater, "The page that is open now connected at %s, after it was published, and did not ask for what it had missed.", clock(others[0].Opened))
	case behind != nil && behind.Problem != "":
		return a.because(NodeDeaf, "The user is connected to the gateway %s, which is not ready: %s.", behind.title(), strings.TrimSuffix(behind.Problem, "."))
	case behind != nil:
		return a.because(NodeDeaf, "The user is connected to the gateway %s, which has not heard of it yet.", behind.title())
	}
	return f.offline(a)
}

// storedQuietly explains a quiet notification.
func (f *facts) storedQuietly(a Answer, paused bool) Answer {
	const stored = "It was stored without being announced, because of "

	fetched := f.fetched()
	quietAt := func(t time.Time) bool { return f.choice.QuietAt(t) || (fetched != nil && fetched.QuietAt(t)) }

	isPaused := f.choice.PausedUntil.After(f.choice.Now())
	ended := "The quiet hours or the pause have ended"

	switch {
	case paused && isPaused:
		return a.because(UserPaused, stored+"the user's pause, which ends at %s.", clock(f.choice.PausedUntil))
	case paused:
		a = a.because(UserPaused, stored+"the user's pause, which has ended.")
		ended = "The pause has ended"
	case quietAt(a.At):
		a = a.because(QuietHours, stored+"the user's quiet hours.")
	default:
		a = a.because(QuietHours, stored+"the user's quiet hours or a pause.")
	}

	if !quietAt(f.choice.Now()) && !isPaused {
		a.Advice = ended + ", so the user gets it when connected. Publish with urgency high what cannot wait."
	}

	return a
}

// connected returns the open connections that were sent a notification, and the others that began after it or are
// still replaying. behind is a node with a live connection that has not reached it.
func (f *facts) connected(a Answer) (sent, others []Connection, behind *Node) {
	for i, n := range f.nodes {
		for _, c := range n.Connections {
			switch {
			case c.carried(a):
				sent = append(sent, c)
			case c.Position < a.ID && !c.Replaying:
				behind = &f.nodes[i]
			default:
				others = append(others, c)
			}
		}
	}

	return sent, others, behind
}

func (n *Node) title() string {
	if n.Host == "" {
		return n.Name
	}
	return fmt.Sprintf("%s (%s)", n.Host, n.Name)
}

func (f *facts) unacknowledged(a Answer, sent []Connection) Answer {
	waiting := 0
	for _, c := range sent {
		waiting = max(waiting, c.Waiting)
	}
	if waiting > 0 {
		return a.because(Unacknowledged, "The user's client is connected, but does not read: %d bytes wait for it.", waiting)
	}
	return a.because(Unacknowledged, "It was written to an open connection (%s), and the client has not acknowledged it.", sent[0].Transport)
}

// offline explains why the user is not connected. A gateway that does not answer may know better.
func (f *facts) offline(a Answer) Answer {
	a = f.disconnected(a)
	for i := range f.nodes {
		if n := &f.nodes[i]; n.Silent != "" {
			a.Text += fmt.Sprintf(" But the gateway %s did not respond, and the user may be connected there.", n.title())
			break
		}
	}
	return a
}

func (f *facts) disconnected(a Answer) Answer {
	last, ok := f.lastEnding()
	if !ok && a.ID == notify.MaxID { // about the user, not a notification
		return a.because(Offline, "%s %s.", neverSeen, clock(f.since()))
	} else if !ok {
		return a.because(Offline, "%s.", notConnected)
	}
	end := endingOf(last)
	_, sent := sentOn(last, a)
	switch {
	case last.What == history.Refused:
		return a.because(end.cause, "The user is not connected: a connect was refused at %s, because %s.", clock(last.At), end.because)
	case sent:
		return a.because(end.cause, "It was sent to a connection that ended at %s before it was acknowledged: %s. Whether it arrived is not known.", clock(last.At), end.because)
	}
	return a.because(end.cause, "The user is not connected: a connection ended at %s, because %s.", clock(last.At), end.because)
}

// lastEnding returns the event that explains best why the user has no connection. Those before the
// newest connection was opened do not count: the user was back after them.
func (f *facts) lastEnding() (best history.Event, ok bool) {
	events := f.events()
	var opened time.Time
	for _, e := range events {
		if e.ID != 0 && e.What == history.Closed && e.Opened.After(opened) {
			opened = e.Opened
		}
	}
	for _, e := range events { // newest first
		connection := e.What == history.Closed || e.What == history.Refused
		if connection && !e.At.Before(opened) && (!ok || endingOf(e).weight > endingOf(best).weight) {
			best, ok = e, true
		}
	}
	return best, ok
}
