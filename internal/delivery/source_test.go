package delivery

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/notify"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
	"herald/limiter"
)

// periodStart is recent, and far enough from the end of its period for all items of a test.
func periodStart() int64 { return time.Now().UnixMilli() / period * period }

// addFlow adds the items <workspace>0 and so on, the newest first.
func (p *post) addFlow(workspace string, n int, rank Rank) {
	p.t.Helper()

	for i := n - 1; i >= 0; i-- {
		entry := delayed.Entry{UserID: fmt.Sprint("u", n-i), Text: fmt.Sprint(workspace, i), Added: periodStart() + int64(i)}
		if err := p.Add(p.t.Context(), Item{Entry: entry, Rank: rank, Flow: &Source{Workspace: workspace}}); err != nil {
			p.t.Fatal(err)
		}
	}
}

// order claims all waiting items, so many at a time, and returns their texts.
func (p *post) order(claim int) (texts []string) {
	p.t.Helper()

	for more := true; more; {
		jobs, left, err := p.take(p.t.Context(), MainPartition, claim)
		if err != nil {
			p.t.Fatal(err)
		}

		for _, j := range jobs {
			texts = append(texts, j.(*job).Text)
		}
		more = left
	}

	return texts
}

func only(texts []string, prefix string) []string {
	return slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return !strings.HasPrefix(text, prefix) })
}

func TestSourcesTakeTurnsOldestFirst(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redisx.Commands) {
		for _, claim := range []int{1, 7} {
			p := newPost(t, rdb, Limits{})
			rdb.Del(t.Context(), p.itemsKey(MainPartition))

			p.addFlow("acme", 40, 2)
			p.addFlow("beta", 2, RankOfFew(notify.UrgencyNormal))
			p.add("u", "old0", periodStart(), 2) // as release 0.8.0 adds it
			p.add("u", "old1", periodStart()+1, 2)
			p.addFlow("urgent", 9, 0)

			order := p.order(claim)
			if len(order) != 53 || len(only(order[:9], "urgent")) != 9 {
				t.Fatalf("urgent items must go first: %q", order)
			}

			for i, round := range [][]string{order[9:12], order[12:15]} {
				want := fmt.Sprintf("[acme%d beta%[1]d old%[1]d]", i)
				if got := fmt.Sprint(slices.Sorted(slices.Values(round))); got != want {
					t.Errorf("round %d has %s, want %s", i, got, want)
				}
			}

			for i, text := range only(order, "acme") {
				if text != fmt.Sprint("acme", i) {
					t.Fatalf("the oldest must go first: %q", order)
				}
			}
		}
	})
}

func TestNineUrgentMessagesInARowLetAnotherPass(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redisx.Commands) {
		for _, claim := range []int{1, 7} {
			p := newPost(t, rdb, Limits{})
			rdb.Del(t.Context(), p.itemsKey(MainPartition))

			p.addFlow("acme", 40, RankOf(notify.UrgencyHigh, false))
			p.addFlow("topic", 1, RankOf(notify.UrgencyHigh, true))
			p.addFlow("beta", 2, RankOf(notify.UrgencyNormal, false))
			p.addFlow("doubted", 1, doubtedRank)

			order := p.order(claim)
			if order[4] != "topic0" || order[9] != "beta0" || order[19] != "beta1" || order[43] != "doubted0" {
				t.Errorf("%q", order)
			}
		}
	})
}

func TestALoneUrgentMessageNeverWaits(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redisx.Commands) {
		p := newPost(t, rdb, Limits{})

		for earlier := range 12 {
			p.addFlow(fmt.Sprint("earlier", earlier, "-"), earlier, 0)
			p.order(1)

			p.addFlow(fmt.Sprint("beta", earlier, "-"), 1, 2)
			p.addFlow(fmt.Sprint("code", earlier, "-"), 1, 0)

			if order := p.order(1); !strings.HasPrefix(order[0], "code") {
				t.Errorf("after %d urgent messages: %q", earlier, order)
			}
		}
	})
}

