package main

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"herald/sdk"
)

const (
	pausedText = `Email, push notifications and webhook fallbacks are paused on all nodes, until "gateway sending resume".`
	barWidth   = 20
)

// sendingText formats the output of `gateway sending`: whether sending is paused, the largest recent sources (pairs of
// workspace and kind), and each channel's queue.
func sendingText(state sdk.Sending) string {
	var s screen
	if state.Paused {
		s.line("%s", pausedText)
		if state.Detail != "" {
			s.line("Details: %s.", printable(state.Detail))
		}
	} else {
		s.line("Sending is not paused.")
	}

	if state.NotDue != nil {
		s.line("Fallbacks and digests that are not due yet: %d", *state.NotDue)
	}

	writeRecent(&s, state.Recent, time.Now())
	writeWideSpikes(&s, state.Wide)

	for _, channel := range slices.Sorted(maps.Keys(state.Channels)) {
		s.line("")
		writeQueue(&s, channel, state.Channels[channel])
	}

	return s.String()
}

func writeRecent(s *screen, recent []sdk.RecentFlow, now time.Time) {
	if len(recent) == 0 {
		return
	}

	s.line("")
	s.line("The sources with the most messages in the last 24 hours, sent or not:")

	digits := len(strconv.Itoa(recent[0].Count))
	for _, source := range recent {
		name := sourceText(sdk.Flow{Workspace: source.Workspace, Kind: source.Kind, Locked: source.Locked, Discarded: source.Discarded})
		s.line("  %s  %*d  %s", sparkline(source.Course, now), digits, source.Count, name)

		if source.Surge {
			s.line("    A spike of %d since %s. If it is a flood:", source.Burst.Count, stamp(time.UnixMilli(source.Burst.From)))
			s.line("    gateway sending discard %s %s --since %d", flagFor("workspace", source.Workspace), flagFor("kind", source.Kind), source.Burst.From)
		}
	}
}

func writeWideSpikes(s *screen, all []sdk.WideFlow) {
	for _, wide := range all {
		if !wide.Surge {
			continue
		}

		name := labelText("kind", wide.Kind) + " in many workspaces"
		flags := "--all-workspaces " + flagFor("kind", wide.Kind)

		if wide.AllKinds {
			name = "many kinds in " + labelText("workspace", wide.Workspace)
			flags = flagFor("workspace", wide.Workspace) + " --all-kinds"
		}

		s.line("")
		s.line("A spike of %d since %s, from %s. If it is a flood:", wide.Burst.Count, stamp(time.UnixMilli(wide.Burst.From)), name)
		s.line("  gateway sending discard %s --since %d", flags, wide.Burst.From)
	}
}

// flagFor returns the flag that selects a workspace or a kind, quoted for a POSIX shell.
func flagFor(label string, name *string) string {
	if name == nil {
		return "--no-" + label
	}

	return "--" + label + "='" + strings.ReplaceAll(*name, "'", `'\''`) + "'"
}

// sparkline draws a source's history, with one character for each of the last 24 hours.
func sparkline(history []sdk.FlowSpan, now time.Time) string {
	var hours [24]float64

	hourOf := func(ms int64) int {
		return len(hours) - 1 - min(max(int(now.Sub(time.UnixMilli(ms)).Hours()), 0), len(hours)-1)
	}
	for _, span := range history {
		first := hourOf(span.From)
		last := hourOf(span.To)

		for hour := first; hour <= last; hour++ {
			hours[hour] += float64(span.Count) / float64(last-first+1)
		}
	}

	levels := []rune("·▁▂▃▄▅▆▇█")
	highest := max(1, slices.Max(hours[:]))

	var line []rune
	for _, count := range hours {
		line = append(line, levels[int(math.Ceil(max(0, count)/highest*float64(len(levels)-1)))])
	}

	return string(line)
}

func writeQueue(s *screen, channel string, queue sdk.SendingQueue) {
	if queue.Waiting == 0 {
		s.line("%s: nothing is queued", channel)
		return
	}

	age := time.Duration(queue.OldestAgeMs) * time.Millisecond
	s.line("%s: %d queued, the oldest due for %v", channel, queue.Waiting, age.Round(time.Second))

	// The workspace and kind come last in each line, so that their varying width cannot shift the other columns.
	digits := len(strconv.Itoa(queue.Waiting))
	rest := queue.Waiting

	for _, source := range queue.Flows {
		s.line("  %s  %*d  %s", shareBar(source.Waiting, queue.Waiting), digits, source.Waiting, sourceText(source))
		rest -= source.Waiting
	}

	if rest > 0 && len(queue.Flows) > 0 {
		s.line("  %s  %*d  other sources, retries and resends", shareBar(rest, queue.Waiting), digits, rest)
	}
	if queue.Discarded > 0 {
		s.line("  %d are discarded, so at most %d will go out.", queue.Discarded, max(0, queue.Waiting-queue.Discarded))
	}
}

// shareBar draws a bar for a part of a positive total. It rounds up, so that a small part is visible.
func shareBar(part, total int) string {
	filled := (part*barWidth + total - 1) / total
	filled = min(max(filled, 0), barWidth) // the part is an estimate, and may exceed the total

	return strings.Repeat("█", filled) + strings.Repeat("░", barWidth-filled)
}

func sourceText(source sdk.Flow) string {
	kind := labelText("kind", source.Kind)
	if source.Digest {
		kind = "digests"
	}

	text := labelText("workspace", source.Workspace) + ", " + kind
	if source.Locked {
		text += " (locked)"
	}
	if source.Discarded {
		text += " (discarded)"
	}

	return text
}

// labelText quotes a name, so that it cannot be mistaken for the words around it.
func labelText(label string, name *string) string {
	if name == nil {
		return "no " + label
	}

	return fmt.Sprintf("%s %q", label, *name)
}
