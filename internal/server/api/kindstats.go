package api

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"herald/auth"
	"herald/internal/notify"
	"herald/internal/operate/kindstats"
	"herald/internal/server/api/module"
)

var errStillCounting = &module.Problem{
	Status: http.StatusServiceUnavailable, Code: "overloaded", RetryAfter: 5,
	Detail: "the figures are still being counted; that goes on, so retry in a few seconds",
}

// KindStats returns the module that reports which kinds users read, get by email and turn off.
func KindStats(counter *kindstats.Counter) module.Module {
	show := func(r module.Request) (any, error) {
		q, err := kindStatsQuery(r.Query)
		if err != nil {
			return nil, err
		}

		report, err := counter.Report(r.Context(), q)
		if errors.Is(err, kindstats.ErrPending) {
			return nil, errStillCounting
		}

		return report, err
	}

	guard := module.Backend(auth.ScopeTimeline, auth.ScopeSupport)

	return module.Module{
		Routes: []module.Route{{Pattern: "GET /stats/kinds", Admin: "kinds.json", Guard: guard, Handle: show}},
		Close:  counter.Close,
	}
}

// kindStatsQuery parses the query parameters days and workspace. An empty parameter counts as absent.
func kindStatsQuery(query func(name string) []string) (kindstats.Query, error) {
	q := kindstats.Query{Days: kindstats.DefaultDays}

	var days string
	if err := readOnce(query, map[string]*string{"days": &days, "workspace": &q.Workspace}); err != nil {
		return q, err
	}

	if days != "" {
		n, err := strconv.Atoi(days)
		if err != nil || n < 1 || n > kindstats.MaxDays {
			return q, &notify.FieldError{Field: "days", Problem: fmt.Sprintf("must be a number from 1 to %d", kindstats.MaxDays)}
		}
		q.Days = n
	}

	if q.Workspace == "" {
		return q, nil
	}

	return q, notify.CheckWorkspace(q.Workspace)
}
