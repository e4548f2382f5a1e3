package stream

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"herald/auth"
	"herald/hub"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/stream/transport"
	"herald/sessions"
)

// inBubble runs a test on its own clock, as on an event loop and with the library.
func inBubble(t *testing.T, test func(t *testing.T, n *node)) {
	for name, library := range map[string]bool{"loop": false, "library": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(t)
				n.library = library
				test(t, n)
			})
		})
	}
}

func TestAResumingClientGetsEveryNotificationOnceAndInOrder(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.publishMany(3)
		n.onRead = n.publish // 4 is announced after the log was read, and before the socket is live
		c := n.connect(Admission{Resume: 1, Resuming: true})
		c.expect("hello 3", "2", "3", "4")
		n.publish()
		c.expect("5")
	})
}

// Until the node has subscribed to the user's messages, only the log has them.
func TestWhatIsPublishedBeforeTheSubscriptionArrives(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.publish()
		n.onFollow = n.publish
		c := n.connect(Admission{Resume: 1, Resuming: true})
		c.expect("hello 2", "2")
		n.publish()
		c.expect("3")
	})
}

// A client that has a notification has every older change, wherever its connection is cut.
func TestAChangeComesBeforeNewerNotifications(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.publishMany(3)
		n.recall(1)
		n.publishMany(inbox.MaxPage + 1) // two pages
		n.onRead = func() {
			n.recall(2) // announced at once, and again before the next page
			n.recall(4) // announced before the page that has 4
		}
		c := n.connect(Admission{Resume: 3, Resuming: true})
		c.expect("hello 504", "recall 2", "recall 4", "recall 1", "recall 2")
		for id := range inbox.MaxPage {
			c.expect(fmt.Sprint(id + 4))
		}
		c.expect("recall 2", "recall 4", "504")
		n.publishMany(2)
		c.expect("505", "506")

		n.recall(3)
		c.expect("recall 3")
		n.connect(Admission{Resume: 506, Resuming: true}).expect("hello 506", "recall 3")
		n.set(func() { n.changes = append(n.changes, make([]change, 1000)...) })
		n.recall(3)
		n.connect(Admission{Resume: 506, Resuming: true}).expect("hello 506", "gap 0 507")
	})
}

func TestAResumeThroughManyPagesKeepsTheOrder(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.publishMany(1201) // three pages
		n.onRead = n.publish
		c := n.connect(Admission{Resuming: true})
		c.expect("hello 1201")
		for id := range 1202 {
			c.expect(fmt.Sprint(id + 1))
		}
		n.publish()
		c.expect("1203")
	})
}

func TestResumesAreCountedByWhatTheyHadMissed(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.publishMany(3)
		n.connect(Admission{Resume: 1, Resuming: true}).expect("hello 3", "2", "3")
		n.connect(Admission{Resume: 3, Resuming: true}).expect("hello 3")
		n.connect(Admission{}).expect("hello 3")
		n.poll(Admission{Resume: 1, Resuming: true}, time.Second)
		synctest.Wait()
		if c := n.streams.Resumes(); c.Sum != 2 || c.Buckets[0] != 1 || c.Buckets[2] != 1 {
			t.Errorf("counted %+v, want one stream that had missed 2, and one that had missed nothing", c)
		}
	})
}

func TestAGapFrameTellsWhatTheLogHasLost(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.publishMany(5)
		n.set(func() { n.entries = n.entries[3:] })
		n.connect(Admission{Resume: 1, Resuming: true}).expect("hello 5", "gap 1 4", "4", "5")
		n.connect(Admission{Resume: 9, Resuming: true}).expect("hello 5", "gap 9 0")
		n.set(func() { n.entries = nil })
		n.connect(Admission{Resume: 4, Resuming: true}).expect("hello 5", "gap 4 0")
	})
}

