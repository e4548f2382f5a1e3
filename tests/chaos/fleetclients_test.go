//go:build linux

package chaos

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sys/unix"
)

// clientsVariable holds a clientsConfig as JSON, and makes the test binary a client process of a fleet.
const clientsVariable = "CHAOS_FLEET_CLIENTS"

// clientsConfig describes one client process. It has its own users, publishers and history, so no clocks need to agree.
type clientsConfig struct {
	Index     int
	Users     int     // with one WebSocket each
	Publishes float64 // per second, at most
	Nodes     []string
	Shards    []string
}

// tally is what the checker found in one client process, or in all.
type tally struct {
	Requests      int // acknowledged publishes
	Notifications int // in the logs at the end
	Replayed      int // stored while their device was offline, and delivered when it resumed
	Reconnects    int
	Rejected      int // attempts to connect
	Violations    map[rule]int
	Examples      string
}

func (t *tally) add(other tally) {
	t.Requests += other.Requests
	t.Notifications += other.Notifications
	t.Replayed += other.Replayed
	t.Reconnects += other.Reconnects
	t.Rejected += other.Rejected
	t.Examples += other.Examples

	for r, n := range other.Violations {
		t.Violations[r] += n
	}
}

func fleetUser(process, user int) string { return fmt.Sprintf("user-%d-%d", process, user) }

// fleetClients is a running client process.
type fleetClients struct {
	*run
	config clientsConfig
	down   atomic.Int64 // the node that the balancer avoids, or -1
}

// serveAsClients connects, prints "connected", and publishes. It reads the node that is down from each line of its
// input. After the line "finish" it prints its tally.
func serveAsClients(t *testing.T, text string) {
	c := &fleetClients{}
	if err := json.Unmarshal([]byte(text), &c.config); err != nil {
		t.Fatal(err)
	}

	rdb := redis.NewClusterClient(&redis.ClusterOptions{Addrs: c.config.Shards, ReadTimeout: time.Minute})
	defer rdb.Close()

	pingEvery = defaultPing
	deadAfter = 3 * defaultPing

	c.down.Store(-1)
	c.run = &run{
		cluster:  &cluster{t: t, h: newHistory(), admin: rdb, keys: newKeys(t)},
		scenario: scenario{name: fmt.Sprint("client process ", c.config.Index)},
		size:     size{patience: startPatience},
	}

	c.connect()
	defer c.stopDevices()
	fmt.Println("connected", len(c.devices))

	c.publishWhile(c.followCommands)
	c.settle()

	// The restarts have made every device resume.
	c.mark(resumed, "everybody is connected", func(d *device) bool { return d.standing().open })

	result, err := json.Marshal(c.check())
	if err != nil {
		t.Fatal(err)
	}

	fmt.Println("tally", string(result))
}

// connect starts the devices a few at a time, and waits until all are connected.
func (c *fleetClients) connect() {
	const concurrent = 32

	c.load = &load{}
	dialer := dialerFrom(net.IPv4(127, 1, 0, byte(1+c.config.Index)))

	for i := range c.config.Users {
		user := fleetUser(c.config.Index, i)
		c.load.users = append(c.load.users, user)

		d := newDevice(user, user, c.h, c.config.Nodes, 0, chance(uint64(c.config.Index), uint64(1000+i)))
		d.keys = c.keys
		d.dialer = dialer
		d.balancer = c.pickNode
		d.fullRetry = true
		d.pause = 500 * time.Millisecond // herald.js first waits a random part of a second
		c.devices = append(c.devices, d)

		d.start()
		if i >= concurrent {
			c.awaitOpen(c.devices[i-concurrent])
		}
	}

	for _, d := range c.devices {
		c.awaitOpen(d)
	}
}

func (c *fleetClients) awaitOpen(d *device) {
	for deadline := time.Now().Add(c.size.patience); !d.standing().open; time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			c.t.Fatalf("%s cannot connect, so this machine may not hold so many connections: %+v", d.name, d.standing())
		}
	}
}

func seconds(n float64) time.Duration { return time.Duration(n * float64(time.Second)) }

// dialerFrom returns a dialer with a source address, so that each process has all ports for each node.
func dialerFrom(source net.IP) *net.Dialer {
	return &net.Dialer{
		LocalAddr: &net.TCPAddr{IP: source},
		KeepAlive: -1,
		Control: func(_, _ string, conn syscall.RawConn) error {
			return conn.Control(func(fd uintptr) {
				_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_BIND_ADDRESS_NO_PORT, 1)
			})
		},
	}
}

// pickNode is a load balancer with health checks, which picks at random.
func (c *fleetClients) pickNode() int {
	for {
		node := rand.IntN(len(c.config.Nodes))
		if int64(node) != c.down.Load() {
			return node
		}
	}
}

func (c *fleetClients) followCommands() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan() && lines.Text() != "finish"; {
		node, err := strconv.ParseInt(lines.Text(), 10, 64)
		if err != nil {
			c.t.Fatal(err)
		}

		c.down.Store(node)
	}
}

// publishWhile publishes until wait returns. A quarter of the publishers write to only one user in a hundred, so that
// these miss several notifications while they reconnect. Publishers also try the node that is down.
func (c *fleetClients) publishWhile(wait func()) {
	const publishers = 16

	stop, stopPublishers := context.WithCancel(context.Background())
	giveUp, abandon := context.WithCancel(context.Background())
	defer abandon()

	var running sync.WaitGroup
	for i := range publishers {
		l := &load{users: c.load.users, keys: c.keys, parts: true, pace: seconds(publishers / c.config.Publishes)}
		l.loud.Store(int64(len(l.users)))
		if i%4 == 0 {
			l.loud.Store(int64(max(1, len(l.users)/100)))
		}

		name := fmt.Sprintf("%d.%d", c.config.Index, i)
		p := newPublisher(name, c.config.Nodes, l, c.h, chance(uint64(c.config.Index), uint64(1+i)))
		running.Go(func() { p.run(stop, giveUp) })
	}

	wait()
	stopPublishers()

	timeout := time.AfterFunc(c.size.patience, abandon)
	defer timeout.Stop()
	running.Wait()
}

// check judges the history and the logs in Redis.
func (c *fleetClients) check() tally {
	events := c.h.all()
	logs := c.logs(c.load.users)
	rec := recording{Scenario: c.scenario.name, Seed: seed, Promise: promise{Parts: true, Untimed: true}, events: append(events, logs...)}

	l := newLedger(rec.events, rec.Promise)
	broken := l.check()

	result := tally{Requests: l.measure("").acked, Notifications: len(logs), Violations: map[rule]int{}}
	for _, v := range broken {
		result.Violations[v.Rule]++
	}
	if len(broken) > 0 {
		result.Examples = fmt.Sprintf("%shistory: %s\n", digest(broken), rec.keep(c.t))
	}

	result.Reconnects = -len(l.devices)
	for _, s := range l.streams {
		if !s.taken() {
			result.Rejected++
			continue
		}

		result.Reconnects++
		for _, f := range s.frames {
			if f.Frame == "notification" && f.ID <= s.frames[0].Last {
				result.Replayed++
			}
		}
	}

	return result
}
