package broadcast

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"herald/internal/inbox"
	"herald/internal/inbox/resources"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/queue/due"
	"herald/internal/redis/redisx"
)

// MaxAnnouncements is how many broadcasts to everyone may last before an immediate one is rejected. For a
// scheduled one, the other scheduled ones count too. Each contact checks all.
const MaxAnnouncements = 100

// maxRecalled is how many recalled announcements do not count for MaxAnnouncements. They stay listed until
// their end, because absent users have copies.
const maxRecalled = 10_000

var (
	// ErrBacklog means that Options.Backlog broadcasts are scheduled, or for an immediate one that as many run,
	// and that the workspace's share has no room either (share.go).
	ErrBacklog = errors.New("too many broadcasts are scheduled or running")
	// ErrAnnouncements means that MaxAnnouncements broadcasts to everyone have not ended yet.
	ErrAnnouncements = fmt.Errorf("%d broadcasts to everyone have not reached the end of their ttl: recall some", MaxAnnouncements)

	errLate = errors.New("it reached Redis too late, and was rejected")
)

// newID returns an id that sorts after those made earlier, so that broadcasts which are scheduled for the
// same time keep their order.
func newID() string {
	id := binary.BigEndian.AppendUint64(make([]byte, 0, 12), uint64(time.Now().UnixMicro()))[:12]
	_, _ = rand.Read(id[8:]) // never fails
	return hex.EncodeToString(id[1:])
}

// idLength is that of every id.
const idLength = 22

var idForm = regexp.MustCompile(`^[0-9a-f]{22}$`)

// ValidID reports whether a text has the form of a broadcast's id.
func ValidID(id string) bool { return idForm.MatchString(id) }

// Accept stores a broadcast, or sends an ephemeral one, and returns its id. With an idempotency key that was
// used before it returns the first id, and replayed.
//
// Its errors are ErrBacklog, ErrAnnouncements, broker.ErrMismatch and redisx.ErrUnavailable, which
// means what it does for broker.Publish.
func (b *Broadcasts) Accept(ctx context.Context, d *notify.Draft, to *notify.Audience, when notify.When, idem broker.Idempotency) (id string, replayed bool, err error) {
	mode, count := modeTopics, &b.counts.topics
	if d.Ephemeral {
		mode, count = modeEphemeral, &b.counts.ephemeral
	} else if to.Everyone {
		mode, count = modeEveryone, &b.counts.everyone
	}
	if err := b.broker.Bind(ctx, idem); err != nil && !b.broker.Recorded(ctx, idem, tag) {
		return "", false, err
	}

	req := acceptance{id: newID(), fields: b.fieldsOf(mode, d, to), when: when, idem: idem, workspace: d.Workspace}

	if d.Ephemeral && !when.Scheduled() {
		release, err := b.broker.Bus().Reserve(ctx, textBytes(req.fields))
		if err != nil {
			return "", false, err
		}
		defer release()
	}

	// The members are read while the thing is written, and the free memory until the first copy.
	var reading sync.WaitGroup
	if mode == modeTopics && !when.Scheduled() {
		req.awaitRoom = b.askForRoom(ctx, memoryAge)
		reading.Go(func() { req.firstPage = b.readSinglePage(ctx, to) })
	}

	if d.About != "" && (!d.Ephemeral || when.Scheduled()) {
		entry := resources.Entry{Resource: d.Labels().Thing(), BroadcastID: req.id, Ref: d.Ref, At: resources.Due(when)}
		if b.broker.Single() {
			req.thing = &entry
		} else {
			err = b.things.Add(ctx, []resources.Entry{entry})[0]
		}
	}

	reading.Wait()
	if err != nil {
		return "", false, err
	}

	verdict, reply, err := b.storeWithinShare(ctx, req)
	if verdict == "live" {
		b.live.changes.Add(1) // nodes are not told of scheduled ones
		if err = b.refresh(ctx); err == nil {
			req.exempt = b.exempt(when)
			verdict, reply, err = b.storeWithinShare(ctx, req)
		}
	}
	switch {
	case err != nil:
		b.runner.Visit(0, time.Now().Add(b.o.Lease)) // if only the reply was lost, the job has a lease that nobody uses
		return "", false, err
	case verdict == "backlog":
		return "", false, ErrBacklog
	case verdict == "live":
		return "", false, ErrAnnouncements
	case verdict == "mismatch":
		return "", false, broker.ErrMismatch
	case len(reply) < 2:
		return "", false, redisx.Unavailable("broadcast", errLate)
	}
	if replayed = verdict == "replay"; !replayed {
		count.Add(1)
	}

	switch {
	case len(reply) > 2:
		b.startLeased(ctx, req, reply[1], reply[2])
	case when.Scheduled():
		at, _ := due.Time(reply[1], b.now())
		b.wake(at)
	default:
		b.changed(ctx, mode)
	}

	return reply[0], replayed, b.broker.AwaitReplicas(ctx, Slot())
}

