package inbox_test

import (
	"slices"
	"testing"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/redistest"
)

func TestSearchContinuesAfterItsBound(t *testing.T) {
	t.Parallel()

	for name, drafts := range map[string][]notify.Draft{
		"entries": slices.Repeat([]notify.Draft{sized(1)}, 4100),
		"bytes":   slices.Repeat([]notify.Draft{sized(60_000)}, 150),
	} {
		b := newNode(client(t, redistest.Start(t).Addr), broker.Options{Budget: patience, LogLength: 5000})
		for i := range drafts {
			drafts[i].Kind = "order"
		}

		var receipts []broker.Receipt
		for part := range slices.Chunk(drafts, 50) {
			receipts = append(receipts, publish(t, b, part...)...)
		}

		want := []notify.ID{receipts[0].ID, receipts[len(receipts)-1].ID}
		for _, id := range want {
			if _, err := b.update(t.Context(), "u", id, []byte(`"A needle"`)); err != nil {
				t.Fatal(err)
			}
		}

		for _, q := range []inbox.Query{
			{},
			{From: notify.MaxID, NewestFirst: true},
			{Kind: "order"},
		} {
			q.Search, q.Limit = "needle", 20
			if got, pages := searchAll(t, b, q); !slices.Equal(got, want) || pages != 3 {
				t.Errorf("%s, %+v: %v in %d pages, want %v in 3", name, q, got, pages, want)
			}

			q.Search, q.Limit = "x", 70
			if got, _ := searchAll(t, b, q); len(got) != len(drafts)-len(want) {
				t.Errorf("%s, %+v: %d results, want all that were not edited", name, q, len(got))
			}
		}
	}
}

// searchAll follows the cursor, and returns the ids in ascending order.
func searchAll(t testing.TB, b *node, q inbox.Query) (ids []notify.ID, pages int) {
	t.Helper()

	for {
		page, err := b.List(t.Context(), "u", q)
		if err != nil {
			t.Fatal(err)
		}

		pages++
		for _, item := range page.Items {
			ids = append(ids, item.ID)
		}

		if page.Next == 0 {
			slices.Sort(ids)
			return ids, pages
		}
		q.From = page.Next
	}
}

// BenchmarkSearch searches 1,000 entries in a real Redis for a word that none has.
func BenchmarkSearch(b *testing.B) {
	for language, text := range map[string]string{
		"English":  "Could you check the release plan before Thursday’s meeting?",
		"Japanese": "木曜日のミーティングまでにリリース計画をご確認ください。",
		"Arabic":   "هل يمكنك مراجعة خطة الإصدار قبل اجتماع يوم الخميس؟",
	} {
		b.Run(language, func(b *testing.B) {
			n := newNode(client(b, redistest.Start(b).Addr), broker.Options{Budget: patience})
			d := draft("u", `{"title":"`+text+`","text":"`+text+text+`","url":"https://app.example.com/plans/42"}`)
			publish(b, n, slices.Repeat([]notify.Draft{d}, 1000)...)

			for b.Loop() {
				searchAll(b, n, inbox.Query{Search: "invoice", From: notify.MaxID, NewestFirst: true, Limit: 20})
			}
		})
	}
}
