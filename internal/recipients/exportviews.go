package recipients

import (
	"strings"

	"herald/internal/redis/keyschema"
)

func showPreferences(fields map[string]string) (any, error) { return documentOf(fields[""]) }

func showWorkspace(e keyschema.Entry) (any, error) {
	d, err := documentOf(e.Value)

	return keyschema.Item{"workspace": e.Name, "preferences": d}, err
}

// showContact formats a contact for a user's export. It includes a bounce that no longer suppresses the address,
// because that is still stored.
func showContact(fields map[string]string) (any, error) {
	item := keyschema.Item{"email": fields["email"], "locale": fields["locale"], "timezone": fields["timezone"]}

	if bounce, err := keyschema.Pick(fields[BounceField], []string{"detail"}, "at"); err == nil {
		item["lastBounce"] = bounce
	}

	return item, nil
}

// showUndo formats an undoRecord for a user's data export. It must not show e.Name, which is the secret token that
// undoes the unsubscribe.
func showUndo(e keyschema.Entry) (any, error) {
	item, err := keyschema.Pick(strings.TrimPrefix(e.Value, scheduleUndoVersion), []string{"muted", "documents"}, "until")
	item.Rename("documents", "changesByWorkspace")

	return item, err
}

func showMute(e keyschema.Entry) (any, error) {
	mute := muteOf(e.Name, e.Score)

	return keyschema.Item{"about": mute.About, "workspace": mute.Workspace, "mutedAt": keyschema.Time(mute.At)}, nil
}
