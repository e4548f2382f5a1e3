package app

import (
	"net"
	"net/url"
	"slices"
	"strings"

	"herald/internal/app/config"
	"herald/internal/net/listen"
	"herald/internal/redis/redisinfo"
)

// publicSetting returns the name of the first setting which shows that the gateway serves more than a
// developer on this machine, or "". It runs before the checks, whose defaults depend on the result. The check of
// REDIS_URL adds that setting, if it names another machine.
//
// Keys and identity providers do not count, because development needs them too. The PROXY protocol needs
// trusted proxies.
func (c *Config) publicSetting() string {
	mail := findFeature[*emailSettings](c)
	smtp, err := url.Parse(strings.TrimSpace(mail.SMTPURL))
	mailLogin := err == nil && smtp.User != nil
	for _, s := range []struct {
		name   string
		public bool
	}{
		{"HERALD_TRUSTED_PROXIES", c.TrustedProxies != ""},
		{"HERALD_TLS_CERT", c.TLSCert != ""},
		{"HERALD_LISTEN", reachable(c.Listen)},
		{"HERALD_ADMIN_LISTEN", reachable(c.AdminListen) && !config.IsOff(c.AdminListen)},
		{"HERALD_ALLOWED_ORIGINS", slices.ContainsFunc(strings.Split(c.AllowedOrigins, ","), remoteOrigin)},
		{"HERALD_PUBLIC_URL", remoteURL(mail.PublicURL)},
		{"HERALD_EMAIL_APP_URL", remoteURL(mail.EmailAppURL)},
		{"HERALD_AUTH_URL", remoteURL(c.AuthURL)},
		{"HERALD_RECIPIENTS_URL", remoteURL(findFeature[*recipientSettings](c).RecipientsURL)},
		{"HERALD_WEBHOOK_URL", remoteURL(findFeature[*webhookSettings](c).WebhookURL)},
		{"HERALD_SMTP_URL", remoteURL(mail.SMTPURL) || mailLogin},
		{"HERALD_MOBILE_APPS_FILE", findFeature[*mobileSettings](c).MobileAppsFile != ""},
	} {
		if s.public {
			return s.name
		}
	}
	return ""
}

// reachable reports whether a list of listen addresses has any but loopback. Unix and inherited sockets
// count, because they are there for a proxy or a service manager.
func reachable(addresses string) bool {
	if addresses == "" {
		return false
	}
	places, err := listen.Parse(addresses)
	return err != nil || slices.ContainsFunc(places, func(p listen.Place) bool {
		host, _, _ := net.SplitHostPort(p.Address)
		return p.Network != "tcp" || !listen.IsLocal(host)
	})
}

// remoteAddress reports whether an address of Redis is on another machine. The path of a Unix socket is not.
func remoteAddress(address string) bool {
	host, _, err := net.SplitHostPort(address)
	return err == nil && !strings.HasPrefix(address, "/") && !listen.IsLocal(host)
}

// remoteURL reports whether a URL is set and does not name this machine.
func remoteURL(text string) bool {
	text = strings.TrimSpace(text)
	u, err := url.Parse(text)
	return text != "" && (err != nil || !listen.IsLocal(u.Hostname()))
}

// remoteOrigin reports whether an origin is a website on another machine. The origins of apps and browser
// extensions have other schemes, and name no machine.
func remoteOrigin(origin string) bool {
	scheme, _, _ := strings.Cut(strings.ToLower(strings.TrimSpace(origin)), "://")
	return (scheme == "http" || scheme == "https") && remoteURL(origin)
}

// EmbeddedFinding is what the doctor says about the embedded Redis.
func (c *Config) EmbeddedFinding() redisinfo.Finding {
	if c.public == "" {
		return redisinfo.Embedded
	}
	f := redisinfo.Finding{
		Name: redisinfo.Embedded.Name, Level: redisinfo.Warn,
		Text:   "nothing is stored: " + c.public + " suggests a public gateway, but it uses the embedded Redis, which loses all data on exit",
		Advice: "set REDIS_URL=redis://host:port, or HERALD_DATA to a directory",
	}
	if c.refuseEmbedded() != nil {
		f.Advice += ": until then the gateway does not start"
	}
	return f
}

// logIfPublic tells the operator of a public gateway what follows from a missing REDIS_URL.
func (g *Gateway) logIfPublic() {
	cfg := g.cfg
	if !cfg.embedded || cfg.public == "" {
		return
	}
	g.log.Warn("nothing is stored: a setting suggests a public gateway, but the embedded Redis loses all data on exit; set REDIS_URL or HERALD_DATA", "setting", cfg.public)
	if cfg.Demo == "auto" {
		g.log.Info("the demo is off, because a setting suggests a public gateway; HERALD_DEMO=on would let anyone log in as any user", "setting", cfg.public)
	}
}
