package simulation

import (
	"maps"
	"slices"
)

// digestLines is how many items a digest lists. It counts the others.
const digestLines = 50

// maxTextEvents is how many events a text can show in a life with setup.ShortSMS.
const maxTextEvents = 2

func exceedsTextLimit(body string) bool {
	found := tracesIn(body)
	maps.DeleteFunc(found, func(event int, _ []int) bool { return !found.shows(event) })

	return len(found) > maxTextEvents
}

// full reports whether a message may have had no room for another item.
func (j *judge) full(index int) bool {
	m := j.Messages[index]

	return len(j.items[index])+m.Follows >= digestLines || m.large()
}

// mayCount reports whether a message is a full digest that may have counted n without listing it. An email says how
// many it counts, and never counts a notification that the user can read nowhere else.
func (j *judge) mayCount(index int, n *notice) bool {
	m := j.Messages[index]
	items := j.items[index]

	if len(items) == 0 || !j.full(index) || m.User != n.user || j.window(items[0][0], m.Channel) != j.window(n, m.Channel) {
		return false
	}

	if m.Channel == "email" && (n.mustBeComplete() || n.hasFiles() || m.Counted == 0) {
		return false
	}

	return j.collected(n, m.Channel) != no && !m.At.Before(j.earliest(n, m.Channel))
}

// collected says whether n waits for a digest.
func (j *judge) collected(n *notice, channel string) verdict {
	var verdicts []verdict
	for _, delay := range j.delays(n, channel) {
		verdicts = append(verdicts, verdictOf(delay != "immediate"))
	}

	if channel == "email" && j.mayEverMeetPause(n, channel) {
		return max(maybe, agreed(verdicts))
	}

	return agreed(verdicts)
}

// countedIn returns the index of the digest that has only counted n, or -1.
func (j *judge) countedIn(n *notice, channel string) int {
	at := j.arrival(n, channel, "")

	for i, m := range j.Messages {
		if m.At.Equal(at) && m.Channel == channel && m.User == n.user && !j.carries(i, n) {
			return i
		}
	}

	return -1
}

// judgeCounted checks that a full digest lists locked and urgent items first, and then some of every kind.
func (j *judge) judgeCounted(n *notice, channel string) {
	index := j.countedIn(n, channel)
	if index < 0 || len(n.peers) > 0 {
		return
	}

	listed := slices.Concat(j.items[index]...)
	ordinary := func(o *notice) bool { return o.urgent() == no && !j.locked(o.Kind, "inbox") && len(o.peers) == 0 }
	sameKind := func(o *notice) bool { return o.Kind == n.Kind }

	first := n.urgent() == yes || j.locked(n.Kind, channel)
	if slices.ContainsFunc(listed, ordinary) && (first || !slices.ContainsFunc(listed, sameKind)) {
		j.blame("crowded out", n, "was only counted by %s at %s", channel, clock(j.Messages[index].At))
	}
}

// judgeQuietDigests checks that the messages which came due in the same quiet hours arrive as one.
// A digest that gets 413 is split instead.
func (j *judge) judgeQuietDigests(channel string) {
	if channel == "sms" && j.ShortSMS {
		return
	}

	held := slices.DeleteFunc(slices.Clone(j.notices), func(n *notice) bool {
		alone := len(n.peers)+len(n.resends) == 0

		return n.stored == no || !alone || !n.asksFor(channel) || n.stepVia(channel).Digest > 0 || j.dueInQuietHours(n, channel) != yes
	})

	for _, n := range held {
		for _, o := range held {
			first := j.shown(n, channel, span{j.Start, never})
			second := j.shown(o, channel, span{j.Start, never})
			if n.user != o.user || j.window(n, channel) != j.window(o, channel) || first < 0 || second <= first {
				continue
			}

			// The first digest may have closed long before it arrived, if it had to wait in the queue.
			waiting := span{n.due(channel).From, j.Messages[first].At}
			joined := j.doneBy(o.due(channel).To).Before(waiting.To)
			sameDevice := j.Messages[first].To == j.Messages[second].To

			if joined && sameDevice && !j.delayed(channel, waiting) && !j.mayRepeat(waiting.To) {
				j.blame("quiet digest", o, "came due in quiet hours, but was not in the message with %s at %s", n, clock(waiting.To))
			}
		}
	}
}
