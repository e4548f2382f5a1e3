package foreign

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"go.uber.org/goleak"

	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
	"herald/sessions"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(redistest.Settled(m)) }

const (
	id     = "Vb2xTqk1-_9LwZ0aYQm3nC8dE5fGhIjK"
	secret = "keyboard cat"
	alice  = `{"cookie":{"originalMaxAge":1000,"expires":"2020-01-01T00:00:00.000Z","httpOnly":true,"path":"/"},"passport":{"user":"alice"}}`
)

// onAll runs a test as onBoth does, and on a cluster.
func onAll(t *testing.T, test func(t *testing.T, rdb redis.UniversalClient)) {
	onBoth(t, test)
	t.Run("cluster", func(t *testing.T) { test(t, redistest.StartCluster(t, 3, false).Client()) })
}

func onBoth(t *testing.T, test func(t *testing.T, rdb redis.UniversalClient)) {
	t.Run("miniredis", func(t *testing.T) {
		m := miniredis.RunT(t)
		m.ClockTTL(true)
		rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: m.Addr()}, time.Minute))
		t.Cleanup(func() { _ = rdb.Close() })
		test(t, rdb)
	})
	t.Run("redis", func(t *testing.T) { test(t, redistest.Start(t).Client()) })
}

// newStore has the time that a loaded machine takes.
func newStore(rdb redis.UniversalClient, format Format, o Options) *Store {
	o.Budget = time.Minute
	if format == Express && o.Secrets == nil {
		o.Secrets = []string{secret}
	}
	return New(rdb, format, o)
}

func set(t *testing.T, rdb redis.UniversalClient, key, value string, ttl time.Duration) {
	t.Helper()
	if err := rdb.Set(t.Context(), key, value, ttl).Err(); err != nil {
		t.Fatal(err)
	}
}

func wantErr(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

func signed(id, secret string) string {
	return "s:" + id + "." + string(sign(id, []byte(secret)))
}

// encoded is how the cookie package of Node writes a value.
func encoded(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

func TestExpressCookies(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redis.UniversalClient) {
		set(t, rdb, "sess:"+id, alice, time.Hour)
		for _, long := range []string{strings.Repeat("a", MaxIDBytes+1), strings.Repeat("a", MaxIDBytes), "short-7", "../../etc", "a b c d e f", id + "*", id + "\x00", id + ".x", "ana:7f3e", "s:ana", "jörg+1%/{a}", "\xff" + id} {
			set(t, rdb, "sess:"+long, alice, time.Hour)
		}
		s := newStore(rdb, Express, Options{Secrets: []string{"a new secret", secret}})
		good := signed(id, secret)
		for name, c := range map[string]struct {
			cookie string
			ok     bool
		}{
			"as browsers send it":      {encoded(good), true},
			"decoded":                  {good, true},
			"newest secret":            {encoded(signed(id, "a new secret")), true},
			"long id":                  {signed(strings.Repeat("a", MaxIDBytes), secret), true},
			"longer id":                {signed(strings.Repeat("a", MaxIDBytes+1), secret), true},
			"short id":                 {signed("short-7", secret), true},
			"path in the id":           {signed("../../etc", secret), true},
			"spaces in the id":         {encoded(signed("a b c d e f", secret)), true},
			"pattern in the id":        {signed(id+"*", secret), true},
			"colon in the id":          {encoded(signed("ana:7f3e", secret)), true},
			"s: in the id":             {encoded(signed("s:ana", secret)), true},
			"s: only in the id":        {encoded(signed("s:ana", secret)[2:]), true},
			"other characters":         {encoded(signed("jörg+1%/{a}", secret)), true},
			"id that is not UTF-8":     {encoded(signed("\xff"+id, secret)), false},
			"empty id":                 {signed("", secret), false},
			"no s:, other secret":      {signed(id, "another secret")[2:], false},
			"NUL in the id":            {signed(id+"\x00", secret), false},
			"dot in the id":            {signed(id+".x", secret), true},
			"another session":          {signed("another-session", secret), false},
			"other secret":             {encoded(signed(id, "another secret")), false},
			"empty secret":             {encoded(signed(id, "")), false},
			"other id, same signature": {strings.Replace(good, "s:V", "s:v", 1), false},
			"unsigned":                 {"s:" + id, false},
			"empty signature":          {"s:" + id + ".", false},
			"bare id":                  {id, false},
			"no s:":                    {good[2:], true},
			"capital s":                {"S" + good[1:], false},
			"padded signature":         {good + "=", false},
			"encoded twice":            {encoded(encoded(good)), false},
			"trailing space":           {good + " ", false},
			"tampered signature":       {good[:len(good)-1], false},
			"bad escape":               {"%zz" + good, false},
			"empty":                    {"", false},
			"only a dot":               {"s:.", false},
		} {
			session, err := s.Use(t.Context(), c.cookie)
			if c.ok && (err != nil || session.UserID != "alice" || len(session.Handle) != 64) {
				t.Errorf("%s: %+v, %v", name, session, err)
			}
			if !c.ok {
				wantErr(t, name, err, sessions.ErrNotFound)
			}
		}
	})
}

