package recipients

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// UnsubscribeScope says what a user unsubscribes from. The zero value means all email.
type UnsubscribeScope struct {
	Resource notify.Thing // a resource to mute, which also silences it in the inbox

	// Kind is a kind that CanUnsubscribe accepts, or the pattern of an entry in the kinds file. The unsubscribe applies
	// in Workspace, or in all workspaces if Workspace is empty.
	Kind string

	Workspace string
}

// ChoiceKey identifies the unsubscribe for UndoToken. It is stored, so it must not change.
func (scope UnsubscribeScope) ChoiceKey() string {
	return fmt.Sprintf("stop %q", []string{scope.Workspace, scope.Kind, scope.Resource.Workspace, scope.Resource.About})
}

// DailyChoiceKey is like UnsubscribeScope.ChoiceKey, for a call of SendDaily.
func (m SentEmail) DailyChoiceKey(wholeEntries bool) string {
	return fmt.Sprintf("daily %q %q %t", m.scheduledIn(), m.Kinds, wholeEntries)
}

// CanUnsubscribe reports whether an unsubscribe from this kind would stop its email, and no other kind's.
func (c *Catalogue) CanUnsubscribe(kind string) bool {
	return checkPattern(kind) == nil && !strings.HasSuffix(kind, "*") && !c.Locks(kind, Email)
}

const (
	// undoLife is how long an unsubscribe can be undone.
	undoLife = 10 * time.Minute

	// A user's last maxUndone undos are remembered for undoneLife, because a browser may reload a tab days later.
	maxUndone  = 20
	undoneLife = 7 * 24 * time.Hour
)

// ErrUndo means that a token from UnsubscribeFrom is unknown or expired.
var ErrUndo = errors.New("this unsubscribe cannot be undone any more")

// undoRecord stores what an unsubscribe has changed, so that it can be undone.
type undoRecord struct {
	Until     int64         `json:"until"`            // Unix ms
	Choice    string        `json:"choice,omitempty"` // equal for requests that ask for the same change
	Muted     notify.Thing  `json:"muted,omitzero"`
	Documents switchChanges `json:"documents,omitempty"`

	// Held lists all unsubscribes that were in effect right after this one was made, each as its Unsubscribe.field. It
	// lets Undo recognize later unsubscribes. It is empty if they could not be read.
	Held []string `json:"held,omitempty"`
}

// emailChange is the difference between the email settings of two documents.
type emailChange struct {
	// Switches maps each changed kind pattern to its old and new email switch.
	Switches     map[string]switchChange `json:"switches,omitempty"`
	Unsubscribed []string                `json:"unsubscribed,omitempty"`
	Revocable    bool                    `json:"revocable,omitempty"` // before the change, a backend had turned email off

	// Schedules maps each changed kind pattern to its old and new email schedule. "" means that it has none.
	Schedules map[string][2]string `json:"schedules,omitempty"`
}

// scheduleUndoVersion precedes the JSON of an undoRecord that changes schedules. Release 0.7.0 cannot undo such a
// change. The prefix makes the record unreadable for that release, so it rejects the token instead of reporting success
// and changing nothing.
const scheduleUndoVersion = "2"

// UnsubscribeFrom stops the emails of a scope, and works when Redis is full. from lists the kinds in the email whose
// link was used. The returned token is for Undo. A repeated call returns the first call's token while that can be used.
// Otherwise the token is "" if nothing has changed, or if Redis could not store it.
//
// UnsubscribeFrom fails with a *notify.FieldError if muting a resource would exceed MaxMutes. It also does so if the
// preferences would get too large, because unsubscribing from an entry of the kinds file stores an exemption for each
// narrower entry.
func (s *Store) UnsubscribeFrom(ctx context.Context, userID string, scope UnsubscribeScope, from ...string) (token string, err error) {
	unlock := s.lockUnsubscribes(ctx, userID)
	defer unlock()

	u := undoRecord{Choice: scope.ChoiceKey()}
	if scope.Resource.About != "" {
		u.Muted, err = s.muteIfNew(ctx, userID, scope.Resource)
	} else {
		u.Documents, err = s.unsubscribe(ctx, userID, scope, ByLink, from...)
	}
	if err != nil {
		return "", err
	}

	if u.Muted.About == "" && len(u.Documents) == 0 {
		return s.UndoToken(ctx, userID, u.Choice)
	}

	if len(u.Documents) > 0 {
		held, _ := s.Unsubscribes(ctx, userID) // on error, the unsubscribe has still succeeded
		for _, other := range held {
			u.Held = append(u.Held, other.field())
		}
	}

	return s.storeUndo(ctx, userID, "", u), nil
}

// lockUnsubscribes makes the requests of a double click, of two tabs or of two operators take turns. Otherwise the
// second could find the first one's change, but not yet its undoRecord. If the lock cannot be taken, the caller goes
// ahead without it, because unsubscribing must also work when Redis is full.
func (s *Store) lockUnsubscribes(ctx context.Context, userID string) (unlock func()) {
	_, unlock, _ = redisx.Lock(ctx, s.rdb, unsubscribeLockFamily.Of(s.Keys.Keyspace, userID), s.budget)

	return unlock
}

