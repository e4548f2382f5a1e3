package app

import (
	"context"
	"fmt"
	"time"

	"herald/internal/app/config"
	"herald/internal/channel/mobile"
	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// mobileSettings are those of package mobile.
type mobileSettings struct {
	MobileAppsFile string `placeholder:"PATH" help:"Names a JSON file that lists your mobile apps with their credentials for FCM, APNs or Expo. You need it to send mobile push notifications. The gateway reloads the file when it changes."`

	names []string // of the apps at the start
}

// Checks implements Checker.
func (s *mobileSettings) Checks(*Config) []config.Check {
	return []config.Check{config.IfSet("HERALD_MOBILE_APPS_FILE", s.MobileAppsFile, func(path string) error {
		apps, err := mobile.LoadApps(path, config.ReadAgain, nil)
		if err == nil {
			s.names = apps.Names()
		}
		return err
	})}
}

// Module implements Feature. A node without apps still lists, removes and erases devices, and ends them at a
// logout.
func (s *mobileSettings) Module(g *Gateway) (module.Module, error) {
	channel := mobile.New(g.commands, g.push, mobileUsers{g}, mobile.Options{
		Keys: g.keys, Budget: g.budget, Log: g.log, Added: g.members.Signal, Troubled: g.troubleChanged, While: inbox.Keys{Keyspace: g.keys}.State,
		Paused: g.cfg.sendingPaused(), Held: g.sending.MustHold, AppURL: findFeature[*emailSettings](g.cfg).mailer.AppURL,
	})
	g.phones = channel
	m := api.Devices(channel, g.push, g.sessions.store, g.logins)
	if s.MobileAppsFile == "" {
		g.publisher.WithoutChannel(mobile.Via.Name, noApps, g.log)
		return m, nil
	}
	g.publisher.DefaultVia = append(g.publisher.DefaultVia, mobile.Via.Name)
	load := func(_ []string, read module.ReadFile) (func(), error) {
		apps, err := mobile.LoadApps(s.MobileAppsFile, read, channel.Apps())
		return func() { channel.SetApps(apps) }, err
	}
	apply, err := load(nil, config.ReadAgain)
	if err != nil {
		return m, fmt.Errorf("HERALD_MOBILE_APPS_FILE: %w", err)
	}
	apply()
	m.Delivery, m.Run, m.Wake, m.Close = channel, channel.Run, channel.Look, channel.Close
	m.Send = channel.Badges().Run
	m.Reloads = []module.Reload{{Setting: "HERALD_MOBILE_APPS_FILE", OtherFiles: true, Parse: load}}
	return m, nil
}

// storedFindings implements storedFinder.
func (s *mobileSettings) storedFindings(rdb redisx.Commands, keys redisx.Keyspace, timeout time.Duration) (list []redisinfo.Finding) {
	troubles := delivery.Troubles{Redis: rdb, Keys: keys, Budget: timeout}
	for _, name := range s.names {
		f := redisinfo.Finding{Name: "mobile", Text: "no node reports that the credentials of the app " + name + " are rejected"}
		if why := troubles.OfApp(context.Background(), name); why != "" {
			f.Level, f.Text = redisinfo.Fail, "the app "+name+" is paused on a node: "+why
			f.Advice = "its push notifications are kept; correct its credentials in HERALD_MOBILE_APPS_FILE, which needs no restart"
		}
		list = append(list, f)
	}
	return list
}

// mobileUsers is a mobile.Users.
type mobileUsers struct{ g *Gateway }

func (u mobileUsers) Unread(ctx context.Context, userID string) (int, time.Duration, error) {
	u.g.broadcasts.ApplyRecalls(ctx, userID)
	state, err := u.g.broker.Boxes().State(ctx, userID)
	return state.Unread, state.ExpiresIn, err
}

func (u mobileUsers) BadgeField(userID string) (key, field string) {
	return inbox.Keys{Keyspace: u.g.keys}.State(userID), inbox.BadgeField
}

func (u mobileUsers) Locale(ctx context.Context, userID string) (string, error) {
	contact, err := u.g.broker.Preferences().Contact(ctx, userID)
	return contact.Locale, err
}

func (u mobileUsers) Undelivered(ctx context.Context, userID string, id notify.ID, o delivery.Outcome) {
	u.g.fallback.Undelivered(ctx, mobile.Via.Name, userID, id, o)
}
