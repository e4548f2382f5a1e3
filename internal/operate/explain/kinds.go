package explain

import (
	"maps"
	"slices"

	"herald/internal/recipients"
)

// KindLabel is the display name that the kinds file gives to a kind of notification, or to a pattern of kinds.
type KindLabel struct {
	Label string `json:"label"`
	// Shared means that the label alone does not identify the kind, because it comes from a wider pattern, or another
	// kind has it too.
	Shared bool `json:"shared,omitempty"`
}

// labelOf returns a kind's label, or the zero value if it has none.
func (e *Explainer) labelOf(kind string) KindLabel {
	if e.KindLabel == nil || kind == "" || e.KindLabel(kind) == "" {
		return KindLabel{}
	}

	found := KindLabel{Label: e.KindLabel(kind), Shared: true}
	for _, entry := range e.Broker.Preferences().Catalogue().Kinds() {
		switch {
		case entry.Label == nil:
		case entry.Kind == kind:
			found.Shared = false
		case e.KindLabel(entry.Kind) == found.Label:
			return KindLabel{Label: found.Label, Shared: true}
		}
	}

	return found
}

// kindName returns how to name a kind in a sentence: by its label, if it has one.
func (e *Explainer) kindName(kind string) string {
	l := e.labelOf(kind)

	switch {
	case l.Label == "":
		return kind
	case l.Shared:
		return "“" + l.Label + "” (" + kind + ")"
	}

	return "“" + l.Label + "”"
}

// addKindLabels adds the labels of all kinds and patterns that occur in a user's report.
func (e *Explainer) addKindLabels(u *User) {
	var kinds []string
	for _, a := range u.Notifications {
		kinds = append(kinds, a.Kind)
	}
	for _, later := range u.Scheduled {
		kinds = append(kinds, later.Kind)
	}

	documents := slices.Collect(maps.Values(u.Workspaces))
	if u.Stored != nil {
		documents = append(documents, *u.Stored)
	}
	if u.Preferences != nil {
		documents = append(documents, recipients.Document{Preferences: *u.Preferences})
	}

	for _, d := range documents {
		kinds = append(kinds, d.Muted...)
		kinds = append(kinds, d.Unsubscribed...)
		kinds = slices.AppendSeq(kinds, maps.Keys(d.Channels))
		kinds = slices.AppendSeq(kinds, maps.Keys(d.EmailSchedule))
	}
	slices.Sort(kinds)

	u.KindLabels = map[string]KindLabel{}
	for _, kind := range slices.Compact(kinds) {
		if l := e.labelOf(kind); l.Label != "" {
			u.KindLabels[kind] = l
		}
	}
}
