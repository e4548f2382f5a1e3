package explain

import (
	"errors"

	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox/history"
	"herald/internal/redis/keyschema"
)

var errLine = errors.New("a line of an unknown form")

// showEvent formats a line of a user's journal for the export of that user's data. The meaning of the fields Ref, Kind
// and Detail depends on the type of event, so it shows them only for the types that it knows.
func showEvent(line keyschema.Entry) (any, error) {
	e, ok := parseLine(line.Value)
	if !ok {
		return nil, errLine
	}

	item := keyschema.Item{}
	var err error

	switch e.What {
	case history.Outcome, wasRecalled:
		item, err = keyschema.Pick(e.Detail, []string{"kind", "workspace", "about", "ref", "subscription", "status", "detail"})
		item.Rename("subscription", "receiver")
		item["channel"] = e.Ref
	case history.Channel:
		item["channel"] = e.Ref
		item["by"] = e.Detail
	case history.Skipped, history.Due, history.Cancelled:
		item = keyschema.Item{"kind": e.Kind, "workspace": e.Workspace, "about": e.About, "ref": e.EventRef, "scheduledId": e.Ref}
	case sendpolicy.AlsoShown, sendpolicy.FailedDigest:
		item["channel"] = e.Ref
	case history.Repaired:
		item["channel"] = e.Ref
		item["by"] = e.Kind
	case history.Taken:
		item["receiver"] = e.Ref
		e.ID = 0 // for this event, ID holds a time
	}

	item["at"] = keyschema.Time(e.At.UnixMilli())
	item["event"] = e.What
	item["reason"] = e.Why
	if e.ID != 0 {
		item["notification"] = e.ID
	}

	return item, err
}
