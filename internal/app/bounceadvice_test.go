package app_test

import (
	"log/slog"
	"strings"
	"testing"

	"herald/internal/app/commands"
	"herald/internal/redis/redisinfo"
	"herald/internal/server/api"
	"herald/internal/testing/apptest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// mailedUser returns the user ana, who has been sent one e-mail.
func mailedUser(t *testing.T) visitor {
	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	g := apptest.Start(t, mailSettings("smtp://"+mock.Addr)...)
	ana := visitor{t: t, g: g, name: "ana"}

	publishMail(g, "ana", "news")
	ana.reads("", "email=sent", "spam folder")

	return ana
}

func TestTimelineShowsAComplaint(t *testing.T) {
	t.Parallel()
	ana := mailedUser(t)

	succeed(t, ana.g, "POST", "/email/events", `{"email":"ana@example.com","type":"complaint"}`)
	ana.reads("", "email=sent", "A spam complaint about it", "only if the user asks", "!spam folder")

	publishMail(ana.g, "ana", "news")
	ana.reads("", "A spam complaint about an email", "only if the user asks")
}

func TestBounceAdviceLeadsToAResend(t *testing.T) {
	t.Parallel()
	ana := mailedUser(t)

	succeed(t, ana.g, "POST", "/email/events", anaBounced)
	expectAnswer(t, ana.g.Backend("GET", "/users/ana/timeline", ""), 200, `"email":"ana@example.com","bounced":{"at":`)

	path := failedNotificationPath(ana.g) + "/resend"
	expectAnswer(t, ana.g.Backend("POST", path, "", "Content-Type: application/json"), 400, "needs via")
	ana.reads("", "is suppressed", `/resend and the body {"via":["email"]}`)

	succeed(t, ana.g, "POST", path, `{"via":["email"]}`)
	ana.reads("", "email=sent", "!is suppressed")
}

func TestLateFullMailboxDoesNotBlameTheAddress(t *testing.T) {
	t.Parallel()
	ana := mailedUser(t)

	succeed(t, ana.g, "POST", "/email/events", `{"email":"ana@example.com","type":"bounce","detail":"552 5.2.2"}`)
	ana.reads("", "make room", "!correct it", "!suppressed")
}

func TestWrongProviderSecretIsLoggedOnce(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	valid := func(secret string) bool { return secret == providerSecret }
	admits := api.EmailEvents(nil, valid, slog.New(slog.NewTextHandler(&log, nil))).Routes[1].Guard.Password

	if !admits(providerSecret) || log.Len() > 0 {
		t.Errorf("the right secret is rejected or logged: %s", &log)
	}
	if admits("mistyped-1") || admits("mistyped-2") {
		t.Error("a wrong secret is accepted")
	}
	if strings.Count(log.String(), "HERALD_EMAIL_EVENTS_SECRET") != 1 || strings.Contains(log.String(), "mistyped") {
		t.Errorf("want one warning without the secret: %s", &log)
	}
}

func TestDoctorApprovesBouncesOnlyWithSecretAndEvent(t *testing.T) {
	t.Parallel()
	redis := "REDIS_URL=" + redistest.StartAlone(t).URL()
	expect := func(want redisinfo.Level, settings ...string) {
		t.Helper()
		findings := commands.Diagnose(mailConfig(t, settings)).Findings
		for _, f := range findings {
			if f.Name == "bounces" && f.Level == want {
				return
			}
		}
		t.Errorf("want bounces at the level %v: %v", want, findings)
	}

	expect(redisinfo.Unknown, redis, withProviderSecret)

	succeed(t, apptest.Start(t, redis), "POST", "/email/events", anaBounced)
	expect(redisinfo.OK, redis, withProviderSecret)
	expect(redisinfo.Unknown, redis)
}