// ErrNotLess means that SendDaily has changed nothing, because a daily schedule would not mean less email.
var ErrNotLess = errors.New("one email a day would not be less")

// SendDaily gives the kinds in an email a daily schedule. It skips kinds that are locked, are turned off, or already
// come less often. With wholeEntries, the schedule covers each kind's whole entry in the kinds file. SendDaily turns no
// channel on or off. Like UnsubscribeFrom, it works when Redis is full, and returns a token for Undo. It fails with
// a *notify.FieldError if the preferences would get too large, or with ErrNotLess. With ErrNotLess, it also returns the
// token of the call that this one repeats, if any.
func (s *Store) SendDaily(ctx context.Context, userID string, m SentEmail, wholeEntries bool) (token string, err error) {
	unlock := s.lockUnsubscribes(ctx, userID)
	defer unlock()

	c, err := s.choiceFor(ctx, userID, m)
	if err != nil {
		return "", err
	}

	var change emailChange
	apply := func(d *Document) error {
		before := maps.Clone(d.EmailSchedule)
		c.makeDaily(d, m, wholeEntries)

		change.Schedules = map[string][2]string{}
		for pattern, schedule := range d.EmailSchedule {
			if schedule != before[pattern] {
				change.Schedules[pattern] = [2]string{before[pattern], schedule}
			}
		}
		if len(change.Schedules) == 0 {
			return ErrNotLess
		}

		return d.checkSize()
	}

	workspace := m.scheduledIn()
	choice := m.DailyChoiceKey(wholeEntries)

	err = s.updateIn(ctx, userID, workspace, optingOut, apply)
	if errors.Is(err, ErrNotLess) {
		token, err = s.UndoToken(ctx, userID, choice)

		return token, cmp.Or(err, ErrNotLess)
	}
	if err != nil {
		return "", err
	}

	return s.storeUndo(ctx, userID, scheduleUndoVersion, undoRecord{Choice: choice, Documents: switchChanges{workspace: change}}), nil
}

// updateIn changes a workspace's document, or the general one if workspace is "".
func (s *Store) updateIn(ctx context.Context, userID, workspace string, why purpose, change func(*Document) error) (err error) {
	if workspace == "" {
		_, err = s.update(ctx, userID, why, change)
	} else {
		_, err = s.updateWorkspace(ctx, userID, workspace, why, change)
	}

	return err
}

// restore changes the documents of some workspaces, and then the general one if workspaces contains "".
func (s *Store) restore(ctx context.Context, userID string, workspaces []string, change func(workspace string, d *Document) error) error {
	_, err := s.updateWorkspaces(ctx, userID, without(slices.Clone(workspaces), ""), restoring, change)
	if err != nil || !slices.Contains(workspaces, "") {
		return err
	}

	_, err = s.update(ctx, userID, restoring, func(d *Document) error { return change("", d) })

	return err
}

// muteIfNew mutes a resource and returns it. It returns the zero value if the resource was already muted.
func (s *Store) muteIfNew(ctx context.Context, userID string, resource notify.Thing) (notify.Thing, error) {
	already, err := s.MutesAmong(ctx, userID, []notify.Thing{resource})
	if err != nil || len(already) > 0 {
		return notify.Thing{}, err
	}

	return resource, s.SetMute(ctx, userID, resource, true)
}

// emailSwitch returns a pattern's own email switch, or nil if it has none.
func (d *Document) emailSwitch(pattern string) *bool {
	if on, named := d.Channels[pattern][Email]; named {
		return &on
	}

	return nil
}

func sameSwitch(a, b *bool) bool { return a == b || (a != nil && b != nil && *a == *b) }

func emailChangeOf(before, after Document) emailChange {
	change := emailChange{Switches: map[string]switchChange{}, Revocable: before.revocable && before.emailOff() && !after.revocable}

	for _, pattern := range slices.Concat(slices.Collect(maps.Keys(before.Channels)), slices.Collect(maps.Keys(after.Channels))) {
		was, is := before.emailSwitch(pattern), after.emailSwitch(pattern)
		if sameSwitch(was, is) {
			continue
		}

		values := switchChange{was, is}
		if before.isUserEntry(switchEntry(pattern, Email)) {
			values[2] = new(true)
		}

		change.Switches[pattern] = values
	}

	for _, pattern := range after.Unsubscribed {
		if !slices.Contains(before.Unsubscribed, pattern) {
			change.Unsubscribed = append(change.Unsubscribed, pattern)
		}
	}

	return change
}

// revert undoes the change in d. It skips the switches and schedules that have been changed again since.
func (c emailChange) revert(d *Document) error {
	d.Unsubscribed = slices.DeleteFunc(d.Unsubscribed, func(pattern string) bool { return slices.Contains(c.Unsubscribed, pattern) })

	for pattern, values := range c.Switches {
		switch was, left := values[0], values[1]; {
		case !sameSwitch(d.emailSwitch(pattern), left) || slices.Contains(d.Unsubscribed, pattern):
		case was == nil:
			d.unset(pattern, Email)
		default:
			d.set(pattern, Email, *was)
			if values[2] != nil {
				d.intent.claim(switchEntry(pattern, Email))
			}
		}
	}

	for pattern, values := range c.Schedules {
		if d.EmailSchedule[pattern] == values[1] {
			d.setSchedule(pattern, values[0])
		}
	}

	d.revocable = d.revocable || c.Revocable

	return nil
}

