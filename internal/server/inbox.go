package server

import (
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/gofiber/fiber/v2"

	"herald/auth"
	"herald/internal/inbox"
	"herald/internal/inbox/search"
	"herald/internal/notify"
	"herald/internal/server/api"
)

// inboxHandler serves a request about one inbox, whether it comes from the user or from a backend.
type inboxHandler func(*fiber.Ctx, reader) error

// forUser returns the handler for users who read their own inbox.
func (s *Server) forUser(handle inboxHandler) fiber.Handler {
	return func(c *fiber.Ctx) error {
		v, err := s.visit(c, auth.OriginOptional, plainHTTP)
		if err != nil {
			return err
		}
		return handle(c, reader{userID: v.UserID})
	}
}

// forBackend returns the handler for a backend, which names the user in the path.
func forBackend(handle inboxHandler) fiber.Handler {
	return func(c *fiber.Ctx) error {
		userID, err := userParam(c)
		if err != nil {
			return err
		}
		return handle(c, reader{userID: userID, backend: true})
	}
}

// openInbox precedes every read of a page or of the counts, once the request is known to be valid.
func (s *Server) openInbox(c *fiber.Ctx, r reader) error {
	if err := s.readers.enter(c, r); err != nil {
		return err
	}
	s.contact(s.ctx, r.userID)
	return nil
}

// showCounts is GET /inbox/counts.
func (s *Server) showCounts(c *fiber.Ctx, r reader) error {
	sel, err := selection(c)
	if err != nil {
		return err
	}
	abouts, err := notify.ParseAbouts(queryValues(c, "about"))
	if err != nil {
		return err
	}
	if err := s.openInbox(c, r); err != nil {
		return err
	}
	counts, err := s.Broker.Boxes().CountThings(s.ctx, r.userID, sel, abouts)
	if err != nil {
		return err
	}
	return answerJSON(c, fiber.StatusOK, counts)
}

func selection(c *fiber.Ctx) (*notify.Selection, error) {
	return notify.ParseSelection(queryValues(c, "workspace"), queryKinds(c))
}

// queryKinds also takes the name that the SDKs and the body of a mark use.
func queryKinds(c *fiber.Ctx) []string {
	return append(queryValues(c, "kind"), queryValues(c, "kinds")...)
}

// listFilter is selection for a list, which may also name a thing.
func listFilter(c *fiber.Ctx) (*notify.Selection, error) {
	query := map[string][]string{"kind": queryKinds(c)}
	for _, name := range []string{"workspace", "about", "ref"} {
		query[name] = queryValues(c, name)
	}

	return notify.ParseListFilter(query)
}

// showInbox is GET /inbox: a page of the notifications stored after an id, newest last, or
// before one, newest first.
func (s *Server) showInbox(c *fiber.Ctx, r reader) error {
	q, err := s.inboxQuery(c)
	if err != nil {
		return err
	}
	if err := s.openInbox(c, r); err != nil {
		return err
	}
	page, err := s.Broker.Boxes().List(s.ctx, r.userID, q)
	if !r.backend {
		s.chargeRead(r.userID, page.Entries, page.Bytes)
	}
	if err != nil {
		return err
	}
	size := 256
	for _, item := range page.Items {
		size += len(item.JSON) + len(`,"read":false,"archived":false,`)
	}

	return sendJSON(c, appendInbox(make([]byte, 0, size), page.Items, page.State, page.Next))
}

// searchQuery reads the parameter q.
func searchQuery(c *fiber.Ctx) (string, error) {
	values := queryValues(c, "q")

	switch {
	case len(values) == 0:
		return "", nil
	case len(values) > 1:
		return "", &notify.FieldError{Field: "q", Problem: "must be given once; separate words with spaces"}
	case len(values[0]) > search.MaxQuery:
		return "", &notify.FieldError{Field: "q", Problem: "must be at most " + strconv.Itoa(search.MaxQuery) + " bytes"}
	case !utf8.ValidString(values[0]):
		return "", &notify.FieldError{Field: "q", Problem: "must be valid UTF-8"}
	}

	return values[0], nil
}

