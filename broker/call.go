package broker

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"sync"
	"time"
	"unsafe"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/recipients"
	"herald/internal/redisx"
	"herald/notify"
)

// call is one run of the publish script. Its memory is reused by later calls.
type call struct {
	b        *Broker
	requests []*request

	// Written by encode; start.lua describes them.
	keys, texts []string // the rows
	marks       []byte
	shape       []byte
	costs       []byte
	admitKeys   []string
	buffer      []byte // holds the texts that are made for this call
	fallbacks   bool
	copies      bool

	// Written by shard.run. Without an error each request has its result.
	sent        time.Time // the first time; zero: never
	err         error
	lost        bool  // there was no reply
	unconfirmed error // too few replicas have it

	// Arguments are passed as pointers, because boxing a pointer in any does not allocate.
	args    []any
	numbers [2]int64
	heads   [3]string
}

// Columns of a row of arguments, from 1.
const (
	argTail = iota + 2
	argGuard
	argNumber
	argFallback
	argCollapse
)

// Columns of a user's keys, from 1.
const (
	keyState = iota + 2
	keyExpiring
	keyPresence
	_
	_
	keyFlags
)

var calls = sync.Pool{New: func() any { return new(call) }}

// newCall returns a call without requests. It must be released.
func (b *Broker) newCall() *call {
	c := calls.Get().(*call)
	*c = call{
		b: b, requests: c.requests[:0], keys: c.keys[:0], texts: c.texts[:0], marks: c.marks[:0], costs: c.costs[:0],
		admitKeys: c.admitKeys[:0], buffer: c.buffer[:0], args: c.args[:0], shape: c.shape[:0],
	}
	return c
}

// encode makes the keys and arguments of the call's requests. Sharded channels need the users' presence.
func (c *call) encode(sharded bool) {
	userKeys, args := c.mark()
	if sharded {
		userKeys = max(userKeys, keyPresence)
	}
	var rows recipients.Rows
	for _, r := range c.requests {
		for i := range r.drafts {
			rows.Fit(&r.drafts[i])
			c.addKeys(r, i, userKeys, args)
			c.addTexts(r, i, args)
		}
	}
	c.shape = append(c.shape[:0], byte(len(c.keys)/max(1, len(c.marks)/4)), byte(args), 0, 0, byte(rows.Width))
	c.keys = append(c.keys, c.admitKeys...)
	catalogue := c.b.preferences.Catalogue()
	for _, r := range c.requests {
		for i := range r.drafts {
			c.shape = rows.Append(c.shape, catalogue, &r.drafts[i])
		}
	}
	if rows.OptIns {
		c.shape[3] = 1
	}
}

// mark writes the marks and costs, and returns the last columns that a notification needs.
func (c *call) mark() (userKeys, args int) {
	userKeys, args = keyState, argTail
	var costs [maxBatch + 1]uint8
	for _, r := range c.requests {
		admit := c.admitNumber(r.admitKey)
		costs[admit]++
		for i := range r.drafts {
			d := &r.drafts[i]
			role, here := r.role(i), byte(1)
			kind, number := kindOf(d)
			if role != roleCopy && !c.b.o.IsHere(d.UserID) { // nobody asks whether a copy's user is online
				here, userKeys = 0, max(userKeys, keyPresence)
			}
			c.marks = append(c.marks, role, kind, admit, here)
			if role >= roleTicket {
				args, c.copies = max(args, argGuard), c.copies || role == roleCopy
			}
			if number != 0 {
				userKeys, args = max(userKeys, keyExpiring), max(args, argNumber)
			}
			if planned(d) {
				c.fallbacks, args = true, max(args, argFallback)
			}
			if d.CollapseKey != "" || d.Group != nil {
				userKeys, args = keyFlags, argCollapse
			}
		}
	}
	for _, n := range costs[1 : len(c.admitKeys)+1] {
		c.costs = append(strconv.AppendInt(c.costs, int64(n), 10), ' ')
	}
	return userKeys, args
}

// admitNumber returns the place of a key among the call's keys of admit, from 1; 0 for "".
func (c *call) admitNumber(key string) byte {
	if key == "" {
		return 0
	}
	i := slices.Index(c.admitKeys, key)
	if i < 0 {
		i, c.admitKeys = len(c.admitKeys), append(c.admitKeys, key)
	}
	return byte(i + 1)
}

// role returns that of the request's draft i.
func (r *request) role(i int) byte {
	switch {
	case r.guards != nil:
		return r.guards[i].role
	case i > 0:
		return roleFollows
	case r.commits:
		return roleCommit
	case r.record != "":
		return roleRecord
	}
	return rolePlain
}

// guard returns the key and the value that guard the request's draft i; "" if nothing does.
func (r *request) guard(i int) (key, value string) {
	switch r.role(i) {
	case roleTicket, roleCopy:
		return r.guards[i].key, r.guards[i].field
	case roleRecord, roleCommit:
		return r.record, r.print
	}
	return "", ""
}