func (s *Store) storeUndo(ctx context.Context, userID, version string, u undoRecord) (token string) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	now, err := s.rdb.Time(ctx).Result()
	if err != nil {
		return ""
	}
	u.Until = now.Add(undoLife).UnixMilli()

	token = rand.Text()
	key := undoFamily.Of(s.Keys.Keyspace, userID)
	text, _ := json.Marshal(u) // strings, numbers and booleans always encode

	_, err = redisx.Pipelined(ctx, s.rdb, func(p redisx.Pipeline) error {
		p.HSet(ctx, key, token, version+string(text))
		redisx.Renew(ctx, p, key, undoLife)

		return nil
	})
	if err != nil {
		return ""
	}

	return token
}

// UndoToken returns the newest token that can still undo one of the choices, or "".
func (s *Store) UndoToken(ctx context.Context, userID string, choiceKeys ...string) (newest string, _ error) {
	records, _, err := s.readUndos(ctx, userID)

	for token, u := range records {
		if slices.Contains(choiceKeys, u.Choice) && u.Until > records[newest].Until {
			newest = token
		}
	}

	return newest, err
}

// Undo reverts the call of UnsubscribeFrom or SendDaily that returned the token. Repeating it succeeds, and changes
// nothing. Undo fails with ErrUndo, or with redisx.ErrUnavailable, after which it is safe to retry.
func (s *Store) Undo(ctx context.Context, userID, token string) error {
	unlock := s.lockUnsubscribes(ctx, userID)
	defer unlock()

	records, undone, err := s.readUndos(ctx, userID)
	if err != nil || slices.Contains(undone, token) {
		return err
	}

	u, found := records[token]
	if !found {
		return ErrUndo
	}

	if u.Muted.About != "" {
		if err := s.SetMute(ctx, userID, u.Muted, false); err != nil {
			return err
		}
	}

	err = s.respectLaterUnsubscribes(ctx, userID, u)
	if err != nil {
		return err
	}

	err = s.restore(ctx, userID, slices.Collect(maps.Keys(u.Documents)), func(workspace string, d *Document) error {
		return u.Documents[workspace].revert(d)
	})
	if err != nil {
		return err
	}

	return s.markUndone(ctx, userID, token)
}

func (s *Store) markUndone(ctx context.Context, userID, token string) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	key := undoneFamily.Of(s.Keys.Keyspace, userID)

	// Ignore the error, because undoing must also work when Redis is full. Only a repeated undo needs this list.
	_, _ = redisx.Pipelined(ctx, s.rdb, func(p redisx.Pipeline) error {
		p.RPush(ctx, key, token)
		p.LTrim(ctx, key, -maxUndone, -1)
		redisx.Renew(ctx, p, key, undoneLife)

		return nil
	})

	err := s.rdb.HDel(ctx, undoFamily.Of(s.Keys.Keyspace, userID), token).Err()

	return redisx.Wrap("undo an unsubscribe", err)
}

// respectLaterUnsubscribes edits u so that undoing it restores no opt-in that would override a more recent unsubscribe.
func (s *Store) respectLaterUnsubscribes(ctx context.Context, userID string, u undoRecord) error {
	if len(u.Held) == 0 {
		return nil
	}

	list, err := s.Unsubscribes(ctx, userID)
	if err != nil {
		return err
	}
	later := slices.DeleteFunc(list, func(other Unsubscribe) bool { return slices.Contains(u.Held, other.field()) })

	for workspace, change := range u.Documents {
		for pattern, values := range change.Switches {
			stopped := slices.ContainsFunc(later, func(other Unsubscribe) bool { return other.covers(workspace, pattern) })
			if stopped && sameSwitch(values[0], new(true)) {
				change.Switches[pattern] = switchChange{nil, values[1]}
			}
		}
	}

	return nil
}

// readUndos returns the user's records that have not expired, by token, and the tokens that were used recently.
func (s *Store) readUndos(ctx context.Context, userID string) (records map[string]undoRecord, undone []string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	now := s.rdb.Time(ctx)
	stored := s.rdb.HGetAll(ctx, undoFamily.Of(s.Keys.Keyspace, userID))
	used := s.rdb.LRange(ctx, undoneFamily.Of(s.Keys.Keyspace, userID), 0, -1)

	err := cmp.Or(now.Err(), stored.Err(), used.Err())
	if err != nil {
		return nil, nil, redisx.Unavailable("read what can be undone", err)
	}

	records = map[string]undoRecord{}
	for token, text := range stored.Val() {
		var u undoRecord

		err = json.Unmarshal([]byte(strings.TrimPrefix(text, scheduleUndoVersion)), &u)
		if err == nil && now.Val().UnixMilli() <= u.Until {
			records[token] = u
		}
	}

	return records, used.Val(), nil
}
