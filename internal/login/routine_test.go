package login

import (
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"herald/auth"
	"herald/internal/testing/redistest"
)

func TestWhichCookiesAreReplaced(t *testing.T) {
	const session = "__Secure-authjs.session-token"
	rolling := []string{session, "AWSALB*"}
	for _, c := range []struct {
		sent Visit
		set  []string
		want replacement
	}{
		{"__Secure-authjs.callback-url=a; next-auth.csrf-token=a", []string{"__Secure-authjs.callback-url=b", "next-auth.csrf-token=b"}, replacement{}},
		{session + ".0=a; " + session + ".1=a", []string{session + ".0=b; Max-Age=900", session + ".1=; Max-Age=0"}, replacement{life: 15 * time.Minute}},
		{session + ".old=a", []string{session + ".old=b"}, replacement{names: session + ".old"}},
		{"AWSALB=a; AWSALBCORS=a", []string{"AWSALB=b; Max-Age=10", "AWSALBCORS=b; Expires=Thu, 01 Jan 1970 00:00:00 GMT"}, replacement{}},
		{"sb-x-auth-token.0=a; sb-x-auth-token.1=a", []string{"sb-x-auth-token.0=b", "sb-x-auth-token.1="}, replacement{names: "sb-x-auth-token.0,sb-x-auth-token.1"}},
		{`a=s:1; b="2"`, []string{"a=s%3A1", "b=2", "new=1", "gone=; Max-Age=0"}, replacement{}},
		{"a=1; a=2", []string{"a=2"}, replacement{}},
		{"a=1", []string{"a=; Max-Age=0", "a=1"}, replacement{}},
		{"a=1\nOrigin: x;b=1", []string{"a=1", "a=2", "b=2"}, replacement{names: "a"}},
	} {
		if got := c.sent.replacedBy(c.set, rolling); got != c.want {
			t.Errorf("%q after %q: %+v, want %+v", c.set, c.sent, got, c.want)
		}
	}
}

func jwtExpiringIn(d time.Duration) Visit {
	claims := fmt.Appendf(nil, `{"exp":%d}`, time.Now().Add(d).Unix())
	return Visit("eyJhbGciOiJSUzI1NiJ9." + base64.RawURLEncoding.EncodeToString(claims) + ".secret")
}

func TestHowAConnectionEnds(t *testing.T) {
	t.Parallel()
	c := newChecker(t, redistest.Start(t), startApp(t, "userId", func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.Header.Get("Cookie"), "out=") {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		w.Header()["Set-Cookie"] = []string{"lb=new", "roll=new; Expires=" + time.Now().Add(4*time.Hour).UTC().Format(http.TimeFormat)}
		fmt.Fprint(w, `{"userId":"ana"}`)
	}))
	c.o.Rolling = []string{"roll"}
	for name, tc := range map[string]struct {
		visit Visit
		age   time.Duration
		want  error
		logs  string
	}{
		"a replaced cookie":              {"lb=secret", time.Minute, auth.ErrReplaced, "cookie=lb"},
		"a rare rotation":                {"lb=secret", 3 * time.Hour, auth.ErrReplaced, ""},
		"a fresh rolling cookie":         {"roll=secret", time.Hour, nil, ""},
		"an old rolling cookie":          {"roll=secret", 3 * time.Hour, auth.ErrReplaced, ""},
		"an expired token":               {"out=1; __session=" + jwtExpiringIn(-time.Minute), 2 * time.Minute, auth.ErrReplaced, "cookie=__session"},
		"a short opaque cookie":          {"out=secret", time.Minute, auth.ErrNoLogin, "use JWTs"},
		"a logout with a valid token":    {"out=" + jwtExpiringIn(time.Hour), 3 * time.Hour, auth.ErrNoLogin, ""},
		"a logout beside a stale token":  {"out=1; id=" + jwtExpiringIn(-4*time.Hour), 3 * time.Hour, auth.ErrNoLogin, ""},
		"a login beside a garbled token": {"id=eyJa.eyJb.c; " + jwtExpiringIn(-time.Minute), time.Hour, nil, ""},
	} {
		var log strings.Builder
		c.closings = closings{log: slog.New(slog.NewTextHandler(&log, nil)), young: c.closings.young}
		kept := c.Keep(tc.visit, auth.Principal{Expires: time.Now().Add(c.o.TTL - tc.age)})
		for i := 1; i <= 2*fewestEndings; i++ {
			if _, err := c.Recheck(t.Context(), "ana", kept); !errors.Is(err, tc.want) {
				t.Errorf("%s: %v, want %v", name, err, tc.want)
			}
			if lines, due := strings.Count(log.String(), "\n"), tc.logs != "" && i >= fewestEndings; lines > 1 || (lines == 1) != due {
				t.Errorf("%s, after %d: %s", name, i, &log)
			}
		}
		if got := log.String(); !strings.Contains(got, tc.logs) || strings.Contains(got, "secret") {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestFewEndingsAmongManyConnectionsAreOrdinary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		c := closings{log: slog.New(slog.NewTextHandler(&log, nil)), young: time.Minute}
		for _, passed := range []int{checksPerEnd + 1, 0} {
			for range 10 {
				for range passed {
					c.notePassed(time.Hour)
				}
				c.note(time.Second, ending{endedYoung, ""})
			}
			if (log.Len() == 0) != (passed > 0) {
				t.Errorf("with %d passed checks for each: %q", passed, &log)
			}
			time.Sleep(time.Hour)
		}
	})
}

func FuzzCookies(f *testing.F) {
	f.Add("a=1; t="+string(jwtExpiringIn(0)), "a=2; Max-Age=600")
	f.Fuzz(func(t *testing.T, header, set string) {
		v := Visit(CookieHeader([]string{header}))
		if r := v.replacedBy([]string{set}, []string{"a"}); len(r.names) > maxNames || !strings.Contains(header, r.names) || len(v.tokens()) > maxTokens {
			t.Errorf("%+v, %v", r, v.tokens())
		}
	})
}
