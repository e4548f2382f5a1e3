package email

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/mail"
	"net/textproto"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"herald/internal/delivery"
	"herald/internal/testing/channeltest"
	"herald/internal/testing/mailtest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func anyone(_ context.Context, userID string) (Contact, error) {
	return Contact{Email: userID + "@example.com", LinkKey: "key"}, nil
}

// rig is a channel behind a gate whose pauses end only when the test says so.
type rig struct {
	*Channel
	gate  *delivery.Gate
	t     *testing.T
	clock atomic.Int64
	log   bytes.Buffer
}

func newRig(t *testing.T, serverURL string, contacts Contacts) *rig {
	server, err := ParseServer(serverURL)
	if err != nil {
		t.Fatal(err)
	}
	r := &rig{t: t}
	r.Channel = New(contacts, Options{
		Server: server, From: &mail.Address{Name: "Ácme", Address: "notify@example.com"}, PublicURL: app,
		Connections: 8, Log: slog.New(slog.NewTextHandler(&r.log, nil)),
	})
	r.pool.now = func() time.Time { return time.Unix(1, r.clock.Load()) }
	r.gate = delivery.NewGate(delivery.GateOptions{Log: r.o.Log, Now: r.pool.now, TroubleTTL: delivery.TroubleLasts})
	t.Cleanup(r.Close)
	return r
}

// Send does what the channel's queue does.
func (r *rig) Send(ctx context.Context, m delivery.Message) ([]delivery.Outcome, error) {
	if wait := r.gate.Admit(); wait > 0 {
		return []delivery.Outcome{{Result: delivery.Pause, RetryAfter: wait, Status: r.trouble().Status}}, nil
	}
	defer r.gate.Abandon()
	outcomes, err := r.Channel.Send(ctx, m)
	for i, o := range outcomes {
		outcomes[i] = r.gate.Observe(m.UserID, m.EventID(), o)
	}
	return outcomes, err
}

func (r *rig) trouble() delivery.Trouble { return r.gate.Report().Trouble }

func hello(userID string) delivery.Message {
	return delivery.Message{UserID: userID, ID: 1, Frame: `{"message":"Hello"}`}
}

func (r *rig) expect(result delivery.Result, status int) delivery.Outcome {
	r.t.Helper()
	got, err := r.Send(r.t.Context(), hello("ana"))
	if err != nil || len(got) != 1 || got[0].Result != result || got[0].Status != status {
		r.t.Fatalf("%+v, %v; want the result %d with %d", got, err, result, status)
	}
	return got[0]
}

func TestConformance(t *testing.T) {
	channeltest.Run(t, func(t *testing.T) channeltest.Rig {
		server := mailtest.Start(t, mailtest.Plain)
		var known sync.Map
		var broken atomic.Bool
		r := newRig(t, server.URL, func(ctx context.Context, userID string) (Contact, error) {
			if _, ok := known.Load(userID); broken.Load() {
				return Contact{}, errors.New("no storage")
			} else if !ok {
				return Contact{}, nil
			}
			return anyone(ctx, userID)
		})
		return channeltest.Rig{Channel: r, KeepsReceivers: true, Break: func() { broken.Store(true) }, Add: func(userID string) channeltest.Receiver {
			known.Store(userID, true)
			return channeltest.Receiver{
				Got: func() (got []channeltest.Received) {
					for _, m := range server.List() {
						if m.To[0].Address == userID+"@example.com" {
							got = append(got, channeltest.Received{Key: m.MessageID, Body: server.Read(m).Text})
						}
					}
					return got
				},
				Respond: func(result delivery.Result) {
					if server.Heal(); result != delivery.Sent {
						server.Fail("Recipient", map[delivery.Result]int{delivery.Retry: 451, delivery.Refused: 553, delivery.Gone: 550}[result], 100)
					}
				},
			}
		}}
	})
}

