package sendpolicy

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// sunday is when each test of the planner begins.
var sunday = time.Date(2031, time.June, 1, 12, 0, 0, 0, time.UTC)

// parseVerdicts returns verdicts with the IDs 1, 2 and so on. The list has commas between them, and words for their
// facts. A verdict without a word for a hold may be sent now.
func parseVerdicts(list string) (verdicts []*Verdict) {
	for i, words := range strings.Split(list, ",") {
		v := &Verdict{Item: &Item{ID: notify.ID(i + 1), Recipient: &Recipient{Choice: new(recipients.Choice).At(sunday)}}}
		v.Channel = testEmail
		v.FloodKey = "key"

		for word := range strings.FieldsSeq(words) {
			setFact(v, word)
		}

		verdicts = append(verdicts, v)
	}

	if strings.Contains(list, "paused") || strings.Contains(list, "held") {
		for _, v := range verdicts {
			v.Recipient.Choice.PausedUntil = sunday.Add(time.Hour)
		}
	}

	return verdicts
}

func setFact(v *Verdict, word string) {
	switch word {
	case "email":
	case "text":
		v.Channel = testText
	case "file":
		v.Alone = true
	case "invitation":
		v.Alone = true
		v.Ordered = true
		v.Frame = `{"emailId":"x.~","message":1}`
	case "required":
		v.Alone = true
		v.Ordered = true
	case "acme", "globex":
		v.Labels.Workspace = word
	case "exempt":
		v.FloodKey = ""
	case "quiet":
		v.Decision = delivery.Decision{Action: delivery.Wait, Reason: delivery.QuietHours}
	case "app":
		v.Decision = delivery.Decision{Action: delivery.Wait, Reason: delivery.NoPreferences}
		v.AwaitsApp = true
	case "paused":
		v.Paused = true
	case "held", "gathered": // the second is for a pause that has just ended
		v.unheld = v.Decision
		v.Decision = delivery.Decision{Action: delivery.Wait, Reason: InDigest}
		v.HeldByPause = true
		v.Lane.Pause = digests.UntilEnd
	case "overdue":
		v.overdue = true
	case "flooded":
		v.Decision = delivery.Decision{Action: delivery.Wait, Reason: InDigest}
		v.Flooded = true
		v.Lane.Length = time.Duration(v.ID) * time.Hour
	case "failed":
		retryAt := sunday.Add(time.Minute).UnixMilli()
		v.Receipt.Deliveries = []inbox.Delivery{{Channel: v.Channel.Name, Outcome: inbox.DeliveryWaiting, RetryAt: retryAt}}
	default:
		panic("unknown word " + word)
	}
}

// play returns the moves of one timer. Lock succeeds, and Enqueue is accepted.
func play(t *testing.T, w Window, needed []*Verdict) (moves []Move) {
	Reconcile(w.State, needed)

	for range 10 {
		move := Next(w, needed, sunday)
		moves = append(moves, move)

		if move.Kind >= Enqueue {
			return moves
		}

		w.Open = w.Open && move.Kind != Seal
		w.Locked = w.Locked || move.Kind == Lock
		needed = move.Rest
	}

	t.Fatalf("the moves do not end: %s", describeMoves(moves))

	return nil
}

func idsOf(verdicts []*Verdict) (ids []notify.ID) {
	for _, v := range verdicts {
		ids = append(ids, v.ID)
	}

	return ids
}

var moveNames = map[MoveKind]string{
	Join: "join", Carry: "set aside", Seal: "seal", Lock: "lock", Enqueue: "enqueue", Postpone: "postpone", Delay: "delay",
	Merge: "merge", Send: "send", GiveUp: "give up", Finish: "finish",
}

func describeMoves(moves []Move) string {
	var texts []string

	for _, move := range moves {
		text := moveNames[move.Kind]
		add := func(applies bool, words ...any) {
			if applies {
				text += " " + fmt.Sprint(words...)
			}
		}

		add(len(move.Verdicts) > 0, idsOf(move.Verdicts))
		add(len(move.Loners) > 0, "carry ", idsOf(move.Loners))
		add(len(move.Loners) > 0 && move.Paused, "past the pause")
		add(move.After > 0, move.After)
		add(move.Summary, "with the other summaries")
		add(move.Advances, "and advance")

		if move.Kind == Join {
			lane := move.Verdicts[0].Lane
			add(lane == digests.InOrder, "in order")
			add(lane.Pause != digests.NoPause, "until the pause ends")
			add(lane.Workspace != "", lane.Workspace)
		}

		texts = append(texts, text)
	}

	return strings.Join(texts, "; ")
}

