// Package stream serves one client's connection from its admission to its goodbye,
// over WebSocket, server-sent events or long polling:
//
//	join     the hub counts the socket; from here on announcements are remembered
//	resume   hello, then the missed notifications from the log, or a gap frame
//	live     announcements, pings, and the client's own frames
//	goodbye  a bye frame with a close code, then the end of the connection
//
// It starts from a connection and an admission: the HTTP server has already
// authenticated the client and validated the handshake. So this package is tested
// over net.Pipe, without HTTP and without Redis.
//
// Without event loops the WebSocket library handles every frame (library.go). That mode deliberately
// differs: its pings carry a counter, a flood or burst may be cut off at a slightly different point,
// and a client that stops reading is closed up to a second later.
//
// coder/websocket validates every handshake. With event loops, an idle connection has no goroutine or buffer: we
// write finished frames, and a pool of library connections parses whole messages. With HERALD_EVENT_LOOP=off and
// outside Linux, the library reads and writes every frame, and guard.go adds the limits that it lacks.
// internal/server/differential_test.go compares the modes.
package stream

import (
	"cmp"
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"herald/auth"
	"herald/hub"
	"herald/internal/base/histogram"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/stream/transport"
	"herald/sessions"
)

// Deps are what the streams work with. All are required.
type Deps struct {
	Hub      *hub.Hub
	Bus      Bus
	Boxes    Boxes
	Tokens   Tokens
	Sessions Sessions
	Watches  Watches // may be nil if no client watches anything
}

// Watches sends live updates to the sockets that ask for them. watch.Dispatcher implements it.
type Watches interface {
	Open(ctx context.Context, sock *hub.Socket, requests []notify.Watch)
	Watch(sock *hub.Socket, request notify.Watch)
	Unwatch(sock *hub.Socket, thing notify.Thing)
	Leave(sock *hub.Socket)
}

// Bus subscribes this node to a user's messages. pubsub.Bus implements it.
type Bus interface {
	Follow(ctx context.Context, userID string) error
	FollowEach(ctx context.Context, userIDs []string) error
}

// Boxes reads and changes the users' inboxes. inbox.Boxes implements it. Its calls, like those of Bus,
// return an error while Redis is down; resuming clients then wait, with their connections open.
type Boxes interface {
	State(ctx context.Context, userID string) (inbox.State, error)
	StateEach(ctx context.Context, userIDs []string) ([]*inbox.State, error) // for OpenWebSockets only
	After(ctx context.Context, userID string, after notify.ID, limit, bytes int) (inbox.Page, error)
	Changes(ctx context.Context, userID string, had, since notify.ID) (inbox.Changes, error)
	Apply(ctx context.Context, c inbox.Change) (inbox.State, error)
	AcknowledgeRange(ctx context.Context, userID, device string, ack notify.Ack) (notify.ID, error)
	PostAck(userID, device string, ack notify.Ack, done func(error))
}

// Tokens verifies the JWT that a client shows to extend its connection.
type Tokens interface {
	Verify(ctx context.Context, token string) (auth.Principal, error)
}

// Sessions looks up the sessions of open connections again.
type Sessions interface {
	// Expiries returns when each session expires unless it is used before; the zero
	// time if it is gone or belongs to another user.
	Expiries(ctx context.Context, refs []sessions.Ref) ([]time.Time, error)
}

// PolledSessions is implemented by Sessions that end without an announcement, as
// those of another program do. The session of every open connection is then looked
// up when it joins and every Options.SessionCheck.
type PolledSessions interface {
	Sessions
	// Forget drops what is remembered of sessions without an open connection.
	Forget(open map[string]bool)
}

