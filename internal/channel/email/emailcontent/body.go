package emailcontent

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"herald/internal/notify"
	"herald/internal/redis/janitor"
	"herald/internal/redis/redisx"
)

// MaxListed is the maximum number of recipients whose IDs are stored with an email body. Knowing the recipients allows
// the body to be freed before it expires. With more recipients, their IDs would take more memory than freeing the body
// early could save. The limit does not apply to scheduled requests.
const MaxListed = 20

// requestInfo is stored with a body, and describes the request that published it. It is needed to free the body before
// it expires.
type requestInfo struct {
	Workspace string `json:"w,omitempty"`
	Kind      string `json:"k,omitempty"`
	Resource  string `json:"t,omitempty"` // the resources.Name of the notification's resource
	Ref       string `json:"r,omitempty"` // the notification's ref; set only with Resource
	EmailOnly bool   `json:"o,omitempty"`
	// Locked means that users cannot turn off this kind's email. It is stored here because a command-line tool may not
	// have the kinds file.
	Locked bool `json:"l,omitempty"`
	Listed bool `json:"a,omitempty"` // the body's Redis hash lists all of its recipients
}

// Body describes a stored email body, without its content.
type Body struct {
	requestInfo

	ID    string
	Bytes int64 // with its attachments

	// Legacy means that release 0.10.0 stored the body, without a requestInfo. EmailOnly is always true for such a
	// body.
	Legacy bool
	// Recipients is complete only if Listed is true.
	Recipients []string
	// Owner is the only recipient, if the request was for a single user.
	Owner string
	// From and To are the times between which the body's notifications were published, in Unix ms. Both are 0 if that
	// is unknown.
	From, To int64
}

// hashOverhead is roughly how many bytes Redis needs for a hash, apart from the body itself.
const hashOverhead = 300

func listsRecipients(p notify.Request) bool {
	return p.Audience == nil && (len(p.Users) <= MaxListed || p.When != notify.When{})
}

// RecordPublishTime stores the publishing time with each email body that does not list its recipients. When an operator
// discards the notifications of some period, that time shows whether the body can be freed too. Call it once the
// notifications are stored. If it fails, those bodies stay until they expire.
func (s *Store) RecordPublishTime(ctx context.Context, publishes []notify.Request) error {
	var stamps []command
	for _, p := range publishes {
		if p.Audience == nil && !listsRecipients(p) {
			stamps = append(stamps, scripted(ctx, stampScript, s.key(p.EmailID), lifeOf(p).Milliseconds()))
		}
	}

	return s.send(ctx, "store an email", stamps...)
}

// Added returns how many bodies this process has stored.
func (s *Store) Added() int64 { return s.added.Load() }

// Scan passes all stored bodies to f in small batches. A body may be passed more than once.
func (s *Store) Scan(ctx context.Context, f func([]*Body) error) error {
	prefix, suffix, _ := strings.Cut(s.key("\n"), "\n")
	pace := janitor.Options{Budget: s.o.Budget, Step: 1000}

	return janitor.Scan(ctx, s.rdb, s.key("*"), pace, func(keys []string) error {
		reads := make([]command, len(keys))
		for i, key := range keys {
			reads[i] = scripted(ctx, describeScript, key)
		}

		if err := s.send(ctx, "read an email", reads...); err != nil {
			return err
		}

		var bodies []*Body
		for _, read := range reads {
			fields, _ := read.StringSlice() // send has checked the error
			if len(fields) > 0 {
				bodies = append(bodies, s.parseBody(strings.TrimSuffix(strings.TrimPrefix(read.key, prefix), suffix), fields))
			}
		}

		return f(bodies)
	})
}

// parseBody reads the reply of describe.lua.
func (s *Store) parseBody(id string, fields []string) *Body {
	size, _ := strconv.ParseInt(fields[0], 10, 64)
	b := &Body{ID: id, Bytes: size + FileBytes(id) + hashOverhead, Owner: fields[3], Recipients: fields[4:]}

	if json.Unmarshal([]byte(fields[1]), &b.requestInfo) != nil {
		b.Legacy = true
		b.EmailOnly = true
	}

	if b.Owner != "" {
		b.Recipients = []string{b.Owner}
		b.Listed = true
	}

	_, _ = fmt.Sscan(fields[2], &b.From, &b.To) // most bodies have no recorded time

	// On a Cluster, From and To come from the clock of the shard that holds the body. Widen the range, because the
	// notifications may be on shards whose clocks differ slightly.
	const maxSkew = 100
	if b.From != 0 && redisx.Clustered(s.rdb) {
		b.From -= maxSkew
		b.To += maxSkew
	}

	return b
}

// Free deletes bodies, and removes them from the indexes of their users and resources, and from the ledgers. It works
// when Redis is full.
func (s *Store) Free(ctx context.Context, bodies []*Body) error {
	var hashes, lists []command

	for _, b := range bodies {
		hashes = append(hashes, plain(ctx, "unlink", s.key(b.ID)))

		for key, member := range s.lists(b.ID, b.requestInfo, b.Recipients) {
			lists = append(lists, plain(ctx, "zrem", key, member))
		}

		if FileBytes(b.ID) > SmallFiles {
			lists = append(lists, removal(ctx, s.ledgerKey(), b.ID), removal(ctx, s.reserveKey(b.Workspace), b.ID))
		}
	}

	return s.remove(ctx, hashes, lists)
}
