package app

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"

	"herald/internal/redis/redisx"
)

// embeddedRedis is an in-process Redis for trials. It stores nothing on disk.
//
// miniredis keeps the time that each key has left, and visits all keys to reduce it. Its ClockTTL
// does that for every command, so run does it at intervals instead.
type embeddedRedis struct {
	*miniredis.Miniredis
	now    func() time.Time
	ticked atomic.Int64 // the time up to which TTLs have been reduced, in Unix ns
}

// startEmbeddedRedis starts a Redis whose keys expire while its method run is running.
func startEmbeddedRedis(now func() time.Time) (*embeddedRedis, error) {
	e := &embeddedRedis{Miniredis: miniredis.NewMiniRedis(), now: now}
	e.ticked.Store(now().UnixNano())
	if err := e.StartAddr("127.0.0.1:0"); err != nil {
		return nil, fmt.Errorf("embedded Redis: %w", err)
	}
	e.Server().SetPreHook(e.extendShortTTL)
	return e, nil
}

const (
	// minTick is how late a key may expire while there are few keys.
	minTick = 25 * time.Millisecond
	// tickPause is the pause after a tick, as a multiple of its duration. A tick blocks all commands,
	// so with many keys they expire later rather than slow the gateway down.
	tickPause = 15
)

// run expires keys until ctx ends.
func (e *embeddedRedis) run(ctx context.Context) {
	pause := minTick
	for redisx.Sleep(ctx, pause) {
		began := time.Now()
		e.tick()
		pause = max(minTick, tickPause*time.Since(began))
	}
}

// tick follows the wall clock, as Redis does, so that the time counts for which a laptop has slept.
func (e *embeddedRedis) tick() {
	now := e.now().UnixNano()
	e.FastForward(time.Duration(max(0, now-e.ticked.Load())))
	e.ticked.Store(now) // only now, so that extendShortTTL never adds too little
}

// shortTTL is the TTL below which one tick matters.
const shortTTL = time.Hour

// extendShortTTL adds the time since the last tick to the TTL in a command's arguments, also in
// scripts. The next tick subtracts that time from all keys, and a lease or a rate limit's window must
// not end early. It never handles the command itself.
func (e *embeddedRedis) extendShortTTL(_ *server.Peer, command string, args ...string) (handled bool) {
	extend := func(i int, unit time.Duration) bool {
		n, err := strconv.ParseInt(args[i], 10, 64)
		if err != nil || n <= 0 || n >= int64(shortTTL/unit) {
			return false
		}
		lag := time.Duration(max(0, e.now().UnixNano()-e.ticked.Load()))
		args[i] = strconv.FormatInt((time.Duration(n)*unit + lag + time.Millisecond - 1).Milliseconds(), 10)
		return true
	}
	switch {
	case command == "PEXPIRE" && len(args) > 1:
		extend(1, time.Millisecond)
	case command == "SET":
		for i := 2; i+1 < len(args); i++ {
			if strings.EqualFold(args[i], "PX") {
				extend(i+1, time.Millisecond)
			} else if strings.EqualFold(args[i], "EX") && extend(i+1, time.Second) {
				args[i] = "PX"
			}
		}
	}
	return false
}