func TestMovesOfAClosingWindow(t *testing.T) {
	digest := Window{Open: true, Ready: true}
	busy := Window{Open: true}
	late := Window{Open: true, TooLate: true}
	retried := Window{Waiting: []string{"phone"}, Ready: true}
	ordered := Window{Open: true, InOrder: true, Ready: true}
	released := Window{Open: true, InOrder: true, Ready: true, Released: true}
	orderedRetry := Window{Open: true, InOrder: true, Waiting: []string{""}, Ready: true}
	orderedLate := Window{Open: true, InOrder: true, TooLate: true}
	orderedFailed := Window{Open: true, InOrder: true, Waiting: []string{""}, TooLate: true}
	continued := Window{Continued: true, Ready: true}

	for _, row := range []struct {
		name           string
		window         Window
		verdicts, want string
	}{
		{"a digest is one message", digest, "email, email", "seal; send [2 1]"},
		{"a busy channel leaves the digest open", busy, "email", "enqueue [1]"},
		{"a retry is locked", retried, "email", "lock; send [1]"},
		{"a digest that is too late fails, even in quiet hours", late, "quiet, invitation", "seal; give up [2 1]"},
		{"what a pause holds is not given up", late, "held, email", "seal; join [1] until the pause ends; give up [2]"},

		{"quiet hours leave the digest open", busy, "quiet, quiet", "postpone [2 1]"},
		{"an urgent notification takes its digest through quiet hours", digest, "quiet, email", "seal; send [2 1]"},
		{"but not what waits for the app", digest, "app, email", "seal; join [1]; send [2]"},

		{"a pause holds email first, also in quiet hours", busy, "quiet held, quiet held", "seal; join [1 2] until the pause ends; finish"},
		{"quiet hours hold texts first, also in a pause", digest, "text quiet paused", "postpone [1]"},
		{"a locked email keeps its digest in quiet hours", digest, "quiet held, quiet", "postpone [2]"},
		{"an urgent email takes no other through a pause", digest, "held, email", "seal; join [1] until the pause ends; send [2]"},
		{"an urgent text takes no other through a pause", digest, "text quiet paused, text", "seal; join [1]; send [2]"},
		{"a summary has all that is held, in all workspaces", digest, "held overdue, held", "seal with the other summaries; send [2 1]"},
		{"a summary waits for quiet hours", digest, "quiet held overdue, quiet held", "postpone [2 1]"},
		{"a summary's invitations follow it", digest, "held overdue, invitation held", "seal with the other summaries; send [1] carry [2] past the pause"},

		{"a flooded digest joins the shared one", digest, "flooded, flooded", "merge [2 1] 1h0m0s"},
		{"a flooded further email waits by itself", continued, "flooded", "delay [1] 1h0m0s"},
		{"a text covers one workspace", digest, "text, text acme, text globex", "seal; join [2 3] acme; send [1]"},
		{"an email may cover several", digest, "acme, globex", "seal; send [2 1]"},

		{"files follow their digest", digest, "file, email, file", "seal; send [2] carry [3 1]"},
		{"urgent files take no digest through quiet hours", digest, "quiet, file", "seal; set aside carry [2]; postpone [1]"},
		{"files go out oldest first", continued, "file, file", "send [1] and advance"},
		{"an exempt file passes flooded ones", continued, "file flooded, file", "send [2] carry [1] and advance"},
		{"no file passes a flooded invitation", continued, "invitation flooded, file flooded, file", "send [3] and advance"},

		{"invitations leave a digest to keep their order", digest, "invitation, file, email", "join [1 2] in order; seal; send [3]"},
		{"they also leave it in quiet hours", digest, "invitation quiet, quiet", "join [1] in order; postpone [2]"},
		{"an urgent invitation stays with its digest's earlier ones", digest, "invitation quiet, invitation", "seal; send carry [2 1]"},
		{"and takes them along", continued, "invitation quiet, invitation", "send [1] and advance"},
		{"invitations go out oldest first", ordered, "invitation, invitation", "lock; send [1] and advance"},
		{"digests go first after quiet hours", released, "invitation", "delay 1s"},
		{"an invitation waits behind a flooded one", ordered, "invitation flooded, invitation", "delay [2 1] 1h0m0s"},
		{"unless it is exempt", ordered, "invitation flooded, invitation exempt", "lock; send [2] and advance"},
		{"or of another workspace", ordered, "invitation flooded, invitation acme", "lock; send [2] and advance"},
		{"a pause empties the ordered lane", ordered, "invitation held", "join [1] until the pause ends; finish and advance"},

		{"a newcomer does not shorten a text's retry", ordered, "text required failed, text required", "delay 1m0s"},
		{"an urgent text that has waited stays behind a failing one", orderedRetry, "text required failed, text required exempt", "lock; send [1] and advance"},
		{"only the text that has failed is given up", orderedFailed, "text required failed, text required", "give up [1] and advance"},
		{"texts that were never tried are given up together", orderedLate, "text required, text required", "give up [2 1] and advance"},
	} {
		if got := describeMoves(play(t, row.window, parseVerdicts(row.verdicts))); got != row.want {
			t.Errorf("%s:\n got %s\nwant %s", row.name, got, row.want)
		}
	}
}

