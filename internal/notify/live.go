package notify

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"
)

// The limits of live resources.
const (
	MaxUpdateBytes = 64 << 10 // bytes in the message of a live update, or in an append
	MaxWatches     = 200      // resources that one connection watches

	maxLiveName = 255 // bytes in a live resource's about
	maxAppendID = 128 // bytes

	maxVersion   = 1 << 53
	maxUpdateTTL = 30 * 24 * time.Hour
	// DefaultLiveTTL is how long a grant or an unwatched update lasts without a ttl.
	DefaultLiveTTL = time.Hour
	// MaxGrantTTL is how long a grant can last.
	MaxGrantTTL = 24 * time.Hour
)

// LiveUpdate is the body of POST /live.
type LiveUpdate struct {
	Thing
	Message string        // JSON
	Version string        // a decimal integer; "" if there is none
	TTL     time.Duration // 0 if there is none
	Append  bool          // Message is an array of messages that extend the list
	ID      string        // of an append; "" if there is none
}

// ParseLiveUpdate parses and validates the body of POST /live. Its errors are *FieldError.
func ParseLiveUpdate(body []byte) (LiveUpdate, error) {
	var u LiveUpdate

	err := u.parse(body, []string{fieldMessage, "append", "id", "version", "ttl"}, func(name string, value []byte) (err error) {
		switch name {
		case fieldMessage, "append":
			err = u.parseContent(value, name == "append")
		case "id":
			u.ID, err = parseKey(value, maxAppendID)
		case "version":
			var version int64
			version, err = parseSequence(value)
			u.Version = strconv.FormatInt(version, 10)
		default:
			u.TTL, err = parseSeconds(value, maxUpdateTTL)
		}

		return err
	})

	switch {
	case err != nil:
		return u, err
	case u.Append && u.Version != "":
		return u, &FieldError{Field: "version", Problem: "cannot be combined with append; use id to make a retry safe"}
	case !u.Append && u.ID != "":
		return u, &FieldError{Field: "id", Problem: "needs append; use version to order plain updates"}
	}

	return u, requireField(fieldMessage, u.Message != "")
}

// parseContent parses the field message, or the field append.
func (u *LiveUpdate) parseContent(value []byte, isAppend bool) error {
	if u.Message != "" {
		return errors.New("cannot be used here: send either message or append")
	}
	if len(value) > MaxUpdateBytes {
		return &FieldError{Problem: fmt.Sprintf("is %d bytes long; the limit is %d", len(value), MaxUpdateBytes), Size: true}
	}

	u.Message, u.Append = string(value), isAppend
	if !isAppend {
		return checkMessage(value)
	}

	count := 0
	err := elements(value, func(_ int, message []byte) error {
		count++
		return checkMessage(message)
	})
	if count == 0 {
		return errors.New("must be an array of one or more messages")
	}

	return err
}

// LiveAccess is the body of POST /live/access.
type LiveAccess struct {
	Thing
	Allow, Deny []string // user IDs, sorted
	TTL         time.Duration
	Viewers     *bool // nil leaves each grant's flag as it is
	NoWorkspace bool  // the caller has not forgotten the workspace, but means none
}

// ParseLiveAccess parses and validates the body of POST /live/access. Its errors are *FieldError.
func ParseLiveAccess(body []byte) (LiveAccess, error) {
	a := LiveAccess{TTL: DefaultLiveTTL}

	err := a.parse(body, []string{"allow", "deny", "ttl", "viewers", FieldNoWorkspace}, func(name string, value []byte) (err error) {
		switch name {
		case "allow":
			a.Allow, err = parseNames(name, value, 0, MaxRecipients)
		case "deny":
			a.Deny, err = parseNames(name, value, 0, MaxRecipients)
		case "ttl":
			a.TTL, err = parseSeconds(value, MaxGrantTTL)
		case FieldNoWorkspace:
			a.NoWorkspace, err = parseBool(value)
		default:
			a.Viewers, err = parseFlag(value)
		}

		return err
	})
	if users := len(a.Allow) + len(a.Deny); err == nil && (users == 0 || users > MaxRecipients) {
		err = &FieldError{Field: "allow", Problem: fmt.Sprintf("and deny must together name 1 to %d users", MaxRecipients)}
	}
	if err == nil && a.NoWorkspace && a.Workspace != "" {
		err = ErrNoWorkspace
	}

	return a, err
}

// Watch is a client's request for the updates of a resource.
type Watch struct {
	Thing
	Seq int64 // of the update that the client has; 0 if it has none

	// An event stream or poll continues the watches of an earlier one with these fields.
	Answered bool  // the client needs no frame unless something has changed
	Viewers  int64 // the digest of the viewers that the client knows

	Raw bool // the client gets only the text
}

// ParseWatches parses and validates the body of POST /events and POST /poll. Its errors are *FieldError.
func ParseWatches(body []byte) (watches []Watch, _ error) {
	err := document(body, func(name string, value []byte) error {
		if name != "watch" {
			return unknownField("", name, "watch")
		}

		return elements(value, func(_ int, entry []byte) error {
			if len(watches) == MaxWatches {
				return errTooManyWatches
			}

			w, err := parseWatch(entry)
			watches = append(watches, w)

			return err
		})
	})
	if err != nil {
		return nil, inside("watch", err)
	}

	return watches, nil
}

