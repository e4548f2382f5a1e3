package delivery

import (
	"fmt"
	"testing"
	"time"
)

// fleet is one channel's gates on three nodes, which share a clock.
type fleet struct {
	now   time.Time
	gates []*Gate
	users int
}

func newFleet() *fleet {
	f := &fleet{now: time.Date(2031, time.June, 1, 12, 0, 0, 0, time.UTC)}

	for range 3 {
		f.gates = append(f.gates, NewGate(GateOptions{Now: func() time.Time { return f.now }}))
	}

	return f
}

// meet gives a node's gate an outcome for each of n new users. Then the nodes tell each other what they have seen.
func (f *fleet) meet(node, n int, o Outcome) (last Outcome) {
	for range n {
		f.now = f.now.Add(time.Second)
		f.users++
		last = f.gates[node].Observe(fmt.Sprint("user", f.users), "message", o)
	}

	for _, asking := range f.gates {
		for _, asked := range f.gates {
			Reports{"email": asking.Report()}.Learn(Reports{"email": asked.Report()}.Runs())
		}
	}

	return last
}

func (f *fleet) expect(t *testing.T, when, want string) {
	t.Helper()

	var states []string
	for _, g := range f.gates {
		states = append(states, g.Report().Trouble.State())
	}

	if got := fmt.Sprint(states); got != want {
		t.Errorf("%s, the nodes report %s, want %s", when, got, want)
	}
}

var (
	unknownAddress = Outcome{Result: Refused, Status: 550, Detail: "no such user", DeadAddress: true}
	noConnection   = Outcome{Result: Pause, Blame: TheService, Detail: "connection refused"}
)

func TestARunOfFailuresCountsTheUsersOfAllNodes(t *testing.T) {
	f := newFleet()

	f.meet(0, 7, unknownAddress)
	f.meet(1, 7, unknownAddress)
	f.meet(2, 5, unknownAddress)
	f.expect(t, "after 19 failures", "[ok ok ok]")

	f.meet(2, 1, unknownAddress)
	f.expect(t, "after 20", "[failing failing failing]")

	if f.meet(0, 1, unknownAddress).DeadAddress {
		t.Error("an address counts as dead, although the mail server rejects every address")
	}

	f.meet(1, 1, accepted)
	f.expect(t, "after a success on one node", "[ok ok ok]")

	f.meet(1, 19, unknownAddress)
	f.expect(t, "after 19 more failures", "[ok ok ok]")
}

func TestOneUsersFailuresOnEveryNodeCountOnce(t *testing.T) {
	f := newFleet()

	for node := range f.gates {
		f.users = 0
		f.meet(node, 10, unknownAddress)
	}

	f.expect(t, "after three failures for each of ten users", "[ok ok ok]")
}

func TestAnOutageEndsWithAnyNodesSuccess(t *testing.T) {
	f := newFleet()

	for range 2 {
		f.meet(0, 3, noConnection)
		f.meet(1, 3, noConnection)
		f.expect(t, "during the outage", "[paused paused ok]")

		f.meet(2, 1, accepted)
		f.expect(t, "after it", "[ok ok ok]")

		f.now = f.now.Add(2 * LongestGap)
	}
}

func TestAFaultOfOneNodeStaysWhileTheOthersSend(t *testing.T) {
	f := newFleet()

	for range 3 {
		f.meet(0, 1, noConnection)
		f.meet(1, 1, accepted)
	}
	f.expect(t, "while only the first node fails", "[paused ok ok]")

	f.now = f.now.Add(time.Hour)
	f.meet(0, 1, accepted)
	f.expect(t, "after its own success", "[ok ok ok]")
}

func TestOneBadAddressDoesNotBringBackAReportThatHasEnded(t *testing.T) {
	f := newFleet()

	f.meet(0, LongRun, unknownAddress)
	f.meet(1, 1, accepted)
	f.meet(0, 1, unknownAddress)
	f.expect(t, "after one more bad address", "[ok ok ok]")

	for range LongRun - 1 {
		f.meet(1, 1, accepted)
		f.meet(0, 1, unknownAddress)
	}

	f.meet(1, 1, accepted)
	f.expect(t, "when only the first node keeps failing", "[failing ok ok]")
}
