// Command gateway runs Herald: a real-time notification gateway.
package main

import (
	"cmp"
	"fmt"
	"os"

	"github.com/alecthomas/kong"

	"herald/internal/app"
	"herald/internal/config"
)

// cli has the commands. The settings are those of package app.
type cli struct {
	Serve       struct{}           `cmd:"" default:"1" help:"Run the gateway (the default command)."`
	Healthcheck healthcheckCommand `cmd:"" help:"Check that the gateways on this machine are alive; --listen selects one. Exits with 0 or 1."`
	Doctor      doctorCommand      `cmd:"" help:"Check Redis and this machine, or a JWT (--token). Exits with 1 if something must be changed."`
	Explain     explainCommand     `cmd:"" help:"Explain why a user did not get a notification. Needs a gateway on this machine, or --admin-listen."`
	Export      exportCommand      `cmd:"" help:"Write stored preferences and topic memberships as JSON Lines. Needs REDIS_URL."`
	Import      importCommand      `cmd:"" help:"Store the preferences and topic memberships of an export. Needs REDIS_URL."`
	Script      scriptCommand      `cmd:"" help:"Print a Lua script as Redis receives it, with default settings. Without a name, list the scripts."`
	Version     kong.VersionFlag   `env:"-" help:"Print the version and exit."`
}

const description = `Herald, a self-hosted real-time notification gateway.

Browsers connect over WebSocket or SSE, backends POST notifications, and any
number of nodes share only Redis. Every flag is also an environment
variable: --publish-limit is HERALD_PUBLISH_LIMIT.`

func main() { os.Exit(run(os.Args[1:])) }

// run returns the exit code: 0 after a clean stop, 1 after a failure, 2 for a bad
// setting. One line on standard error tells the reason.
func run(args []string) int {
	var c cli
	hangups := make(chan os.Signal, 1)
	cfg := app.NewConfig(c.program(), processFeatures(hangups)...)
	if err := cfg.Read(args, os.Environ()); err != nil {
		return complain(err, 2)
	}
	switch cfg.Command { // these commands need no checked settings
	case "script":
		return c.Script.run(os.Stdout)
	case "explain":
		return c.Explain.run(cfg.AdminListen, cfg.Flagged("admin-listen") || cfg.Variable("HERALD_ADMIN_LISTEN") != "", os.Stdout)
	case "healthcheck":
		given := ""
		if cfg.Flagged("listen") {
			given = cfg.Listen
		}
		if err := c.Healthcheck.run(given, cfg.Variable("HERALD_LISTEN"), cmp.Or(cfg.Listen, app.DefaultListen), cfg.TLSCert != ""); err != nil {
			return complain(err, 1)
		}
		return 0
	}
	if err := cfg.Check(); err != nil {
		return complain(err, 2)
	}
	switch cfg.Command { // these commands need no keys
	case "doctor":
		for _, w := range cfg.Warnings {
			fmt.Fprintln(os.Stderr, "gateway: warning:", w)
		}
		return c.Doctor.run(cfg, os.Stdout)
	case "export":
		return c.Export.run(cfg)
	case "import":
		return c.Import.run(cfg)
	}
	if err := cfg.RequireKeys(); err != nil {
		return complain(err, 2)
	}
	return serve(cfg, hangups)
}

func (c *cli) program() config.Program {
	return config.Program{Description: description, Version: programVersion(), Commands: c}
}

func complain(err error, code int) int {
	fmt.Fprintln(os.Stderr, "gateway:", err)
	return code
}