func pick[T any](rng *rand.Rand, choices ...T) T { return choices[rng.IntN(len(choices))] }

func randomWindow(rng *rand.Rand) (Window, string) {
	w := pick(rng, Window{Open: true}, Window{}, Window{Open: true, InOrder: true}, Window{Continued: true})
	w.Waiting = pick(rng, nil, nil, []string{""})
	w.Ready = rng.IntN(8) > 0
	w.TooLate = rng.IntN(8) == 0

	kinds := []string{"", "", "file", "invitation"}
	if w.InOrder {
		kinds = kinds[2:]
	}

	channel := pick(rng, "email", "text")
	words := make([]string, 1+rng.IntN(5))

	for i := range words {
		hold := pick(rng, "", "", "", "quiet", "quiet paused", "app", "held", "gathered", "flooded")
		words[i] = strings.Join([]string{channel, pick(rng, kinds...), pick(rng, "", "acme"), hold}, " ")
	}

	return w, strings.Join(words, ",")
}

func TestEachNotificationEndsOnceOrKeepsATimer(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))

	for range 3000 {
		w, list := randomWindow(rng)
		needed := parseVerdicts(list)
		moves := play(t, w, needed)

		var placed []*Verdict
		for _, move := range moves {
			placed = slices.Concat(placed, move.Verdicts, move.Loners)
		}

		last := moves[len(moves)-1]
		endsWindow := last.Kind >= Send && !last.Advances

		if !endsWindow {
			placed = append(placed, last.Rest...)
		}

		if got := slices.Sorted(slices.Values(idsOf(placed))); !slices.Equal(got, idsOf(needed)) {
			t.Fatalf("%+v with %q places %v: %s", w, list, got, describeMoves(moves))
		}

		sharesMessage := len(last.Verdicts) > 1 && slices.ContainsFunc(last.Verdicts, goesAlone)
		isSealed := !w.Open || w.InOrder || slices.ContainsFunc(moves, func(m Move) bool { return m.Kind == Seal })

		if last.Kind == Send && (sharesMessage || !isSealed || slices.ContainsFunc(last.Verdicts, isHeldByPause)) {
			t.Fatalf("%+v with %q: %s", w, list, describeMoves(moves))
		}
	}
}

func TestPlanningChangesNoVerdict(t *testing.T) {
	rng := rand.New(rand.NewPCG(2, 0))

	for range 500 {
		w, list := randomWindow(rng)
		needed := parseVerdicts(list)
		Next(w, needed, sunday)

		if !reflect.DeepEqual(needed, parseVerdicts(list)) {
			t.Fatalf("%+v has changed %q", w, list)
		}
	}
}