func TestAClientHasAValidTicketHoweverLongItIsConnected(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.set(func() {
			n.sessions["ab"] = time.Now().Add(time.Hour)
			n.tickets = func(p auth.Principal) string {
				if p.UserID != testUser || p.SessionHandle != "ab" || p.Method != auth.MethodSession {
					t.Errorf("ticket for %+v", p)
				}
				return "new"
			}
		})
		c := n.connect(Admission{Session: "ab", Ticket: "first"})
		c.expect("hello 0")
		last := time.Now()
		for range 3 {
			for frame := c.next(); frame != "ticket"; frame = c.next() {
				if frame != fmt.Sprint("opcode ", opPing) {
					t.Fatalf("got %s", frame)
				}
				c.write(clientFrame(finBit|opPong, ""))
			}
			if age := time.Since(last); age >= auth.TicketLife-time.Minute || age < time.Minute {
				t.Errorf("a new ticket after %v", age)
			}
			last = time.Now()
		}
	})
}

func TestEarlyFramesAreAnsweredAfterHello(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		conn, end := n.pipe()
		c := &client{t: t, conn: end}
		defer end.Close()
		early := clientFrame(finBit|opText, `{"type":"ping"}`)
		if err := n.openWebSocket(conn, []byte("HEAD\r\n\r\n"), early, Admission{UserID: testUser}); err != nil {
			t.Fatal(err)
		}
		c.send(`{"type":"read","upTo":1}`)
		c.readFrom(end)
		c.skipHead()
		c.expect("hello 0", "pong", "read")
	})
}

// Without Redis there is no hello. The client is refused at once, and does not wait on a
// connection that looks open.
func TestAStreamThatCannotSayHelloIsRefused(t *testing.T) {
	refuse := map[string]func(n *node){
		"no state":        func(n *node) { n.down = true },
		"no subscription": func(n *node) { n.deaf = true },
	}
	for name, c := range map[string]struct {
		open func(*node) opener
		want []string
	}{
		"WebSocket": {func(n *node) opener { return n.openWebSocket },
			[]string{"HTTP/1.1 503 Service Unavailable\r\n", "\r\nRetry-After: 1\r\n", `"error":"unavailable"`}},
		"events": {func(n *node) opener { return n.streams.OpenEvents },
			[]string{"HEAD\r\n\r\n", "\nretry: ", "\nevent: bye\n"}},
	} {
		for cause, refuse := range refuse {
			t.Run(name+", "+cause, func(t *testing.T) {
				inBubble(t, func(t *testing.T, n *node) {
					n.set(func() { refuse(n) })
					conn, end := n.pipe()
					defer end.Close()
					early := clientFrame(finBit|opText, `{"type":"ping"}`)
					if err := c.open(n)(conn, []byte("HEAD\r\n\r\n"), early, Admission{UserID: testUser}); err != nil {
						t.Fatal(err)
					}
					answer, err := io.ReadAll(end)
					for _, part := range c.want {
						if !strings.Contains(string(answer), part) {
							t.Errorf("%q is not in the answer, %v:\n%s", part, err, answer)
						}
					}
					if strings.Contains(string(answer), `"hello"`) || strings.Contains(string(answer), "pong") {
						t.Errorf("the answer is\n%s", answer)
					}
					synctest.Wait()
					if n, _ := n.hub.Count(); n != 0 {
						t.Errorf("%d sockets are left", n)
					}
				})
			})
		}
	}
}

func TestADrainSaysGoodbyeAndRefusesJoins(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		c := n.connect(Admission{})
		c.expect("hello 0")
		drained := make(chan struct{})
		go func() { n.hub.Drain(context.Background(), 10*time.Second); close(drained) }()
		c.expect("bye 4101", "close 4101")
		c.write(clientFrame(finBit|opClose, "\x10\x05"))
		c.expect("end")
		<-drained
		n.connect(Admission{}).expect("bye 4101", "close 4101", "end")
	})
}

func TestTenInvalidFramesCloseWith4003(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		c := n.connect(Admission{})
		c.expect("hello 0")
		for range maxInvalid {
			c.send("?")
		}
		c.expect(repeat("error", maxInvalid)...)
		c.expect("bye 4003", "close 4003", "end")
	})
}

