// Package publishing takes a notification from a publisher to its receipt, in the same
// order for every entrance: the workspaces' limits, the publisher's, the recipients' preferences,
// then the schedule or the broker. It does not depend on HTTP.
//
// A request is accepted as a whole or refused as a whole. After redisx.ErrUnavailable
// nothing of it is delivered, unless Redis's reply was lost or too few replicas
// acknowledged in time, or a large request has stopped partway (broker.IncompleteError).
// On a Redis Cluster that holds for each user of a request: a request
// succeeds if it did for one user, and the others' receipts have the error.
//
// retry.go recognizes the retry of a request without an idempotency key, and cost.go says what a retry costs.
//
// On a Redis Cluster, a batch with scheduled items publishes to its first unscheduled user first; if that fails, nothing
// takes effect. After a partial failure, Idempotency-Replay appears once a retry has nothing left to publish.
package publishing

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/permits"
	"herald/internal/publishing/broker"
	"herald/internal/publishing/schedule"
	"herald/internal/redis/redisx"
	"herald/limiter"
	"herald/patterns/idempotent"
)

// ErrDenied means that the publisher's limit refused the request. Outcome.Decision says
// when to retry, unless the error is a *WorkspaceError.
var ErrDenied = errors.New("publishing: the publisher's rate limit was exceeded")

// Recipients looks up preferences in the backend. recipients.Directory implements it.
type Recipients interface {
	// Apply sets Skip and Quiet of drafts as their recipients want. It reports for each draft whether it failed open,
	// which means that the preferences were unavailable and the draft is unchanged. The result is nil if none did.
	Apply(ctx context.Context, drafts []notify.Draft) (failedOpen []bool)
	Forget(ctx context.Context, userID string) error
	Overloaded() bool
}

// Schedule stores notifications until they are due (schedule.Scheduler).
type Schedule interface {
	Add(ctx context.Context, items []schedule.Item, f schedule.Fence) ([]schedule.Placed, error)
	AddPending(ctx context.Context, items []schedule.Item, f schedule.Fence, commit string) ([]schedule.Placed, error)
	Confirm(ctx context.Context, list []schedule.Placed, commit string)
	IndexRecord(ctx context.Context, record string, userIDs, others []string) error
	Erase(ctx context.Context, userID string, answerWithout func(answer string) string) error
}

// Publisher publishes the requests of all clients. Every field is required, except Recipients and
// Fallbacks: without Recipients everyone wants everything.
type Publisher struct {
	Broker     *broker.Broker
	Limit      *limiter.Limiter // by client; 1 for each recipient of each notification
	Recipients Recipients
	Schedule   Schedule
	Fallbacks  []notify.FallbackRule // for notifications that name no fallback
	// DefaultVia names channels that join webpush and webhook in a fallback without a via.
	DefaultVia  []string
	Idempotency func(client string) *idempotent.Processor // for requests with scheduled notifications
	Broadcasts  Broadcasts                                // nil: requests for topics and everyone are rejected
	History     *history.Log                              // remembers what users will miss; nil: nothing does
	Permits     *permits.Pool                             // the pool that is attached to Limit; nil: there is none
	Emails      Emails                                    // nil: the field email is rejected

	// WorkspaceLimit is by workspace, across clients, and counts as Limit does. nil: there is none.
	WorkspaceLimit *limiter.Limiter

	unsaved unsavedRequests
	denials *denials        // set by LogDenials
	checks  []*channelCheck // set by WarnVia
	direct  *atomic.Uint64  // set by Copier; counts the requests that are no broadcasts
}

// Receipt is the result for one recipient of one notification.
type Receipt struct {
	broker.Receipt
	Scheduled *schedule.Placed // not nil: it is delivered later, and the broker's part is zero
	Broadcast string           // not "": the id of a broadcast, and the broker's part is zero

	FailedOpen bool   // it was delivered without the recipient's preferences, which were not available
	Warning    string // about something that the publisher asked for and will not get
}

// Outcome is the result of a publish.
type Outcome struct {
	Decision limiter.Decision // of the limit; set also if the request was refused
	Body     []byte           // what Request.Render returned, for this request or the one that it repeats
	Replayed bool             // an earlier request with the same idempotency key was answered
	Warning  string           // for a retry: what no longer holds of Body; "" if nothing
}

