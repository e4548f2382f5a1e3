package app

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"sync"
	"time"

	"herald/internal/app/config"
	"herald/internal/base/input"
	"herald/internal/channel/custom"
	"herald/internal/delivery/display"
	"herald/internal/notify/via"
	"herald/internal/redis/redisinfo"
	"herald/internal/server/api/module"
)

// channelSettings are the settings for custom channels.
type channelSettings struct {
	ChannelsFile string `placeholder:"PATH" help:"Names a JSON file that declares up to eight custom channels, such as Slack or text messages, which your app delivers with its own provider. The gateway reloads their secrets and labels when the file changes."`

	declared []custom.Declaration
}

// Checks implements Checker.
func (s *channelSettings) Checks(*Config) []config.Check {
	return []config.Check{config.IfSet("HERALD_CHANNELS_FILE", s.ChannelsFile, s.declare)}
}

// declare reads the channels file at startup, and registers the channels' names. The file may be a pipe, but then it
// cannot be reloaded later.
func (s *channelSettings) declare(path string) (err error) {
	s.declared, err = readChannels(input.ReadFile, path)
	for _, d := range s.declared {
		via.Declare(d.Name)
	}

	return err
}

func readChannels(read module.ReadFile, path string) ([]custom.Declaration, error) {
	text, err := read(path)
	if err != nil {
		return nil, err
	}

	declared, err := custom.ParseFile(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}

	return declared, nil
}

// findings tells doctor whether an app responds at each channel's URL.
func (s *channelSettings) findings() []redisinfo.Finding {
	found := make([]redisinfo.Finding, len(s.declared))

	var checks sync.WaitGroup
	for i, d := range s.declared {
		checks.Go(func() { found[i] = channelFinding(d) })
	}
	checks.Wait()

	return found
}

func channelFinding(d custom.Declaration) redisinfo.Finding {
	f := redisinfo.Finding{Name: d.Name + " channel", Text: "your app responds at its url; no message was sent, so the secret was not checked"}

	if err := custom.Check(context.Background(), d); err != nil {
		f.Level = redisinfo.Fail
		f.Text = err.Error()
		f.Advice = "start your app, or correct the channel's url in HERALD_CHANNELS_FILE and restart the nodes; the url must accept a POST, without a redirect"
	}

	return f
}

// Module implements Feature.
func (s *channelSettings) Module(g *Gateway) (module.Module, error) {
	if s.ChannelsFile == "" {
		return module.Module{}, nil
	}

	channels := map[string]*custom.Channel{}
	for _, d := range s.declared {
		// A gateway that runs its own Redis has no other nodes, so it can count a channel's rate limit in memory. It
		// does so only if the limit's period is at most a second, because the count for a longer period must survive a
		// restart.
		ch := custom.New(d, customUsers{g}, g.alone() && d.Rate.Per <= time.Second)
		channels[d.Name] = ch
		g.add(module.Module{Delivery: ch, Close: ch.Close})
	}

	reload := func(_ []string, read module.ReadFile) (func(), error) {
		declared, err := readChannels(read, s.ChannelsFile)
		if err == nil && custom.Fingerprint(declared) != custom.Fingerprint(s.declared) {
			err = errors.New("only secret and label can change without a restart")
		}

		return func() {
			for _, d := range declared {
				channels[d.Name].Update(d)
			}
		}, err
	}

	return module.Module{Reloads: []module.Reload{{Setting: "HERALD_CHANNELS_FILE", OtherFiles: config.Readable(s.ChannelsFile), Parse: reload}}}, nil
}

// customUsers implements custom.Users.
type customUsers struct{ g *Gateway }

func (u customUsers) Link(ctx context.Context, userID, channel string) (locale string, linked bool, _ error) {
	choice, contact, err := u.g.broker.Preferences().ReadUser(ctx, userID, true)

	link, linked := choice.Linked[channel]
	if link.Locale == "" {
		return contact.Locale, linked, err
	}

	return link.Locale, linked, err
}

func (u customUsers) AppURL(ctx context.Context, workspace string) (*url.URL, error) {
	app := findFeature[*emailSettings](u.g.cfg).mailer.AppURL
	if workspace == "" {
		return app, nil
	}

	registered, err := u.g.workspaces.Get(ctx, workspace)
	if own := display.URL(registered.AppURL, nil); own != "" {
		return url.Parse(own)
	}

	return app, err
}
