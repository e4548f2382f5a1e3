package notify

import (
	"encoding/json"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Labels are the fields by which notifications are selected, and to which preferences apply. Each may be "".
type Labels struct {
	Kind      string `json:"kind,omitempty"`
	Workspace string `json:"workspace,omitempty"`
	About     string `json:"about,omitempty"`
	Ref       string `json:"ref,omitempty"`
}

// Labels returns the draft's labels.
func (d *Draft) Labels() Labels {
	return Labels{Kind: d.Kind, Workspace: d.Workspace, About: d.About, Ref: d.Ref}
}

// LabelsOf returns the labels in a notification's frame.
func LabelsOf(frame string) (l Labels) {
	if head, _, ok := strings.Cut(frame, `,"message":`); ok && strings.HasPrefix(frame, StoredHead) {
		frame = head + "}" // skip the message, which is last and may be large
	}
	_ = json.Unmarshal([]byte(frame), &l) // a frame that is not our JSON simply has no labels

	return l
}

// Thing is a resource that notifications are about. The same name in two workspaces means two different resources.
type Thing struct {
	About     string `json:"about"`
	Workspace string `json:"workspace,omitempty"`
}

// Thing returns the resource that the notification is about. Its About may be "".
func (l Labels) Thing() Thing { return Thing{About: l.About, Workspace: l.Workspace} }

var errRefWithoutAbout = &FieldError{Field: fieldRef, Problem: "needs about: it names an event within a resource"}

// ParseThing parses a resource from a request's URL. about is the resource's name in the path, and workspaces holds the
// values of the query parameter workspace. Its errors are *FieldError.
func ParseThing(about string, workspaces []string) (Thing, error) {
	workspace, err := oneLabel(fieldWorkspace, workspaces)
	if err != nil {
		return Thing{}, err
	}

	about, err = requiredLabel(fieldAbout, []string{about})

	return Thing{About: about, Workspace: workspace}, err
}

// CheckWorkspace validates a workspace's ID in a path. Its errors are *FieldError.
func CheckWorkspace(id string) error {
	_, err := requiredLabel(fieldWorkspace, []string{id})

	return err
}

// maxAbouts is how many resources one request may name.
const maxAbouts = 100

// ParseAbouts parses the values of the repeatable query parameter about, and leaves out empty ones. Its errors are
// *FieldError.
func ParseAbouts(values []string) (abouts []string, _ error) {
	if len(values) > maxAbouts {
		return nil, &FieldError{Field: fieldAbout, Problem: fmt.Sprintf("may appear at most %d times", maxAbouts)}
	}

	for _, value := range values {
		if err := checkLabel(fieldAbout, value); err != nil {
			return nil, err
		}
		if value != "" {
			abouts = append(abouts, value)
		}
	}

	return abouts, nil
}

// oneLabel returns the only value of a query parameter, or "" if it has none.
func oneLabel(name string, values []string) (string, error) {
	switch len(values) {
	case 0:
		return "", nil
	case 1:
		return values[0], checkLabel(name, values[0])
	}

	return "", repeatedField("", name)
}

func requiredLabel(name string, values []string) (string, error) {
	value, err := oneLabel(name, values)
	switch {
	case len(values) == 0:
		return "", &FieldError{Field: name, Problem: "is required"}
	case err == nil && value == "":
		return "", emptyLabel(name)
	}

	return value, err
}

// emptyLabel returns the error for an empty label, which a program typically sends if its variable is not set.
func emptyLabel(name string) error {
	return &FieldError{Field: name, Problem: "must not be empty or null, and nothing was changed"}
}

func checkLabel(name, value string) error { return checkText(name, value, MaxAboutBytes) }

func checkText(name, value string, most int) error {
	if len(value) > most || !utf8.ValidString(value) || strings.ContainsFunc(value, unicode.IsControl) {
		return &FieldError{Field: name, Problem: fmt.Sprintf("must be at most %d bytes of UTF-8 without control characters", most)}
	}

	return nil
}
