package app

import (
	"slices"

	"herald/internal/app/config"
	"herald/internal/server/api/module"
)

// list returns everything that a gateway consists of, in the order in which it is checked, built and
// shown by --help. A feature may use those before it, and later ones only in callbacks.
//
// To add a feature, give it a line here, a file in this package for its settings and wiring, and one in
// internal/server/api for its routes, metrics and erase steps.
func (c *Config) list(more []Feature) []Feature {
	emailEvents := new(emailEventSettings)

	return slices.Concat([]Feature{
		&c.dataSettings,
		&c.listenSettings,
		&c.tlsSettings,
		&c.programSettings,
		&c.redisSettings,
		settler{},
		&c.lockSettings,
		FeatureFunc(nodes),
		FeatureFunc(origin),
		FeatureFunc(sendingState),
		&c.limitSettings,
		new(webhookSettings),
		new(channelSettings), // it declares names that the kinds file and the rules may use
		&c.logSettings,
		&c.connectionSettings,
		FeatureFunc(online),
		&c.liveSettings,
		new(recipientSettings),
		&c.sessionSettings,
		&c.loginSettings,
		&c.tokenSettings,
		&c.keySettings,
		FeatureFunc(tickets),
		FeatureFunc(logoutEverywhere),
		new(pushSettings),
		FeatureFunc(logins),
		&emailSettings{events: emailEvents},
		emailEvents,
		FeatureFunc(contactSearch),
		FeatureFunc(topicMembers),
		FeatureFunc(publisher),
		new(mobileSettings),
		FeatureFunc(scheduler),
		new(broadcastSettings),
		FeatureFunc(recalls),
		FeatureFunc(mutes),
		FeatureFunc(workspaceRoutes),
	}, more, []Feature{ // these use the modules above
		&c.fallbackSettings,
		&c.sendingSettings,
		FeatureFunc(troubleReporter),
		capacityWatch{},
		FeatureFunc(sampler),
		FeatureFunc(replicaWatch),
		storage{},
		FeatureFunc(lossWatch),
		FeatureFunc(explainer),
		FeatureFunc(userExport),
		FeatureFunc(kindStats),
		new(janitorSettings),
		new(rebalanceSettings),
		&c.serverSettings,
		FeatureFunc(subscription),
		reloader{},
		FeatureFunc(dashboard),
	})
}

// Feature is a part of the gateway. If it is a pointer to a struct, the exported fields are its
// settings; package config describes their tags.
type Feature interface {
	// Module builds the feature for g. Even with an error, the module's Close is called. One Config may
	// build several gateways, so Module must not change the feature.
	Module(g *Gateway) (module.Module, error)
}

// Checker is a Feature whose settings must be validated or parsed further.
type Checker interface {
	// Checks returns the checks of the settings. It may also set defaults that depend on other settings.
	Checks(c *Config) []config.Check
}

// FeatureFunc is a Feature that has no settings and cannot fail.
type FeatureFunc func(g *Gateway) module.Module

// Module implements Feature.
func (f FeatureFunc) Module(g *Gateway) (module.Module, error) { return f(g), nil }