// Options configures Streams. The zero value works.
type Options struct {
	Ping         time.Duration // ping interval that hello tells clients; default 25 s
	SessionCheck time.Duration // interval at which PolledSessions are looked up; default 30 s
	Log          *slog.Logger  // default: nothing is logged
	History      *history.Log  // remembers why connections closed; default: nothing does

	// Ticket returns a resume ticket for an authenticated client, "" if it gets none. Default:
	// tickets are not renewed.
	Ticket func(auth.Principal) string
	// CheckLogin returns until when the cookies of a connection prove its user; auth.ErrCredentials if
	// they no longer do. Required if an Admission has Cookies.
	CheckLogin func(ctx context.Context, userID, cookies string) (time.Time, error)
	// RecentLogout returns the cutoff of a user's logout that this node has learned of lately, or the zero time. It must
	// not block. Default: there is none.
	RecentLogout func(userID string) time.Time
	// CheckLogout fails with auth.ErrCredentials if a token was issued before its user's last logout. Default: it never
	// fails.
	CheckLogout func(auth.Principal) error
	// LoginChecks is how many calls of CheckLogin run at the same time. Default: 16.
	LoginChecks int
	// Contact is called after users have joined the hub, and before their logs are read. Default: nothing.
	Contact func(ctx context.Context, userIDs ...string)
	// Turn waits until a user's next frame that needs Redis may be handled, or ctx ends. waited is
	// false if it was at once. Default: it always is.
	Turn func(ctx context.Context, userID string) (waited bool)
	// Charge is told how many notifications or changes were read for a user, and their bytes, so that
	// later turns can wait longer. Default: ignored.
	Charge   func(userID string, items, bytes int)
	Panicked func(where string, v any) // gets a recovered panic, which closes its own connection; default: ignored
}

// Streams serves the client connections of this process.
type Streams struct {
	Deps
	o       Options
	polled  PolledSessions // nil: the store announces when a session ends
	checks  *recheck
	logins  *recheck
	removed removedKeys
	parsers parsers

	loginsChecked, loginsFailed atomic.Uint64

	unavailable redisx.Throttle // of log lines
	unchecked   redisx.Throttle // of log lines about sessions
	resumes     *histogram.Histogram[int]

	ctx    context.Context // ends with Close; every stream's calls to Redis end with it
	cancel context.CancelFunc
	open   waitGroup // open streams, and goroutines that work for them
}