// RecordOwner returns the name that stands in for a user in the broker.RecordKey of a broadcast.
func (*Broadcasts) RecordOwner() string { return tag }

// exempt returns how many of the known announcements do not count against a new one.
func (b *Broadcasts) exempt(when notify.When) int {
	var recalled, scheduled int
	for _, r := range b.live.loaded.Load().list {
		if r.recalled {
			recalled++
		} else if r.begun == 0 && !when.Scheduled() {
			scheduled++
		}
	}
	return min(recalled, maxRecalled) + scheduled
}

// acceptance is what accept.lua gets.
type acceptance struct {
	id        string
	fields    []any                 // of the record, with their values
	firstPage []any                 // further ones, with which the caller asks for a lease
	awaitRoom func() *memoryReading // set with firstPage
	thing     *resources.Entry      // nil on a Cluster, where the thing is in another slot
	when      notify.When
	idem      broker.Idempotency
	exempt    int

	// For a full backlog.
	workspace string
	known     []string // ids of the workspace's jobs
	complete  bool     // known lacks none but the newest
}

// store runs accept.lua, once more if it came too late: Redis's clock may have stepped.
func (b *Broadcasts) store(ctx context.Context, req acceptance) (verdict string, reply []string, err error) {
	keys := b.keysOf(req.id)
	listing := []any{"", "", ""}
	if req.thing != nil {
		thingKeys, args := b.things.Listing(*req.thing)
		keys = append(keys, thingKeys...)
		listing = args
	}
	if req.idem.Key != "" {
		keys = append(keys, b.broker.RecordKey(req.idem, tag))
	}

	due := ""
	if req.when.Delay > 0 {
		due = "+" + strconv.FormatInt(req.when.Delay.Milliseconds(), 10)
	} else if req.when.Scheduled() {
		due = strconv.FormatInt(req.when.At.UnixMilli(), 10)
	}

	for range 2 {
		deadline := b.now() + b.o.Budget.Milliseconds()
		args := []any{req.id, deadline, req.idem.Print, due, req.exempt, len(req.firstPage)}
		share := []any{req.workspace, strings.Join(req.known, " "), req.complete}

		verdict, reply, err = b.eval(ctx, acceptScript, keys, slices.Concat(args, listing, share, req.fields, req.firstPage)...)
		if verdict != "late" {
			break
		}
	}

	return verdict, reply, err
}

// fieldsOf returns the fields and values of a new record, in the order that accept.lua needs.
func (b *Broadcasts) fieldsOf(mode string, d *notify.Draft, to *notify.Audience) []any {
	audience, _ := json.Marshal(to) // strings and a boolean cannot fail
	head := *d
	head.Message = nil

	fields := []any{
		"mode", mode, "audience", string(audience), "draft", string(notify.AppendPacked(nil, &head)), "message", string(d.Message),
		"topics", strings.Join(to.Topics, "\n"), "v", recordVersion, "lasts", b.lifetime(d).Milliseconds(), "rev", 1, "applied", 1,
		"kind", d.Kind, "title", shortTitle(d.Message),
	}
	if d.About != "" {
		fields = append(fields, "about", d.About, "ref", d.Ref)
	}
	if d.Workspace != "" {
		fields = append(fields, "workspace", d.Workspace)
	}
	if d.EmailID != "" {
		fields = append(fields, "email", d.EmailID)
	}
	if d.Group != nil {
		fields = append(fields, "group", inbox.EventTrace(d))
	}

	return fields
}

// textBytes returns the size of the strings among a record's fields. An ephemeral broadcast announces most of them.
func textBytes(fields []any) (bytes int) {
	for _, field := range fields {
		text, _ := field.(string)
		bytes += len(text)
	}

	return bytes
}

// lifetime returns how long an announcement and its copies last.
func (b *Broadcasts) lifetime(d *notify.Draft) time.Duration {
	ttl := d.TTL
	if ttl == 0 && b.o.AnnouncementTTL != nil {
		ttl = b.o.AnnouncementTTL()
	}

	return min(cmp.Or(ttl, b.retention()), b.retention())
}

// compactValue is the longest value, in bytes, with which a hash keeps Redis's compact encoding.
const compactValue = 64

// shortTitle returns the beginning of a message's field title, if it has one.
func shortTitle(message []byte) string {
	var m struct{ Title string }
	_ = json.Unmarshal(message, &m) // a message may be any JSON
	if len(m.Title) > compactValue {
		return strings.ToValidUTF8(m.Title[:compactValue-len("…")], "") + "…"
	}
	return m.Title
}

// changed starts the work that a new or changed broadcast causes.
func (b *Broadcasts) changed(ctx context.Context, mode string) {
	switch mode {
	case modeTopics:
		b.wake(time.Now())
	case modeEveryone:
		b.Changed()
		b.o.Announced(ctx)
	}
}

// wake makes this node claim a job when it is due, and the others watch in case this one dies.
func (b *Broadcasts) wake(at time.Time) {
	b.runner.Note(0, at)
	b.nodes.Signal()
}
