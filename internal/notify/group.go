package notify

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"unicode"
)

// Group makes a notification one event of several, which the user sees as one item with a count. A
// scheduled notification stores it as JSON, so the tags must not change.
type Group struct {
	Key   string `json:"key"`
	Actor Actor  `json:"actor,omitzero"` // zero: the event has none
}

// Actor is who has caused an event. Actors with the same ID count as one.
type Actor struct {
	ID     string `json:"id"`
	Name   string `json:"name,omitempty"`
	Avatar string `json:"avatar,omitempty"`
}

// Limits of a group's fields, in bytes.
const (
	maxGroupKey    = 128
	maxActorID     = 128
	maxActorName   = 256
	maxActorAvatar = 1024
)

// shownActors is how many actors a frame lists (inbox/tally.lua).
const shownActors = 3

// MaxShownActorsBytes is about the most that the actors of a group can add to a frame.
const MaxShownActorsBytes = shownActors * (maxActorID + maxActorName + maxActorAvatar)

const fieldGroup = "group"

// groupMark begins the collapse key of a group. A publisher's key cannot contain a control character, so
// the two never meet. It is stored in Redis, so it can never change.
const groupMark = "\x1f"

// KindMark separates a group's collapse key from the hash of its kind, if it has one. See Draft.Replaces.
const KindMark = "."

// Replaces returns the collapse key of the notification's frame: the one that stands for its group,
// workspace and thing, or else CollapseKey. If a user's group of another kind already has that key, the publish
// script appends KindMark and a hash of the notification's kind.
func (d *Draft) Replaces() string {
	if d.Group == nil {
		return d.CollapseKey
	}
	if d.About == "" {
		return groupDigest(d.Workspace, d.Group.Key)
	}

	return groupDigest(d.Workspace, d.Group.Key+"\x00"+d.About)
}

// groupDigest is short, because Redis keeps a zset compact only while its members are short.
func groupDigest(workspace, key string) string {
	sum := sha256.Sum256([]byte(workspace + "\x00" + key))
	return groupMark + base64.RawURLEncoding.EncodeToString(sum[:15])
}

// parseGroup reads {"key":"post:9","actor":{"id":"ana","name":"Ana","avatar":"https://…"}}.
func parseGroup(r *parser, value []byte) error {
	var g Group
	var seen [2]bool
	err := members(value, func(name string, v []byte) (err error) {
		switch {
		case name != "key" && name != "actor":
			return unknownField("", name, "key", "actor")
		case isNull(v):
			return nil
		case name == "key":
			g.Key, err = parseKey(v, maxGroupKey)
			return once(&seen[0], name, err)
		}
		g.Actor, err = parseActor(v)
		return once(&seen[1], name, err)
	})
	if err == nil && g.Key == "" {
		err = &FieldError{Field: "key", Problem: "is required"}
	}
	if err != nil {
		return inside(fieldGroup, err)
	}
	r.Group = &g
	return nil
}

func parseActor(value []byte) (a Actor, _ error) {
	var seen [3]bool
	err := members(value, func(name string, v []byte) (err error) {
		switch {
		case name != "id" && name != "name" && name != "avatar":
			return unknownField("", name, "id", "name", "avatar")
		case isNull(v):
			return nil
		case name == "id":
			a.ID, err = parseKey(v, maxActorID)
			return once(&seen[0], name, err)
		case name == "name":
			a.Name, err = parseActorText(v, maxActorName)
			return once(&seen[1], name, err)
		}
		a.Avatar, err = parseActorText(v, maxActorAvatar)
		return once(&seen[2], name, err)
	})
	if err == nil && a.ID == "" {
		err = &FieldError{Field: "id", Problem: "is required"}
	}
	if err != nil {
		return a, inside("actor", err)
	}
	return a, nil
}

// parseActorText accepts "", which apps send for a user without a name or picture.
func parseActorText(value []byte, most int) (string, error) {
	s, err := decodeString(value)
	if err == nil && (len(s) > most || strings.ContainsFunc(s, unicode.IsControl)) {
		err = fmt.Errorf("must be at most %d bytes without control characters", most)
	}
	return s, err
}

// ParseOnly reads the values of a recall's query parameter "only", and reports whether the recall removes a whole
// group instead of one event. An error is a *FieldError.
func ParseOnly(values []string) (wholeGroup bool, _ error) {
	switch {
	case len(values) == 0:
		return false, nil
	case len(values) > 1:
		return false, repeatedField("", "only")
	case values[0] != "event" && values[0] != "group":
		return false, &FieldError{Field: "only", Problem: "must be event or group"}
	}

	return values[0] == "group", nil
}

// completeGroup checks a group against the other fields.
func (r *Request) completeGroup() error {
	switch {
	case r.Group == nil:
	case r.Ephemeral:
		return &FieldError{Field: fieldGroup, Problem: "cannot be combined with ephemeral: only stored notifications are counted"}
	case r.CollapseKey != "":
		return &FieldError{Field: fieldGroup, Problem: "cannot be combined with collapseKey: a group already replaces its unread item"}
	}
	return nil
}

// volume estimates the bytes that a group adds to a frame, taking the other actors to be like this one. g
// may be nil.
func (g *Group) volume() int {
	if g == nil {
		return 0
	}
	return len(g.Key) + shownActors*(len(g.Actor.ID)+len(g.Actor.Name)+len(g.Actor.Avatar))
}

func sameGroup(a, b *Group) bool { return a == b || a != nil && b != nil && *a == *b }

// appendGroup appends the field as the first event of a group has it, and a comma. For later events
// internal/publishing/broker/group.lua rewrites it, and relies on exactly this form.
func appendGroup(dst []byte, g *Group) []byte {
	dst = appendInert(append(dst, `"group":{"key":`...), g.Key)
	if g.Actor.ID == "" {
		return append(dst, `,"count":1,"actorCount":0,"actors":[]},`...)
	}
	dst = appendInert(append(dst, `,"count":1,"actorCount":1,"actors":[{"id":`...), g.Actor.ID)
	if g.Actor.Name != "" {
		dst = appendInert(append(dst, `,"name":`...), g.Actor.Name)
	}
	if g.Actor.Avatar != "" {
		dst = appendInert(append(dst, `,"avatar":`...), g.Actor.Avatar)
	}
	return append(dst, `}]},`...)
}

var escapedStructure = strings.NewReplacer(`\\`, `\u005c`, `\"`, `\u0022`, `{`, `\u007b`, `}`, `\u007d`)

// appendInert appends a JSON string with no quote or brace inside, so that a search for a frame's structure
// cannot match in it.
func appendInert(dst []byte, s string) []byte {
	start := len(dst)
	if dst = appendString(dst, s); strings.ContainsAny(s, `\"{}`) {
		dst = append(dst[:start], escapedStructure.Replace(string(dst[start:]))...)
	}
	return dst
}