func TestLowerRanksShareEveryTenthTurn(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redisx.Commands) {
		p := newPost(t, rdb, Limits{})
		p.addFlow("direct", 60, 2)
		p.addFlow("low", 5, 3)
		p.addFlow("large", 5, 4)
		p.addFlow("last", 5, lastRank)
		p.addFlow("doubted", 1, doubtedRank)

		order := p.order(4)
		for prefix, want := range map[string]int{"direct": 54, "low": 2, "large": 2, "last": 2} {
			if got := len(only(order[:60], prefix)); got != want {
				t.Errorf("%s has %d of 60 turns, want %d", prefix, got, want)
			}
		}

		if order[len(order)-1] != "doubted0" {
			t.Errorf("a doubted item must go last: %q", order)
		}
	})
}

func TestAnItemThatIsPutBackReturnsToItsSource(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redisx.Commands) {
		p := newPost(t, rdb, Limits{})
		p.addFlow("acme", 5, 2)

		jobs, _, err := p.take(t.Context(), MainPartition, 4)
		if err != nil {
			t.Fatal(err)
		}

		for i, result := range []turnResult{turnTried, turnHeld, turnUnused} {
			j := jobs[i].(*job)
			j.result = result
			j.finish(t.Context(), []delayed.Next{{Text: j.Text, After: time.Millisecond}})
		}
		jobs[3].Release(t.Context())

		await.True(t, "one flow of five", func() bool {
			_, _, _ = p.take(t.Context(), MainPartition, 0)
			runs, _ := p.Backlogs(t.Context())

			return len(runs) == 1 && runs[0].Waiting == 5 && runs[0].Source.Workspace == "acme" && runs[0].Oldest.Text == "acme0"
		})
	})
}

func TestOnlyAnItemsOwnAgeExpiresIt(t *testing.T) {
	t.Parallel()
	p := newPost(t, redistest.Start(t).Client(), Limits{})
	now := time.Now().UnixMilli()

	for i := range 1100 { // more than a page
		entry := delayed.Entry{UserID: fmt.Sprint(i), Text: "fresh", Added: now}
		if i%2 == 0 {
			entry = delayed.Entry{UserID: entry.UserID, Text: "ancient", Added: now - (longestLife + time.Minute).Milliseconds()}
		}

		if err := p.Add(t.Context(), Item{Entry: entry, Rank: 2, Flow: &Source{Workspace: fmt.Sprint(i % 50)}}); err != nil {
			t.Fatal(err)
		}
	}

	for range 2 {
		if err := p.Review(t.Context(), neverEnds); err != nil {
			t.Fatal(err)
		}
	}

	if order := p.order(64); len(order) != 550 || slices.Contains(order, "ancient") {
		t.Errorf("%d items are left, %d of them ancient", len(order), len(only(order, "ancient")))
	}
}

func TestBacklogsFindALargeSourceAmongMany(t *testing.T) {
	t.Parallel()
	p := newPost(t, redistest.Start(t).Client(), Limits{})

	for i := range 400 {
		p.addFlow(fmt.Sprint("small", i, "-"), 1, 2)
	}
	p.addFlow("acme", 10, 4)

	runs, err := p.Backlogs(t.Context())
	i := slices.IndexFunc(runs, func(r SourceBacklog) bool { return r.Source.Workspace == "acme" })
	if err != nil || i < 0 || runs[i].Waiting != 10 || runs[i].Oldest.Text != "acme0" || runs[i].Newest.Text != "acme9" {
		t.Errorf("%d runs, of which Acme's is number %d: %v", len(runs), i, err)
	}
}