// Publish publishes a request of the client, or schedules it, or both. The request must
// have been checked (Request.Check); one with Refused set costs nothing and returns
// that error, with the limit's state in Outcome.Decision.
//
// Its errors are Refused, ErrDenied and those of the broker, the schedule and the
// idempotency records.
func (p *Publisher) Publish(ctx context.Context, client string, r *Request) (Outcome, error) {
	if r.has(isEmailFeature) {
		p.prepareEmails(r)
	}
	r.markBatch()

	if p.needsLookup(r) {
		r.Refused = p.lookUp(ctx, r)
	}

	out, err := p.publish(ctx, client, r)

	return p.finish(ctx, client, r, out, err)
}

// finish publishes a request once more if it has turned out to be a retry, and records how it has ended.
func (p *Publisher) finish(ctx context.Context, client string, r *Request, out Outcome, err error) (Outcome, error) {
	if p.needsSecondTry(ctx, r, err) {
		p.settleLimits(client, r, &out, err)
		out, err = p.publish(ctx, client, r)
	}

	p.settleLimits(client, r, &out, err)

	if err == nil {
		p.Limit.CountFailedOpen(out.Decision)
	} else if errors.Is(err, ErrDenied) {
		p.denials.record(client, out, err)
	}
	if denial, ok := errors.AsType[*WorkspaceError](err); ok {
		p.WorkspaceLimit.Count(denial.Decision)
	}

	p.rememberFailure(client, r, err)

	return out, p.finishKeyless(ctx, r, err)
}

func (p *Publisher) publish(ctx context.Context, client string, r *Request) (Outcome, error) {
	if p.needsReservation(r) {
		if out, err := p.admitToWorkspaces(ctx, client, r); err != nil {
			return out, err
		}
	}
	if p.Plain(r) {
		return p.publishAdmitted(ctx, client, r)
	}
	p.extendDefaults(r)
	if p.Recipients != nil && p.Recipients.Overloaded() {
		return Outcome{Decision: p.Limit.Ask(ctx, client, 0)}, redisx.ErrOverloaded
	}
	out := Outcome{Decision: p.Limit.Ask(ctx, client, r.cost())}
	switch {
	case !out.Decision.Allowed:
		return out, ErrDenied
	case r.Refused != nil:
		return out, r.Refused
	}

	r.charged = r.cost()

	store := p.store
	if r.has(hasEmail) {
		store = p.storeWithEmails
	}

	var err error
	out.Body, out.Replayed, err = store(ctx, r)
	if err == nil && (out.Replayed || r.resumed) && r.scheduled > 0 {
		out.Warning = p.warnOfReplay(ctx, out.Body)
	}

	return out, err
}

// store publishes or schedules a request that has passed the limits, and returns the response.
func (p *Publisher) store(ctx context.Context, r *Request) (body []byte, replayed bool, err error) {
	if r.broadcast() {
		return p.publishBroadcast(ctx, r)
	}

	p.countDirect()
	if r.scheduled > 0 {
		return p.publishScheduled(ctx, r)
	}

	r.failedOpen, err = p.mark(ctx, r.drafts)
	if err != nil {
		return nil, false, err
	}

	receipts, replayed, err := p.publishNow(ctx, &r.job, r.drafts, r.failedOpen, r.Idempotency)
	if err == nil {
		body, err = p.render(r, receipts)
	}

	return body, replayed, err
}

// publishScheduled handles a request of which at least one notification is for later.
func (p *Publisher) publishScheduled(ctx context.Context, r *Request) (body []byte, replayed bool, err error) {
	// The lookups come first: they may take longer than a lease or a pending entry lasts.
	later, now := r.split()
	failedOpen, err := p.mark(ctx, now)
	if err != nil {
		return nil, false, err
	}
	body, replayed, err = p.runKeyed(ctx, r, func(ctx context.Context, f schedule.Fence) ([]byte, error) {
		receipts, err := p.schedule(ctx, r, f, later, now, failedOpen)
		if err != nil {
			return nil, err
		}
		body, err := p.render(r, receipts)
		if err == nil && slices.ContainsFunc(receipts, func(r Receipt) bool { return r.Err != nil }) {
			err = &incomplete{body}
		}
		return body, err
	})
	if some, ok := errors.AsType[*incomplete](err); ok {
		body, err = some.body, nil
	}
	return body, replayed, err
}

// immediateHalf returns the idempotency key under which a request that schedules publishes its other notifications.
func (r *Request) immediateHalf() broker.Idempotency {
	idem := r.Idempotency
	idem.Key += "\x00now" // no key of a client holds a control character

	return idem
}

// incomplete is the answer to a request that failed for some users. As an error it is not
// recorded with the idempotency key, so a repetition publishes for those users.
type incomplete struct{ body []byte }

