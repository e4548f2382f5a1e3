package channels

import (
	"fmt"
	"slices"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// threeNodes starts two more nodes, and returns all three.
func (s *stage) threeNodes() []*gatewaytest.Gateway {
	nodes := []*gatewaytest.Gateway{s.g}

	for range 2 {
		s.launch()
		nodes = append(nodes, s.g)
	}

	return nodes
}

// onEachNode checks what each node tells its operator.
func (s *stage) onEachNode(nodes []*gatewaytest.Gateway, check func()) {
	for _, node := range nodes {
		s.g = node
		check()
	}
}

func TestARunOfRefusalsThatThreeNodesShare(t *testing.T) {
	eachChannel(t, func(t *testing.T, c channel) {
		final := slices.DeleteFunc(slices.Clone(c.refusals), func(f fault) bool { return f.final != crowd })

		eachFault(t, final[:min(1, len(final))], func(t *testing.T, f fault) {
			s := newStage(t, c)
			nodes := s.threeNodes()
			s.service.behave(f.conduct)

			// A node handles what was published through it, unless another one is quicker.
			for i, node := range nodes {
				s.g = node
				s.awaitState(s.publish(fmt.Sprint("node", i, "-"), 7), "failed")
			}

			s.await("the run on the dashboard", func() (any, bool) { row := s.dashboard(); return row, row.Trouble.Run })
			s.await("the doctor to fail", func() (any, bool) { found := s.doctor(s.finding); return found, found.Level == "fail" })

			s.service.behave(conduct{})
			s.deliverOne("next")
			s.onEachNode(nodes, s.awaitAllClear)
		})
	}, "email", "webpush", "fcm")
}

func TestAnOutageEndsOnAllNodesWhenOneSendsAgain(t *testing.T) {
	eachChannel(t, func(t *testing.T, c channel) {
		s := newStage(t, c)
		nodes := s.threeNodes()
		s.service.behave(c.outage.conduct)

		// Several nodes meet the outage, but only one message is left to show that it has ended.
		s.onEachNode(nodes, func() { s.publish(fmt.Sprint(s.g.PID()), crowd) })
		s.await("trouble on the dashboard", func() (any, bool) { row := s.dashboard(); return row, row.Trouble.Reply != "" })
		s.must(s.g.Backend("POST", "/sending/discard", `{"workspace":null,"allKinds":true}`))

		s.service.behave(conduct{})
		s.must(s.g.Backend("POST", "/sending/resume", ""))
		s.deliverOne("next")

		s.onEachNode(nodes, s.awaitCalm)
	}, "email", "webpush", "webhook")
}