// The vector is cookie-signature's own (its README): what Node signs, we verify.
func TestSignatureIsNodes(t *testing.T) {
	if got := "hello." + string(sign("hello", []byte("tobiiscool"))); got != "hello.DGDUkGlIkCzPz+C0B064FNgHdEjox7ch8tOBGslZ5QI" {
		t.Errorf("signed %q", got)
	}
}

func TestUsers(t *testing.T) {
	rdb := redistest.Start(t).Client()
	for _, c := range []struct{ path, json, want string }{
		{"", `{"userId":"42"}`, "42"},
		{"", `{"userId":42}`, "42"},
		{"", `{"userId":9007199254740992}`, "9007199254740992"},
		{"", `{"userId":9007199254740993}`, "9007199254740993"},
		{"", `{"userId":"auth0|5f7c"}`, "auth0|5f7c"},
		{"", `{"userId":"org:42"}`, "org:42"},
		{"", " {\n\"userId\" : 42 }", "42"},
		{"", `{"userId":"a","userId":"b"}`, "b"},
		{"", `{"userId":"\u0061nn"}`, "ann"},
		{"user.id", `{"user":{"id":"ann@example.com"}}`, "ann@example.com"},
		{"passport.user", `{"passport":{"user":7}}`, "7"},
		{"a.b.c", `{"a":{"b":{"c":"x"}}}`, "x"},
		{"", `{"userid":"42"}`, ""},
		{"", `{"UserId":"42"}`, ""},
		{"", `{"userId":-1}`, ""},
		{"", `{"userId":1.5}`, ""},
		{"", `{"userId":1.0}`, "1"},
		{"", `{"userId":1e3}`, ""},
		{"", `{"userId":null}`, ""},
		{"", `{"userId":true}`, ""},
		{"", `{"userId":""}`, ""},
		{"", `{"userId":["42"]}`, ""},
		{"", `{"userId":{"id":"42"}}`, ""},
		{"", `{"userId":"a\nb"}`, ""},
		{"", `{"userId":"\ud800"}`, ""},
		{"", `{"userId":"` + strings.Repeat("x", 200) + `"}`, ""},
		{"", `{}`, ""},
		{"", ``, ""},
		{"", `null`, ""},
		{"", `"42"`, ""},
		{"", `[{"userId":"42"}]`, ""},
		{"", `{"userId":"42"`, ""},
		{"", `{"userId":"42"} x`, ""},
		{"a.b", `{"a":"b"}`, ""},
		{"a.b", `{"a.b":"42"}`, ""},
		{"a.0", `{"a":["42"]}`, ""},
		{"", strings.Repeat(`{"userId":`, 20000), ""},
	} {
		set(t, rdb, "session:"+id, c.json, time.Hour)
		session, err := newStore(rdb, JSON, Options{UserPath: c.path}).Use(t.Context(), id)
		if c.want == "" {
			wantErr(t, fmt.Sprintf("%.60s", c.json), err, sessions.ErrNotFound)
		} else if err != nil || session.UserID != c.want {
			t.Errorf("%.60s: %q, %v; want %q", c.json, session.UserID, err, c.want)
		}
	}
}