func TestATokenExtendsTheConnectionOfItsUser(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		start := time.Now()
		n.tokens["fresh"] = auth.Principal{UserID: testUser, Expires: start.Add(40 * time.Second)}
		n.tokens["another"] = auth.Principal{UserID: "43", Expires: start.Add(time.Hour)}
		c := n.connect(Admission{Expires: start.Add(20 * time.Second)})
		c.expect("hello 0")
		c.send(`{"type":"token","token":"another"}`)
		c.expect("error")
		c.send(`{"type":"token","token":"fresh"}`)
		time.Sleep(22 * time.Second)
		c.send(`{"type":"ping"}`)
		c.expect("pong")
		for {
			if got := c.next(); got != "opcode 9" { // our ping
				if got != "bye 4001" {
					t.Fatalf("got %s, want bye 4001", got)
				}
				break
			}
		}
		if lived := time.Since(start); lived < 40*time.Second || lived > 42*time.Second {
			t.Errorf("closed after %v, want 40 s", lived)
		}
	})
}

func TestATokenDoesNotExtendTheConnectionOfASession(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.tokens["fresh"] = auth.Principal{UserID: testUser, Expires: time.Now().Add(time.Hour)}
		n.sessions["handle"] = time.Now().Add(time.Hour)
		c := n.connect(Admission{Session: "handle", Expires: time.Now().Add(time.Hour)})
		c.expect("hello 0")
		c.send(`{"type":"token","token":"fresh"}`)
		c.expect("error")
	})
}

// A client may send until it has received the close frame.
func TestARevokedClientChangesNothing(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		c := n.connect(Admission{})
		c.expect("hello 0")
		c.send(`{"type":"ack","upTo":1}`)
		synctest.Wait()
		n.hub.RevokeAll(testUser)
		c.send(`{"type":"ack","upTo":2}`)
		synctest.Wait()
		n.set(func() {
			if n.acknowledged != 1 {
				t.Errorf("it acknowledged %d, want 1, from before the revocation", n.acknowledged)
			}
		})
		c.expect("bye 4002", "close 4002")
	})
}

func TestAPolledSessionThatEndsClosesWith4002(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.sessions["handle"] = time.Now().Add(time.Hour)
		c := n.connect(Admission{Session: "handle", Expires: time.Now().Add(time.Hour)})
		c.expect("hello 0")
		synctest.Wait() // the check at the join has found the session
		n.set(func() { delete(n.sessions, "handle") })
		c.expect("opcode 9", "bye 4002", "close 4002") // a ping at 25 s, the check at 30 s
	})
}

// A part of a Redis Cluster that does not answer says nothing about its sessions, and keeps no
// other from being checked.
func TestASessionIsCheckedWhileAnotherCannotBeRead(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		hour := time.Now().Add(time.Hour)
		n.sessions["ended"], n.sessions["unread"] = hour, hour
		ended := n.connect(Admission{Session: "ended", Expires: hour})
		unread := n.connect(Admission{Session: "unread", Expires: hour})
		ended.expect("hello 0")
		unread.expect("hello 0")
		synctest.Wait()
		n.set(func() { delete(n.sessions, "ended"); n.unread = "unread" })
		n.streams.Recheck()
		ended.expect("bye 4002", "close 4002")
		unread.send(`{"type":"ping"}`)
		unread.expect("pong")
		n.set(func() { delete(n.sessions, "unread"); n.unread = "" })
		unread.expect("bye 4002", "close 4002")
	})
}

func TestAMessageMustBeCompleteWithinTenSeconds(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		c := n.connect(Admission{})
		c.expect("hello 0")
		ping := clientFrame(finBit|opText, `{"type":"ping"}`)
		c.write(ping[:5])
		time.Sleep(messageTimeout - time.Second)
		c.write(ping[5:])
		c.expect("pong")
		start := time.Now()
		for _, b := range ping[:5] { // slowly, but never silent
			c.write([]byte{b})
			time.Sleep(time.Second)
		}
		c.expect("end")
		if took := time.Since(start); took < messageTimeout || took > messageTimeout+2*time.Second {
			t.Errorf("closed after %v, want %v", took, messageTimeout)
		}
	})
}

