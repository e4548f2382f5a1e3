package server

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/internal/base/duration"
	"herald/internal/notify"
	"herald/internal/publishing"
	"herald/internal/publishing/broker"
	"herald/internal/pubsub"
	"herald/internal/server/api"
	"herald/patterns/idempotent"
)

// receipt is a result as the API shows it: of a recipient, or of a batch's item.
type receipt struct {
	UserID string    `json:"userId,omitempty"`
	OK     bool      `json:"ok"`
	ID     notify.ID `json:"id,omitempty"` // absent if ephemeral
	Nodes  *int      `json:"nodes,omitempty"`
	Online *bool     `json:"online,omitempty"`

	Skipped   string `json:"skipped,omitempty"`   // why the recipient does not get it; without ID, Nodes and Online
	Scheduled string `json:"scheduled,omitempty"` // with DeliverAt instead of ID, Nodes and Online
	DeliverAt string `json:"deliverAt,omitempty"`
	Broadcast string `json:"broadcast,omitempty"` // instead of ID, Nodes and Online

	Error string    `json:"error,omitempty"`
	Users []receipt `json:"results,omitempty"` // of an item with userIds

	FailedOpen bool     `json:"failedOpen,omitempty"` // delivered without the recipient's preferences
	Warnings   []string `json:"warnings,omitempty"`   // of an item
}

type batchAnswer struct {
	OK       bool      `json:"ok"`
	Results  []receipt `json:"results"`
	Warnings []string  `json:"warnings,omitempty"` // of all items, each once
}

// notifyOne is POST /notify: one notification for one or many users.
func (s *Server) notifyOne(c *fiber.Ctx) error {
	wait, badWait := ackWait(c)
	r := &publishing.Request{}
	err := s.publish(c, r, wait, func(body []byte) ([]notify.BatchItem, error) {
		if badWait != nil {
			return nil, badWait
		}
		items, err := parseOne(body)
		if err == nil {
			err = mayPublish(c, &items[0].Request)
		}
		if r := items[0]; err == nil && wait > 0 && (r.UserID == "" || r.Ephemeral || r.When.Scheduled()) {
			err = &notify.FieldError{Field: "wait", Problem: "needs one userId, and a notification that is stored now"}
		}
		if err == nil && wait > 0 && items[0].NoBell {
			err = &notify.FieldError{Field: "wait", Problem: `cannot be combined with "inbox":false, which no device gets`}
		}
		return items, err
	})
	if (err == nil || isOverload(err)) && wait == 0 && s.Publisher.Postable(r) {
		s.bulk.offer(c)
	}
	return err
}

// mayPublish checks the scope that a request needs. The route admits backends with either, and on the
// demo's route anyone may send anything.
func mayPublish(c *fiber.Ctx, r *notify.Request) error {
	if c.Locals(backendKey{}) == nil {
		return nil
	}
	if r.Audience != nil {
		return principal(c).Require(auth.ScopeBroadcast)
	}
	return principal(c).Require(auth.ScopePublish)
}

func parseOne(body []byte) ([]notify.BatchItem, error) {
	r, err := notify.ParseRequest(body)
	return []notify.BatchItem{{Request: r}}, err
}

// notifyBatch is POST /notify/batch. A refused item is answered in its place and does not
// fail the others. The good items are accepted together or not at all.
func (s *Server) notifyBatch(c *fiber.Ctx) error {
	return s.publish(c, &publishing.Request{Batch: true}, 0, notify.ParseBatch)
}

// publish parses a request, publishes it and sends the answer. Every answer has the
// limit's headers, also if the request is refused. With wait the answer says whether a device of
// the user has acknowledged the notification by then.
func (s *Server) publish(c *fiber.Ctx, r *publishing.Request, wait time.Duration, parse func(body []byte) ([]notify.BatchItem, error)) (err error) {
	span := s.trace(c, r)
	defer func() { endSpan(span, err) }()
	r.Refused = readPublish(c, r, parse)
	var published notify.ID
	r.Render = func(receipts []publishing.Receipt) ([]byte, error) {
		if wait > 0 {
			published = receipts[0].ID
		}
		s.countRejectedReceipts(receipts)
		return render(r, receipts)
	}
	out, err := s.Publisher.Publish(s.ctx, client(c), r)
	if err = s.published(c, out, err); err != nil {
		c.Locals(recipientsKey{}, countRecipients(r.Items...))
		return err
	}
	if !out.Replayed {
		s.countRejectedItems(r.Items)
	}
	if wait > 0 {
		acknowledged := published != 0 && s.awaitAck(r.Items[0].UserID, published, wait)
		out.Body = strconv.AppendBool(append(out.Body[:len(out.Body)-1:len(out.Body)-1], `,"acknowledged":`...), acknowledged)
		out.Body = append(out.Body, '}')
	}
	if out.Warning != "" {
		return sendWithWarning(c, out.Body, out.Warning)
	}

	return sendJSON(c, out.Body)
}

