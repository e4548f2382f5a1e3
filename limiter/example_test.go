package limiter_test

import (
	"context"
	"fmt"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/limiter"
)

func Example() {
	server, err := miniredis.Run()
	if err != nil {
		panic(err)
	}
	defer server.Close()
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr(), MaxRetries: -1, ContextTimeoutEnabled: true})
	defer rdb.Close()

	limit, err := limiter.ParseLimit("2/1m")
	if err != nil {
		panic(err)
	}
	requests := limiter.New(rdb, "api", limit, limiter.Options{Budget: 10 * time.Second})
	for range 3 {
		d := requests.Allow(context.Background(), "shop", 1)
		fmt.Println(d.Allowed, d.Remaining)
	}
	// Output:
	// true 1
	// true 0
	// false 0
}