// A busy client's segments often end within a frame.
func TestEachMessageHasItsOwnTenSeconds(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		for answer, frame := range map[string][]byte{
			"pong":                        clientFrame(finBit|opText, `{"type":"ping"}`),
			fmt.Sprint("opcode ", opPong): clientFrame(finBit|opPing, "ping"),
		} {
			c := n.connect(Admission{})
			c.expect("hello 0")
			c.write(frame[:5])
			for range 3 {
				time.Sleep(messageTimeout / 2)
				c.write(slices.Concat(frame[5:], frame[:5]))
				c.expect(answer)
			}
		}
	})
}

func TestACloseFrameIsAnsweredAndEndsTheConnection(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		for payload, want := range map[string][]string{
			"\x0f\xa0goodbye": {"close 4000", "end"},
			"\x03\xe7":        {"bye 1002", "close 1002", "end"},
			"\x03\xe8\xff":    {"bye 1007", "close 1007", "end"},
		} {
			c := n.connect(Admission{})
			c.expect("hello 0")
			c.write(clientFrame(opText, "half a mess"))
			c.write(clientFrame(finBit|opClose, payload))
			c.expect(want...)
		}
	})
}

func TestTheEndFollowsTheGoodbyeToAClientThatBrokeTheProtocolAtOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		for _, row := range []struct {
			data []byte
			code int
		}{
			{[]byte("\x81\x01x"), 1002}, // unmasked
			{clientFrame(finBit|opText, strings.Repeat("x", notify.MaxClientFrame+1)), 1009},
			{clientFrame(finBit|opText, "\xff"), 1007},
			{clientFrame(finBit|opBinary, "x"), 1003},
		} {
			c := n.connect(Admission{})
			c.expect("hello 0")
			start := time.Now()
			c.write(row.data)
			c.expect(fmt.Sprint("bye ", row.code), fmt.Sprint("close ", row.code), "end")
			if took := time.Since(start); took != 0 {
				t.Errorf("%d: the end came after %v", row.code, took)
			}
		}
	})
}

func TestAClientThatIsBehindGetsItsQueueAndTheAnswerToItsClose(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		c := n.connect(Admission{})
		c.expect("hello 0")
		const size = 20 << 10
		for range 8 { // more than the connection's buffer
			n.cork.Deliver(testUser, notify.Frame{Event: "notification", JSON: strings.Repeat("x", size)})
			n.cork.Uncork()
		}
		c.write(clientFrame(finBit|opClose, "\x03\xe8"))
		synctest.Wait()
		all, err := io.ReadAll(c.r)
		if want := 8 * (size + 4); err != nil || len(all) != want+4 || string(all[want:]) != "\x88\x02\x03\xe8" {
			t.Errorf("%d bytes, ending in %q, %v; want 8 frames and the answer to the close", len(all), all[max(0, len(all)-4):], err)
		}
	})
}

func TestAFloodOfEmptyFramesClosesTheConnection(t *testing.T) {
	for frames, closed := range map[int]uint64{2048: 0, 2049: 1} {
		inBubble(t, func(t *testing.T, n *node) {
			c := n.connect(Admission{})
			c.write(bytes.Repeat(clientFrame(finBit|opPong, ""), frames))
			synctest.Wait()
			if got := n.hub.Stats().Closed[notify.CloseMisuse]; got != closed {
				t.Errorf("%d frames close %d connections with 4003, want %d", frames, got, closed)
			}
		})
	}
}

func TestAnEventStreamHasABudgetForWhatTheClientSends(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		c := n.open(n.streams.OpenEvents, Admission{})
		c.write(make([]byte, inboundBurst))
		time.Sleep(time.Second)
		c.write(make([]byte, inboundRate))
		if sockets, _ := n.hub.Count(); sockets != 1 {
			t.Fatal("closed within the budget")
		}
		go func() { _, _ = c.conn.Write(make([]byte, 1024)) }()     // too much
		_ = c.conn.SetReadDeadline(time.Now().Add(5 * time.Second)) // before the first heartbeat
		all, err := io.ReadAll(c.r)
		if text := string(all); err != nil || !strings.Contains(text, "event: bye\ndata: ") || !strings.Contains(text, `"code":4003`) {
			t.Errorf("%q, %v; want a bye frame with 4003", text, err)
		}
	})
}