func TestTLSAndLogin(t *testing.T) {
	for _, security := range []mailtest.Security{mailtest.StartTLS, mailtest.ImplicitTLS} {
		server := mailtest.Start(t, security)
		open := func(serverURL string) *rig {
			r := newRig(t, serverURL, anyone)
			r.o.Server.Trusted = server.Trusted
			return r
		}
		r := open(server.URL)
		for range 3 {
			r.expect(delivery.Sent, 250)
		}
		if encrypted, err := r.Check(t.Context(), ""); !encrypted || err != nil || r.Stats().Connections != 1 {
			t.Errorf("encrypted: %v, %v, %+v", encrypted, err, r.Stats())
		}
		newRig(t, server.URL, anyone).expect(delivery.Pause, 0) // an unknown certificate
		open(strings.Replace(server.URL, mailtest.Login+"@", "", 1)).expect(delivery.Pause, 530)
		wrong := open(strings.Replace(server.URL, "s3cret", "wr0ng", 1))
		var all, underWay sync.WaitGroup
		underWay.Add(20)
		contacts := wrong.contacts
		wrong.contacts = func(ctx context.Context, userID string) (Contact, error) {
			underWay.Done()
			underWay.Wait()
			return contacts(ctx, userID)
		}
		for range 20 { // attempts that are under way share one login
			all.Go(func() { _, _ = wrong.Send(t.Context(), hello("bo")) })
		}
		all.Wait()
		wrong.contacts = contacts
		if o := wrong.expect(delivery.Pause, 535); o.RetryAfter != 5*time.Second || wrong.Stats().FailedLogins != 1 {
			t.Errorf("%+v, %+v", o, wrong.Stats())
		}
		wrong.clock.Add(int64(5 * time.Second))
		if o := wrong.expect(delivery.Pause, 535); o.RetryAfter != 10*time.Second || wrong.Stats().FailedLogins != 2 {
			t.Errorf("the probe: %+v, %+v", o, wrong.Stats())
		}
		if log := wrong.log.String(); !strings.Contains(log, "the login failed") || strings.Contains(log, "wr0ng") || len(server.List()) != 3 {
			t.Errorf("%d messages; %s", len(server.List()), log)
		}
	}
}

func TestAConnectionIsReplaced(t *testing.T) {
	server := mailtest.Start(t, mailtest.Plain)
	r := newRig(t, server.URL, anyone)
	r.expect(delivery.Sent, 250)
	server.Kill()
	server.Restart()
	r.expect(delivery.Sent, 250)
	r.pool.closeIdle(idleTime)
	r.expect(delivery.Sent, 250)
	r.clock.Add(int64(idleTime))
	r.pool.closeIdle(idleTime)
	if r.expect(delivery.Sent, 250); r.Stats().Connections != 3 {
		t.Errorf("%+v, want 3 connections", r.Stats())
	}
}

func TestHeaders(t *testing.T) {
	server := mailtest.Start(t, mailtest.Plain)
	r := newRig(t, server.URL, anyone)
	own, err := templateOf(map[string]string{"subject.txt": `{{with index .Items 0}}{{if .Message.n}}{{.Message.n.x}}{{end}}{{end}}own`})
	if err != nil {
		t.Fatal(err)
	}
	r.SetTemplate(own) // it fails on this message
	m := hello("ana")
	m.Frame = `{"message":{"n":1,"title":"Hi\r\nBcc: bo@example.com =?utf-8?q?x?=","text":"a\r\n.\r\nQUIT"}}`
	if _, err := r.Send(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	summary := server.Await(1)[0]
	got := server.Read(summary)
	if summary.Subject != "Hi Bcc: bo@example.com =\u2060?utf-8?q?x?=" || !strings.Contains(got.Text, "a\r\n.\r\nQUIT") || !strings.HasSuffix(summary.MessageID, "@example.com") {
		t.Errorf("%+v\n%q", summary, got.Text)
	}
	for name, want := range map[string]string{
		"Bcc": "", "Auto-Submitted": "auto-generated", "List-Unsubscribe-Post": "List-Unsubscribe=One-Click",
		"List-Unsubscribe": "<https://app.example.com/email/unsubscribe?token=" + token("ana", "key") + ">",
	} {
		if got.Header.Get(name) != want {
			t.Errorf("%s: %q, want %q", name, got.Header.Get(name), want)
		}
	}
}

// script runs a server for what mailpit cannot do. reply gets each command's verb, and "." for the end of a
// message. It returns "" for the usual reply, or "close".
func script(t *testing.T, reply func(verb string) string) (addr string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	t.Cleanup(func() { _ = l.Close(); all.Wait() })
	usual := map[string]string{"EHLO": "250-test\r\n250 AUTH PLAIN LOGIN CRAM-MD5", "DATA": "354 go on", "QUIT": "221 bye"}
	serve := func(c *textproto.Conn) {
		defer c.Close()
		for text := "220 test"; text != "close" && c.PrintfLine("%s", text) == nil; {
			verb, err := ".", error(nil)
			if strings.HasPrefix(text, "354") {
				_, err = c.ReadDotBytes()
			} else {
				verb, err = c.ReadLine()
			}
			if err != nil {
				return
			}
			verb, _, _ = strings.Cut(verb, " ")
			text = cmp.Or(reply(verb), usual[verb], "250 ok")
		}
	}
	all.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			all.Go(func() { serve(textproto.NewConn(conn)) })
		}
	})
	return l.Addr().String()
}

