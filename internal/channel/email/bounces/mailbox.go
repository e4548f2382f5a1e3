package bounces

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
)

// mailbox holds the bounces and complaints that one request from a mail provider reports for one address. All users who
// have that address share the mailbox, so that the work does not grow with the number of events times the number of
// users.
type mailbox struct {
	address string    // hashed
	events  []*Event  // in the order of the request
	users   []redis.Z // the users who were emailed at the address, most recently emailed first

	// Set by index.
	byKind  map[reportKind][]*report // oldest first
	byOwner map[string][]*report

	secondStrike atomic.Pointer[report]
}

// reportKind groups the reports that have the same effect.
type reportKind struct {
	note    string
	foreign bool
}

// report is a provider's event, together with what Store.lookUp has found out about the email that caused it.
type report struct {
	Event
	mailbox *mailbox
	masked  func() string // returns Detail with private data hidden

	foreign bool   // the event is about an email that Herald did not send
	owner   string // the user who was sent the email with this MessageID, if known
	mail    mail   // that user's email; set together with owner
}

func (s *Store) newReport(b *mailbox, e Event) *report {
	r := &report{Event: e, mailbox: b}
	r.masked = sync.OnceValue(func() string { return s.d.Mask(r.Detail, r.Address) })

	return r
}

// fingerprint returns the note that is stored once the event has been handled, so that a duplicate is recognized. Its
// formula must not change, because nodes of release 0.6.0 compute the same value.
func (r *report) fingerprint() string {
	return eventNote + hash(fmt.Sprintln(r.mailbox.address, r.note(), r.At.UnixMicro(), r.masked()))
}

// providerHash returns a hash of the event's address and ProviderID, or "" if the event has no ProviderID.
func (r *report) providerHash() string {
	if r.ProviderID == "" {
		return ""
	}

	return hash(r.mailbox.address + r.ProviderID)
}

// index replaces the mailbox's reports with the given ones, and drops duplicates.
func (b *mailbox) index(reports []*report) {
	type identity struct {
		reportKind
		id, detail string
		at         int64
	}

	b.byKind = map[reportKind][]*report{}
	b.byOwner = map[string][]*report{}
	seen := map[identity]bool{}

	slices.SortStableFunc(reports, oldestFirst)
	for _, r := range reports {
		key := identity{reportKind: reportKind{r.note(), r.foreign}, id: cmp.Or(r.MessageID, r.ProviderID)}
		if key.id == "" {
			key.detail = r.Detail
			key.at = r.At.UnixMicro()
		}
		if seen[key] {
			continue
		}

		seen[key] = true
		b.byKind[key.reportKind] = append(b.byKind[key.reportKind], r)
		if r.owner != "" {
			b.byOwner[r.owner] = append(b.byOwner[r.owner], r)
		}
	}
}

// oldestFirst orders reports by time. Reports without a time come last, because they count as happening now.
func oldestFirst(a, b *report) int {
	if a.At.IsZero() || b.At.IsZero() {
		return b.At.Compare(a.At)
	}

	return a.At.Compare(b.At)
}

// reportsFor returns the bounce and complaint reports that can affect a user, newest first. The argument mails lists
// the emails that the user was sent at this address. The result has every report whose Message-ID names one of the
// user's emails. Of the other reports, it has only a few of each reportKind: the first report after each email, and the
// newest len(mails)+2 reports.
func (b *mailbox) reportsFor(userID string, mails []mail) []*report {
	picked := slices.Clone(b.byOwner[userID])

	for _, reports := range b.byKind {
		last := max(0, len(reports)-len(mails)-2)
		picked = append(picked, reports[last:]...)

		earlier := reports[:last]
		for _, m := range mails {
			i := sort.Search(len(earlier), func(i int) bool { return earlier[i].latest() >= m.at })
			if i == len(earlier) {
				break
			}

			picked = append(picked, earlier[i])
			earlier = earlier[i+1:]
		}
	}

	slices.SortStableFunc(picked, func(a, b *report) int { return oldestFirst(b, a) })

	return picked
}

// lastToPeer returns when another user who shares the address was last emailed at it, in Unix ms. It ignores users
// whose last email was sent after the time until, and picks the most recently emailed of the rest. It returns 0 if that
// user is userID, or if there is no such user.
func (b *mailbox) lastToPeer(userID string, until int64) int64 {
	i := sort.Search(len(b.users), func(i int) bool { return int64(b.users[i].Score) <= until })
	if i == len(b.users) || b.users[i].Member == userID {
		return 0
	}

	return int64(b.users[i].Score)
}

func byUser(mailboxes []*mailbox) map[string][]*mailbox {
	users := map[string][]*mailbox{}
	for _, b := range mailboxes {
		for _, z := range b.users {
			userID, _ := z.Member.(string)
			users[userID] = append(users[userID], b)
		}
	}

	return users
}
