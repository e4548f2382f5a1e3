package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/sdk"
)

// discard implements `gateway sending discard`. It shows which unsent messages the flags select, asks for confirmation,
// and discards them. It returns the exit code.
func (c sendingCommand) discard(gateway remote, con console) int {
	selection, err := c.Discard.selection(time.Now())
	if err != nil {
		return complain(err, 2)
	}

	state, err := callWithRetries(gateway, (*sdk.Client).GetSending)
	if err != nil {
		return gateway.complain(err)
	}
	fmt.Fprint(con.err, discardPreview(selection, state))

	if !c.Discard.Yes {
		if !con.interactive {
			return complain(errors.New("nothing was discarded: add --yes to do it"), 2)
		}
		if !con.confirm("Discard them on the gateway at " + gateway.url + "?") {
			return complain(errors.New("nothing was discarded"), 1)
		}
	}

	result, err := gateway.patient.DiscardMessages(context.Background(), selection)
	if err != nil {
		code := gateway.complain(err)
		if failure(err).Retryable {
			fmt.Fprintln(con.err, `The discard may have been stored. "gateway sending" marks the sources that it covers.`)
		}
		return code
	}

	text := "Discarded the selected messages that were published before " + stamp(time.UnixMilli(result.Before)) + "."
	if state.Paused {
		text += ` They leave the queues after "gateway sending resume".`
	}

	warnings := slices.Clone(result.Warnings)
	// Warn if nothing matches. Otherwise an operator who mistyped a workspace or a kind would believe that the unwanted
	// messages have been discarded.
	if matchesText(selection, state) == noMatch {
		warnings = append(warnings, noMatch)
	}

	return c.print(con, result, withWarnings(text, warnings))
}

// discardPreview says what a discard will do.
func discardPreview(selection sdk.DiscardSelection, state sdk.Sending) string {
	workspace := choiceText("workspace", selection.Workspace, selection.NoWorkspace)
	kind := choiceText("kind", selection.Kind, selection.NoKind)

	var s screen
	s.line("This discards the unsent emails, push notifications and webhook fallbacks that match:")
	s.line("  %s, %s", workspace, kind)
	s.line("  published %s", periodText(selection))
	s.line("%s", matchesText(selection, state))
	s.line("Messages that are not due yet, in a digest, or from a source too small to be listed, are discarded too.")

	if selection.AllKinds {
		s.line("Locked email still goes out, unless --kind names it.")
	}
	s.line("Inbox items stay. A discard cannot be undone.")

	return s.String()
}

func choiceText(label, name string, none bool) string {
	switch {
	case name != "":
		return labelText(label, &name)
	case none:
		return labelText(label, nil)
	default:
		return "all " + label + "s"
	}
}

func periodText(selection sdk.DiscardSelection) string {
	text := "until now"
	if selection.Before != nil {
		text = "before " + stamp(time.UnixMilli(*selection.Before))
	}
	if selection.Since != nil {
		text = "since " + stamp(time.UnixMilli(*selection.Since)) + ", " + text
	}

	return text
}

const noMatch = `No listed source matches: compare the names with "gateway sending".`

// wideFlowOf returns the sum of the sources that a selection covers, or the zero value if the gateway has not listed it.
func wideFlowOf(selection sdk.DiscardSelection, all []sdk.WideFlow) sdk.WideFlow {
	for _, wide := range all {
		isAsWide := wide.AllWorkspaces == selection.AllWorkspaces && wide.AllKinds == selection.AllKinds
		if isAsWide && covers(selection, sdk.Flow{Workspace: wide.Workspace, Kind: wide.Kind}) {
			return wide
		}
	}

	return sdk.WideFlow{}
}

// matchesText returns a sentence that estimates how many queued messages a discard covers. The estimate uses the
// sources (pairs of workspace and kind) that the gateway lists in state.
func matchesText(selection sdk.DiscardSelection, state sdk.Sending) string {
	wide := wideFlowOf(selection, state.Wide)

	var counts []string
	for _, channel := range slices.Sorted(maps.Keys(state.Channels)) {
		count := 0
		for _, source := range state.Channels[channel].Flows {
			if covers(selection, source) {
				count += source.Waiting
			}
		}

		count = max(count, wide.Waiting[channel]) // which includes the sources that are not listed
		if count > 0 {
			counts = append(counts, fmt.Sprintf("%d (%s)", count, channel))
		}
	}

	published := 0
	for _, source := range state.Recent {
		if covers(selection, sdk.Flow{Workspace: source.Workspace, Kind: source.Kind, Locked: source.Locked}) {
			published += source.Count
		}
	}

	switch {
	case len(counts) == 0 && published > 0:
		return fmt.Sprintf("None is queued now. In all, about %d were published in the last 24 hours.", published)
	case len(counts) == 0:
		return noMatch
	case selection.Since != nil || selection.Before != nil:
		return "Queued now, whenever they were published: about " + strings.Join(counts, ", ") + "."
	default:
		return "Queued now: about " + strings.Join(counts, ", ") + "."
	}
}

// covers reports whether a discard applies to the messages of a source (a workspace and a kind). It ignores the
// discard's time range.
func covers(selection sdk.DiscardSelection, source sdk.Flow) bool {
	keptByLock := source.Locked && selection.AllKinds
	if source.Digest || keptByLock {
		return false
	}

	workspaceMatches := selection.AllWorkspaces || hasName(source.Workspace, selection.Workspace)
	kindMatches := selection.AllKinds || hasName(source.Kind, selection.Kind)

	return workspaceMatches && kindMatches
}

// hasName reports whether a source's workspace or kind equals name. The name "" matches a source that has none.
func hasName(label *string, name string) bool {
	if label == nil {
		return name == ""
	}

	return *label == name
}
