package app

import (
	"context"
	"time"

	"herald/internal/app/config"
	"herald/internal/server/admin"
	"herald/internal/server/api/module"
)

// programSettings are about the program itself: its log, and how strictly it reads its settings.
type programSettings struct {
	LogFormat string `enum:"text,json,auto" default:"auto" placeholder:"text|json|auto" help:"Chooses whether the gateway writes its log as \"text\" or \"json\". With \"auto\", it writes text on a terminal and JSON everywhere else."`
	LogLevel  string `file:"" reload:"" enum:"debug,info,warn,error" default:"info" placeholder:"LEVEL" help:"Sets the least severe level that the gateway logs: \"debug\", \"info\", \"warn\" or \"error\"."`
	Unknown   string `enum:"refuse,warn" default:"refuse" placeholder:"refuse|warn" help:"Chooses what happens when a HERALD_* variable is not a known setting. With \"refuse\", the gateway does not start, which catches typing mistakes. With \"warn\", it only logs a warning. Use \"warn\" when you roll back to a release that does not know your newer settings."`
}

// Checks implements Checker.
func (s *programSettings) Checks(c *Config) []config.Check {
	return []config.Check{config.That("HERALD_LOG_LEVEL", func() error {
		level, err := admin.ParseLevel(s.LogLevel)
		c.Level.Set(level)
		return err
	})}
}

// lastSpans is how long the process waits at its end for the collector to take the last spans.
const lastSpans = time.Second

// Module implements Feature.
func (*programSettings) Module(g *Gateway) (_ module.Module, err error) {
	if g.o.NewTracer != nil {
		g.tracer, err = g.o.NewTracer(g.node, g.log)
	}
	return module.Module{
		Close: func() {
			ctx, cancel := context.WithTimeout(context.Background(), lastSpans)
			defer cancel()
			g.tracer.Close(ctx)
		},
		Reloads: []module.Reload{{Setting: "HERALD_LOG_LEVEL", Parse: func(lines []string, _ module.ReadFile) (func(), error) {
			level, err := admin.ParseLevel(lines[0])
			return func() { g.cfg.Level.Set(level) }, err
		}}},
	}, err
}
