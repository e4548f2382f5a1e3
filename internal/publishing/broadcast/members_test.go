package broadcast

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
)

func TestMembersOfSeveralTopicsAreMerged(t *testing.T) {
	rdb := redis.NewClient(&redis.Options{Addr: miniredis.RunT(t).Addr()})
	defer rdb.Close()
	b := &Broadcasts{rdb: rdb, o: Options{Budget: time.Minute}}
	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 0))
		var topics, want, got []string
		for i := range 1 + random.IntN(5) {
			topics = append(topics, fmt.Sprint(seed, "-", i))
			for range random.IntN(40) {
				want = append(want, fmt.Sprint(random.IntN(60)))
				rdb.ZAdd(t.Context(), b.topics.Members(topics[i]), redis.Z{Member: want[len(want)-1]})
			}
		}
		m := &memberReader{b: b, keys: b.memberKeys(topics)}
		for more := true; more; {
			if random.IntN(4) == 0 { // another node continues
				m = &memberReader{b: b, keys: m.keys, after: m.after}
			}
			most := 1 + random.IntN(12)
			page, further, err := m.next(t.Context(), most)
			if err != nil || len(page) > most {
				t.Fatalf("seed %d: %d of %d, %v", seed, len(page), most, err)
			}
			got, more = append(got, page...), further
		}
		if slices.Sort(want); !slices.Equal(got, slices.Compact(want)) {
			t.Errorf("seed %d: got %v, want %v", seed, got, want)
		}
	}
}
