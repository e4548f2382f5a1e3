package api

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"herald/internal/delivery/sendcontrol"
	"herald/internal/notify"
	"herald/internal/server/api/module"
)

const discardExample = `; a discard is like {"workspace":"acme","kind":"assigned"}`

func (d SendingDeps) discard(r module.Request) (any, error) {
	body, err := r.CheckedBody()
	if invalid, ok := errors.AsType[*notify.FieldError](err); ok {
		return nil, &notify.FieldError{Problem: invalid.Problem + discardExample}
	}
	if err != nil {
		return nil, err
	}

	discard, err := parseDiscard(body)
	if err != nil {
		return nil, err
	}

	// Check whether the discard matches a known source (a workspace and a kind). Do so before storing the discard,
	// because afterwards the source's messages may already be gone from the queues.
	known := d.knowsSource(r.Context(), discard.Selector)

	before, err := d.Store.Discard(r.Context(), discard)
	switch {
	case errors.Is(err, sendcontrol.ErrEmptyRange):
		return nil, &notify.FieldError{Field: "since", Problem: "must be earlier than before, and than now"}
	case errors.Is(err, sendcontrol.ErrTooMany):
		return nil, errTooManyDiscards
	case err != nil:
		return nil, err
	}

	d.Tell(r.Context())
	d.Log.Warn("unsent messages are discarded", "selection", discard.Describe(),
		"since", time.UnixMilli(discard.Since).UTC(), "before", time.UnixMilli(before).UTC())

	view := discardView{Before: before}
	view.Warnings = discardWarnings(discard.Selector)
	// If no source matched before, check again. The call of d.Tell has made every node save its latest publish counts
	// to Redis, and these may reveal a source that has only just begun to publish.
	if !known && view.Warnings == nil && !d.knowsSource(r.Context(), discard.Selector) {
		view.Warnings = []string{"the discard is stored, but matches no source that is known to be queued or recent; compare its workspace and kind with GET /sending"}
	}

	return view, nil
}

type discardView struct {
	Before int64 `json:"before"`
	warned
}

// discardWarnings warns about a workspace or kind name that probably matches nothing. Otherwise the operator would
// believe that a flood of messages is discarded while it continues.
func discardWarnings(s sendcontrol.Selector) (warnings []string) {
	check := func(field, allField, name string) {
		if warning := notify.NameWarning(field, name); warning != "" {
			warnings = append(warnings, warning)
		}
		if strings.HasSuffix(name, "*") {
			warnings = append(warnings, field+" is an exact name, in which * is no wildcard; discard each one, or use "+allField)
		}
	}

	check("workspace", "allWorkspaces", s.Workspace)
	check("kind", "allKinds", s.Kind)

	return warnings
}

var errTooManyDiscards = &module.Problem{
	Status: http.StatusConflict, Code: "conflict",
	Detail: fmt.Sprintf("there were %d different discards within %.0f days, and each is still kept; repeat one of those, or recall the notifications",
		sendcontrol.MaxDiscards, sendcontrol.MinKept.Hours()/24),
}

// parseDiscard parses the body of a discard. It is strict, because a mistake would discard the wrong messages. Its
// errors are *notify.FieldError.
func parseDiscard(body []byte) (d sendcontrol.Discard, _ error) {
	given := map[string]bool{}

	err := notify.Members(body, func(name string, value []byte) error {
		var problem string

		switch name {
		case "workspace":
			d.Workspace, problem = parseSourceName(value, notify.MaxWorkspaceBytes)
		case "kind":
			d.Kind, problem = parseSourceName(value, notify.MaxKindBytes)
		case "allWorkspaces":
			d.AllWorkspaces, problem = parseTrue(value)
		case "allKinds":
			d.AllKinds, problem = parseTrue(value)
		case "since":
			// Accept 0, which parseUnixMilli would reject. It means the beginning of time, whichever unit the caller
			// meant.
			if text, _ := notify.ParseUserID(value); text != "0" {
				d.Since, problem = parseUnixMilli(value)
			}
		case "before":
			d.Before, problem = parseUnixMilli(value)
		default:
			name = strings.ToValidUTF8(name[:min(len(name), 64)], "")
			problem = "is not a known field: a discard has only workspace or allWorkspaces, kind or allKinds, since and before"
		}

		if given[name] {
			problem = "is given twice"
		}
		given[name] = true

		if problem != "" {
			return &notify.FieldError{Field: name, Problem: problem}
		}

		return nil
	})
	if _, named := errors.AsType[*notify.FieldError](err); named {
		return d, err
	}
	if err != nil {
		return d, &notify.FieldError{Problem: "must be a JSON object" + discardExample}
	}

	for _, pair := range [][2]string{{"workspace", "allWorkspaces"}, {"kind", "allKinds"}} {
		one, all := pair[0], pair[1]

		switch {
		case given[one] && given[all]:
			return d, &notify.FieldError{Field: one, Problem: "cannot be combined with " + all}
		case !given[one] && !given[all]:
			return d, &notify.FieldError{Field: one, Problem: fmt.Sprintf(`is required: a name, or null for notifications without one; or use %q:true`, all)}
		}
	}

	if d.AllWorkspaces && d.AllKinds {
		return d, &notify.FieldError{Field: "allKinds", Problem: "cannot be combined with allWorkspaces: name a workspace or a kind, or pause sending to hold everything"}
	}

	return d, nil
}

// parseSourceName parses a workspace or a kind, and returns "" for null. It converts a JSON integer to its decimal
// string, as publishing does for the workspace field.
func parseSourceName(value []byte, maxBytes int) (name, problem string) {
	if string(value) == "null" {
		return "", ""
	}

	name, err := notify.ParseUserID(value)
	if err != nil || len(name) > maxBytes {
		return "", fmt.Sprintf("must be a string of 1 to %d bytes without control characters, or null for notifications without one", maxBytes)
	}

	return name, ""
}

func parseTrue(value []byte) (_ bool, problem string) {
	if string(value) != "true" {
		return false, "must be true, or left out"
	}

	return true, ""
}

// These limits distinguish milliseconds from seconds and microseconds. A time in the wrong unit would make a discard
// cover too much.
const (
	minUnixMilli = 1e12
	minUnixMicro = 1e15
)

// parseUnixMilli parses a time in Unix ms. It also accepts a string of digits, and a whole number with a decimal point.
func parseUnixMilli(value []byte) (_ int64, problem string) {
	text, _ := notify.ParseUserID(value) // "" if the value is invalid

	ms, err := strconv.ParseInt(text, 10, 64)
	if err != nil || ms < minUnixMilli || ms >= minUnixMicro {
		return 0, "must be a time in Unix milliseconds, which has 13 digits"
	}

	return ms, ""
}