// noConn is a connection that takes everything.
type noConn struct{ transport.Conn }

func (noConn) Write(p []byte) (int, error) { return len(p), nil }
func (noConn) CloseWrite()                 {}
func (noConn) Close()                      {}

// A mass disconnect must not build a library connection for each close frame.
func TestCloseAndInvalidFramesBuildNoLibraryConnection(t *testing.T) {
	h := hub.New(hub.Options{})
	defer h.Close()
	s := New(Deps{Hub: h}, Options{})
	defer s.cancel()
	for name, data := range map[string][]byte{
		"close":                     clientFrame(finBit|opClose, "\x03\xe8"),
		"a fragment, then a close":  append(clientFrame(opText, "x"), clientFrame(finBit|opClose, "\x03\xe8")...),
		"reserved bit":              clientFrame(finBit|0x40|opText, "x"),
		"continuation of nothing":   clientFrame(finBit|opContinuation, "x"),
		"text inside a message":     append(clientFrame(opText, "x"), clientFrame(finBit|opText, "y")...),
		"a message over the limit":  clientFrame(finBit|opText, strings.Repeat("x", notify.MaxClientFrame+1)),
		"a close with half a code ": clientFrame(finBit|opClose, "\x03"),
	} {
		const runs = 50
		streams := make([]*webSocketStream, runs+1) // AllocsPerRun warms up once
		for i := range streams {
			streams[i] = &webSocketStream{}
			streams[i].s, streams[i].sock = s, h.NewSocket(testUser, "", webSocket, noConn{})
		}
		i := 0
		allocs := testing.AllocsPerRun(runs, func() {
			streams[i].Receive(data)
			i++
		})
		if allocs > 8 || len(s.parsers.idle) > 0 {
			t.Errorf("%s: %v allocations, %d library connections", name, allocs, len(s.parsers.idle))
		}
		for _, st := range streams {
			st.sock.End()
		}
	}
}

// Others wait while garbage is collected.
func TestAFloodOfPingsMakesLessGarbageThanItHasBytes(t *testing.T) {
	h := hub.New(hub.Options{})
	defer h.Close()
	flood := bytes.Repeat(clientFrame(finBit|opPing, ""), 10_000)
	const clients = 50
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range clients {
		ws := &webSocketStream{}
		ws.sock = h.NewSocket(testUser, "", webSocket, noConn{})
		ws.Receive(flood[:3]) // the others arrive behind the beginning of a frame
		ws.Receive(flood[3:])
		ws.sock.End()
	}
	runtime.ReadMemStats(&after)
	if got := (after.TotalAlloc - before.TotalAlloc) / clients; got > uint64(len(flood)) {
		t.Errorf("%d bytes of garbage for %d bytes of pings", got, len(flood))
	}
}

var (
	_ PolledSessions = (*node)(nil)
	_ Sessions       = (*sessions.Store)(nil)
)

// The library takes the end of its input for the end of a message.
func TestAMessageThatIsCutOffIsNotHandled(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		c := n.connect(Admission{})
		c.expect("hello 0")
		c.write(clientFrame(opText, `{"type":"ping"}`))
		_ = c.conn.(*pipeEnd).up.Close()
		c.expect("end")
	})
}

// The library gives up on a control frame that it cannot write or read within five seconds.
func TestASlowClientMayPing(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		c := n.connect(Admission{})
		c.expect("hello 0")
		n.announce(notify.Frame{Event: "notification", JSON: `{"type":"large"}` + strings.Repeat(" ", 60<<10)})
		ping := clientFrame(finBit|opPing, "slow")
		c.write(ping[:7])
		time.Sleep(messageTimeout - time.Second)
		c.write(ping[7:])
		time.Sleep(10 * time.Second)
		c.expect("large", fmt.Sprint("opcode ", opPong))
	})
}
