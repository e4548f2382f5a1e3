package sessions_test

import (
	"context"
	"fmt"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/sessions"
)

// A login, a request with its cookie, and a logout on all devices.
func Example() {
	server, err := miniredis.Run()
	if err != nil {
		panic(err)
	}
	defer server.Close()
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr(), MaxRetries: -1, ContextTimeoutEnabled: true})
	defer rdb.Close()

	ctx, store := context.Background(), sessions.New(rdb, sessions.Options{Budget: 10 * time.Second})
	cookie, _, err := store.Create(ctx, "ana", nil)
	if err != nil {
		panic(err)
	}
	session, err := store.Use(ctx, cookie)
	fmt.Println(session.UserID, err)
	fmt.Println(store.RevokeAll(ctx, "ana"))
	_, err = store.Use(ctx, cookie)
	fmt.Println(err)
	// Output:
	// ana <nil>
	// 1 <nil>
	// use session: no such session
}