// New returns Streams without connections. Run looks sessions up; Close ends the work.
func New(d Deps, o Options) *Streams {
	o.Ping = cmp.Or(o.Ping, 25*time.Second)
	o.SessionCheck = cmp.Or(o.SessionCheck, 30*time.Second)
	if o.LoginChecks <= 0 {
		o.LoginChecks = loginChecks
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Turn == nil {
		o.Turn = func(context.Context, string) bool { return false }
	}
	if o.RecentLogout == nil {
		o.RecentLogout = func(string) time.Time { return time.Time{} }
	}
	if o.Contact == nil {
		o.Contact = func(context.Context, ...string) {}
	}
	if o.Charge == nil {
		o.Charge = func(string, int, int) {}
	}
	if o.Panicked == nil {
		o.Panicked = func(string, any) {}
	}
	s := &Streams{Deps: d, o: o, resumes: histogram.New(0, 1, 10, 100, 1000, 10_000)}
	s.polled, _ = d.Sessions.(PolledSessions)
	s.checks = newRecheck(recheckBatch, s.checkSessions)
	s.logins = newRecheck(1, s.checkLogin)
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// Resumes counts the streams that have resumed, by the entries of the log that they have read. Polls
// are left out: each of them resumes.
func (s *Streams) Resumes() histogram.Counts[int] { return s.resumes.Counts() }

// Go runs f, which opens a stream, in a goroutine that Close waits for.
func (s *Streams) Go(f func()) { s.open.run(f) }

// Close ends the streams' calls to Redis and waits until every stream has ended, or
// ctx has. It closes no connection: drain the hub first.
func (s *Streams) Close(ctx context.Context) error {
	s.cancel()
	return s.open.wait(ctx)
}

// Admission is what the server has found out about a client before its stream begins.
type Admission struct {
	UserID    string
	Session   string       // handle of the session that authenticated the client; "" for a token
	Cookies   string       // for Options.CheckLogin, if the app's login admitted the client; a secret
	Expires   time.Time    // when the credentials expire; zero: never
	Key       auth.KeyHash // of the token
	Issued    time.Time    // when the token was issued; zero if it does not say
	CheckedAt time.Time    // when the check of the credentials began: a later revocation refuses the join
	Resume    notify.ID    // the last notification that the client has
	Resuming  bool         // Resume is given
	Changed   notify.ID    // when the client may first have missed a change of a notification; 0: not given
	Quiet     bool         // the client wants notifications in quiet hours too
	Ticket    string       // resume ticket for hello; "": none
	ByTicket  bool         // a ticket proved the client: its session is looked up after the join

	Watches []notify.Watch // the live resources that an event stream or poll watches
	Raw     bool           // an event stream has only the text of its one watch

	until time.Time // when a poll ends; zero: never
}

// SetPrincipal sets what the credentials of a client prove.
func (a *Admission) SetPrincipal(p auth.Principal) {
	a.UserID, a.Session, a.Expires, a.Key = p.UserID, p.SessionHandle, p.Expires, p.Key
	a.Issued = p.Issued
}

// receiver is a stream as one transport implements it. All but libraryStream, which reads by itself,
// are also a transport.Receiver.
type receiver interface {
	End()
	// refuse says goodbye to a client that could not join; its head is still corked.
	refuse(code notify.CloseCode, retryMs int)
	// unavailable refuses a client because Redis does not answer; its head is still corked.
	unavailable()
	progress
	base() *stream
}

// progress follows a stream that reads the log.
type progress interface {
	// page reads the next page of the log. ok is false if the stream has ended.
	page() (page inbox.Page, ok bool)
	// replayed is called when a page of the log has been sent. If it returns true, the
	// stream reads no further.
	replayed() bool
	// live is called when the stream has gone live.
	live()
}

// OpenWebSocket serves a client over WebSocket. It writes head, the handshake's
// answer, and hello in one write. early is what the client sent behind its request.
// After an error the connection is closed.
func (s *Streams) OpenWebSocket(conn transport.Conn, head, early []byte, a Admission) error {
	return s.serve(conn, conn, head, early, a, webSocket, &webSocketStream{})
}

// OpenEvents is OpenWebSocket for server-sent events. It appends the stream's opening
// to head, which should have room for OpeningBytes.
func (s *Streams) OpenEvents(conn transport.Conn, head, early []byte, a Admission) error {
	framing := eventStream
	if a.Raw {
		framing = rawEvents
	}
	return s.serve(conn, conn, appendOpening(head), early, a, framing, &eventsStream{})
}

// serve reads from conn and writes to out. It also closes the connection after a panic.
func (s *Streams) serve(conn transport.Conn, out hub.Transport, head, early []byte, a Admission, f hub.Framing, r receiver) (err error) {
	o := s.begin(conn, out, head, a, f, r)
	defer o.abandon()
	r.base().join(a, r)
	r.base().sock.Uncork()
	return o.start(early)
}

// opening is a stream that is not read from yet.
type opening struct {
	receiver
	conn    transport.Conn
	a       Admission
	late    bool // its state is read later
	started bool
}

// begin creates the socket of a stream. The caller must call start, and abandon in any case.
func (s *Streams) begin(conn transport.Conn, out hub.Transport, head []byte, a Admission, f hub.Framing, r receiver) *opening {
	st := r.base()
	st.s = s
	st.loggedIn = s.loggedIn(a)
	if a.Cookies != "" {
		st.requests.Store(&requests{cookies: a.Cookies})
	}
	st.sock = s.Hub.NewSocket(a.UserID, a.Session, f, out)
	st.sock.SetDeadline(a.until)
	st.sock.Data, st.sock.Resumed, st.sock.Quiet = st, a.Resuming, a.Quiet
	s.open.add()
	st.sock.Cork(head)
	return &opening{receiver: r, conn: conn, a: a}
}

// start begins to read. early is what the client has sent already.
func (o *opening) start(early []byte) error {
	r := o.receiver.(transport.Receiver)
	if len(early) > 0 && !r.Receive(early) {
		o.base().sock.End()
	}
	err := o.conn.Start(r)
	o.started = err == nil
	return err
}

// abandon closes the connection unless it was started.
func (o *opening) abandon() {
	if !o.started {
		o.End()
		o.conn.Abandon()
	}
}
