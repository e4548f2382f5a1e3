package addresses_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/recipients"
	"herald/internal/recipients/addresses"
	"herald/internal/redis/janitor"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// node has what a gateway has of the index.
type node struct {
	*addresses.Scanner
	t     *testing.T
	rdb   *redis.Client
	store *recipients.Store
}

func newNode(t *testing.T, server *redistest.Server) *node {
	n := &node{t: t, rdb: server.Client()}
	n.store = recipients.NewStore(n.rdb, redisx.Keyspace{}, time.Minute)
	n.Scanner = addresses.NewScanner(n.store.Addresses(), addresses.ScannerOptions{
		Janitor: janitor.New(n.rdb, nil, nil, janitor.Options{Budget: time.Minute}),
		Log:     slog.New(slog.DiscardHandler),
	})

	return n
}

// scan runs the Scanner until the index is complete.
func (n *node) scan() {
	n.t.Helper()
	defer n.run()()

	await.True(n.t, "a complete index", func() bool { return n.search("nobody@example.com").Complete })
}

func (n *node) run() (stop func()) {
	ctx, cancel := context.WithCancel(n.t.Context())
	var running sync.WaitGroup
	running.Go(func() { n.Run(ctx) })

	return func() {
		cancel()
		running.Wait()
		n.rdb.Del(n.t.Context(), "lock:cleanup:addresses") // or the next scan waits for it
	}
}

func (n *node) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) put(userID, address string) error {
	return n.store.PutContacts(n.t.Context(), []string{userID}, []recipients.Contact{{Email: address}})
}

// putAsOldNode stores a contact without the index.
func (n *node) putAsOldNode(userID, address string) {
	n.must(n.rdb.HSet(n.t.Context(), n.store.Keys.Contact(userID), "email", address).Err())
}

func (n *node) search(address string) addresses.Result {
	n.t.Helper()
	result, err := n.Search(n.t.Context(), address)
	n.must(err)

	return result
}

func (n *node) expect(address string, complete bool, userIDs ...string) {
	n.t.Helper()
	if got := n.search(address); got.Complete != complete || !slices.Equal(got.UserIDs, userIDs) {
		n.t.Errorf("%q: got %+v, want %q and complete %v", address, got, userIDs, complete)
	}
}

func (n *node) indexed() (userIDs []string) {
	for _, key := range n.rdb.Keys(n.t.Context(), "addresses1:*}").Val() {
		userIDs = append(userIDs, n.rdb.ZRange(n.t.Context(), key, 0, -1).Val()...)
	}
	slices.Sort(userIDs)

	return userIDs
}

// hook calls before with each pipeline or single command.
type hook struct{ before func([]redis.Cmder) }

func (hook) DialHook(next redis.DialHook) redis.DialHook { return next }

func (h hook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		h.before([]redis.Cmder{cmd})
		return next(ctx, cmd)
	}
}

func (h hook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		h.before(cmds)
		return next(ctx, cmds)
	}
}

// beforeFirst calls f once, before the node first sends a command of that name.
func (n *node) beforeFirst(name string, f func()) {
	var once sync.Once
	n.rdb.AddHook(hook{func(cmds []redis.Cmder) {
		if slices.ContainsFunc(cmds, func(cmd redis.Cmder) bool { return cmd.Name() == name }) {
			once.Do(f)
		}
	}})
}

func TestSearchMatchesTheWholeCurrentAddress(t *testing.T) {
	t.Parallel()
	n := newNode(t, redistest.StartAlone(t))
	n.scan()

	n.must(n.put("ana", "Ana@Example.com"))
	n.must(n.put("auth0|{2}", "ana@example.com"))
	n.must(n.put("jörg", "JÖRG@example.com"))
	n.must(n.put("moved", "ana@example.com"))
	n.must(n.put("moved", "new@example.com"))

	n.expect(" ANA@example.COM\n", true, "ana", "auth0|{2}")
	n.expect("jörg@example.com", true, "jörg")
	n.expect("new@example.com", true, "moved")
	n.expect("ana@example", true)

	n.putAsOldNode("ana", "other@example.com")
	n.expect("ana@example.com", true, "auth0|{2}")

	for _, key := range n.rdb.Keys(t.Context(), "addresses1:*").Val() {
		if strings.Contains(key+n.rdb.Dump(t.Context(), key).Val(), "example") {
			t.Errorf("%s has an address", key)
		}
	}
}

func TestSearchReturnsTheFirstHundredUsers(t *testing.T) {
	t.Parallel()
	n := newNode(t, redistest.StartAlone(t))

	var userIDs []string
	for i := range 250 {
		userIDs = append(userIDs, fmt.Sprintf("user%03d", i))
		n.putAsOldNode(userIDs[i], "shared@example.com")
	}
	n.scan()

	n.putAsOldNode(userIDs[0], "other@example.com")
	n.expect("shared@example.com", true, userIDs[1:101]...)
}

