package commands

import (
	"context"
	"time"

	"herald/auth"
	"herald/internal/app"
	"herald/internal/login/logouts"
	"herald/internal/redis/redisinfo"
)

// explainBudget is the time limit of explaining a token, with all fetches of keys.
const explainBudget = 15 * time.Second

// DiagnoseToken says why the gateway, with these settings, accepts or refuses a token. It fetches the keys
// of issuers, and needs Redis only to find out whether the token's user was logged out.
func DiagnoseToken(cfg *app.Config, token string) Diagnosis {
	ctx, cancel := context.WithTimeout(context.Background(), explainBudget)
	defer cancel()
	d := Diagnosis{Token: "accepted"}

	checks, principal := cfg.ExplainToken(ctx, token)
	for _, c := range checks {
		f := redisinfo.Finding{Name: c.Name, Text: c.Text, Advice: c.Advice}
		switch {
		case c.Problem:
			f.Level, d.Token = redisinfo.Fail, "refused"
		case c.Advice != "":
			f.Level = redisinfo.Warn
		}
		d.Findings = append(d.Findings, f)
	}

	if principal.UserID != "" && !cfg.Embedded() {
		f := examineLogout(ctx, cfg, principal)
		d.Findings = append(d.Findings, f)

		if f.Level == redisinfo.Fail {
			d.Token = "refused"
		}
	}

	return d
}

// examineLogout says whether a valid token is from before its user's last logout.
func examineLogout(ctx context.Context, cfg *app.Config, principal auth.Principal) redisinfo.Finding {
	f := redisinfo.Finding{Name: "logout", Level: redisinfo.Unknown, Text: "not checked without Redis: the gateway's 401 says if the user was logged out"}
	if cfg.Data != "" {
		return f
	}

	connector := cfg.RedisConnector(cfg.DoctorTimeout())
	defer connector.Close()

	rdb := connector.Client()
	defer func() { _ = rdb.Close() }()

	store := logouts.New(rdb, logouts.Options{Keys: cfg.Keyspace(), Timeout: cfg.DoctorTimeout(), Hears: func() bool { return false }})
	logout, err := store.Lookup(ctx, principal.UserID)
	if err != nil {
		return f
	}

	f.Level, f.Text = redisinfo.OK, "the user has not been logged out since the token was issued"

	err = principal.CheckLogout(logout)
	if err != nil {
		f.Level, f.Text = redisinfo.Fail, auth.Detail(err)
		f.Advice = "issue a new token whose iat is " + logout.Cutoff.UTC().Format(time.RFC3339) + " or later"
	}

	return f
}
