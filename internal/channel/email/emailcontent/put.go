package emailcontent

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"herald/internal/inbox/resources"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// NewID returns a random ID for notify.Draft.EmailID. It is short, because every recipient's notification stores it.
func NewID() string {
	id := make([]byte, 9)
	_, _ = rand.Read(id) // never fails

	return base64.RawURLEncoding.EncodeToString(id)
}

func lifeOf(p notify.Request) time.Duration {
	return max(p.When.Delay, time.Until(p.When.At)) + p.Fallback.LastAfter() + keptAfterDue
}

func (s *Store) requestInfoOf(p notify.Request) requestInfo {
	o := requestInfo{Workspace: p.Workspace, Kind: p.Kind, EmailOnly: p.NoBell, Locked: s.o.Locked(p.Kind), Listed: listsRecipients(p)}
	if p.About != "" {
		o.Resource = resources.Name(p.Labels().Thing())
		o.Ref = p.Ref
	}

	return o
}

// namedUsers returns the users whose IDs are stored in the Redis hash that holds a request's email.
func namedUsers(p notify.Request) []string {
	if len(p.Users) == 1 {
		return p.Users
	}

	userIDs := slices.Collect(maps.Keys(p.Email.Readers))
	if listsRecipients(p) {
		userIDs = append(userIDs, p.Users...)
	}

	return userIDs
}

// lists returns the entries that an email needs in the index of its resource and in the index of each given user. The
// result maps each index's Redis key to the member that stands for the email in that index.
func (s *Store) lists(id string, o requestInfo, userIDs []string) map[string]string {
	members := map[string]string{}
	if o.Resource != "" {
		members[s.resourceKey(o.Resource)] = id + "\n" + o.Kind + "\n" + o.Ref
	}

	for _, userID := range userIDs {
		members[s.userKey(userID)] = id
	}

	return members
}

// fieldsOf returns the fields of a new hash, each followed by its value.
func fieldsOf(p notify.Request, o requestInfo) []any {
	encode := func(f any) string {
		text, _ := json.Marshal(f) // strings cannot fail

		return string(text)
	}

	v := version{Subject: p.Email.Subject, HTML: p.Email.HTML, Text: p.Email.Text}
	common := p.Email.EmailFields
	common.Subject = ""

	fields := []any{valuesField, encode(common), originField, encode(o)}
	if len(p.Users) == 1 {
		fields = append(fields, ownerField, p.Users[0])
	} else if o.Listed {
		for _, userID := range p.Users { // overwritten below for recipients who have their own values
			fields = append(fields, valuesField+":"+userID, "")
		}
	}

	for userID, own := range p.Email.Readers {
		fields = append(fields, valuesField+":"+userID, encode(own))
		v.HasOwnSubjects = v.HasOwnSubjects || own.Subject != ""
	}

	fields = append(fields, fileFields(p.Email.Attachments)...)

	return append(fields, versionField, v.encode(p.Message))
}

// Put stores the email content of publish requests. Each request needs a new EmailID. The content's lifetime depends on
// the request's Fallback, so if a rule supplies the fallback, the caller must have copied it there.
func (s *Store) Put(ctx context.Context, publishes []notify.Request) error {
	var lists, hashes []command
	var ids []string

	for _, p := range publishes {
		ids = append(ids, p.EmailID)
		life := lifeOf(p).Milliseconds()
		o := s.requestInfoOf(p)
		hashes = append(hashes, scripted(ctx, putScript, s.key(p.EmailID), append([]any{life}, fieldsOf(p, o)...)...))

		for key, member := range s.lists(p.EmailID, o, namedUsers(p)) {
			lists = append(lists, scripted(ctx, listScript, key, life, member))
		}
	}

	s.added.Add(int64(len(publishes)))

	const what = "store an email"
	if !redisx.Clustered(s.rdb) { // a single pipeline writes the indexes before the hashes
		return s.send(ctx, what, append(lists, hashes...)...)
	}

	if err := s.send(ctx, what, lists...); err != nil {
		return err
	}
	if err := s.send(ctx, what, hashes...); err != nil {
		return err
	}

	return s.confirm(ctx, ids)
}

// Discard undoes Put for requests that ended up storing no notification.
func (s *Store) Discard(ctx context.Context, publishes []notify.Request) error {
	var bodies []*Body
	for _, p := range publishes {
		bodies = append(bodies, &Body{requestInfo: s.requestInfoOf(p), ID: p.EmailID, Recipients: namedUsers(p)})
	}

	return s.Free(ctx, bodies)
}

// remove runs the commands that delete email content (hashes), and then those that delete its index entries (lists). If
// it fails in between, a retry can still find the remaining content through the indexes.
func (s *Store) remove(ctx context.Context, hashes, lists []command) error {
	if err := s.send(ctx, "delete an email", hashes...); err != nil {
		return err
	}

	return s.send(ctx, "delete an email", lists...)
}
