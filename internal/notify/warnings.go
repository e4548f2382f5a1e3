package notify

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"herald/internal/base/duration"
	"herald/internal/notify/pushoptions"
)

// Warnings returns what is valid in a request, but will not work as its publisher expects. retention is how
// long notifications are stored. The texts quote nothing that could name a user.
func (r *Request) Warnings(retention time.Duration) (list []string) {
	add := func(text string) {
		if text != "" && !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	if !r.Ephemeral && r.TTL > retention {
		add("ttl is longer than HERALD_LOG_RETENTION, so the notification ends after " + durationText(retention))
	}
	if add(r.Fallback.Warning(retention)); r.TTL > 0 && r.TTL < retention {
		add(r.Fallback.outlasts(r.TTL, "ttl"))
	}
	add(MessageWarning(r.Message))
	if add(NameWarning("kind", r.Kind)); strings.HasSuffix(r.Kind, "*") {
		add("kind ends with *, which is a wildcard only in filters, preferences and rules")
	}
	names := Names{Thing: Thing{About: r.About, Workspace: r.Workspace}, Ref: r.Ref, ScheduleKey: r.ScheduleKey, UserIDs: r.Users}
	list = append(list, names.Warnings()...)
	add(spaceWarning("collapseKey", r.CollapseKey))
	if r.Group != nil {
		add(spaceWarning("group.key", r.Group.Key))
		add(spaceWarning("group.actor.id", r.Group.Actor.ID))
	}
	if a := r.Audience; a != nil {
		for _, topic := range a.Topics {
			add(NameWarning("a name in topics", topic))
		}
		for _, user := range a.Except {
			add(NameWarning("a user id in except", user))
		}
	}
	return append(list, r.Email.attachmentWarnings()...)
}

// Names are the names by which a request selects its target. Any of them may be empty.
type Names struct {
	Thing
	Ref, ScheduleKey string
	UserIDs          []string
}

// Warnings describes the names that are valid, but probably not the intended ones.
func (n Names) Warnings() (list []string) {
	add := func(text string) {
		if text != "" && !slices.Contains(list, text) {
			list = append(list, text)
		}
	}

	add(NameWarning(fieldWorkspace, n.Workspace))
	add(spaceWarning(fieldAbout, n.About))
	add(spaceWarning(fieldRef, n.Ref))
	add(spaceWarning(fieldScheduleKey, n.ScheduleKey))

	for _, userID := range n.UserIDs {
		add(NameWarning("a user id", userID))
	}

	return list
}

// Warning says so if the retention ends a notification before the fallback is sent; otherwise it is "". f
// may be nil.
func (f *Fallback) Warning(retention time.Duration) string {
	return f.outlasts(retention, "HERALD_LOG_RETENTION")
}

func (f *Fallback) outlasts(life time.Duration, name string) (warning string) {
	for step := range f.Steps {
		warning = cmp.Or(warning, step.stepOutlasts(life, name))
	}

	return warning
}

func (f *Fallback) stepOutlasts(life time.Duration, name string) string {
	switch {
	case f.After+f.Digest < life:
		return ""
	case f.After >= life:
		return fmt.Sprintf("fallback.after is not shorter than %s (%s), so the notification ends before its fallback is sent", name, durationText(life))
	}
	return fmt.Sprintf("fallback.after plus fallback.digest is not shorter than %s (%s), so the notification may end before its digest is sent", name, durationText(life))
}

func durationText(d time.Duration) string {
	if d%duration.Day == 0 {
		return fmt.Sprintf("%dd", d/duration.Day)
	}
	return d.String()
}

// NameWarning says so if a name looks like a list or a piece of one; otherwise it is "". field says what the
// name is. The commas of an LDAP name, such as cn=ana,dc=acme, are no mistake.
func NameWarning(field, name string) string {
	if strings.Contains(name, ",") && !strings.Contains(name, "=") {
		return field + " contains a comma, but is taken as one name, not as a list"
	}
	return spaceWarning(field, name)
}

func spaceWarning(field, name string) string {
	if len(strings.TrimSpace(name)) != len(name) {
		return field + " begins or ends with a space, which is part of the name"
	}
	if len(strings.TrimFunc(name, func(r rune) bool { return unicode.Is(unicode.Cf, r) })) != len(name) {
		return field + " begins or ends with an invisible character, such as a byte order mark, which is part of the name"
	}
	return ""
}

// MessageWarning describes the first of a valid message's actions that the inbox cannot show, or a user cannot
// take, the first part of its translations that is ignored, and what pushes leave out of its field push; "" if
// there is none of those.
func MessageWarning(message []byte) string {
	_, push := pushoptions.Of(message)
	all := append([]string{actionsWarning(message), cmp.Or(byLanguageWarning(message), translationsWarning(message))}, push...)
	return strings.Join(slices.DeleteFunc(all, func(text string) bool { return text == "" }), "; ")
}

func actionsWarning(message []byte) (warning string) {
	if !bytes.Contains(message, []byte(`"actions"`)) {
		return ""
	}
	actions := lastField(message, "actions")
	if actions == nil || isNull(actions) {
		return ""
	}
	seen := map[string]bool{}
	err := elements(actions, func(i int, action []byte) error {
		id, _ := decodeString(lastField(action, "id"))
		switch {
		case warning != "":
		case id == "" || len(id) > maxAction:
			warning = fmt.Sprintf("message.actions[%d] cannot be shown or taken: it must be an object whose id is a string of 1 to %d bytes", i, maxAction)
		case seen[id]:
			warning = fmt.Sprintf("message.actions[%d] has the id of an earlier action, so they cannot be told apart", i)
		}
		seen[id] = true
		return nil
	})
	if err != nil {
		return "message.actions cannot be shown: it must be an array"
	}
	return warning
}

// lastField returns a field's value as browsers read it; nil if there is none, or value is no object.
func lastField(value []byte, field string) (last []byte) {
	_ = members(value, func(name string, v []byte) error {
		if name == field {
			last = v
		}
		return nil
	})
	return last
}