func (*incomplete) Error() string { return "publishing: some users' servers are not available" }

// Plain reports whether one script can do everything for a request, as for most on a single server.
func (p *Publisher) Plain(r *Request) bool {
	limitedInRedis := !p.Limit.Limit().Off() && !p.Limit.InMemory()

	return p.Broker.Admits(limitedInRedis) && p.simple(r)
}

// simple reports whether a request is one notification for now, with no lookup or expiry check before it.
func (p *Publisher) simple(r *Request) bool {
	return r.single() && r.stored == nil && !r.Items[0].Many &&
		!isEmailFeature(&r.Items[0]) && p.Recipients == nil && !p.Broker.Boxes().PlansExpiry(&r.drafts[0])
}

// errNoDecision means that the limiter's part of the script failed.
var errNoDecision = errors.New("the limiter's script failed")

// publishAdmitted asks the limit and publishes in one script.
func (p *Publisher) publishAdmitted(ctx context.Context, client string, r *Request) (Outcome, error) {
	if !p.Limit.InMemory() {
		err := p.Broker.Do(ctx, p.job(r, p.Limit.Key(client)))
		return p.outcome(r, p.decision(r, err), err)
	}

	decision := p.Limit.Ask(ctx, client, 1)
	if !decision.Allowed {
		return Outcome{Decision: decision}, ErrDenied
	}

	return p.outcome(r, decision, p.Broker.Do(ctx, p.job(r, "")))
}

// job returns a simple request as the broker takes it.
func (p *Publisher) job(r *Request, admitKey string) *broker.Job {
	p.countDirect()
	p.extendDefaults(r)
	p.plan(r.drafts)
	r.job.Drafts, r.job.Idempotency, r.job.AdmitKey = r.drafts, r.Idempotency, admitKey
	return &r.job
}

// decision returns what the limit has decided in the script of the request's job, which has ended with err.
func (p *Publisher) decision(r *Request, err error) limiter.Decision {
	var undecided error
	a := r.job.Admission
	if !a.Asked {
		undecided = cmp.Or(err, errNoDecision)
	}

	return p.Limit.Decide(1, a.Clock, a.Numbers, undecided)
}

// outcome returns the result of the request's job as its own.
func (p *Publisher) outcome(r *Request, decision limiter.Decision, err error) (Outcome, error) {
	out := Outcome{Decision: decision}
	if !out.Decision.Allowed {
		return out, ErrDenied
	}
	r.charged = 1
	if err == nil {
		out.Replayed = r.job.Replayed
		out.Body, err = p.render(r, []Receipt{{Receipt: r.job.Receipts[0]}})
	}
	return out, err
}

// extendDefaults adds DefaultVia to the fallbacks of a request. An item shares its fallback with its drafts.
func (p *Publisher) extendDefaults(r *Request) {
	for i := range r.Items {
		r.Items[i].Fallback.ExtendDefault(p.DefaultVia)
	}
}

// plan gives each draft that names no fallback the one of its kind, if there is a rule.
func (p *Publisher) plan(drafts []notify.Draft) {
	for i := range drafts {
		if d := &drafts[i]; d.Fallback == nil {
			d.Fallback = p.FallbackOf(d)
		}
	}
}

// publishNow publishes drafts that are marked. Those that a recipient does not want go to the
// broker too: their receipts are part of the answer that it stores with the idempotency key.
func (p *Publisher) publishNow(ctx context.Context, job *broker.Job, drafts []notify.Draft, failedOpen []bool, idem broker.Idempotency) ([]Receipt, bool, error) {
	if len(drafts) == 0 {
		return nil, false, nil
	}
	p.plan(drafts)
	*job = broker.Job{Drafts: drafts, Idempotency: idem}
	err := p.Broker.Do(ctx, job)
	published, replayed := job.Receipts, job.Replayed
	receipts := make([]Receipt, len(published))
	if err == nil || errors.Is(err, redisx.ErrUnconfirmed) { // it was stored, and its retry is a replay
		failedOpen = p.keepFailedOpen(ctx, idem, failedOpen, replayed)
	}
	for i, r := range published {
		receipts[i] = Receipt{Receipt: r, FailedOpen: i < len(failedOpen) && failedOpen[i] && r.Skip == 0 && r.Err == nil}
	}
	if !replayed {
		p.rememberUnwanted(drafts, receipts)
	}
	return receipts, replayed, err
}

