package emailcontent

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/notify"
)

// Load returns one user's email content for the given notification frames, keyed by each frame's emailId. It runs one
// Redis command for each frame. It skips the remaining frames once it has loaded more content than fits into one email.
func (s *Store) Load(ctx context.Context, userID string, frames []string) (map[string]delivery.EmailContent, error) {
	const perTrip = 8 // few, because each reply may be a megabyte

	// enough is how many bytes of bodies to load. It is far more than one email shows, because sanitizing can shrink
	// HTML with syntax highlighting to a tenth of its size.
	const enough = 1 << 20

	size := 0
	bodies := map[[2]uint64]delivery.EmailContent{} // the distinct bodies so far, by Fingerprint
	contents := map[string]delivery.EmailContent{}

	for some := range slices.Chunk(frames, perTrip) {
		reads := make([]command, len(some))
		for i, frame := range some {
			id, _ := notify.EmailOf(frame)
			reads[i] = plain(ctx, "hmget", s.key(id), valuesField, valuesField+":"+userID, versionField, versionField+":"+userID, publishedField,
				filesField, contentsField)
		}

		if err := s.send(ctx, "read an email", reads...); err != nil {
			return nil, err
		}

		for i, frame := range some {
			id, _ := notify.EmailOf(frame)
			fields, _ := reads[i].Slice() // send has checked the error
			content := contentOf(fields, frame)

			// An email shows identical bodies only once, so let them share their memory and count them once.
			if first, seen := bodies[content.Fingerprint()]; seen {
				content.HTML = first.HTML
				content.Text = first.Text
			} else {
				bodies[content.Fingerprint()] = content
				size += len(content.HTML) + len(content.Text)
			}

			contents[id] = content
		}

		if size > enough {
			break
		}
	}

	return contents, nil
}

// editTime is how long an email waits for an edit to reach its notification, after the edit has replaced the body.
const editTime = 30 * time.Second

func contentOf(fields []any, frame string) delivery.EmailContent {
	decode := func(field any) (f notify.EmailFields) {
		text, _ := field.(string)
		_ = json.Unmarshal([]byte(text), &f) // the field may be missing

		return f
	}

	common := decode(fields[0])
	own := decode(fields[1])
	stored, exists := cmp.Or(fields[3], fields[2]).(string)
	published, _ := fields[4].(string)

	_, message := notify.EmailOf(frame)
	v, current := decodeVersion(stored, published, []byte(message))
	if current && stored != "" && !v.Edited && wasEdited(frame) {
		v = version{}
		current = false
	}

	if !v.HasOwnSubjects {
		own.Subject = ""
	}

	return delivery.EmailContent{
		HTML:        v.HTML,
		Text:        v.Text,
		Subject:     cmp.Or(own.Subject, v.Subject),
		FromName:    cmp.Or(own.FromName, common.FromName),
		ReplyTo:     cmp.Or(own.ReplyTo, common.ReplyTo),
		Headers:     common.HeadersWith(own),
		Attachments: attachmentsOf(fields[5], fields[6]),

		Gone:  !exists,
		Stale: !current,

		BeingEdited: !current && time.Since(time.UnixMilli(v.EditedAt)).Abs() < editTime,
	}
}

// wasEdited reports whether a notification has certainly been edited, even if the edit left its message unchanged. A
// revision above 1 does not prove an edit: the user's action on the notification also raises the revision, and so does
// recalling an event from a group.
func wasEdited(frame string) bool {
	var f struct {
		Rev    int
		Action string
		Group  *struct{}
	}
	_ = json.Unmarshal([]byte(frame), &f) // the email channel reports a damaged frame

	return f.Group == nil && (f.Rev > 2 || (f.Rev == 2 && f.Action == ""))
}
