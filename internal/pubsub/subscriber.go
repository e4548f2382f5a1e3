package pubsub

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"
)

// Limit: On Kvrocks, the buffer of a frozen node's subscription grows without limit, until that node is killed.

// Subscriber opens the connections that Listen subscribes on. go-redis dials and logs in. Everything after that is
// ours, also following Sentinels: each node gets many messages and delivers few, and go-redis copies each, drops
// some, says nothing when it has replaced a connection, and cannot tell when everything that Redis has sent has been
// received. Its sharded subscriptions hear only one shard.
type Subscriber struct {
	// connect returns a new connection, on which nothing has been subscribed. addr is one server of a
	// cluster; "" leaves the choice to the options, whose type a field would carry to our users (see
	// redisx.Commands).
	connect func(ctx context.Context, addr string) (*subscriberConn, error)
}

// NewSubscriber returns a subscriber whose connections are configured by a copy of o.
func NewSubscriber(o *redis.Options) *Subscriber {
	own := *o
	own.MinIdleConns, own.PoolSize = 0, 1
	if own.Dialer == nil {
		own.Dialer = redis.NewDialer(&own)
	}
	return &Subscriber{func(ctx context.Context, addr string) (*subscriberConn, error) { return connect(ctx, own, addr) }}
}

func connect(ctx context.Context, o redis.Options, addr string) (*subscriberConn, error) {
	dial := o.Dialer
	if addr != "" {
		o.Addr = addr
	}
	var dialled net.Conn // the only one: go-redis dials for the first command, and never again
	o.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		c, err := dial(ctx, network, addr)
		dialled = c
		return c, err
	}
	rdb := redis.NewClient(&o)
	err := rdb.Conn().Ping(ctx).Err() // a Conn stays out of the pool, which reads from idle connections
	if err == nil || cannotSave(err.Error()) {
		err = dialled.SetDeadline(time.Time{}) // that of the Ping; a timeout inside a message would leave the reader out of step
	}
	if err != nil {
		_ = rdb.Close()
		return nil, err
	}
	return newSubscriberConn(dialled, rdb.Close), nil
}

// subscriberConn is the connection of a subscription. One goroutine reads, and another one may
// write and close.
type subscriberConn struct {
	net.Conn
	close func() error

	// Owned by the reader.
	head []byte // of the messages that most come as: patternHead of the users' channels, or smessageHead
	idle func() // called when everything received has been returned
	buf  []byte
	r, w int   // received and not yet returned: buf[r:w]
	last reply // what next has returned, if it is no message
}

// readBuffer is the size of one read, in bytes.
const readBuffer = 1 << 20

func newSubscriberConn(c net.Conn, closeAll func() error) *subscriberConn {
	return &subscriberConn{Conn: c, close: closeAll, idle: func() {}, buf: make([]byte, readBuffer)}
}

// Close implements net.Conn.
func (c *subscriberConn) Close() error { return c.close() }

// source tells what next has returned.
type source uint8

const (
	noMessage   source = iota // an answer to a command, in last
	fromChannel               // a message to a channel that is subscribed
	fromHead                  // a message that begins with head
)

var errProtocol = errors.New("not a reply of Redis")

// next returns what Redis has sent next. It and last are valid until the next call.
func (c *subscriberConn) next() (from source, channel, payload []byte, err error) {
	for {
		if b := c.buf[c.r:c.w]; len(b) > 0 {
			from, n := fromHead, 0
			if channel, payload, n = cutMessage(c.head, b); n == 0 {
				from = fromChannel
				if channel, payload, n = cutMessage(channelHead, b); n == 0 {
					from = noMessage
					c.last, n = cutReply(b)
				}
			}
			if n == 0 {
				return 0, nil, nil, errProtocol
			}
			if n > 0 {
				c.r += n
				return from, channel, payload, nil
			}
		}
		c.idle()
		c.makeRoom()
		n, err := c.Conn.Read(c.buf[c.w:])
		c.w += n
		if err != nil && n == 0 {
			return 0, nil, nil, err
		}
	}
}

// send writes commands. They may be megabytes, and each part has its time.
func (c *subscriberConn) send(commands []byte, most time.Duration) error {
	for part := range slices.Chunk(commands, 64<<10) {
		if err := c.SetWriteDeadline(time.Now().Add(most)); err != nil {
			return err
		}
		if _, err := c.Write(part); err != nil {
			return err
		}
	}
	return nil
}

// makeRoom frees space at the end of buf.
func (c *subscriberConn) makeRoom() {
	if c.r > 0 {
		c.w = copy(c.buf, c.buf[c.r:c.w])
		c.r = 0
	}
	switch {
	case c.w == len(c.buf): // one message is larger
		c.buf = append(c.buf, make([]byte, len(c.buf))...)
	case c.w == 0 && len(c.buf) > readBuffer:
		c.buf = make([]byte, readBuffer)
	}
}
