package recipients

import (
	"context"
	"errors"
	"maps"
	"slices"

	"herald/internal/redis/redisx"
)

// Resubscription selects the unsubscribes to end. The zero value selects all of them.
type Resubscription struct {
	Workspace string `json:"workspace,omitempty"` // only the unsubscribes in this workspace

	// Kind selects only the unsubscribe from this kind pattern. If Workspace is empty, that is the unsubscribe in the
	// user's general preferences, and not those in workspaces.
	Kind string `json:"kind,omitempty"`

	UserAsked bool `json:"userAsked,omitempty"`

	// ByUser means that the user is making the request, which counts as consent. Such a request also turns more email
	// back on than a backend's request does, in two ways. First, if the email switch for "*" was on before the
	// unsubscribe, it is turned on again. Second, the switch for the unsubscribed pattern is removed even if it was
	// already off before the unsubscribe. The second rule does not apply if the user had opted in to some of that
	// email, because ending the unsubscribe then brings that email back anyway.
	ByUser bool `json:"-"`
}

func (r Resubscription) selects(u Unsubscribe) bool {
	if r.Workspace == "" && r.Kind == "" {
		return true
	}

	return u.Workspace == r.Workspace && (r.Kind == "" || u.Kind == r.Kind)
}

// ErrNeedsConsent means that Resubscribe has changed nothing, because only the user may ask for this resubscribe, and
// Resubscription.UserAsked was not set.
var ErrNeedsConsent = errors.New("only the user's own request may end this unsubscribe")

var errUnsubscribedAgain = errors.New("the user has unsubscribed again in the meantime")

// Resubscribe ends the unsubscribes that r selects. It restores the email switches that each unsubscribe had replaced,
// except for switches that have been changed since. It returns the unsubscribes that it has ended, and the ones that
// remain. It works when Redis is full. It fails with ErrNeedsConsent, or with redisx.ErrUnavailable, after which a
// retry completes the work.
func (s *Store) Resubscribe(ctx context.Context, userID string, r Resubscription) (ended, left []Unsubscribe, _ error) {
	unlock := s.lockUnsubscribes(ctx, userID)
	defer unlock()

	list, err := s.Unsubscribes(ctx, userID)
	if err != nil {
		return nil, nil, err
	}

	e := planResubscribe(list, r.selects)
	e.byUser = r.ByUser
	if len(e.ended) == 0 {
		return e.ended, e.left, nil
	}

	if !r.UserAsked && !r.ByUser && e.needsConsent() {
		return nil, nil, ErrNeedsConsent
	}

	// Write the general preferences last. Doing so deletes the records of the general unsubscribes, which list the
	// opt-ins to restore in each workspace. A retry still needs those records if a workspace's write fails.
	err = s.restore(ctx, userID, e.workspaces(), func(workspace string, d *Document) error {
		return s.applyResubscribe(ctx, userID, workspace, d, e)
	})
	if errors.Is(err, errUnsubscribedAgain) {
		err = redisx.Unavailable("resubscribe", err)
	}
	if err != nil {
		return nil, nil, err
	}

	return e.ended, e.left, nil
}

// applyResubscribe applies a plan to one preferences document. It fails if, since the plan was made, the user has
// unsubscribed from all email again, for example with a spam complaint. The earlier check for consent did not cover
// that new unsubscribe.
func (s *Store) applyResubscribe(ctx context.Context, userID, workspace string, d *Document, e resubscribePlan) error {
	for _, u := range e.ended {
		if !u.FromAll() || workspace != "" || !d.emailOff() {
			continue
		}

		stored, err := s.readUnsubscribeRecord(ctx, userID, u)
		if err != nil {
			return err
		}
		if stored != u.stored {
			return errUnsubscribedAgain
		}

		d.intent.edits = append(d.intent.edits, u.field(), stored, "")
	}

	for i, inherited := range e.apply(workspace, d) {
		stored, err := s.readUnsubscribeRecord(ctx, userID, e.left[i])
		if err != nil {
			return err
		}
		if stored == "" {
			continue
		}

		heir := e.left[i].withRecord(stored, &Document{revocable: e.left[i].How == ByBackend})
		heir.replaced = heir.replaced.overriddenBy(inherited)
		d.intent.edits = append(d.intent.edits, heir.field(), stored, heir.record())
	}

	return nil
}

// resubscribePlan says which of a user's unsubscribes end, and which remain.
type resubscribePlan struct {
	ended, left []Unsubscribe
	byUser      bool // the user is making the request (Resubscription.ByUser)
}