func TestAnUnreadableSessionIsNotAMissingOne(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redis.UniversalClient) {
		s := newStore(rdb, JSON, Options{})
		_, err := s.Use(t.Context(), id)
		wantErr(t, "no key", err, sessions.ErrNotFound)
		rdb.HSet(t.Context(), "session:"+id, "userId", "42")
		_, err = s.Use(t.Context(), id)
		wantErr(t, "a hash", err, sessions.ErrUnreadable)
		rdb.Del(t.Context(), "session:"+id)
		fill := func(n int) string {
			head, tail := `{"userId":"42","x":"`, `"}`
			return head + strings.Repeat("x", n-len(head)-len(tail)) + tail
		}
		set(t, rdb, "session:"+id, fill(1<<20), time.Hour)
		if _, err = s.Use(t.Context(), id); err != nil {
			t.Errorf("1 MiB: %v", err)
		}
		set(t, rdb, "session:"+id, fill(1<<20+1), time.Hour)
		_, err = s.Use(t.Context(), id)
		wantErr(t, "more than 1 MiB", err, ErrUnavailable)
		if errors.Is(err, sessions.ErrNotFound) {
			t.Errorf("more than 1 MiB counts as missing: %v", err)
		}
	})
}

func TestExpiry(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redis.UniversalClient) {
		key, plain := "sess:"+id, newStore(rdb, Express, Options{})
		sliding := newStore(rdb, Express, Options{Slide: 2 * time.Hour})
		for _, c := range []struct {
			name      string
			s         *Store
			has, gets time.Duration
		}{
			{"read only", plain, time.Hour, time.Hour}, // whatever cookie.expires says
			{"sliding", sliding, time.Hour, 2 * time.Hour},
			{"sliding shortens nothing", sliding, 3 * time.Hour, 3 * time.Hour},
			{"no expiry", plain, 0, 0},
			{"sliding gives none", sliding, 0, 0},
		} {
			set(t, rdb, key, alice, c.has)
			if _, err := c.s.Peek(t.Context(), signed(id, secret)); err != nil {
				t.Fatalf("%s: %v", c.name, err)
			}
			if ttl := rdb.PTTL(t.Context(), key).Val(); c.has > 0 && (ttl > c.has || ttl < c.has-time.Minute) {
				t.Errorf("%s: a peek left %v of %v", c.name, ttl, c.has)
			}
			began := time.Now()
			session, err := c.s.Use(t.Context(), signed(id, secret))
			ttl := max(rdb.PTTL(t.Context(), key).Val(), 0)
			if err != nil || ttl > c.gets || c.gets-ttl > time.Minute {
				t.Errorf("%s: %v left, want %v; %v", c.name, ttl, c.gets, err)
			}
			if session.ExpiresAt.IsZero() != (c.gets == 0) {
				t.Errorf("%s: expires at %v", c.name, session.ExpiresAt)
			}
			// The clock and the rest of the lifetime are read at different moments, and rounded to milliseconds.
			want := rdb.PExpireTime(t.Context(), key).Val()
			if c.gets > 0 && (time.Duration(session.ExpiresAt.UnixNano())-want).Abs() > time.Millisecond+time.Since(began) {
				t.Errorf("%s: expires at %d, the key at %d", c.name, session.ExpiresAt.UnixMilli(), want.Milliseconds())
			}
		}
	})
}

