package recipients

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/notify"
)

// SentEmail describes an email that a user has received, for its unsubscribe page.
type SentEmail struct {
	Kinds     []string // at least one; "" stands for a notification whose kind is missing or unknown
	About     string   // optional
	Workspace string   // optional

	// Registered means that the workspace is registered. Its notifications are then emailed separately from those of
	// other workspaces, and have their own schedule.
	Registered bool

	// LongDigest means that the publisher asked for a digest that collects notifications for a day or more. Such emails
	// come at most daily even if the user has no schedule.
	LongDigest bool
}

// scheduledIn returns the workspace whose document holds the schedule for such emails, or "" for the general document.
func (m SentEmail) scheduledIn() string {
	if m.Registered {
		return m.Workspace
	}

	return ""
}

// moreOftenThanDaily reports whether switching to Daily would mean less email. schedule is a result of chosenSchedule.
func (m SentEmail) moreOftenThanDaily(schedule string) bool {
	return schedule == Immediate || IntervalOf(schedule) > 0 || (schedule == "" && !m.LongDigest)
}

// EmailOptOuts says what a user has already turned off, or put on a schedule, for emails like one SentEmail.
type EmailOptOuts struct {
	// Each of these fields reports that the user has unsubscribed: from all email, from the email's workspace, from its
	// entry in the kinds file, or from its kind. A field is false if a later opt-in has made an exception to that
	// unsubscribe. If a backend or the kinds file has turned the email off, only Off is set.
	FromAll, FromWorkspace, FromEntry, FromKind bool

	Muted    bool   // the user has muted the email's resource
	Off      bool   // email is off for all kinds in the SentEmail that users may turn off, whoever turned it off
	Schedule string // Daily or Weekly, if all kinds that are still sent have that schedule
	CanDaily bool   // calling SendDaily would mean less email

	// Nested lists the entries of the kinds file that are narrower than the entry for SentEmail.Kinds[0], as
	// "comment.mention" is narrower than "comment.*". It lists only the entries for which the user still gets email.
	Nested []Kind
}

// OptOutsFor returns what the user has turned off for emails like m. Damaged preferences count as empty. It fails with
// redisx.ErrUnavailable.
func (s *Store) OptOutsFor(ctx context.Context, userID string, m SentEmail, retention time.Duration) (EmailOptOuts, error) {
	c, err := s.choiceFor(ctx, userID, m)
	if err != nil {
		return EmailOptOuts{}, err
	}

	workspace := c.Workspace(m.Workspace)
	sent := c.sentKinds(m)
	optOuts := EmailOptOuts{
		Muted:         len(c.muted) > 0,
		FromWorkspace: workspace.unsubscribed() && !workspace.optsIntoEmail(),
		Off:           len(sent) == 0 && c.turnedOff(m),
		CanDaily:      len(c.dailyChanges(m)) > 0,
	}
	unsubscribed := slices.Concat(c.Unsubscribed, workspace.Unsubscribed)
	optOuts.FromKind = optOuts.Off && len(m.Kinds) == 1 && slices.Contains(unsubscribed, m.Kinds[0])

	entry := c.catalogue.EntryOf(m.Kinds[0]).Kind
	optIns := c.catalogue.optInsOf(workspace, entry)
	if !slices.Contains(workspace.Unsubscribed, entry) {
		optIns = append(optIns, c.catalogue.optInsOf(&c.Document, entry)...)
	}
	optOuts.FromEntry = optOuts.Off && slices.Contains(unsubscribed, entry) && len(optIns) == 0

	for _, nested := range c.catalogue.nestedIn(entry) {
		if c.sends(notify.Labels{Kind: nested, Workspace: m.Workspace}) {
			optOuts.Nested = append(optOuts.Nested, c.catalogue.EntryOf(nested))
		}
	}

	schedules := map[string]bool{}
	for _, l := range sent {
		schedules[c.ScheduleFor(l, notify.UrgencyLow, retention)] = true
	}
	for _, schedule := range []string{Daily, Weekly} {
		if schedules[schedule] && len(schedules) == 1 {
			optOuts.Schedule = schedule
		}
	}

	if !c.unsubscribed() || c.optsIntoEmail() {
		return optOuts, nil
	}

	documents, err := s.GetWorkspaces(ctx, userID)
	if err != nil {
		return EmailOptOuts{}, err
	}
	optOuts.FromAll = !slices.ContainsFunc(slices.Collect(maps.Values(documents)), func(d Document) bool {
		return d.optsIntoEmail()
	})

	return optOuts, nil
}

