package server

import (
	"sync"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"

	"herald/auth"
	"herald/internal/live"
	"herald/internal/net/tracing"
	"herald/internal/notify"
	"herald/internal/publishing"
)

// bulkRequest is a plain publish on its way. Its memory is used again.
type bulkRequest struct {
	conn   *bulkConn
	client string // as client returns it
	r      publishing.Request
	item   [1]notify.BatchItem // of r
	update live.Update         // in place of r, for POST /live
	span   *tracing.Span
	out    []byte // the answer
	last   bool   // the connection closes after the answer

	// For fasthttp: to read the request, and to answer all but a success.
	http fasthttp.RequestCtx
	c    *fiber.Ctx // of http
	in   *wholeRequests
}

var bulkRequests = sync.Pool{New: func() any {
	q := &bulkRequest{in: newWholeRequests()}
	q.r.Render = func(receipts []publishing.Receipt) ([]byte, error) { return render(&q.r, receipts) }
	return q
}}

func newBulkRequest(c *bulkConn) *bulkRequest {
	q := bulkRequests.Get().(*bulkRequest)
	q.conn, q.c = c, c.bulk.server.app.AcquireCtx(&q.http)
	return q
}

func (q *bulkRequest) release() {
	q.conn.bulk.server.app.ReleaseCtx(q.c)
	q.http.ResetUserValues()
	q.http.Request.Reset()
	q.http.Response.Reset()
	q.conn, q.client, q.c, q.span, q.last = nil, "", nil, nil, false
	q.item[0], q.update = notify.BatchItem{}, live.Update{}
	q.r.Reset()
	bulkRequests.Put(q)
}

// read reads a request. It returns false unless p is one whole plain request.
func (q *bulkRequest) read(p []byte) bool {
	s := q.conn.bulk.server
	h := &q.http.Request.Header
	if !q.in.parse(&q.http.Request, p) || !h.IsPost() {
		return false
	}

	switch string(h.RequestURI()) {
	case "/notify":
		if !q.authenticate(auth.ScopePublish) {
			return false
		}
		q.span = s.trace(q.c, &q.r)
		return readPublish(q.c, &q.r, q.parseItems) == nil && s.Publisher.Postable(&q.r)
	case "/live":
		return s.Live != nil && s.Broker.Single() && q.authenticate(auth.ScopeLive) && q.readUpdate() == nil
	}

	return false
}

func (q *bulkRequest) authenticate(scope auth.Scopes) bool {
	who, ok := q.conn.bulk.server.Auth.KeyHolder(auth.BackendBearer(values(q.c, "Authorization")), scope)
	if ok {
		q.c.Locals(principalKey{}, who)
		q.client = client(q.c)
	}

	return ok
}

func (q *bulkRequest) readUpdate() error {
	body, err := jsonBody(q.c)
	if err != nil {
		return err
	}

	q.update.Client = q.client
	q.update.LiveUpdate, err = notify.ParseLiveUpdate(body)

	return err
}

// post queues the request for the next batch.
func (q *bulkRequest) post() {
	s := q.conn.bulk.server
	if q.update.About == "" {
		s.Publisher.Post(q.client, &q.r, q.answered)
		return
	}

	s.Live.Post(&q.update, func(err error, last bool) {
		q.answered(publishing.Outcome{Body: q.update.Response(), Decision: q.update.Decision}, err, last)
	})
}

// parseItems is parseOne in the memory of q.
func (q *bulkRequest) parseItems(body []byte) (_ []notify.BatchItem, err error) {
	q.item[0].Request, err = notify.ParseRequest(body)
	return q.item[:], err
}

// answered answers the request, together with the others of its batch.
func (q *bulkRequest) answered(out publishing.Outcome, err error, last bool) {
	b := q.conn.bulk
	defer func() {
		if v := recover(); v != nil {
			b.server.panicked("bulk", v)
			q.out, q.last = q.out[:0], true
		}
		b.answers.add(q, last, err != nil)
	}()
	endSpan(q.span, err)
	if err == nil && !out.Replayed && !b.server.leaving.Load() {
		q.out = appendAccepted(q.out[:0], b.answers.dateLine(), out)
	} else {
		q.answerHTTP(out, err)
	}
}

// answerHTTP answers as fasthttp does.
func (q *bulkRequest) answerHTTP(out publishing.Outcome, err error) {
	s := q.conn.bulk.server
	harden(q.c)
	if err = s.published(q.c, out, err); err == nil {
		err = sendJSON(q.c, out.Body)
	}
	if err != nil {
		_ = s.fail(q.c, err) // returns nil
	}
	if q.last = s.leaving.Load(); q.last {
		q.http.SetConnectionClose()
	}
	body := q.http.Response.Body()
	q.http.Response.Header.SetContentLength(len(body))
	q.out = append(q.http.Response.Header.AppendBytes(q.out[:0]), body...)
}
