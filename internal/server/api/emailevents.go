package api

import (
	"context"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"herald/auth"
	"herald/internal/channel/email/bounce"
	"herald/internal/notify"
	"herald/internal/server/api/module"
)

var metricEmailEvents = module.NewMetric("email_events_total",
	"Bounces and complaints that this node accepted, including repeats and unknown addresses.", "type")

// ApplyEmailEvents stores the bounces and complaints that one request reports. events may be empty. The function must
// be safe to retry.
type ApplyEmailEvents func(ctx context.Context, events []bounce.Event) error

// EmailEvents returns the module that receives bounces and complaints. If validSecret is nil, the route for email
// providers is turned off, and only backends can report them.
func EmailEvents(apply ApplyEmailEvents, validSecret func(string) bool, log *slog.Logger) module.Module {
	a := &emailEventAPI{apply: apply, log: log}

	providers := module.Route{Pattern: "POST /email/events/:provider", Guard: module.Provider(logRejections(validSecret, log)), Handle: a.fromProvider, Confirm: true}
	if validSecret == nil {
		providers = module.Route{Pattern: providers.Pattern, Guard: module.Anyone, Handle: emailEventsOff}
	}

	return module.Module{
		Routes: []module.Route{
			{Pattern: "POST /email/events", Guard: module.Backend(auth.ScopePublish), Handle: a.fromBackend, Confirm: true},
			providers,
		},
		Metrics: func(m module.Metrics) {
			m.Count(metricEmailEvents, a.bounces.Load(), string(bounce.Bounce))
			m.Count(metricEmailEvents, a.complaints.Load(), string(bounce.Complaint))
		},
	}
}

// logRejections wraps validSecret so that it logs a wrong secret, at most once a minute. A request without credentials
// never reaches this check, and so is not logged. Amazon SNS sends its first request that way.
func logRejections(validSecret func(string) bool, log *slog.Logger) func(string) bool {
	warnings := rate.Sometimes{Interval: time.Minute}

	return func(secret string) bool {
		if validSecret(secret) {
			return true
		}

		warnings.Do(func() {
			log.Warn("rejected an email provider's webhook: the password in its URL is not in HERALD_EMAIL_EVENTS_SECRET")
		})
		return false
	}
}

func emailEventsOff(module.Request) (any, error) {
	return nil, &module.Problem{Status: http.StatusNotFound, Code: "not_found", Detail: "this route is off: HERALD_EMAIL_EVENTS_SECRET is not set"}
}

type emailEventAPI struct {
	apply ApplyEmailEvents
	log   *slog.Logger

	bounces    atomic.Uint64
	complaints atomic.Uint64
}

func (a *emailEventAPI) fromBackend(r module.Request) (any, error) {
	body, err := r.CheckedBody()
	if err != nil {
		return nil, err
	}

	report, err := bounce.ParseNeutral(body)
	if err != nil {
		return nil, err
	}

	return a.store(r.Context(), report.Events)
}

func (a *emailEventAPI) fromProvider(r module.Request) (any, error) {
	name, err := r.Param("provider")
	if err != nil {
		return nil, err
	}

	parse, known := bounce.Providers[name]
	if !known {
		names := strings.Join(slices.Sorted(maps.Keys(bounce.Providers)), ", ")
		return nil, &module.Problem{Status: http.StatusNotFound, Code: "not_found", Detail: "the provider must be one of " + names}
	}

	body, err := r.Body()
	if err != nil {
		return nil, err
	}

	report, err := parse(body)
	if err != nil {
		invalid := &notify.FieldError{Problem: err.Error()}
		a.log.Warn("rejected an email provider's webhook", "provider", name, "error", invalid)
		return nil, invalid
	}

	if report.ConfirmURL != "" {
		a.log.Warn("open this URL to confirm the SNS subscription", "url", report.ConfirmURL)
		return map[string]bool{"ok": true}, nil
	}

	return a.store(r.Context(), report.Events)
}

func (a *emailEventAPI) store(ctx context.Context, events []bounce.Event) (any, error) {
	if err := a.apply(ctx, events); err != nil {
		return nil, err
	}

	for _, event := range events {
		if event.Type == bounce.Complaint {
			a.complaints.Add(1)
		} else {
			a.bounces.Add(1)
		}
	}

	return map[string]bool{"ok": true}, nil
}