// appendInbox copies the frames into the answer byte for byte; encoding/json would
// re-encode them.
func appendInbox(b []byte, items []inbox.Item, state inbox.State, next notify.ID) []byte {
	b = append(b, `{"items":[`...)
	for i, item := range items {
		if i > 0 {
			b = append(b, ',')
		}
		if item.Marked {
			b = appendItem(b, item.JSON, item.Read, item.Archived)
		} else { // the read position tells
			b = append(b, item.JSON...)
		}
	}
	b = strconv.AppendInt(append(b, `],"room":`...), int64(state.Room), 10)
	if state.Oldest != 0 {
		b = strconv.AppendInt(append(b, `,"oldest":`...), int64(state.Oldest), 10)
		b = strconv.AppendInt(append(b, `,"expiresIn":`...), state.ExpiresIn.Milliseconds(), 10)
	}
	b = append(b, `,"last":`...)
	b = strconv.AppendInt(b, int64(state.Last), 10)
	b = append(b, `,"read":`...)
	b = strconv.AppendInt(b, int64(state.Read), 10)
	b = append(b, `,"unread":`...)
	b = strconv.AppendInt(b, int64(state.Unread), 10)
	b = append(b, `,"unseen":`...)
	b = strconv.AppendInt(b, int64(state.Unseen), 10)
	b = append(b, `,"next":`...)
	if next == 0 {
		return append(b, "null}"...)
	}
	return append(strconv.AppendInt(b, int64(next), 10), '}')
}

// appendItem appends a notification's frame with two further members.
func appendItem(b []byte, frame string, read, archived bool) []byte {
	b = append(append(b, frame[:len(frame)-1]...), `,"read":`...)
	b = append(strconv.AppendBool(b, read), `,"archived":`...)
	return append(strconv.AppendBool(b, archived), '}')
}

// inboxQuery reads the query. ?before= without a value begins with the newest.
func (s *Server) inboxQuery(c *fiber.Ctx) (q inbox.Query, err error) {
	if q.Limit, err = api.PageLimit(queryValues(c, "limit")); err != nil {
		return q, err
	}
	archived := false
	q.Archived = &archived // others are not in the inbox any more
	if err := readFlag(c, "archived", &q.Archived); err != nil {
		return q, err
	}
	if err := readFlag(c, "unread", &q.Unread); err != nil {
		return q, err
	}
	if q.Selection, err = listFilter(c); err != nil {
		return q, err
	}
	if q.Search, err = searchQuery(c); err != nil {
		return q, err
	}
	after, before := queryValues(c, "after"), queryValues(c, "before")
	q.NewestFirst = len(before) > 0
	switch {
	case len(after) > 0 && len(before) > 0:
		err = &notify.FieldError{Field: "before", Problem: "excludes after"}
	case len(before) > 0 && before[0] == "":
		q.From = notify.MaxID
	case len(before) > 0:
		q.From, err = inboxID("before", before[0])
	case len(after) > 0:
		q.From, err = inboxID("after", after[0])
	}
	return q, err
}

// readFlag reads a member of the query that is true or false. Without it flag stays.
func readFlag(c *fiber.Ctx, name string, flag **bool) error {
	v := queryValues(c, name)
	if len(v) == 0 {
		return nil
	}
	if v[0] != "true" && v[0] != "false" {
		return &notify.FieldError{Field: name, Problem: "must be true or false"}
	}
	is := v[0] == "true"
	*flag = &is
	return nil
}

func inboxID(name, text string) (notify.ID, error) {
	id, err := notify.ParseID(text)
	if err != nil {
		return 0, &notify.FieldError{Field: name, Problem: err.Error()}
	}
	return id, nil
}

