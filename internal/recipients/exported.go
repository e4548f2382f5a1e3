package recipients

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"herald/internal/notify"
	"herald/internal/redis/keyschema"
)

// ExportedDocument is a preferences document together with the records of its unsubscribes, in the form that
// ParseDocument reads. The records are nested in the JSON field "options", because release 0.7.0 ignores that field,
// but would reject a new top-level field.
//
// If the user already has a record for the same unsubscribe, an import keeps the existing record. The exception is an
// imported spam complaint, which replaces it.
type ExportedDocument struct {
	Document
	Options exportedOptions `json:"options,omitzero"`
}

type exportedOptions struct {
	Unsubscribes map[string]unsubscribeRecord `json:"unsubscribes,omitempty"` // by pattern
	AsPublished  []string                     `json:"asPublished,omitempty"`
	Spared       []exemption                  `json:"spared,omitempty"`
	SetByUser    []string                     `json:"setByUser,omitempty"` // the names of entries (authorship.go)

	// Revocable means that a backend has turned off all email, so that switch is no unsubscribe.
	Revocable bool `json:"emailOffByBackend,omitempty"`
}

// Export returns d together with the records of its unsubscribes. d is the user's document for workspace, or the
// general one if workspace is "". Unsubscribes that were made by an import or by the backend get no record, because
// importing the document creates one for them anyway.
func (s *Store) Export(ctx context.Context, userID, workspace string, d Document) (ExportedDocument, error) {
	list, err := s.unsubscribesIn(ctx, userID, map[string]Document{workspace: d})

	records := map[string]unsubscribeRecord{}
	for _, u := range list {
		if u.How != ByImport && u.How != ByBackend {
			records[u.Kind] = unsubscribeRecord{u.At, u.How, u.replaced, u.From}
		}
	}

	exported := ExportedDocument{Document: d, Options: exportedOptions{Spared: d.spared, SetByUser: d.userEntries, Revocable: d.revocable}}
	if len(records) > 0 {
		exported.Options.Unsubscribes = records
	}
	if spared := d.AsPublished(); len(spared) > 0 {
		exported.Options.AsPublished = spared
	}

	return exported, err
}

// showUnsubscribe formats the record of an unsubscribe for a user's export, with the email switches that it replaced.
func showUnsubscribe(e keyschema.Entry) (any, error) {
	var r unsubscribeRecord
	if err := json.Unmarshal([]byte(e.Value), &r); err != nil {
		return nil, err
	}

	type emailSwitch struct {
		Workspace string `json:"workspace,omitempty"`
		Kind      string `json:"kind"`
		Email     bool   `json:"email"`
	}
	var shown struct {
		Workspace string            `json:"workspace,omitempty"`
		Kind      string            `json:"kind"`
		At        string            `json:"at,omitempty"`
		How       UnsubscribeMethod `json:"how"`
		Replaced  []emailSwitch     `json:"replaced,omitempty"`
		From      []string          `json:"fromEmailAbout,omitempty"`
	}
	shown.From = r.From
	shown.Workspace, shown.Kind, _ = strings.Cut(e.Name, "\t")
	shown.At, shown.How = keyschema.Time(r.At), r.How

	for _, workspace := range slices.Sorted(maps.Keys(r.Replaced)) {
		switches := r.Replaced[workspace].Switches
		for _, pattern := range slices.Sorted(maps.Keys(switches)) {
			if was := switches[pattern][0]; was != nil {
				shown.Replaced = append(shown.Replaced, emailSwitch{workspace, pattern, *was})
			}
		}
	}

	return shown, nil
}

// parseOptions parses the field "options" of an exported preferences document. An API response has a field of the same
// name with different contents, which parseOptions ignores.
func (d *Document) parseOptions(value []byte) error {
	var fields map[string]json.RawMessage
	if json.Unmarshal(value, &fields) != nil {
		return nil
	}

	if list := fields["asPublished"]; list != nil && json.Unmarshal(list, &d.intent.asPublished) != nil {
		return errors.New("has an asPublished that is not a list of patterns")
	}

	if list := fields["setByUser"]; list != nil && json.Unmarshal(list, &d.intent.importedEntries) != nil {
		return errors.New("has a setByUser that is not a list of entries")
	}

	d.intent.importsRevocable = string(fields["emailOffByBackend"]) == "true"

	if list := fields["spared"]; list != nil {
		err := json.Unmarshal(list, &d.spared)
		isInvalid := func(s exemption) bool { return checkPattern(s.Pattern) != nil || checkPattern(s.Entry) != nil }

		if err != nil || len(d.spared) > 2*maxKinds || slices.ContainsFunc(d.spared, isInvalid) {
			return errors.New("has a spared that is not a list of objects with pattern and entry")
		}
	}

	return d.parseUnsubscribeRecords(fields["unsubscribes"])
}

func (d *Document) parseUnsubscribeRecords(value []byte) error {
	if value != nil && json.Unmarshal(value, &d.intent.imported) != nil {
		return errors.New("has invalid unsubscribes: each pattern needs an object with at, how and replaced")
	}

	for _, r := range d.intent.imported {
		if !slices.Contains([]UnsubscribeMethod{ByLink, ByPanel, ByComplaint, ByBackend, ByImport, ByUnknown}, r.How) {
			return errors.New("has an unsubscribe whose how is not link, panel, complaint, backend, import or unknown")
		}

		if len(r.From) > maxKinds || slices.ContainsFunc(r.From, func(kind string) bool { return len(kind) > notify.MaxKindBytes }) {
			return errors.New("has an unsubscribe whose from is not the kinds of an email")
		}

		for _, change := range r.Replaced {
			for pattern := range change.Switches {
				if err := checkPattern(pattern); err != nil {
					return err
				}
			}
		}
	}

	return nil
}
