package emails

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"herald/internal/channel/email"
	"herald/notify"
)

// Load is an email.Contents. It takes one command for each frame with an emailId.
func (s *Store) Load(ctx context.Context, userID string, frames []string) (map[string]email.Content, error) {
	const perTrip = 8 // each may have 320 KiB

	contents := map[string]email.Content{}

	for some := range slices.Chunk(frames, perTrip) {
		reads := make([]command, len(some))
		for i, frame := range some {
			id, _ := notify.EmailOf(frame)
			reads[i] = plain(ctx, "hmget", s.key(id), valuesField, valuesField+":"+userID, versionField, versionField+":"+userID)
		}

		if err := s.send(ctx, "read an e-mail", reads...); err != nil {
			return nil, err
		}

		for i, frame := range some {
			id, message := notify.EmailOf(frame)
			fields, _ := reads[i].Slice() // send has checked it
			contents[id] = contentOf(fields, message)
		}
	}

	return contents, nil
}

func contentOf(fields []any, message string) email.Content {
	decode := func(field any) (f notify.EmailFields) {
		text, _ := field.(string)
		_ = json.Unmarshal([]byte(text), &f) // it may be missing

		return f
	}

	common := decode(fields[0])
	own := decode(fields[1])
	stored, exists := cmp.Or(fields[3], fields[2]).(string)

	v, current := decodeVersion(stored, []byte(message))
	if !v.HasOwnSubjects {
		own.Subject = ""
	}

	return email.Content{
		HTML: v.HTML,
		Text: v.Text,
		EmailFields: notify.EmailFields{
			Subject:  cmp.Or(own.Subject, v.Subject),
			FromName: cmp.Or(own.FromName, common.FromName),
			ReplyTo:  cmp.Or(own.ReplyTo, common.ReplyTo),
			Headers:  common.HeadersWith(own),
		},
		Gone:  !exists,
		Stale: !current,
	}
}
