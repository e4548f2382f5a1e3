package inbox

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"time"

	"herald/internal/base/plainjson"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// An action is a field in a new revision of the frame, because the marks have no bit left, and updates of any
// release copy the fields before the message. One script stores the action, the mark and their webhooks, and the
// same holds for reads and expiry.
//
// Limit: Two devices that take the same action at once both fire notificationaction. The gateway stores it once, so
// do the work in your backend, on the webhook notification.action.
//
// Limit: An action gets 503 if its notification changes constantly, so that an update overtakes each of 50
// attempts. A retry is safe.

// Reasons for which Act changes nothing.
var (
	ErrGone     = errors.New("there is no such notification")
	ErrNoAction = errors.New("the message has no such action")
)

// TakenError means that another action was taken on a notification.
type TakenError struct{ Action string }

func (e *TakenError) Error() string { return "another action was taken: " + strconv.Quote(e.Action) }

var errRevised = errors.New("the notification was updated before each attempt")

// maxActAttempts bounds the work for a notification that the backend updates without pause.
const maxActAttempts = 50

// offer is what a stored frame says about actions.
type offer struct {
	revision int
	bytes    int // of the frame
	taken    string
	actions  []string // the ids in the message
}

func (o offer) unanswered() bool { return o.taken == "" && len(o.actions) > 0 }

// offerOf reads a frame as a browser would: names are case-sensitive, and of two equal ones the last counts.
func offerOf(frame string) offer {
	type object map[string]json.RawMessage
	var fields, message object
	var list []object
	o := offer{revision: 1, bytes: len(frame)}
	// A message is any JSON. What has another type stays empty, and offers nothing.
	_ = json.Unmarshal([]byte(frame), &fields)
	_ = json.Unmarshal(fields["rev"], &o.revision)
	_ = json.Unmarshal(fields["action"], &o.taken)
	_ = json.Unmarshal(fields["message"], &message)
	_ = json.Unmarshal(message["actions"], &list)
	for _, action := range list {
		var id string
		if json.Unmarshal(action["id"], &id) == nil && id != "" {
			o.actions = append(o.actions, id)
		}
	}
	return o
}

// check returns nil if the action can be taken, or was. Backends often remove the buttons once one was
// used, and a device that has missed that should still learn which.
func (o offer) check(action string) error {
	offered := slices.Contains(o.actions, action)
	switch {
	case o.taken == action, o.taken == "" && offered:
		return nil
	case o.taken != "" && (offered || len(o.actions) == 0):
		return &TakenError{o.taken}
	}
	return ErrNoAction
}

// Act records that device has taken one of the actions in a notification's message, marks it as read, tells
// the user's devices and stores the events for the backend, all in one step. Only the first action of a
// notification does that. Repeating it changes nothing, so that a late retry does not undo a newer mark.
// action must not be empty. Act fails with ErrGone, ErrNoAction, a *TakenError or redisx.ErrUnavailable.
func (b *Boxes) Act(ctx context.Context, userID, device string, id notify.ID, action string) (State, error) {
	n, found, err := b.Notification(ctx, userID, id)
	if err != nil {
		return State{}, err
	}
	if !found || notify.NoBell(n.JSON) {
		return State{}, ErrGone
	}
	o := offerOf(n.JSON)
	if o.taken == "" && o.check(action) == nil {
		var state State
		if state, o, err = b.take(ctx, userID, device, id, action, o); err != nil || state.Moved {
			return state, err
		}
	}
	if err := o.check(action); err != nil {
		return State{}, err
	}
	return b.State(ctx, userID)
}

// take runs action.lua with the revision of o, and again with newer ones while they allow the action. If
// one does not, it returns that offer, and a State that has not Moved.
func (b *Boxes) take(ctx context.Context, userID, device string, id notify.ID, action string, o offer) (State, offer, error) {
	op := &operation{b: b, userID: userID, device: device, id: id, action: plainjson.Quote(action)}
	within, events := b.changeTime(), [2]*string{&op.actionEvent, &op.readEvent}
	var stored [2]func(context.Context, []string)
	for i, e := range []Events{b.o.ActionEvents, b.o.ReadEvents} {
		stored[i] = func(context.Context, []string) {}
		if e != nil {
			var err error
			if *events[i], stored[i], err = e.Prepare(ctx, userID, within+b.o.Budget+time.Second); err != nil {
				return State{}, o, err
			}
			op.outbox = e
		}
	}
	attempts, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	var refusal error
	for n := 0; refusal == nil && o.taken == "" && o.check(action) == nil; n++ {
		if n == maxActAttempts || attempts.Err() != nil {
			refusal = redisx.Unavailable("action", errRevised)
			break
		}
		op.revision, op.room = o.revision, o.bytes
		v, err := b.change(attempts, "action", b.scripts.action, op)
		switch {
		case err != nil:
			return State{}, o, err // the change may have been made
		case len(v) == 0:
			refusal = ErrGone
		case len(v) <= stateValues:
			o = offerOf(v[0])
		default:
			first, _ := strconv.Atoi(v[stateValues]) // action.lua wrote it
			items := v[stateValues+1:]
			stored[0](ctx, items[:first])
			stored[1](ctx, items[first:])
			state, err := b.readState("action", v[:stateValues])
			return state, o, err
		}
	}
	stored[0](ctx, nil)
	stored[1](ctx, nil)
	return State{}, o, refusal
}
