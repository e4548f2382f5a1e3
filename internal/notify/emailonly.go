package notify

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	fieldInbox     = "inbox"
	emailOnlyField = `"inbox":false,`
	viaEmail       = "email"
)

// NoBell reports whether a stored frame belongs to an email-only notification, which was published with "inbox":false.
func NoBell(frame string) bool { return hasField(frame, emailOnlyField) }

// SentAnyway reports whether a stored notification's fallback is sent even if the user has already received or read the
// notification. That is the case if all steps of the fallback have the condition FallbackNever.
func SentAnyway(frame string) bool { return hasField(frame, `"unless":"never",`) }

// SentAnywayVia is like SentAnyway, but for one channel. It is true if the fallback step that uses this channel has the
// condition FallbackNever, even if other steps do not. It is also true whenever SentAnyway is.
func SentAnywayVia(frame, channel string) bool {
	head, _, _ := strings.Cut(frame, `"message":`)
	_, rest, _ := strings.Cut(head, `,"alwaysVia":"`)
	channels, _, _ := strings.Cut(rest, `"`)

	return SentAnyway(head) || (channels != "" && strings.Contains("+"+channels+"+", "+"+channel+"+"))
}

func hasField(frame, field string) bool {
	head, _, _ := strings.Cut(frame, `"message":`)

	return strings.Contains(head, ","+field)
}

// alwaysVia returns the channels of the fallback steps that have the condition FallbackNever, and whether all steps
// have that condition.
func alwaysVia(d *Draft) (channels []string, all bool) {
	if d.Ephemeral || d.Fallback == nil {
		return nil, false
	}

	all = true
	for step := range d.Fallback.Steps {
		if step.Unless == FallbackNever {
			channels = append(channels, step.Via...)
		} else {
			all = false
		}
	}

	return channels, all
}

// framedUnless returns the value of the stored frame's field "unless": FallbackNever if all fallback steps have that
// condition, and otherwise "". It is stored so that retries and resends can tell that the message must be sent even if
// the user has read the notification.
func framedUnless(d Draft) string {
	if _, all := alwaysVia(&d); all {
		return FallbackNever
	}

	return ""
}

// framedAlwaysVia returns the value of the stored frame's field "alwaysVia": the channels of the fallback steps that
// have the condition FallbackNever, joined by "+". If all steps have that condition, it returns "", because the field
// "unless" records that case.
func framedAlwaysVia(d Draft) string {
	channels, all := alwaysVia(&d)
	if all {
		return ""
	}

	return strings.Join(channels, "+")
}

// FallbackUnder returns the draft's own fallback, or else the fallback of the first rule that matches its kind, or nil.
// An email-only draft always gets a fallback, which uses only email.
func (d *Draft) FallbackUnder(rules []FallbackRule) *Fallback {
	f := d.Fallback
	if f == nil {
		f = FallbackOf(rules, d.Kind)
	}
	if !d.NoBell {
		return f
	}

	if d.Fallback == nil && !f.Names(viaEmail) {
		f = &Fallback{}
	}
	f = cmp.Or(f.StepVia(viaEmail), f)

	return &Fallback{After: cmp.Or(f.After, time.Second), Unless: FallbackNever, Via: []string{viaEmail}, Digest: f.Digest, DigestBy: f.DigestBy}
}

func (r *Request) completeEmailOnly() error {
	conflict := ""

	switch f := r.Fallback; {
	case !r.NoBell:
		return nil
	case r.Group != nil:
		conflict = fieldGroup
	case r.CollapseKey != "":
		conflict = "collapseKey"
	case r.Ephemeral:
		conflict = "ephemeral"
	case r.Audience != nil && r.Audience.Everyone:
		conflict = fieldEveryone
	case f == nil:
		return nil
	case len(f.Later) > 0:
		conflict = "several steps in fallback"
	case !f.defaultVia && !slices.Equal(f.Via, []string{viaEmail}):
		conflict = "another channel in fallback.via"
	default:
		r.Fallback = r.FallbackUnder(nil)
		return nil
	}

	return &FieldError{Field: fieldInbox, Problem: "is false, which sends only an email, and cannot be combined with " + conflict}
}

// negated is a boolean whose JSON form is its opposite.
type negated bool

func (n negated) MarshalJSON() ([]byte, error) { return strconv.AppendBool(nil, !bool(n)), nil }

func (n *negated) UnmarshalJSON(text []byte) error {
	*n = string(text) == "false"

	return nil
}

// ExpiresAt returns when a stored frame's ttl ends. ok is false if it has no ttl.
func ExpiresAt(frame string) (_ time.Time, ok bool) {
	head, _, _ := strings.Cut(frame, `"message":`)
	_, rest, _ := strings.Cut(head, `,"expiresAt":`)
	number, _, _ := strings.Cut(rest, ",")
	ms, err := strconv.ParseInt(number, 10, 64)

	return time.UnixMilli(ms), err == nil
}