// markRead is POST /inbox/read.
func (s *Server) markRead(r reader, device string, body []byte) (inbox.State, error) {
	upTo, sel, err := notify.ParseRead(body)
	if err != nil {
		return inbox.State{}, err
	}
	change := inbox.Change{UserID: r.userID, Device: device, Kind: inbox.ReadUpTo, UpTo: upTo, OnlyCounts: true}
	if sel == nil {
		return s.Broker.Boxes().Apply(s.ctx, change)
	}
	state, n, err := s.readSelected(change, sel)
	if !r.backend {
		s.chargeMarks(r.userID, n)
	}
	return state, err
}

func (s *Server) readSelected(change inbox.Change, sel *notify.Selection) (inbox.State, int, error) {
	if sel.ShownKinds == nil {
		return s.Broker.Boxes().MarkSelectedRead(s.ctx, change, sel)
	}

	catalogue := s.Broker.Preferences().Catalogue()
	unseen := func(l notify.Labels) bool {
		return !catalogue.ObeysMutes(l) && !slices.Contains(sel.ShownKinds, l.Kind)
	}

	return s.Broker.Boxes().MarkRowRead(s.ctx, change, sel, unseen)
}

// markSeen is POST /inbox/seen.
func (s *Server) markSeen(r reader, _ string, body []byte) (inbox.State, error) {
	upTo, err := notify.ParseUpTo(body)
	if err != nil {
		return inbox.State{}, err
	}
	return s.Broker.Boxes().Apply(s.ctx, inbox.Change{UserID: r.userID, Kind: inbox.SeenUpTo, UpTo: upTo, OnlyCounts: true})
}

// acknowledge is POST /inbox/ack.
func (s *Server) acknowledge(c *fiber.Ctx) error {
	v, body, err := s.changed(c)
	if err != nil {
		return err
	}
	ack, err := notify.ParseAck(body)
	if err != nil {
		return err
	}
	upTo, err := s.Broker.Boxes().AcknowledgeRange(s.ctx, v.UserID, inbox.Device(v.SessionHandle), ack)
	if err != nil {
		return err
	}
	return answerJSON(c, fiber.StatusOK, struct {
		Acknowledged notify.ID `json:"acknowledged"`
	}{upTo})
}

// mark is POST /inbox/state.
func (s *Server) mark(r reader, device string, body []byte) (inbox.State, error) {
	m, err := notify.ParseMarkRequest(body)
	if err != nil {
		return inbox.State{}, err
	}
	if !r.backend {
		s.chargeMarks(r.userID, len(m.IDs))
	}
	return s.Broker.Boxes().Apply(s.ctx, inbox.Change{UserID: r.userID, Device: device, Kind: inbox.MarkEach, Marks: m, OnlyCounts: true})
}

// inboxChange changes an inbox as a request's body says. device is who does it, for receipts.
type inboxChange func(r reader, device string, body []byte) (inbox.State, error)

// backendDevice is the device in the receipts of what a backend has marked as read.
const backendDevice = "backend"

// ownChange returns the handler with which users change their own inbox.
func (s *Server) ownChange(change inboxChange) fiber.Handler {
	return func(c *fiber.Ctx) error {
		v, body, err := s.changed(c)
		if err != nil {
			return err
		}
		return change.respond(c, reader{userID: v.UserID}, inbox.Device(v.SessionHandle), body)
	}
}

// backendChange returns the handler with which a backend changes the inbox of the user in the path.
func backendChange(change inboxChange) fiber.Handler {
	return forBackend(func(c *fiber.Ctx, r reader) error {
		body, err := checkedBody(c)
		if err != nil {
			return err
		}
		return change.respond(c, r, backendDevice, body)
	})
}

// respond makes the change, and responds with the new counts.
func (change inboxChange) respond(c *fiber.Ctx, r reader, device string, body []byte) error {
	state, err := change(r, device, body)
	if err != nil {
		return err
	}
	return answerJSON(c, fiber.StatusOK, countsOf(state))
}

// inboxCounts is the response to a change of an inbox.
type inboxCounts struct {
	Read   notify.ID `json:"read"`
	Unread int       `json:"unread"`
	Unseen int       `json:"unseen"`
}

func countsOf(s inbox.State) inboxCounts { return inboxCounts{s.Read, s.Unread, s.Unseen} }