func TestScanFillsAndCleansTheIndex(t *testing.T) {
	t.Parallel()
	n := newNode(t, redistest.StartAlone(t))

	n.must(n.put("erased", "erased@example.com"))
	n.must(n.put("moved", "old@example.com"))
	n.rdb.Del(t.Context(), n.store.Keys.Contact("erased"))
	n.putAsOldNode("moved", "new@example.com")
	n.putAsOldNode("ana", "ana@example.com")
	n.expect("ana@example.com", false)

	n.scan()

	n.expect("ana@example.com", true, "ana")
	n.expect("new@example.com", true, "moved")
	if got := n.indexed(); !slices.Equal(got, []string{"ana", "moved"}) {
		t.Errorf("the index has %q", got)
	}
}

func TestIndexIsIncompleteUntilAScanFollowsEachFailedWrite(t *testing.T) {
	t.Parallel()
	server := redistest.StartAlone(t)
	n := newNode(t, server)

	for name, doubt := range map[string]func(){
		"a loss of data":       n.store.Addresses().MarkIncomplete,
		"an empty server":      func() { n.rdb.FlushAll(t.Context()) },
		"another node's doubt": func() { n.must(newNode(t, server).store.Addresses().Invalidate(t.Context())) },
	} {
		n.scan()
		doubt()

		if n.search("ana@example.com").Complete {
			t.Errorf("the index is complete after %s", name)
		}
	}

	n.scan()
	newNode(t, server).expect("ana@example.com", false)
}

func TestScanThatBeganBeforeAFailedWriteDoesNotCompleteTheIndex(t *testing.T) {
	t.Parallel()
	server := redistest.StartAlone(t)
	n, other := newNode(t, server), newNode(t, server)

	n.beforeFirst("hset", func() { // which ends the scan
		other.putAsOldNode("late", "late@example.com")
		_ = other.store.Addresses().Invalidate(t.Context())
	})
	n.scan()

	n.expect("late@example.com", true, "late")
}

func TestErasureRemovesAnEntryWhoseContactAnOldNodeHasChanged(t *testing.T) {
	t.Parallel()
	n := newNode(t, redistest.StartAlone(t))

	n.must(n.put("moved", "old@example.com"))
	n.putAsOldNode("moved", "new@example.com")
	n.must(n.store.EraseContact(t.Context(), "moved"))

	n.must(n.put("deleted", "old@example.com"))
	n.rdb.Del(t.Context(), n.store.Keys.Contact("deleted"))
	n.must(n.store.Addresses().Erase(t.Context(), "deleted"))

	if got := n.indexed(); len(got) > 0 {
		t.Errorf("the index has %q", got)
	}
}

func TestEntryThatIsWrittenAfterAnErasureIsRemoved(t *testing.T) {
	t.Parallel()
	server := redistest.StartAlone(t)
	n, other := newNode(t, server), newNode(t, server)

	n.putAsOldNode("ana", "ana@example.com")
	n.beforeFirst("zadd", func() { _ = other.store.EraseContact(t.Context(), "ana") })
	n.scan()

	if got := n.indexed(); len(got) > 0 {
		t.Errorf("the index has %q", got)
	}
}

func TestContactAndEntryAreWrittenInOnePipeline(t *testing.T) {
	t.Parallel()
	n := newNode(t, redistest.StartAlone(t))
	n.must(n.put("first", "first@example.com")) // loads the script

	var sent []string
	n.rdb.AddHook(hook{func(cmds []redis.Cmder) {
		var names []string
		for _, cmd := range cmds {
			names = append(names, cmd.Name())
		}
		sent = append(sent, strings.Join(names, "+"))
	}})
	n.must(n.put("ana", "ana@example.com"))

	// The first read finds a time zone that the contact is about to lose.
	if want := []string{"hget", "evalsha+zadd", "hget", "zscore"}; !slices.Equal(sent, want) {
		t.Errorf("sent %q, want %q", sent, want)
	}
}

func TestFullRedisRejectsContactsButSearchesAndErases(t *testing.T) {
	t.Parallel()
	n := newNode(t, redistest.StartAlone(t))
	n.must(n.put("ana", "ana@example.com"))
	n.must(n.put("bob", "bob@example.com"))
	n.must(n.rdb.ConfigSet(t.Context(), "maxmemory", "1").Err())
	n.scan()

	if err := n.put("ana", "new@example.com"); !redisx.Full(err) {
		t.Errorf("storing a contact: %v", err)
	}
	n.must(n.store.EraseContact(t.Context(), "bob"))

	n.expect("ana@example.com", true, "ana")
	if got := n.indexed(); !slices.Equal(got, []string{"ana"}) {
		t.Errorf("the index has %q", got)
	}
}

func TestContactIsStoredIfOnlyItsEntryFails(t *testing.T) {
	t.Parallel()
	server := redistest.StartAlone(t)
	n, other := newNode(t, server), newNode(t, server)
	other.scan()

	n.must(n.rdb.Do(t.Context(), "ACL", "SETUSER", "default", "-zadd").Err())
	n.must(n.put("ana", "ana@example.com"))
	other.expect("ana@example.com", false)

	n.must(n.rdb.Do(t.Context(), "ACL", "SETUSER", "default", "+zadd").Err())
	other.scan()
	other.expect("ana@example.com", true, "ana")
}