func TestExpiries(t *testing.T) {
	onAll(t, func(t *testing.T, rdb redis.UniversalClient) {
		s := newStore(rdb, JSON, Options{Slide: 10 * time.Hour})
		var held []sessions.Ref
		use := func(name, value string) {
			t.Helper()
			set(t, rdb, "session:"+name, value, time.Hour)
			session, err := s.Use(t.Context(), name)
			if err != nil {
				t.Fatal(err)
			}
			held = append(held, sessions.Ref{Handle: session.Handle, UserID: session.UserID})
		}
		pad := strings.Repeat("x", batchBytes/batchKeys*5/4) // so that a round trip has fewer than batchKeys
		for i := range 2*batchKeys + 1 {
			use(fmt.Sprintf("session-%d", i), `{"userId":"42","pad":"`+pad+`"}`)
		}
		rdb.Del(t.Context(), "session:session-0")
		set(t, rdb, "session:session-1", `{"userId":"43"}`, time.Hour)
		set(t, rdb, "session:session-2", `{"userId":42}`, 0)
		set(t, rdb, "session:session-3", `{"userId":null}`, time.Hour)
		rdb.PExpire(t.Context(), "session:session-4", 2*time.Hour)
		held = append(held, sessions.Ref{Handle: sessions.Handle("never-used"), UserID: "42"})
		set(t, rdb, "session:never-used", `{"userId":"42"}`, time.Hour)
		set(t, rdb, "session:", `{"userId":"42"}`, time.Hour)
		got, err := s.Expiries(t.Context(), held)
		if err != nil || len(got) != len(held) {
			t.Fatalf("%d expiries of %d, %v", len(got), len(held), err)
		}
		for i, expires := range got {
			gone := i == 0 || i == 1 || i == 3 || i == len(got)-1
			if expires.IsZero() != gone {
				t.Errorf("session %d: %v", i, expires)
			}
			left := time.Until(expires)
			switch {
			case gone:
			case i == 2 && left < Forever-time.Hour:
				t.Errorf("without expiry: %v", left)
			case i == 4 && (left > 2*time.Hour || left < 2*time.Hour-5*time.Minute):
				t.Errorf("lengthened to 2h: %v", left)
			case i > 4 && (left > 10*time.Hour || left < 10*time.Hour-5*time.Minute):
				t.Errorf("session %d: %v left of the 10h that its use gave it", i, left)
			}
		}
		if none, err := s.Expiries(t.Context(), nil); len(none) != 0 || err != nil {
			t.Errorf("of nothing: %v, %v", none, err)
		}
	})
}

// A session that changes hands is known for both users: the first one's
// connections end with the look that its change brings.
func TestSessionOfTwoUsers(t *testing.T) {
	rdb := redistest.Start(t).Client()
	s := newStore(rdb, JSON, Options{})
	for _, user := range []string{"ann", "bob", "bob"} {
		set(t, rdb, "session:"+id, `{"userId":"`+user+`"}`, time.Hour)
		if _, err := s.Use(t.Context(), id); err != nil {
			t.Fatal(err)
		}
	}
	handle := sessions.Handle(id)
	if got := fmt.Sprint(s.Users(handle)); got != "[ann bob]" {
		t.Errorf("users %s", got)
	}
	got, err := s.Expiries(t.Context(), []sessions.Ref{{Handle: handle, UserID: "ann"}, {Handle: handle, UserID: "bob"}})
	if err != nil || !got[0].IsZero() || got[1].IsZero() {
		t.Errorf("ann's and bob's: %v, %v", got, err)
	}
}

func TestForget(t *testing.T) {
	rdb := redistest.Start(t).Client()
	s := newStore(rdb, JSON, Options{})
	for _, name := range []string{"session-new", "session-old", "session-held"} {
		set(t, rdb, "session:"+name, `{"userId":"42"}`, time.Hour)
		if _, err := s.Use(t.Context(), name); err != nil {
			t.Fatal(err)
		}
		if name != "session-new" {
			s.known[sessions.Handle(name)].used = time.Now().Add(-2 * memory)
		}
	}
	s.Forget(map[string]bool{sessions.Handle("session-held"): true})
	for name, want := range map[string]int{"session-new": 1, "session-old": 0, "session-held": 1} {
		if got := s.Users(sessions.Handle(name)); len(got) != want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestRedisStopped(t *testing.T) {
	server := redistest.Start(t)
	rdb := server.Client()
	set(t, rdb, "sess:"+id, alice, time.Hour)
	s := New(rdb, Express, Options{Secrets: []string{secret}, Budget: 50 * time.Millisecond})
	session, err := newStore(rdb, Express, Options{}).Use(t.Context(), signed(id, secret))
	if err != nil {
		t.Fatal(err)
	}
	s.remember(id, session)
	wantOutage := func(t *testing.T) {
		t.Helper()
		for name, ask := range map[string]func(context.Context) error{
			"Use":  func(ctx context.Context) error { _, err := s.Use(ctx, signed(id, secret)); return err },
			"Peek": func(ctx context.Context) error { _, err := s.Peek(ctx, signed(id, secret)); return err },
			"Expiries": func(ctx context.Context) error {
				_, err := s.Expiries(ctx, []sessions.Ref{{Handle: session.Handle, UserID: "alice"}})
				return err
			},
			"Notified": func(ctx context.Context) error { _, err := s.Notified(ctx); return err },
		} {
			if err := ask(t.Context()); !errors.Is(err, ErrUnavailable) || errors.Is(err, sessions.ErrNotFound) {
				t.Errorf("%s: %v", name, err)
			}
		}
		_, err := s.Use(t.Context(), signed(id, "another secret"))
		wantErr(t, "a bad signature needs no Redis", err, sessions.ErrNotFound)
	}
	server.Stop()
	wantOutage(t)
	server.Continue()
	server.Kill()
	wantOutage(t)
}

func TestErrorsShowNoSecret(t *testing.T) {
	m := miniredis.RunT(t)
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: m.Addr()}, time.Minute))
	defer func() { _ = rdb.Close() }()
	s := newStore(rdb, Express, Options{})
	_, missing := s.Use(t.Context(), signed(id, secret))
	m.SetError("LOADING Redis is loading the dataset in memory")
	_, away := s.Use(t.Context(), signed(id, secret))
	for _, err := range []error{missing, away} {
		if err == nil || strings.Contains(err.Error(), id) || strings.Contains(err.Error(), secret) {
			t.Errorf("error %v", err)
		}
	}
}

