package notify

import (
	"errors"
	"fmt"
	"slices"
)

// Selection selects notifications by their Labels, for lists, counts, marks, recalls and edits. nil and the
// zero value select all.
type Selection struct {
	Workspace string   // those of this workspace, and those without one; "": all
	Kinds     []string // each is a kind, or a prefix followed by *; none: all
	About     string   // exactly this; "": all
	Ref       string   // exactly this, with About; "": all

	// Exact selects only those whose workspace equals Workspace, also if that is "".
	Exact bool

	// ShownKinds is not nil if a user reads a thing's row. It has the kinds whose labels the row showed.
	// Matches ignores it.
	ShownKinds []string
}

// Matches reports whether a notification is selected.
func (s *Selection) Matches(l Labels) bool {
	switch {
	case s == nil:
		return true
	case s.Exact && l.Workspace != s.Workspace:
		return false
	case s.About != "" && l.About != s.About:
		return false
	case s.Ref != "" && l.Ref != s.Ref:
		return false
	}

	return s.Includes(l.Workspace, l.Kind)
}

// Thing returns the thing that an exact selection names.
func (s *Selection) Thing() Thing { return Thing{About: s.About, Workspace: s.Workspace} }

// Includes is the part of Matches that applies Workspace and Kinds.
func (s *Selection) Includes(workspace, kind string) bool {
	if s == nil {
		return true
	}
	if workspace != "" && s.Workspace != "" && workspace != s.Workspace {
		return false
	}
	return len(s.Kinds) == 0 || slices.ContainsFunc(s.Kinds, func(pattern string) bool {
		return FallbackRule{Kind: pattern}.matches(kind)
	})
}

const (
	fieldKinds      = "kinds"
	fieldShownKinds = "shownKinds"
	maxKinds        = 100 // of a Selection
)

// ParseSelection reads the values of the query parameters workspace and kind. Empty values are ignored,
// and without others the result is nil. An error is a *FieldError.
func ParseSelection(workspaces, kinds []string) (*Selection, error) {
	return ParseListFilter(map[string][]string{fieldWorkspace: workspaces, "kind": kinds})
}

// ParseListFilter is ParseSelection for a query that may also have about and ref. Without about it ignores ref.
func ParseListFilter(query map[string][]string) (_ *Selection, err error) {
	var s Selection
	if s.Workspace, err = oneLabel(fieldWorkspace, query[fieldWorkspace]); err != nil {
		return nil, err
	}

	if len(query["kind"]) > maxKinds {
		return nil, &FieldError{Field: "kind", Problem: fmt.Sprintf("may appear at most %d times", maxKinds)}
	}
	for _, kind := range query["kind"] {
		if kind != "" { // as in release 0.2.0, a kind that cannot exist is no error
			s.Kinds = append(s.Kinds, kind)
		}
	}

	if s.About, err = oneLabel(fieldAbout, query[fieldAbout]); err != nil {
		return nil, err
	}
	if s.About != "" {
		if s.Ref, err = oneLabel(fieldRef, query[fieldRef]); err != nil {
			return nil, err
		}
	}

	return s.orNil(), nil
}

// ParseThingFilter is ParseListFilter for a recall or an edit. The result is exact and has About. An empty
// about, ref or kind is an error, because ignoring it would change more than the caller meant.
func ParseThingFilter(query map[string][]string) (*Selection, error) {
	if _, err := requiredLabel(fieldAbout, query[fieldAbout]); err != nil {
		return nil, err
	}
	for _, name := range []string{fieldRef, "kind"} {
		if slices.Contains(query[name], "") {
			return nil, emptyLabel(name)
		}
	}

	s, err := ParseListFilter(query)
	if err != nil {
		return nil, err
	}
	s.Exact = true

	return s, nil
}

func (s *Selection) orNil() *Selection {
	if s.Workspace == "" && len(s.Kinds) == 0 && s.About == "" {
		return nil
	}
	return s
}

// ParseRead parses the body of POST /inbox/read, {"upTo":…,"workspace":…,"kinds":[…],"about":…,"ref":…}. Any of
// the first three that is null counts as absent. With only upTo the selection is nil; with any other field
// upTo defaults to MaxID. An error is a *FieldError.
func ParseRead(body []byte) (upTo ID, _ *Selection, _ error) {
	var s Selection
	var kind string
	var seen [7]bool
	upTo = MaxID
	err := document(body, func(name string, value []byte) (err error) {
		if isNull(value) && (name == ackUpTo || name == fieldWorkspace || name == fieldKinds) {
			return nil
		}
		if isNull(value) && (name == fieldAbout || name == fieldRef) {
			return emptyLabel(name)
		}

		switch name {
		case ackUpTo:
			upTo, err = parseJSONID(value)
			return once(&seen[0], name, err)
		case fieldWorkspace:
			s.Workspace, err = parseKey(value, MaxWorkspaceBytes)
			return once(&seen[1], name, err)
		case fieldKinds:
			s.Kinds, err = parseKinds(fieldKinds, value, 1, MaxKindBytes+len("*")) // an empty array could mean all or none
			return once(&seen[2], name, err)
		case "kind":
			kind, err = parseKey(value, MaxKindBytes+len("*"))
			return once(&seen[6], name, err)
		case fieldAbout:
			s.About, err = parseKey(value, MaxAboutBytes)
			return once(&seen[3], name, err)
		case fieldRef:
			s.Ref, err = parseKey(value, MaxAboutBytes)
			return once(&seen[4], name, err)
		case fieldShownKinds:
			s.Exact = true
			s.ShownKinds, err = parseKinds(fieldShownKinds, value, 0, MaxKindBytes)
			return once(&seen[5], name, err)
		}
		return unknownField("", name, ackUpTo, fieldWorkspace, fieldKinds, fieldAbout, fieldRef, fieldShownKinds, "kind")
	})

	if kind != "" {
		s.Kinds = append(s.Kinds, kind)
	}

	switch {
	case err != nil:
	case s.Ref != "" && s.About == "":
		err = errRefWithoutAbout
	case s.Exact && s.About == "":
		err = &FieldError{Field: fieldShownKinds, Problem: "needs about"}
	case seen == [7]bool{}:
		err = &FieldError{Field: ackUpTo, Problem: "is required"}
	}
	if err != nil {
		return 0, nil, asFieldError("", err)
	}

	return upTo, s.orNil(), nil
}

// parseKinds reads a field's array of at least minCount kinds, each of up to maxBytes.
func parseKinds(field string, value []byte, minCount, maxBytes int) ([]string, error) {
	errCount := fmt.Errorf("must be an array of %d to %d kinds", minCount, maxKinds)
	kinds := []string{}

	err := elements(value, func(i int, v []byte) error {
		if i >= maxKinds {
			return errCount
		}
		kind, err := parseName(v, maxBytes)
		if err != nil {
			return asFieldError(fmt.Sprintf("%s[%d]", field, i), err)
		}
		kinds = append(kinds, kind)
		return nil
	})
	if err == nil && len(kinds) < minCount || errors.Is(err, errArray) {
		err = errCount
	}
	return kinds, err
}