func TestReplies(t *testing.T) {
	for _, c := range []struct {
		verb, reply string
		result      delivery.Result
		status      int
		blame       delivery.Blame
	}{
		{"MAIL", "451 later", delivery.Pause, 451, delivery.TheService},
		{"MAIL", "421 4.7.0 Try again later", delivery.Pause, 421, delivery.TheService},
		{"MAIL", "553 not your domain", delivery.Pause, 553, delivery.TheService},
		{"RCPT", "452 full", delivery.Retry, 452, delivery.Unclear},
		{"RCPT", "452 4.2.2 Mailbox full", delivery.Retry, 452, delivery.TheMessage},
		{"RCPT", "550 5.1.1 no ana@example.com", delivery.Refused, 550, delivery.TheMessage},
		{"RCPT", "550 5.7.1 quota of ana@example.com exceeded", delivery.Pause, 550, delivery.ProbablyTheService},
		{"RCPT", "550 5.4.5 Daily user sending limit exceeded.", delivery.Pause, 550, delivery.ProbablyTheService},
		{"RCPT", "421 bye", delivery.Pause, 421, delivery.ProbablyTheService},
		{"RCPT", "530 log in", delivery.Pause, 530, delivery.ProbablyTheService},
		{"DATA", "451 later", delivery.Retry, 451, delivery.Unclear},
		{"DATA", "554 no", delivery.Retry, 554, delivery.Unclear},
		{".", "451 later", delivery.Retry, 451, delivery.Unclear},
		{".", "552 too big", delivery.Refused, 552, delivery.TheMessage},
		{".", "close", delivery.Retry, 0, delivery.Unclear},
	} {
		t.Run(c.verb+" "+c.reply, func(t *testing.T) {
			var done atomic.Bool
			r := newRig(t, "smtp://"+script(t, func(verb string) string {
				if verb == c.verb && !done.Swap(true) {
					return c.reply
				}
				return ""
			}), anyone)
			o := r.expect(c.result, c.status)
			if o.Blame != c.blame || o.Blameless || o.Pace != (delivery.Pace{First: time.Second, Longest: 30 * time.Second}) {
				t.Errorf("%+v", o)
			}
			if r.trouble().Paused != (c.result == delivery.Pause) || r.Stats().Connections != 1 || strings.Contains(r.log.String(), "ana@") {
				t.Errorf("%+v; %s", r.Stats(), &r.log)
			}
			r.clock.Add(int64(time.Hour))
			r.expect(delivery.Sent, 250)
		})
	}
}

func TestNoCredentialsWithoutTLS(t *testing.T) {
	addr := script(t, func(verb string) string {
		if verb != "EHLO" {
			t.Errorf("the server got %s", verb)
		}
		return ""
	})
	newRig(t, "smtp://user:password@"+addr, anyone).expect(delivery.Pause, 0)
}

func TestSendEndsWithItsContext(t *testing.T) {
	for _, silent := range []string{"EHLO", "."} {
		ctx, cancel := context.WithCancel(t.Context())
		returned := make(chan struct{})
		r := newRig(t, "smtp://"+script(t, func(verb string) string {
			if verb == silent {
				cancel()
				<-returned
			}
			return ""
		}), anyone)
		got, _ := r.Send(ctx, hello("ana"))
		if close(returned); got[0].Result != delivery.Retry || r.trouble().Paused {
			t.Errorf("%s: %+v, %+v", silent, got, r.Stats())
		}
	}
}

func TestParseServer(t *testing.T) {
	for text, want := range map[string]string{
		"smtp://mail.test": "mail.test:587  ", "smtps://a%40b:p%2F@mail.test/": "mail.test:465 a@b p/", " smtp://a@b:p@[::1]:25\n": "[::1]:25 a@b p",
		"mail.test:25": "", "smtp://u:hunter2/x@mail.test": "", "smtp://hunter2@mail.test": "", "smtp://mail.test:0": "", "smtp://mail.test?tls=off": "",
	} {
		s, err := ParseServer(text)
		err = cmp.Or(err, s.Validate())
		if got := fmt.Sprint(s, " ", s.user, " ", s.password); (err != nil) != (want == "") || err == nil && got != want || strings.Contains(fmt.Sprint(err), "hunter2") {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func FuzzVerify(f *testing.F) {
	f.Add(token("ana", "key"))
	f.Add(token("ana", "other"))
	f.Add("Ym8." + strings.Split(token("ana", "key"), ".")[1])
	f.Fuzz(func(t *testing.T, given string) {
		link, err := Contacts(anyone).Verify(t.Context(), given, "")
		userID := link.UserID
		if err == nil && given != token(userID, "key") || given == token("ana", "key") && userID != "ana" {
			t.Errorf("%q, %v", userID, err)
		}
	})
}
