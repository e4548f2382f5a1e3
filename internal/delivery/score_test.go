package delivery

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// The expectations spell out release 0.9.0's format.
func TestScoresKeepTheirStoredFormatThroughAClaim(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redisx.Commands) {
		p := newPost(t, rdb, Limits{})
		key := p.itemsKey(MainPartition)

		for rank := range Rank(8) {
			for tag, place := range map[string]string{"": "179800000000100", "/500000": "500000000000001", "/999999": "999999000000001"} {
				member := "ana 1798000000001 0 0" + tag + " mail"
				rdb.Del(t.Context(), key)
				rdb.ZAdd(t.Context(), key, redis.Z{Score: 1000 + float64(rank)/8, Member: member}) // postponed, and due

				reply, err := takeScript.Run(t.Context(), rdb, []string{key}, 60_000, 1, "", "").StringSlice()
				if err != nil || reply[4] != fmt.Sprint(rank, ".", place) {
					t.Fatalf("%s of rank %d: %q, %v", member, rank, reply, err)
				}

				now, _ := strconv.ParseFloat(reply[0], 64)
				if got := rdb.ZScore(t.Context(), key, member).Val(); got != now+60_000+float64(rank)/8 {
					t.Errorf("%s of rank %d is claimed with %f at %f", member, rank, got, now)
				}
			}
		}
	})
}

func TestScoreOfANewItem(t *testing.T) {
	it := Item{Added: 1798000000001, Rank: 2}
	if got := it.score(); got != "2.1798000000001" {
		t.Errorf("without a flow: %s", got)
	}

	it.Flow = &Source{Workspace: "acme", Kind: "comment"}
	rank, bucket := parseScore(it.score())
	if it.score() != "2.837664000000001" || rank != 2 || bucket != 837664 {
		t.Errorf("%s has the rank %d and the bucket %d", it.score(), rank, bucket)
	}
}