// sendWithWarning sends a JSON object, with one more entry in its field "warnings".
func sendWithWarning(c *fiber.Ctx, object []byte, warning string) error {
	var fields map[string]json.RawMessage

	err := json.Unmarshal(object, &fields)
	if err != nil {
		return err
	}

	var warnings []string
	_ = json.Unmarshal(fields["warnings"], &warnings)               // most responses have no warnings
	fields["warnings"], _ = json.Marshal(append(warnings, warning)) // encoding strings cannot fail

	return answerJSON(c, fiber.StatusOK, fields)
}

// published sets the headers of the answer to a publish. It returns the error to answer with.
func (s *Server) published(c *fiber.Ctx, out publishing.Outcome, err error) error {
	if errors.Is(err, publishing.ErrDenied) {
		if over, ok := errors.AsType[*publishing.WorkspaceError](err); ok {
			return workspaceLimited(c, out.Decision, over)
		}
	}
	if err := s.limited(c, out.Decision); err != nil {
		return err
	}
	if out.Replayed {
		c.Set("Idempotency-Replay", "true")
	}
	return err
}

// ackWait returns how long ?wait=ack asks to wait, 0 without it: ?timeout=, or 5 s.
func ackWait(c *fiber.Ctx) (time.Duration, error) {
	wait, timeout := queryValues(c, "wait"), queryValues(c, "timeout")
	switch {
	case len(wait) == 0 && len(timeout) > 0:
		return 0, &notify.FieldError{Field: "timeout", Problem: "needs wait=ack"}
	case len(wait) == 0:
		return 0, nil
	case wait[0] != "ack":
		return 0, &notify.FieldError{Field: "wait", Problem: "must be ack"}
	case len(timeout) == 0:
		return 5 * time.Second, nil
	}
	d, err := duration.Seconds(timeout[0])
	if err != nil || d <= 0 || d > pubsub.MaxAckWait {
		return 0, &notify.FieldError{Field: "timeout", Problem: "must be a duration of at most 30s, such as 5 or 500ms"}
	}
	return d, nil
}

// awaitAck returns whether a device of the user acknowledges a notification within the time.
func (s *Server) awaitAck(userID string, id notify.ID, within time.Duration) bool {
	return s.Broker.Bus().AwaitAck(s.ctx, userID, id, within, func() (bool, error) {
		return s.Broker.Boxes().Acknowledged(s.ctx, userID, id)
	})
}

func readPublish(c *fiber.Ctx, r *publishing.Request, parse func(body []byte) ([]notify.BatchItem, error)) error {
	body, err := jsonBody(c)
	if err != nil {
		return err
	}
	if r.Items, err = parse(body); err != nil {
		return err
	}
	if err := r.Check(time.Now()); err != nil {
		return err
	}
	r.Idempotency, err = idempotency(c, body)
	if r.Idempotency.Key == "" {
		r.Body = body
	}
	return err
}

// render encodes the answer to a request.
func render(r *publishing.Request, receipts []publishing.Receipt) ([]byte, error) {
	if r.Batch {
		return json.Marshal(batchAnswer{true, itemReceipts(r.Items, receipts), receiptWarnings(receipts)})
	}
	if one := receipts[0]; one.Broadcast != "" {
		return json.Marshal(receipt{OK: true, Broadcast: one.Broadcast, Warnings: receiptWarnings(receipts)})
	} else if !r.Items[0].Many && one.Scheduled == nil && one.Skip == 0 && !one.FailedOpen && one.Warning == "" {
		return appendReceipt(make([]byte, 0, 64), one.Receipt), nil
	}
	return json.Marshal(itemReceipts(r.Items, receipts)[0])
}