// runKeyed runs the work of a request. With an idempotency key it runs it once, and a
// repetition gets the recorded body. The work takes effect once under its fence and key,
// so an attempt that died is repeated.
func (p *Publisher) runKeyed(ctx context.Context, r *Request, work func(context.Context, schedule.Fence) ([]byte, error)) ([]byte, bool, error) {
	idem := r.Idempotency
	if idem.Key == "" {
		body, err := work(ctx, schedule.Fence{})
		return body, false, err
	}
	body, replayed, err := p.Idempotency(idem.Client).Do(ctx, idem.Key, idem.Print, func(ctx context.Context, a idempotent.Attempt) ([]byte, error) {
		return work(ctx, schedule.Fence{Key: a.Key, Token: a.Token, Resumed: &r.resumed})
	})
	if errors.Is(err, idempotent.ErrNotRecorded) {
		err = nil // the work is done, and a repetition finds it done
	}
	return body, replayed, err
}

// schedule schedules what is for later and publishes the rest. Preferences apply when a
// notification is delivered, so the scheduled ones are marked when they are due.
//
// The later half takes effect, as a whole, when the first piece of the other half is stored,
// even if that half then stops partway (broker.IncompleteError). So the later half is first
// stored as pending, under a commit key that the first piece creates in the step that
// announces it. A pending entry is delivered only if its commit key exists:
//   - Redis or this node fails before the publish: the key never exists, and the worker of
//     any node removes the entries.
//   - They fail after the publish: the key exists, and the worker keeps the entries.
//
// Confirm resolves the entries without that wait, also after a failed publish. It is not
// called after a failed publish whose retry will have the same idempotency key, and so goes on from there.
//
// On a Redis Cluster the commit key is that of the first user of the half that is published
// now. The broker publishes for this user first, and for none if that fails.
func (p *Publisher) schedule(ctx context.Context, r *Request, f schedule.Fence, later []schedule.Item, now []notify.Draft, failedOpen []bool) ([]Receipt, error) {
	if len(now) == 0 {
		list, err := p.Schedule.Add(ctx, later, f)
		return merge(r, list, nil), err
	}
	if f.Key != "" {
		scheduled, others := r.users()
		if err := p.Schedule.IndexRecord(ctx, f.Key, scheduled, others); err != nil {
			return nil, err
		}
	}
	idem := r.immediateHalf()
	if r.Idempotency.Key == "" {
		idem = broker.Idempotency{Client: r.Idempotency.Client, Key: broker.GenerateKey(), Print: "-"}
	}
	idem.First = true
	commit := p.Broker.RecordKey(idem, now[0].UserID)
	list, err := p.Schedule.AddPending(ctx, later, f, commit)
	if err != nil {
		return nil, err
	}
	receipts, _, err := p.publishNow(ctx, &r.job, now, failedOpen, idem)
	if err == nil || !r.keepsKey(err) {
		p.Schedule.Confirm(ctx, list, commit)
	}
	if err != nil {
		return nil, err
	}
	return merge(r, list, receipts), nil
}

// Due publishes scheduled notifications as if they were sent now: their recipients'
// preferences apply now. It publishes each once, however often it is called, because the
// entry in the schedule is the ticket of its publish. It is a schedule.Deliver.
func (p *Publisher) Due(ctx context.Context, due []schedule.Due) (published int, err error) {
	drafts := make([]notify.Draft, len(due))
	tickets := make([]broker.Ticket, len(due))
	for i, d := range due {
		drafts[i] = d.Draft
		drafts[i].Span = d.Draft.TraceParent
		tickets[i] = broker.Ticket{Key: d.Key, Field: d.Field}
	}
	failedOpen, err := p.mark(ctx, drafts)
	if err != nil {
		return 0, err
	}
	p.plan(drafts)
	receipts, err := p.Broker.PublishTickets(ctx, drafts, tickets)
	for i, r := range receipts {
		if !r.LeftOut && r.Err == nil {
			published++
			if failedOpen != nil && failedOpen[i] {
				p.rememberFailedOpen(drafts[i].UserID, r.ID)
			}
			if r.Skip != 0 && r.Skip == drafts[i].Skip {
				p.rememberSkip(&drafts[i])
			}
			why := p.Broker.Preferences().WhySkipped(&drafts[i], r.Skip)
			p.History.Add(history.Event{What: history.Due, UserID: drafts[i].UserID, Ref: due[i].ID, ID: r.ID, Why: why}.Labelled(drafts[i].Labels()))
		}
	}
	return published, err
}
