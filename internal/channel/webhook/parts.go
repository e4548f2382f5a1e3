package webhook

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"herald/internal/net/fetch"
	"herald/internal/notify"
)

// errTooLarge is the error for a 413, which no retry of the same body can cure.
const errTooLarge = statusError(http.StatusRequestEntityTooLarge)

// postInParts posts an event. If the receiver finds it too large and it is about several notifications, it posts
// smaller events instead. It fails with errTooLarge if some notification has not fit; sent are the ones that have.
// After any other error, the whole event must be retried, and the parts then have the same IDs.
func (s *Sender) postInParts(ctx context.Context, id string, body []byte) (response fetch.Answer, sent []notify.ID, err error) {
	response, err = s.postBody(ctx, id, body)
	if err != errTooLarge {
		return response, nil, err
	}

	var whole batch
	_ = json.Unmarshal(body, &whole) // an event that is no batch has no parts

	parts, complete := whole.split()
	for _, part := range parts {
		partBody, _ := part.encode() // cannot fail, because its data was decoded from JSON
		hash := sha256.Sum256(partBody)

		var sentOfPart []notify.ID
		response, sentOfPart, err = s.postInParts(ctx, fmt.Sprintf("%s_%x", id, hash[:4]), partBody)

		switch err {
		case nil:
			sent = append(sent, part.listed...)
		case errTooLarge:
			sent = append(sent, sentOfPart...)
			complete = false
		default:
			return response, nil, err
		}
	}

	if !complete {
		return fetch.Answer{Status: int(errTooLarge)}, sent, errTooLarge
	}

	return response, sent, nil
}

// batch is the body of an event that is about several notifications: a digest, or an event with "ids".
type batch struct {
	Type      string
	Timestamp time.Time
	Data      struct {
		UserID string
		IDs    []notify.ID
		Things []json.RawMessage
		Digest struct {
			Window        json.RawMessage
			Count         int
			Notifications []json.RawMessage
		}
	}
}

// part is an event with some of a batch's notifications.
type part struct {
	Event
	listed []notify.ID // of a digest's notifications
}

// split returns the halves of a batch. complete is false if the parts do not say all that the batch says.
func (b *batch) split() (parts []part, complete bool) {
	add := func(data map[string]any, frames ...json.RawMessage) {
		p := part{Type: b.Type, UserID: b.Data.UserID, Time: b.Timestamp, Data: data}
		for _, frame := range frames {
			p.listed = append(p.listed, idOf(frame))
		}

		parts = append(parts, p)
	}

	if ids := b.Data.IDs; len(ids) > 1 {
		for half := range slices.Chunk(ids, (len(ids)+1)/2) {
			data := map[string]any{"ids": half}
			things := slices.DeleteFunc(slices.Clone(b.Data.Things), func(t json.RawMessage) bool { return !slices.Contains(half, idOf(t)) })
			if len(things) > 0 {
				data["things"] = things
			}

			add(data)
		}

		return parts, true
	}

	digest := b.Data.Digest
	frames := digest.Notifications
	unlisted := digest.Count - len(frames)

	switch len(frames) {
	case 0:
		return nil, false
	case 1: // a digest has its newest notification twice, so this one may still fit alone
		add(map[string]any{"id": idOf(frames[0]), "notification": frames[0]}, frames[0])
		return parts, unlisted == 0
	}

	for half := range slices.Chunk(frames, (len(frames)+1)/2) {
		listing := map[string]any{"window": digest.Window, "count": len(half) + unlisted, "notifications": half}
		add(map[string]any{"id": idOf(half[0]), "notification": half[0], "digest": listing}, half...)
		unlisted = 0
	}

	return parts, true
}

// idOf returns the field "id" of a frame, or of an element of "things".
func idOf(object json.RawMessage) notify.ID {
	var fields struct{ ID notify.ID }
	_ = json.Unmarshal(object, &fields) // the gateway has written it

	return fields.ID
}