// appendReceipt encodes {"ok":true,"id":…,"nodes":…,"online":…} without reflection: it is
// the answer to most requests.
func appendReceipt(b []byte, r broker.Receipt) []byte {
	b = append(b, `{"ok":true`...)
	if r.ID != 0 {
		b = append(b, `,"id":`...)
		b = strconv.AppendInt(b, int64(r.ID), 10)
	}
	b = append(b, `,"nodes":`...)
	b = strconv.AppendInt(b, int64(r.Nodes), 10)
	b = append(b, `,"online":`...)
	b = strconv.AppendBool(b, r.Online)
	return append(b, '}')
}

func recipientReceipt(r publishing.Receipt) receipt {
	switch {
	case r.Err != nil: // on a Redis Cluster, where others of the request succeeded
		return receipt{Error: translate(r.Err).code}
	case r.Scheduled != nil:
		return receipt{OK: true, Scheduled: r.Scheduled.ID, DeliverAt: api.FormatDeliverAt(r.Scheduled.At)}
	case r.Skip != 0:
		return receipt{OK: true, Skipped: r.Skip.String()}
	}
	return receipt{OK: true, ID: r.ID, Nodes: &r.Nodes, Online: &r.Online, FailedOpen: r.FailedOpen}
}

// itemReceipts returns one receipt for each item. receipts has one for each recipient of
// each good item.
func itemReceipts(items []notify.BatchItem, receipts []publishing.Receipt) []receipt {
	list := make([]receipt, len(items))
	for i, item := range items {
		switch {
		case item.Err != nil:
			list[i] = receipt{Error: item.Err.Error()}
			continue
		case item.Many:
			list[i] = userReceipts(item.Users, receipts)
		default:
			list[i] = recipientReceipt(receipts[0])
		}
		list[i].Warnings = receiptWarnings(receipts[:len(item.Users)])
		receipts = receipts[len(item.Users):]
	}
	return list
}

const failedOpenWarning = "preferences were not available from HERALD_RECIPIENTS_URL, so results with failedOpen ignore mutes and quiet hours in the inbox"

// receiptWarnings returns the warnings of some receipts, each once.
func receiptWarnings(receipts []publishing.Receipt) (list []string) {
	add := func(text string) {
		if text != "" && !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	for i := range receipts {
		if add(receipts[i].Warning); receipts[i].FailedOpen {
			add(failedOpenWarning)
		}
	}
	return list
}

// userReceipts returns the receipt of an item with userIds. It is not ok if one user's is not.
func userReceipts(users []string, receipts []publishing.Receipt) receipt {
	all := receipt{OK: true, Users: make([]receipt, len(users))}
	for i, user := range users {
		one := recipientReceipt(receipts[i])
		one.UserID = user
		if !one.OK && all.OK {
			all.OK, all.Error = false, one.Error
		}
		all.Users[i] = one
	}
	return all
}

// client names the publisher for the limiter and the idempotency keys: an API key by its
// name; a token by its method and subject, joined by a character that no key's name has.
func client(c *fiber.Ctx) string { return api.ClientName(principal(c)) }

// idempotency reads the Idempotency-Key header. The fingerprint covers the path and the
// body. Client is set also without a key. Idempotency-Unique only permits a shortcut, so
// it ignores what it does not understand.
func idempotency(c *fiber.Ctx, body []byte) (broker.Idempotency, error) {
	idem := broker.Idempotency{Client: client(c)}
	v := values(c, "Idempotency-Key")
	if len(v) == 0 {
		return idem, nil
	}
	if len(v) > 1 {
		return idem, badRequest("there are several Idempotency-Key headers")
	}
	key, err := idempotent.ParseKey(v[0])
	if err != nil {
		return idem, badRequest("Idempotency-Key " + err.Error())
	}
	idem.Key, idem.Print = key, idempotent.Fingerprint(string(c.Request().URI().PathOriginal()), body) // the event loop has no c.Path
	unique := c.Request().Header.PeekAll("Idempotency-Unique")
	idem.Unique = len(unique) == 1 && string(unique[0]) == "true"
	return idem, nil
}
