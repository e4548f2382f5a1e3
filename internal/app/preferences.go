package app

import (
	"context"
	"fmt"
	"slices"

	"herald/internal/app/config"
	"herald/internal/base/input"
	"herald/internal/channel/email"
	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/publishing"
	"herald/internal/recipients"
	"herald/internal/redis/redisinfo"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// storedPreferences serves the preferences that the broker obeys, and reloads their catalogue.
func (s *recipientSettings) storedPreferences(g *Gateway) module.Module {
	store := g.broker.Preferences()
	store.History = g.history
	if g.directory != nil {
		store.Fetch = g.directory.Preferences
		g.directory.StoredZone = store.StoredZone
	}

	use := func(kinds *recipients.Catalogue) {
		store.SetCatalogue(kinds)
		for _, warning := range kinds.Warnings() {
			g.log.Warn("HERALD_KINDS_FILE: " + warning)
		}
	}
	use(s.kinds)
	m := api.Preferences(api.PreferencesDeps{
		Store: store, Directory: g.directory, ExtraChannels: g.extraChannels, Options: g.panelOptions,
		Kept: g.keptHistory,
	})
	m.Reloads = []module.Reload{{
		Setting: "HERALD_KINDS_FILE", OtherFiles: config.Readable(s.KindsFile),
		Parse: func(_ []string, read module.ReadFile) (func(), error) {
			kinds, err := readKinds(read, s.KindsFile)
			return func() { use(kinds) }, err
		},
	}}
	return m
}

// findings repeats the catalogue's warnings for the doctor.
func (s *recipientSettings) findings() (found []redisinfo.Finding) {
	for _, warning := range s.kinds.Warnings() {
		found = append(found, redisinfo.Finding{Name: "kinds", Level: redisinfo.Warn, Text: warning, Advice: "edit HERALD_KINDS_FILE"})
	}

	return found
}

// switchableChannels returns the channels for which a user gets switches. It needs all modules, so it must not be called
// while they are built.
func (g *Gateway) switchableChannels(ctx context.Context, userID string) (list []delivery.Channel, _ error) {
	for _, ch := range g.channels() {
		offered := ch.Spec().Personal

		// The panel helps a user to add an address or a browser, but only the app can link a user.
		if addressed, ok := ch.(delivery.Addressed); ok && ch.Spec().Custom {
			linked, err := addressed.HasReceiver(ctx, userID)
			if err != nil {
				return nil, err
			}

			offered = linked
		}

		if offered {
			list = append(list, ch)
		}
	}

	// The custom channels are built first, but their switches come last.
	slices.SortStableFunc(list, func(a, b delivery.Channel) int {
		return int(module.OneIf(a.Spec().Custom) - module.OneIf(b.Spec().Custom))
	})

	return list, nil
}

// extraChannels names those channels, except the ones that pages offer anyway.
func (g *Gateway) extraChannels(ctx context.Context, userID string) (names []string, _ error) {
	channels, err := g.switchableChannels(ctx, userID)
	for _, ch := range channels {
		if spec := ch.Spec(); spec != via.WebPush && spec != email.Via {
			names = append(names, spec.Name)
		}
	}

	return names, err
}

// panelOptions implements api.PreferencesDeps.Options.
func (g *Gateway) panelOptions(ctx context.Context, userID, workspace string) (o api.PanelOptions, _ error) {
	channels, err := g.switchableChannels(ctx, userID)
	if err != nil {
		return o, err
	}

	o.Channels = []string{recipients.Inbox}
	o.Labels = map[string]any{}

	for _, ch := range channels {
		o.Channels = append(o.Channels, ch.Spec().Name)

		if labelled, ok := ch.(delivery.Labelled); ok && labelled.Label() != nil {
			o.Labels[ch.Spec().Name] = labelled.Label()
		}
	}

	o.Intervals = []string{recipients.Hourly}
	o.Schedules = []string{recipients.Immediate, recipients.Daily}
	if recipients.OffersWeekly(g.broker.Boxes().Retention()) {
		o.Schedules = append(o.Schedules, recipients.Weekly)
	}

	choice, contact, err := g.broker.Preferences().ReadUser(ctx, userID, true)
	if err != nil {
		return o, err
	}

	zone, source := choice.FindZone(contact)
	if source == recipients.ZoneByDefault && g.directory != nil {
		fetched, _ := g.directory.Preferences(ctx, userID) // the settings must open even if the app does not respond
		if fetched.QuietZone() != nil {
			zone, source = fetched.QuietZone(), recipients.ZoneOfQuietHours
		}
	}

	o.Timezone = zone.String()
	o.TimezoneSource = source

	switch {
	case !g.sendsEmail():
	case contact.Email == "":
		o.Address = "missing"
	case contact.Bounce() != nil:
		o.Address = "suppressed"
	}

	if workspace != "" {
		o.WorkspaceName, err = g.workspaceName(ctx, userID, workspace)
		return o, err
	}

	// This may ask the app's session store, without which the settings must still open.
	if browsers, err := g.push.ListAll(ctx, userID); err == nil {
		o.Browsers = new(len(browsers))
	}

	err = g.listWorkspaces(ctx, userID, &o)

	return o, err
}

// warnOfUnlistedChannels warns of a fallback on a channel for which the settings page has no checkbox.
func (g *Gateway) warnOfUnlistedChannels(p *publishing.Publisher) {
	for _, spec := range via.All() {
		if !spec.Personal {
			continue
		}

		p.WarnVia(spec.Name, g.log, func(d *notify.Draft) string {
			if g.broker.Preferences().Catalogue().SendsOn(d.Kind, spec.Name) {
				return ""
			}

			return "the fallback names " + spec.Name + ", but this kind's channels in HERALD_KINDS_FILE do not, so users cannot turn it off in the preferences panel"
		})
	}
}

// loadKinds reads the catalogue for the start. Only now may the file be a pipe.
func (s *recipientSettings) loadKinds(path string) (err error) {
	s.kinds, err = readKinds(input.ReadFile, path)
	return err
}

func readKinds(read module.ReadFile, path string) (*recipients.Catalogue, error) {
	text, err := read(path)
	if err != nil {
		return nil, err
	}
	kinds, err := recipients.ParseCatalogue(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return kinds, nil
}
