package recipients

import (
	"bytes"
	"context"
	"slices"
	"strconv"

	"herald/internal/notify"
)

// exemption records that the user's choice for one entry of the kinds file (Entry, such as "billing.*") does not apply
// to an entry nested in it (Pattern, such as "billing.invoice").
//
// To keep that choice from affecting Pattern, the setting that Pattern had before is stored in the user's preferences
// like any other, so that every release and the preferences panel see it. But the user never chose that setting, so it
// must still change when they later make a choice for a wider pattern, such as "*". Each write of the preferences
// therefore updates the setting (see updateExemptions).
type exemption struct {
	Pattern  string `json:"pattern"`
	Entry    string `json:"entry"`
	Schedule bool   `json:"schedule,omitempty"` // true for an email schedule, false for an email switch
}

// addExemption records an exemption, unless the user has made their own choice for its pattern.
func (d *Document) addExemption(s exemption) {
	if (d.isExempt(s.Pattern, s.Schedule) || s.stored(d, s.Pattern) == "") && !slices.Contains(d.spared, s) {
		d.spared = append(d.spared, s)
	}
}

func (d *Document) isExempt(pattern string, schedule bool) bool {
	return slices.ContainsFunc(d.spared, func(s exemption) bool { return s.Pattern == pattern && s.Schedule == schedule })
}

// removeExemptions ends a pattern's exemptions. Call it when the user makes their own choice for that pattern.
func (d *Document) removeExemptions(pattern string, schedule bool) {
	d.spared = slices.DeleteFunc(d.spared, func(s exemption) bool { return s.Pattern == pattern && s.Schedule == schedule })
}

// stored returns the value that d stores for a pattern, or "" if there is none. The value is the pattern's schedule if
// s.Schedule is set, and otherwise its email switch as "true" or "false".
func (s exemption) stored(d *Document, pattern string) string {
	if s.Schedule {
		return d.EmailSchedule[pattern]
	}
	if on := d.emailSwitch(pattern); on != nil {
		return strconv.FormatBool(*on)
	}

	return ""
}

func (s exemption) unset(d *Document, pattern string) {
	if !s.Schedule {
		d.unset(pattern, Email)
		return
	}

	d.setSchedule(pattern, "")
	d.asPublished = without(d.asPublished, pattern)
}

// effect returns the schedule or email switch that would apply to s.Pattern if d were the user's preferences for the
// workspace. If workspace is "", d stands for the general preferences.
func (s exemption) effect(c *Choice, workspace string, d *Document) string {
	l := notify.Labels{Kind: s.Pattern, Workspace: workspace}
	if s.Schedule {
		return c.withDocument(workspace, d).chosenSchedule(l)
	}

	return strconv.FormatBool(c.withDocument(workspace, d).forbids(l, Email) == "")
}

// inherited returns the schedule or email switch that s.Pattern gets from the user's other preferences. It ignores the
// user's choices from which s.Pattern is exempt, and the values that are stored for exempt patterns. The argument all
// must hold every exemption of d.
func (s exemption) inherited(c *Choice, workspace string, d Document, all []exemption) string {
	d = d.clone()

	for _, other := range all {
		other.unset(&d, other.Pattern)
		if other.Pattern == s.Pattern {
			other.unset(&d, other.Entry)
		}
	}

	return s.effect(c, workspace, &d)
}

// pin changes d so that the given schedule or email switch applies to s.Pattern. It stores an explicit value only if
// the pattern would otherwise inherit a different one.
func (s exemption) pin(c *Choice, workspace string, d *Document, effect string) {
	s.unset(d, s.Pattern)

	switch {
	case s.effect(c, workspace, d) == effect:
	case !s.Schedule:
		d.set(s.Pattern, Email, effect == "true")
	case effect == "":
		d.keepAsPublished(s.Pattern)
	default:
		d.setSchedule(s.Pattern, effect)
	}
}

// updateExemptions updates the values that d stores for exempt patterns, so that they follow the user's wider choices.
// d is the document being written, and old is the document that it replaces. The parameters was and is hold the general
// preferences before and after the write.
func (d *Document) updateExemptions(old *Document, workspace string, was, is *Choice, why purpose) {
	for _, s := range old.spared {
		value := s.stored(d, s.Pattern)
		isChosen := why != restoring && value != "" && value != s.stored(old, s.Pattern)

		if isChosen || (!s.Schedule && slices.Contains(d.Unsubscribed, s.Pattern)) {
			d.removeExemptions(s.Pattern, s.Schedule)
		}
	}

	all := slices.SortedStableFunc(slices.Values(d.spared), func(a, b exemption) int { return patternRank(a.Pattern) - patternRank(b.Pattern) })
	d.spared = nil

	for _, s := range all {
		inherited := s.inherited(is, workspace, *d, all)
		// A client that does not know the exempt pattern drops its stored value when it replaces the document with a
		// PUT. The value must then be stored again.
		dropped := why != restoring && s.stored(old, s.Pattern) != "" && s.stored(d, s.Pattern) == ""

		if dropped || inherited != s.inherited(was, workspace, *old, all) {
			s.pin(is, workspace, d, inherited)
		}

		if choice := s.stored(d, s.Entry); choice != "" && choice != "true" {
			d.spared = append(d.spared, s)
		} else if slices.Contains(old.spared, s) { // the choice for s.Entry is gone, so the exemption ends
			s.pin(is, workspace, d, s.effect(is, workspace, d))
		}
	}
}

func (s *Store) choiceOf(general Document) *Choice {
	return &Choice{Document: general, catalogue: s.Catalogue()}
}

// updateExemptionsInWorkspaces calls updateExemptions for each workspace's document. Call it before replacing the
// general document.
func (s *Store) updateExemptionsInWorkspaces(ctx context.Context, userID string, was, is *Choice) error {
	if !slices.ContainsFunc(s.Catalogue().Kinds(), func(k Kind) bool { return k.IsPrefix() && k.Kind != everyKind }) {
		return nil
	}

	documents, err := s.GetWorkspaces(ctx, userID)
	if err != nil {
		return err
	}

	follow := func(workspace string, d *Document) error {
		d.updateExemptions(new(d.clone()), workspace, was, is, restoring)
		return nil
	}

	var affected []string
	for workspace, stored := range documents {
		before := stored.storedJSON()
		_ = follow(workspace, &stored)
		if !bytes.Equal(before, stored.storedJSON()) {
			affected = append(affected, workspace)
		}
	}

	_, err = s.updateWorkspaces(ctx, userID, affected, restoring, follow)

	return err
}

// updateExemptionsInWorkspace calls updateExemptions during a write of one workspace's document.
func (s *Store) updateExemptionsInWorkspace(readGeneral generalReader, workspace string, old, d *Document, why purpose) error {
	if len(d.spared) == 0 {
		return nil
	}

	record, err := readGeneral()
	if err != nil {
		return err
	}

	general, _ := documentOf(record) // a damaged document has no choices
	d.updateExemptions(old, workspace, s.choiceOf(general), s.choiceOf(general), why)

	return nil
}
