package pubsub

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"strings"
)

// shardConn is the subscription at one primary of a Redis Cluster. Its commands leave in batches
// with a PING behind each. What a batch has asked for and Redis has not confirmed before the PONG
// was refused.
type shardConn struct {
	// Static after construction.
	s    *sharded
	to   *Server
	log  *slog.Logger
	stop context.CancelFunc // set by sharded.listen
	work signal             // raised when something is queued

	// Guarded by sharded.mu.
	queue  map[string]bool  // by tag: true to subscribe, false to unsubscribe
	batch  uint64           // number of the last batch that was taken
	asked  [][]*shardedUser // for whom each batch subscribes that is not answered
	canary string           // tag of the canary that was last subscribed

	r receiver // owned by the goroutine that receives
}

func newShardConn(s *sharded, to *Server, h Handlers) *shardConn {
	h.Deliver, h.Idle = h.Loop()
	to.heard.Store(int64(s.b.now())) // until the canary says otherwise
	return &shardConn{
		s: s, to: to, log: s.b.o.Log.With("server", to.addr()), work: make(signal, 1),
		queue: map[string]bool{}, r: receiver{Bus: s.b, h: h},
	}
}

// queueLocked queues a command. Only the last one for a tag counts.
func (c *shardConn) queueLocked(tag string, subscribe bool) {
	c.queue[tag] = subscribe
	c.work.raise()
}

// run subscribes again whenever the connection breaks, until ctx ends.
func (c *shardConn) run(ctx context.Context, sub *Subscriber) {
	defer c.lose() // those that came during a pause
	c.r.renew(ctx, c.log, func() error {
		err := c.listenOnce(ctx, sub)
		c.r.h.Idle()
		c.lose()
		if ctx.Err() == nil && errors.Is(err, errNoSharded) {
			c.s.refuse(err)
			c.stop()
		}
		return err
	})
}

// lose gives up the subscriptions of this connection. Another server may have the slots now.
func (c *shardConn) lose() {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	clear(c.queue)
	c.batch, c.asked, c.canary = 0, nil, ""
	for _, u := range c.s.users {
		if u.at == c {
			c.s.unassignLocked(u)
		}
	}
}

func (c *shardConn) listenOnce(ctx context.Context, sub *Subscriber) error {
	conn, err := sub.connect(ctx, c.to.addr())
	if err != nil {
		return err
	}
	conn.head, conn.idle = smessageHead, c.r.h.Idle
	return c.r.serve(ctx, conn, duties{work: c.work, take: c.take}, c.receive)
}

// take returns the next batch, nil if nothing is queued. There is a command for each channel:
// one for several fails if their slots differ.
func (c *shardConn) take() (commands []byte) {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	if tag := c.to.canaryTag.Load(); tag != nil && *tag != c.canary { // it changes when its slot moves
		c.canary, c.queue[*tag] = *tag, true
	}
	if len(c.queue) == 0 {
		return nil
	}
	n := &c.s.b.names
	c.batch++
	var asked []*shardedUser
	for tag, subscribe := range c.queue {
		command := "SUNSUBSCRIBE"
		if subscribe {
			command = "SSUBSCRIBE"
			if u := c.s.users[tag]; u != nil && u.at == c {
				u.batch = c.batch
				asked = append(asked, u)
			}
		}
		commands = appendBulk(appendCommand(commands, command, 1), n.ShardedHead, tag, ShardedSuffix)
	}
	clear(c.queue)
	c.asked = append(c.asked, asked)
	return appendBulk(appendCommand(commands, "PING", 1), strconv.FormatUint(c.batch, 10))
}

// receive handles what Redis has sent.
func (c *shardConn) receive(from source, channel, payload []byte, a *reply) error {
	if from == fromHead {
		c.message(view(channel), view(payload))
		return nil
	}
	text := string(a.texts[0])
	switch {
	case a.kind == '-' && (strings.HasPrefix(text, "ERR unknown command") || strings.HasPrefix(text, "NOPERM")):
		return errors.Join(errNoSharded, errors.New(text))
	case a.kind == '$', text == "pong", a.kind == '-' && cannotSave(text): // $ without any subscription
		return c.answered()
	case a.kind == '-': // PONG tells for whom
	case text == "ssubscribe":
		if tag, ok := c.r.names.cutSharded(view(a.texts[1])); ok {
			c.subscribed(tag)
		}
	case text == "sunsubscribe":
		if tag, ok := c.r.names.cutSharded(view(a.texts[1])); ok {
			c.unsubscribed(tag)
		}
	}
	return nil
}

var errNoSharded = errors.New("it rejects SSUBSCRIBE")

// message handles a message to a sharded channel. Both strings are valid until it returns.
func (c *shardConn) message(ch, payload string) {
	c.r.sub.received.Add(1)
	tag, ok := c.r.names.cutSharded(ch)
	if ok && strings.HasPrefix(tag, canaryMark) {
		c.r.sub.control.Add(1)
		now := int64(c.s.b.now())
		c.r.alive.Store(now)
		c.to.heard.Store(now)
		c.r.endFault(c.log)
		return
	}
	if strings.Contains(tag, TagSeparator) {
		c.r.resource(tag, payload)
		return
	}
	userID, valid := c.r.readUserID(tag)
	if !ok || !valid {
		c.r.drop("channel names no user", ch)
		return
	}
	if frame, ok := strings.CutPrefix(payload, ShardedTold); ok {
		c.r.readFrame(userID, frame, ch)
		return
	}
	c.r.message(userID, payload)
}

// subscribed handles Redis's answer to SSUBSCRIBE.
func (c *shardConn) subscribed(tag string) {
	c.s.mu.Lock()
	u := c.s.users[tag]
	// Answers to earlier batches say nothing: the user may have been given up in between.
	if u == nil || u.at != c || u.subscribed || u.batch == 0 || u.batch != c.batch-uint64(len(c.asked))+1 {
		c.s.mu.Unlock()
		return
	}
	userID, missed := u.id, u.missed
	u.subscribed, u.missed = true, false
	if u.wait != nil {
		close(u.wait)
		u.wait = nil
	}
	c.s.mu.Unlock()
	if missed {
		c.r.h.Missed([]string{userID}) // now: the user's next message may be right behind
	}
}

// unsubscribed handles sunsubscribe. It is Redis's answer to SUNSUBSCRIBE, or says that the slot
// has moved.
func (c *shardConn) unsubscribed(tag string) {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	if tag == c.canary {
		c.canary = ""
	}
	if u := c.s.users[tag]; u != nil && u.at == c && u.subscribed {
		c.s.unassignLocked(u)
	}
}

// answered handles the PONG behind a batch.
func (c *shardConn) answered() error {
	c.s.mu.Lock()
	if len(c.asked) == 0 {
		c.s.mu.Unlock()
		return errProtocol
	}
	number := c.batch - uint64(len(c.asked)) + 1
	asked := c.asked[0]
	c.asked = c.asked[1:]
	for _, u := range asked {
		if u.at == c && u.batch == number && !u.subscribed && c.s.users[u.tag] == u {
			c.s.unassignLocked(u)
		}
	}
	c.s.mu.Unlock()
	return nil
}
