package main

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"herald/sdk"
)

const (
	pausedText = `E-mail and pushes are paused on all nodes, until "gateway sending resume".`
	barWidth   = 20
)

// sendingText shows the pause, and each queue with its flows.
func sendingText(state sdk.Sending) string {
	var s screen
	if state.Paused {
		s.line("%s", pausedText)
	} else {
		s.line("Sending is not paused.")
	}

	for _, channel := range slices.Sorted(maps.Keys(state.Channels)) {
		s.line("")
		writeQueue(&s, channel, state.Channels[channel])
	}

	return s.String()
}

func writeQueue(s *screen, channel string, queue sdk.SendingQueue) {
	if queue.Waiting == 0 {
		s.line("%s: nothing is queued", channel)
		return
	}

	age := time.Duration(queue.OldestAgeMs) * time.Millisecond
	s.line("%s: %d queued, the oldest due for %v", channel, queue.Waiting, age.Round(time.Second))

	// Names come last, so that their width cannot shift the columns.
	digits := len(strconv.Itoa(queue.Waiting))
	for _, flow := range queue.Flows {
		s.line("  %s  %*d  %s", shareBar(flow.Waiting, queue.Waiting), digits, flow.Waiting, flowText(flow))
	}
}

// shareBar draws a part of a positive total. It rounds up, so that a small part shows.
func shareBar(part, total int) string {
	filled := (part*barWidth + total - 1) / total
	filled = min(max(filled, 0), barWidth) // the part is an estimate

	return strings.Repeat("█", filled) + strings.Repeat("░", barWidth-filled)
}

func flowText(flow sdk.Flow) string {
	kind := labelText("kind", flow.Kind)
	if flow.Digest {
		kind = "digests"
	}

	text := labelText("workspace", flow.Workspace) + ", " + kind
	if flow.Locked {
		text += " (locked)"
	}
	if flow.Discarded {
		text += " (discarded)"
	}

	return text
}

// labelText quotes a name, so that it cannot pass for the words around it.
func labelText(label string, name *string) string {
	if name == nil {
		return "no " + label
	}

	return fmt.Sprintf("%s %q", label, *name)
}