// ParseWatchQuery parses the query parameters watch and workspace of a stream. Its errors are *FieldError.
func ParseWatchQuery(abouts, workspaces []string) (watches []Watch, _ error) {
	if len(abouts) > MaxWatches {
		return nil, inside("watch", errTooManyWatches)
	}

	for _, about := range abouts {
		thing, err := ParseThingQuery([]string{about}, workspaces)
		if err != nil {
			return nil, inside("watch", err)
		}

		watches = append(watches, Watch{Thing: thing})
	}

	return watches, nil
}

var errTooManyWatches = fmt.Errorf("a connection can watch at most %d resources", MaxWatches)

// parseWatch parses a watch or unwatch frame, or an entry of a stream's body. It ignores unknown fields.
func parseWatch(object []byte) (w Watch, _ error) {
	err := w.parse(object, nil, func(name string, value []byte) (err error) {
		switch name {
		case "seq":
			w.Seq, err = parseSequence(value)
		case "answered":
			w.Answered, err = parseBool(value)
		case "viewers":
			w.Viewers, err = parseSequence(value)
		}

		return err
	})

	return w, err
}

// parse reads the resource's name from a JSON object, and passes the other fields to other. It rejects a field that is
// not in known, unless known is nil. Null counts as absent, except as a message.
func (t *Thing) parse(object []byte, known []string, other func(name string, value []byte) error) error {
	seen := make([]string, 0, 8)

	err := document(object, func(name string, value []byte) (err error) {
		switch {
		case slices.Contains(seen, name):
			return repeatedField("", quoteName(name))
		case isNull(value) && name != fieldMessage:
			return nil
		case name == fieldAbout:
			t.About, err = parseKey(value, maxLiveName)
		case name == fieldWorkspace:
			t.Workspace, err = parseKey(value, MaxWorkspaceBytes)
		case known != nil && !slices.Contains(known, name):
			return unknownField("", name, append([]string{fieldAbout, fieldWorkspace}, known...)...)
		default:
			err = other(name, value)
		}

		if len(seen) < cap(seen) {
			seen = append(seen, name)
		}
		if err != nil {
			return asFieldError(name, err)
		}

		return nil
	})
	if err != nil {
		return asFieldError("", err)
	}

	return requireField(fieldAbout, t.About != "")
}

func parseSequence(value []byte) (int64, error) {
	n, err := strconv.ParseInt(string(value), 10, 64)
	if err == nil && n >= 0 && n <= maxVersion {
		return n, nil
	}

	// Some languages write a whole number as 3.0 or 1.7E12. From 2^53 on, a float no longer tells it from its neighbors.
	number, err := strconv.ParseFloat(string(value), 64)
	if err != nil || number < 0 || number >= maxVersion || number != math.Trunc(number) {
		return 0, errors.New("must be an integer from 0 to 2^53")
	}

	return int64(number), nil
}

func parseBool(value []byte) (bool, error) {
	flag, err := parseFlag(value)

	return err == nil && *flag, err
}

// ParseThingQuery parses a resource from the query parameters about and workspace. Its errors are *FieldError.
func ParseThingQuery(abouts, workspaces []string) (t Thing, err error) {
	t.Workspace, err = OptionalWorkspace(workspaces)
	if err != nil {
		return t, err
	}

	if len(abouts) == 1 && len(abouts[0]) > MaxAboutBytes { // a live resource may have a longer name than a label
		t.About = abouts[0]
		return t, checkText(fieldAbout, t.About, maxLiveName)
	}

	t.About, err = requiredLabel(fieldAbout, abouts)

	return t, err
}

// FieldNoWorkspace is the parameter with which a removal says that it means no workspace.
const FieldNoWorkspace = "noWorkspace"

// ErrNoWorkspace rejects a removal that has both that parameter and a workspace.
var ErrNoWorkspace = &FieldError{Field: FieldNoWorkspace, Problem: "cannot be combined with workspace"}

// OptionalWorkspace parses the query parameter workspace, which may be missing but not empty.
func OptionalWorkspace(values []string) (string, error) {
	if len(values) == 0 {
		return "", nil
	}

	return requiredLabel(fieldWorkspace, values)
}

// FrameHead returns the beginning of a frame about the resource. The caller adds further fields and the closing brace.
func (t Thing) FrameHead(frameType string) string {
	head := appendString([]byte(`{"type":"`+frameType+`","about":`), t.About)
	if t.Workspace != "" {
		head = appendString(append(head, `,"workspace":`...), t.Workspace)
	}

	return string(head)
}

// TooManyWatchesFrame returns the error frame for a watch beyond MaxWatches.
func TooManyWatchesFrame(t Thing) []byte {
	return []byte(t.FrameHead("error") + `,"error":"` + errTooManyWatches.Error() + `"}`)
}