func (s *Store) choiceFor(ctx context.Context, userID string, m SentEmail) (Choice, error) {
	c, _, err := s.ReadUser(ctx, userID, false, notify.Labels{About: m.About, Workspace: m.Workspace})
	if errors.Is(err, ErrDamaged) { // the next write replaces the damaged preferences
		return c, nil
	}

	return c, err
}

func (d *Document) optsIntoEmail() bool {
	for _, switches := range d.Channels {
		if switches[Email] {
			return true
		}
	}

	return false
}

// unlockedKinds returns labels for each of the email's kinds that the user is allowed to turn off.
func (c *Choice) unlockedKinds(m SentEmail) (labels []notify.Labels) {
	for _, kind := range m.Kinds {
		if !c.catalogue.Locks(kind, Email) {
			labels = append(labels, notify.Labels{Kind: kind, Workspace: m.Workspace})
		}
	}

	return labels
}

// sentKinds returns the unlockedKinds for which the user still gets email.
func (c *Choice) sentKinds(m SentEmail) []notify.Labels {
	return slices.DeleteFunc(c.unlockedKinds(m), func(l notify.Labels) bool { return !c.sends(l) })
}

func (c *Choice) sends(l notify.Labels) bool {
	return c.forbids(l, Email) == "" && c.forbids(l, Inbox) == "" && c.catalogue.SendsOn(l.Kind, Email)
}

// turnedOff reports whether emails like m are certainly off. Call it only if sentKinds is empty. It is false if all of
// m's kinds are locked.
//
// An unknown kind in m could be any kind, so in that case all email must be off. It may be off in m's workspace, with
// no opt-in there. Or it may be off in the general preferences, with no opt-in there or in that workspace.
func (c *Choice) turnedOff(m SentEmail) bool {
	if len(c.unlockedKinds(m)) == 0 {
		return false
	}
	if !slices.Contains(m.Kinds, "") {
		return true
	}

	by := c.forbids(notify.Labels{Workspace: m.Workspace}, Email)
	optsIn := c.Workspace(m.Workspace).optsIntoEmail()
	if by == delivery.User {
		return !optsIn && !c.optsIntoEmail()
	}

	return by == delivery.InWorkspace && !optsIn
}

// dailyChanges returns the schedules to store, by kind, so that the email's kinds come once a day. The caller stores
// them in the workspace's preferences if the workspace is registered, and otherwise in the general preferences. Kinds
// that already come daily or less often are left out.
func (c *Choice) dailyChanges(m SentEmail) map[string]string {
	workspace := c.Workspace(m.Workspace)
	changes := map[string]string{}

	for _, l := range c.sentKinds(m) {
		// If the kind is missing, or cannot be written as an exact pattern, only a wildcard pattern matches it. Change
		// nothing then, because a schedule for the wildcard would also apply to other kinds, which may be locked, or
		// may already come less often than daily.
		if strings.HasSuffix(PatternFor(l.Kind), "*") {
			return nil
		}

		_, named := workspace.scheduleFor(l.Kind)
		// For an unregistered workspace, the caller stores the daily schedule in the general preferences. That has no
		// effect if the workspace's preferences have their own schedule for the kind.
		if named && !m.Registered {
			continue
		}

		if m.moreOftenThanDaily(c.chosenSchedule(l)) {
			changes[l.Kind] = Daily
		}
	}

	return changes
}

// makeDaily gives the email's kinds a daily schedule in d, which is the document that m.scheduledIn selects. With
// wholeEntries, the schedule covers each kind's whole entry in the kinds file, such as "comment.*". makeDaily changes
// nothing unless at least one of the email's kinds would be daily afterwards.
func (c *Choice) makeDaily(d *Document, m SentEmail, wholeEntries bool) {
	before := c.withDocument(m.scheduledIn(), d)
	isDaily := func(l notify.Labels) bool { return before.chosenSchedule(l) == Daily }
	if len(before.dailyChanges(m)) == 0 && !slices.ContainsFunc(before.sentKinds(m), isDaily) {
		return
	}

	for _, l := range c.unlockedKinds(m) {
		entry := c.catalogue.EntryOf(l.Kind)
		if wholeEntries && entry.IsPrefix() {
			c.makeEntryDaily(d, m, entry.Kind)
		}
	}

	for kind, schedule := range c.withDocument(m.scheduledIn(), d).dailyChanges(m) {
		d.setSchedule(kind, schedule)
	}
}
