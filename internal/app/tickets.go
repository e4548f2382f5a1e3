package app

import (
	"crypto/sha256"
	"slices"
	"strings"

	"herald/auth"
	"herald/internal/server/api/module"
	"herald/sessions"
)

// tickets signs and verifies resume tickets, with keys and revocations from Redis. It also passes each
// revocation on to the hub and the modules.
func tickets(g *Gateway) module.Module {
	store := sessions.NewTicketStore(g.commands, func(shared []sessions.SharedKey) {
		keys := make([]auth.TicketKey, len(shared))
		for i, k := range shared {
			keys[i] = auth.TicketKey(k)
		}
		g.resume.SetKeys(keys)
	}, sessions.Options{Budget: g.budget, Keys: g.keys}, g.log)
	o := auth.TicketOptions{
		Valid: func(userID, session string) bool {
			return g.broker.Bus().Hears() && store.Valid(userID, session) && g.logouts.AllowsTickets(userID)
		},
		Trusts: g.credentials.tokens.Trusts,
		Secret: g.credentials.ticketSecret(),
	}
	if g.cfg.sessions.format == "" {
		o.Handle = sessions.Handle
	}
	g.resume = auth.NewTickets(o)
	revoked := func(payload string) {
		r, err := sessions.ParseRevocation(payload)
		if err != nil {
			g.log.Warn("dropped a revocation", "error", err)
			return
		}
		store.Heard(r) // first, or a client could return with its ticket
		g.hub.Revoke(r.UserID, r.Handles)
		for _, m := range g.modules {
			if m.Revoked != nil {
				m.Revoked(r.UserID, r.Handles)
			}
		}
	}

	return module.Module{
		Run:        store.Run,
		Subscribed: store.Subscribed,
		Channels:   map[string]func(string){g.keys.Channel(sessions.RevokedChannel): revoked},
		// In a rolling restart, the clients of the next node arrive as soon as this one is ready.
		Outage: func() string {
			if store.Starting() {
				return "this node has not yet read the keys and revocations of resume tickets from Redis"
			}
			return ""
		},
	}
}

// ticketSecret is derived from the secrets that all nodes are configured with.
func ticketSecret(apiKeys, jwtKeys []string) []byte {
	secrets := slices.Sorted(slices.Values(slices.Concat(apiKeys, jwtKeys)))
	sum := sha256.Sum256([]byte("herald tickets\x00" + strings.Join(secrets, "\x00")))
	return sum[:]
}