func TestCookieSecretsAreReplacedWhileInUse(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redis.UniversalClient) {
		set(t, rdb, "sess:"+id, alice, time.Hour)
		s := newStore(rdb, Express, Options{})
		if _, err := s.Use(t.Context(), signed(id, secret)); err != nil {
			t.Fatal(err)
		}
		s.SetSecrets([]string{"a new secret"})
		if _, err := s.Use(t.Context(), signed(id, secret)); !errors.Is(err, sessions.ErrSignature) {
			t.Errorf("a cookie with the old secret: %v", err)
		}
		if _, err := s.Use(t.Context(), signed(id, "a new secret")); err != nil {
			t.Errorf("a cookie with the new one: %v", err)
		}
	})
}

// replySizes records the most bytes of sessions that one round trip has returned, and the bytes of all.
type replySizes struct{ largest, total int }

func (*replySizes) DialHook(next redis.DialHook) redis.DialHook { return next }

func (r *replySizes) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		defer r.record(cmd)
		return next(ctx, cmd)
	}
}

func (r *replySizes) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		defer r.record(cmds...)
		return next(ctx, cmds)
	}
}

func (r *replySizes) record(cmds ...redis.Cmder) {
	bytes := 0
	for _, cmd := range cmds {
		if script, ok := cmd.(*redis.Cmd); ok {
			if pair, _ := script.Slice(); len(pair) > 0 {
				value, _ := pair[0].(string)
				bytes += len(value)
			}
		}
	}

	r.largest, r.total = max(r.largest, bytes), r.total+bytes
}

func TestLargeSessionsAreCheckedAMegabyteAtATime(t *testing.T) {
	rdb := redistest.StartAlone(t).Client()
	s := newStore(rdb, JSON, Options{})

	var held []sessions.Ref
	stored := 0

	for i := range 300 {
		name, value := fmt.Sprintf("session-%03d", i), `{"userId":"42"}`
		if i >= 280 {
			value += strings.Repeat(" ", 1<<20/(1+i%3)-len(value))
		}

		set(t, rdb, "session:"+name, value, time.Hour)
		stored += len(value)

		session, err := s.Use(t.Context(), name)
		if err != nil {
			t.Fatal(err)
		}

		ref := sessions.Ref{Handle: session.Handle, UserID: "42"}
		held = append(held, ref, ref) // two connections
	}

	var sizes replySizes
	rdb.AddHook(&sizes)

	expiries, err := s.Expiries(t.Context(), held)
	if err != nil || slices.ContainsFunc(expiries, time.Time.IsZero) {
		t.Fatalf("%v, %v", expiries, err)
	}

	if sizes.largest > 1<<20 || sizes.total != stored {
		t.Errorf("read %+v bytes of the %d that are stored", sizes, stored)
	}
}