func planResubscribe(list []Unsubscribe, selects func(Unsubscribe) bool) resubscribePlan {
	e := resubscribePlan{ended: []Unsubscribe{}}
	for _, u := range list {
		if selects(u) {
			e.ended = append(e.ended, u)
		} else {
			e.left = append(e.left, u)
		}
	}

	return e
}

// needsConsent reports whether the plan may be carried out only at the user's own request. If the plan leaves a spam
// complaint in effect, then ending any other unsubscribe needs consent too.
func (e resubscribePlan) needsConsent() bool {
	complaintHolds := slices.ContainsFunc(e.left, func(u Unsubscribe) bool { return u.How == ByComplaint })

	return complaintHolds || slices.ContainsFunc(e.ended, Unsubscribe.NeedsConsent)
}

// workspaces returns the workspaces whose documents change, in descending order.
func (e resubscribePlan) workspaces() []string {
	var names []string
	for _, u := range e.ended {
		names = slices.AppendSeq(append(names, u.Workspace), maps.Keys(u.replaced))
	}
	slices.Sort(names)
	slices.Reverse(names)

	return slices.Compact(names)
}

// apply ends the plan's unsubscribes in d, which holds a workspace's preferences, or the general ones if workspace is
// "". It restores the switches that those unsubscribes had replaced, except for any switch that would weaken a
// remaining unsubscribe. It returns such switches instead, keyed by the remaining unsubscribe's index in e.left, so
// that they can be restored when that unsubscribe ends too.
func (e resubscribePlan) apply(workspace string, d *Document) (inherited map[int]switchChanges) {
	inherited = map[int]switchChanges{}
	added := map[string]switchChange{}

	// Handle the widest unsubscribe last. It may have removed an email switch that a narrower unsubscribe later set
	// again, and the value from before both unsubscribes must be the one that remains.
	for _, u := range slices.Backward(e.ended) {
		switches := maps.Clone(u.replaced[workspace].Switches)

		if u.Workspace == workspace {
			d.Unsubscribed = without(d.Unsubscribed, u.Kind)

			// Decide what happens to the email switch for the unsubscribed pattern itself. Normally, the switch for "*"
			// is not turned back on, because that would also turn on the kinds that are off by default. Also, a switch
			// that the user had turned off before unsubscribing stays off. Resubscription.ByUser describes the
			// exceptions to both rules.
			own, replacedOwn := switches[u.Kind]
			mayStayOff := !e.byUser || u.silencesOptIn()
			wasOff := mayStayOff && !u.FromAll() && !replacedOwn && u.At != 0 && u.How != ByImport
			restoresOwn := replacedOwn && u.Kind != everyKind
			if e.byUser {
				restoresOwn = sameSwitch(own[0], new(true))
			}

			if !wasOff && !restoresOwn {
				delete(switches, u.Kind)
				if !d.Channels[u.Kind][Email] {
					d.unset(u.Kind, Email)
				}
			}
		}

		for pattern, values := range switches {
			optsIn := sameSwitch(values[0], new(true))
			adds := values[0] == nil && values[1] != nil
			gone := adds && d.emailSwitch(pattern) == nil

			heir := slices.IndexFunc(e.left, func(other Unsubscribe) bool {
				owns := other.Workspace == workspace && other.Kind == pattern
				wouldRestore := gone && sameSwitch(other.replaced[workspace].Switches[pattern][0], values[1])

				return owns || wouldRestore || (optsIn && other.covers(workspace, pattern))
			})

			if heir >= 0 {
				inherited[heir] = inherited[heir].with(workspace, pattern, switchChange{values[0], d.emailSwitch(pattern), values[2]})
				delete(switches, pattern)
			} else if gone {
				added[pattern] = values
			}
		}

		_ = emailChange{Switches: switches}.revert(d) // revert never fails
	}

	// A narrower unsubscribe may have added email switches, which a wider unsubscribe later removed and saved. If both
	// have ended, the loop above has restored those switches although they are no longer needed, so remove them again.
	_ = emailChange{Switches: added}.revert(d)

	return inherited
}

// silencesOptIn reports whether the user had explicitly turned on some of the email that the unsubscribe stops.
func (u Unsubscribe) silencesOptIn() bool {
	for _, change := range u.replaced {
		for _, values := range change.Switches {
			if sameSwitch(values[0], new(true)) {
				return true
			}
		}
	}

	return u.beatsOptIn
}
