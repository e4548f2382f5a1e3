package broadcast

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Modes of a broadcast. They are stored, and label metrics.
const (
	modeTopics    = "topics"
	modeEveryone  = "everyone"
	modeEphemeral = "ephemeral"
)

// recordVersion is the field v of a record.
const recordVersion = "1"

// record is the hash of a broadcast. Times are Unix ms, and an empty field counts as absent.
type record struct {
	id string

	// Written by accept.lua. A finished job has neither audience nor draft.
	mode        string
	audience    notify.Audience // as JSON; the field topics has those too, with '\n' between them
	draft       notify.Draft    // the first line of notify.AppendPacked; its message is a field of its own
	kind, title string          // they outlast the draft, for the timelines of users without a copy
	thing       notify.Thing    // likewise, with ref
	ref         string
	emailID     string
	group       string // inbox.EventTrace; "" without a group, or if an earlier release has accepted it
	older       bool   // it has no field kind, not even an empty one, as in release 0.3.0
	at          int64  // when it is due
	lasts       int64  // ms for which one to everyone reaches users

	// Written by scripts.
	begun, finished int64
	rev             int64 // 1, and one more for each edit or recall after it has begun
	recalled        bool
	onlyEvent       bool // the recall leaves the other events of a group
	wholeGroup      bool // the recall removes each copy's group; see inbox.CopyRecall
	moved           bool // its pages may be outside the common slot

	// Written by the node that has the lease.
	cursor  string // the last member that a page has had
	page    string // members who may or may not have their copy
	sent    bool   // there are no further members
	applied int64  // the revision that all copies have
	fixing  int64  // the revision that they are getting
	fixed   string // the last user who has got it
	paused  string // why the job cannot go on
	last    bool   // not stored: no members follow the page
	members int64  // in all its topics together, when it began
	largest int64  // a lower bound of its recipients then
	tally

	reported bool // not stored, and owned by serveConnected: Options.Recalled has had all its users
}

// tally counts what became of copies.
type tally struct{ delivered, skipped, failed int64 }

// parseRecord reads a hash. It returns nil for an empty one.
func parseRecord(id string, fields map[string]string) (*record, error) {
	if fields["mode"] == "" {
		return nil, nil
	}
	if v := fields["v"]; v != recordVersion {
		return nil, fmt.Errorf("broadcast %s has version %q, which this node does not know", id, v)
	}
	number := func(name string) int64 { n, _ := strconv.ParseInt(fields[name], 10, 64); return n }
	kind, hasKind := fields["kind"]
	r := &record{
		kind: kind, title: fields["title"], older: !hasKind,
		thing: notify.Thing{About: fields["about"], Workspace: fields["workspace"]}, ref: fields["ref"], group: fields["group"],
		id: id, mode: fields["mode"], at: number("at"), lasts: number("lasts"), begun: number("begun"), finished: number("finished"),
		rev: number("rev"), recalled: fields["recalled"] != "", cursor: fields["cursor"], page: fields["page"], sent: fields["sent"] != "",
		applied: number("applied"), fixing: number("fixing"), fixed: fields["fixed"], paused: fields["paused"], members: number("members"),
		onlyEvent: fields["only"] != "", largest: number("largest"), tally: tally{number("delivered"), number("skipped"), number("failed")},
		wholeGroup: fields["whole"] != "", moved: fields["moved"] != "", emailID: fields["email"],
	}
	r.audience.Topics, r.draft.Message = split(fields["topics"]), []byte(fields["message"])
	if fields["draft"] == "" {
		return r, nil
	}
	return r, r.unpack(fields["audience"], fields["draft"]+fields["message"])
}

func (r *record) unpack(audience, packed string) (err error) {
	if r.draft, err = notify.Unpack([]byte(packed)); err == nil {
		err = json.Unmarshal([]byte(audience), &r.audience)
	}
	if r.draft.Broadcast, r.draft.SentAt = r.id, r.at; err != nil {
		return fmt.Errorf("broadcast %s: %w", r.id, err)
	}
	return nil
}

// split returns the names in a page, or in a list of topics.
func split(lines string) []string {
	if lines == "" {
		return nil
	}
	return strings.Split(lines, "\n")
}

// statusFields are those of a record that a Status needs.
var statusFields = strings.Fields("v mode kind about ref workspace group email topics at lasts begun finished rev recalled only whole applied paused members delivered skipped failed")

// allFields adds what a copy needs.
var allFields = append([]string{"audience", "draft", "message"}, statusFields...)

// read returns some fields of the broadcasts that exist, in the order of ids.
func (b *Broadcasts) read(ctx context.Context, names []string, ids ...string) ([]*record, error) {
	found := make(map[string]*record, len(ids))
	missing := slices.Clone(ids)

	for _, at := range b.places() {
		records, err := b.readAt(ctx, at, names, missing)
		if err != nil {
			return nil, err
		}

		for _, r := range records {
			found[r.id] = r
		}
		missing = slices.DeleteFunc(missing, func(id string) bool { return found[id] != nil })
	}

	var list []*record
	for _, id := range ids {
		if r := found[id]; r != nil {
			list = append(list, r)
		}
	}

	return list, nil
}

// readAt is read for one place of each broadcast.
func (b *Broadcasts) readAt(ctx context.Context, at func(id string) place, names, ids []string) (list []*record, _ error) {
	if len(ids) == 0 {
		return nil, nil
	}
	ctx, cancel := b.budget(ctx)
	defer cancel()
	cmds := make([]*redis.SliceCmd, len(ids))
	if _, err := redisx.Pipelined(ctx, b.rdb, func(p redisx.Pipeline) error {
		for i, id := range ids {
			cmds[i] = p.HMGet(ctx, at(id).record(), names...)
		}
		return nil
	}); err != nil {
		return nil, redisx.Unavailable("read broadcasts", err)
	}
	for i, cmd := range cmds {
		fields := map[string]string{}
		for n, value := range cmd.Val() {
			if text, ok := value.(string); ok {
				fields[names[n]] = text
			}
		}
		r, err := parseRecord(ids[i], fields)
		if err != nil {
			return nil, err
		}
		if r != nil {
			list = append(list, r)
		}
	}
	return list, nil
}

// readPages returns some of a broadcast's pages.
func (b *Broadcasts) readPages(ctx context.Context, r *record, bounds *redis.ZRangeBy) ([]string, error) {
	places := b.places()
	if !r.moved {
		places = places[:1]
	}

	for _, at := range places {
		within, cancel := b.budget(ctx)
		pages, err := b.rdb.ZRangeByLex(within, at(r.id).pages(), bounds).Result()
		cancel()

		if err != nil {
			return nil, redisx.Unavailable("read who has a broadcast", err)
		}
		if len(pages) > 0 {
			return pages, nil
		}
	}

	return nil, nil
}