func TestProbeAfterAnUnclearRejectionUsesAnotherSource(t *testing.T) {
	for name, addOther := range map[string]func(p *post){
		"another rank and flow": func(p *post) { p.addFlow("good", 1, 4) },
		"a later broadcast": func(p *post) {
			entry := delayed.Entry{UserID: "ana", Text: "good0", Added: periodStart() + 100}
			_ = p.Add(p.t.Context(), Item{Entry: entry, Rank: 2, Flow: &Source{Workspace: "bad"}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			p := newPost(t, redistest.Start(t).Client(), Limits{Concurrent: 1})
			p.respond = func(text string) Outcome {
				if text == "good0" {
					return Outcome{Result: Sent}
				}

				pause := time.Hour
				if len(p.tried) == 1 {
					pause = time.Millisecond
				}

				return Outcome{Result: Pause, Blame: ProbablyTheService, Status: 550, RetryAfter: pause}
			}

			p.addFlow("bad", 6, 2)
			addOther(p)
			p.start()

			// The others are tried without a pause, and kept.
			await.True(t, "an attempt at each", func() bool {
				p.mu.Lock()
				defer p.mu.Unlock()

				return slices.Contains(p.tried, "bad5")
			})

			p.mu.Lock()
			defer p.mu.Unlock()

			if p.tried[1] != "good0" || p.stored() != 6 {
				t.Errorf("tried %q, and kept %d", p.tried, p.stored())
			}
		})
	}
}

func TestAFurtherSubmissionWaitsForTheRate(t *testing.T) {
	t.Parallel()
	p := newPost(t, redistest.Start(t).Client(), Limits{Rate: limiter.Limit{N: 2, Per: time.Hour}})

	for range 2 {
		if err := p.awaitRate(t.Context()); err != nil {
			t.Fatal(err)
		}
	}

	if _, err := p.Send(t.Context(), Message{}); err != ErrNotNow {
		t.Errorf("a third attempt: %v", err)
	}
}

func TestNamesOfSourcesEndWithTheQueue(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redisx.Commands) {
		p := newPost(t, rdb, Limits{})
		p.addFlow("acme", 2, 2)

		jobs, _, err := p.take(t.Context(), MainPartition, 2)
		if err != nil {
			t.Fatal(err)
		}

		for i, j := range jobs {
			j.(*job).finish(t.Context(), nil)

			if names := rdb.HLen(t.Context(), p.flowsKey()).Val(); names != int64(1-i) {
				t.Errorf("after item %d there are %d names", i, names)
			}
		}
	})
}

func TestSourcesWithOneHashKeepTheirNames(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redisx.Commands) {
		owners := map[int]string{}
		var acme, beta string

		for i := 0; acme == ""; i++ {
			beta = fmt.Sprint("w", i)
			bucket := Source{Workspace: beta}.bucket(periodStart())
			acme = owners[bucket]
			owners[bucket] = beta
		}

		p := newPost(t, rdb, Limits{})
		p.addFlow(acme, 50, 2)
		p.addFlow(beta, 2, 2)

		runs, err := p.Backlogs(t.Context())
		sizes := map[string]int64{}
		for _, run := range runs {
			sizes[run.Source.Workspace] = run.Waiting
		}

		if sizes[acme] != 50 || sizes[beta] != 2 {
			t.Errorf("%v, %v", sizes, err)
		}
	})
}

func TestOnlyADeferredMessageLosesItsPlace(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redisx.Commands) {
		for blame, want := range map[Blame]string{TheMessage: "[a1 a2 a0]", TheService: "[a0 a1 a2]"} {
			p := newPost(t, rdb, Limits{})
			rdb.Del(t.Context(), p.itemsKey(MainPartition))
			p.respond = func(string) Outcome { return Outcome{Result: Retry, Status: 452, Blame: blame} }
			p.addFlow("a", 3, 2)

			jobs, _, _ := p.take(t.Context(), MainPartition, 1)
			_ = jobs[0].Work(t.Context())
			_, _ = jobs[0].Next(t.Context())

			await.True(t, "its return", func() bool {
				_, _, _ = p.take(t.Context(), MainPartition, 0)

				return rdb.ZCount(t.Context(), p.itemsKey(MainPartition), "-inf", waitingEnd).Val() == 3
			})

			if got := fmt.Sprint(p.order(1)); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	})
}