// kindOf returns a draft's kind and number.
func kindOf(d *notify.Draft) (kind byte, number int64) {
	switch {
	case d.Skip != 0:
		return kindSkip, int64(d.Skip)
	case d.Ephemeral && d.Quiet:
		return kindSkip, 0 // neither stored nor announced
	case d.Ephemeral:
		return kindEphemeral, 0
	case d.Quiet:
		return kindQuiet, d.TTL.Milliseconds()
	}
	return kindStore, d.TTL.Milliseconds()
}

// userColumns name the columns of a user's keys.
var userColumns = [keyFlags]func(inbox.Keys, string) string{
	inbox.Keys.Log, inbox.Keys.State, inbox.Keys.Expiring, inbox.Keys.Presence, inbox.Keys.Changes, inbox.Keys.Edits, inbox.Keys.Flags,
}

// addKeys appends the row of keys of the request's draft i. The log stands in for a key that it does not use.
func (c *call) addKeys(r *request, i, userKeys, args int) {
	d := &r.drafts[i]
	log := c.b.keys.Log(d.UserID)
	if r.role(i) == roleCopy {
		c.keys = append(c.keys, cmp.Or(r.guards[i].needs, r.guards[i].key))
	} else if c.copies {
		c.keys = append(c.keys, log)
	}
	if key, _ := r.guard(i); key != "" {
		c.keys = append(c.keys, key)
	} else if args >= argGuard {
		c.keys = append(c.keys, log)
	}
	c.keys = append(c.keys, log)
	for _, key := range userColumns[1:userKeys] {
		c.keys = append(c.keys, key(c.b.keys, d.UserID))
	}
	if c.b.shards.Only() == nil {
		c.keys = append(c.keys, c.b.preferences.Keys.Record(d.UserID))
	} else if c.fallbacks {
		list, due := log, log
		if planned(d) {
			list, due = c.b.fallbacks.In(laneOf(d)).Of(context.Background(), c.b.rdb, d.UserID, d.Fallback.After)
		}
		c.keys = append(c.keys, list, due)
	}
}

// addTexts appends the row of arguments of the request's draft i.
func (c *call) addTexts(r *request, i, args int) {
	d := &r.drafts[i]
	tail, number, fallback := "", "0", ""
	if role := r.role(i); i == 0 || role != roleFollows && role != roleCopy || !notify.SameTail(d, &r.drafts[i-1]) {
		tail = c.keep(notify.AppendTail(c.buffer, d))
	}
	if _, n := kindOf(d); n != 0 {
		number = c.keep(strconv.AppendInt(c.buffer, n, 10))
	}
	if r.references != nil {
		fallback = r.references[i]
	} else if planned(d) {
		fallback = c.keep(appendCode(c.buffer, d))
	}
	_, guard := r.guard(i)
	row := [argCollapse]string{redisx.Escape(d.UserID), tail, guard, number, fallback, inbox.CollapseName(d.Replaces())}
	c.texts = append(c.texts, row[:args]...)
}

// keep takes c.buffer with a text appended, and returns that text without a copy.
func (c *call) keep(longer []byte) string {
	text := view(longer[len(c.buffer):])
	c.buffer = longer
	return text
}

// waits reports whether replicas must confirm one of the call's requests.
func (c *call) waits() bool {
	return c.b.o.WaitReplicas > 0 && slices.ContainsFunc(c.requests, (*request).waits)
}

// waits reports whether the request depends on replicas. One with tickets does not: a replica that lacks
// its publish still has the ticket.
func (r *request) waits() bool { return r.role(0) != roleTicket }

// release gives c's memory to later calls. The client does not use it after its method has returned.
func (c *call) release() {
	if cap(c.buffer) > keptBytes || cap(c.keys) > keptKeys {
		return
	}
	clear(c.requests)
	clear(c.keys)
	clear(c.texts)
	clear(c.admitKeys)
	clear(c.args)
	calls.Put(c)
}

// The most memory that an unused call keeps.
const (
	keptBytes = 64 << 10
	keptKeys  = 1024
)

// command is EVALSHA, or EVAL with the script's text. deadline is by the shard's clock.
func (c *call) command(ctx context.Context, deadline int64, sharded, whole bool) *redis.Cmd {
	c.shape[2] = 0
	if sharded {
		c.shape[2]++
	}
	if c.fallbacks {
		c.shape[2] += 2
	}
	if c.copies {
		c.shape[2] += 4
	}
	c.numbers, c.heads = [...]int64{int64(len(c.keys)), deadline}, [...]string{view(c.marks), view(c.shape), view(c.costs)}
	if script := c.b.script; whole {
		c.args = append(c.args[:0], "eval", &script.Text, &c.numbers[0])
	} else {
		c.args = append(c.args[:0], "evalsha", &script.SHA, &c.numbers[0])
	}
	for i := range c.keys {
		c.args = append(c.args, &c.keys[i])
	}
	c.args = append(c.args, &c.numbers[1], &c.heads[0], &c.heads[1], &c.heads[2])
	for i := range c.texts {
		c.args = append(c.args, &c.texts[i])
	}
	cmd := redis.NewCmd(ctx, c.args...)
	cmd.SetFirstKeyPos(3)
	return cmd
}

// view returns b as a string without a copy; b must not change while it is used.
func view(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
