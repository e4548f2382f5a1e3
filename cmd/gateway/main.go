// Command gateway runs Herald: a real-time notification gateway.
package main

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"github.com/alecthomas/kong"

	"herald/internal/app"
	"herald/internal/app/config"
)

// cli has the commands. The settings are those of package app, and package config describes the tags
// shows and reads.
type cli struct {
	Serve       serveCommand       `cmd:"" default:"1" shows:"*" help:"Run the gateway (the default command)."`
	Send        sendCommand        `cmd:"" reads:"api-keys*" help:"Send a notification to a user or a topic."`
	Tail        tailCommand        `cmd:"" reads:"api-keys*" help:"Print a user's notifications as they arrive."`
	Token       tokenCommand       `cmd:"" reads:"jwt-*" shows:"jwt-keys*" help:"Print a JWT for a user."`
	Explain     explainCommand     `cmd:"" shows:"admin-listen data" help:"Explain why a user did not get a notification."`
	Sending     sendingCommand     `cmd:"" reads:"api-keys*" help:"Show, pause, resume or discard outgoing messages."`
	Doctor      doctorCommand      `cmd:"" shows:"redis-url* data" help:"Check Redis and this machine for problems, or check a JWT."`
	Healthcheck healthcheckCommand `cmd:"" shows:"listen" help:"Check that the gateways on this machine are alive."`
	Backup      backupCommand      `cmd:"" shows:"data" help:"Back up a data directory to an RDB file."`
	Restore     restoreCommand     `cmd:"" shows:"data" help:"Restore a data directory from a backup."`
	Export      exportCommand      `cmd:"" shows:"redis-url* data" help:"Export preferences, contacts and more as JSON Lines."`
	Import      importCommand      `cmd:"" shows:"redis-url* data log-retention log-length" help:"Import an export file, or notifications from your database."`
	Trim        trimCommand        `cmd:"" shows:"redis-url* data log-retention log-length" help:"Show the history that is due for deletion, or delete it now."`
	Copy        copyCommand        `cmd:"" shows:"redis-url* key-prefix" help:"Copy all data from one Redis server to a Redis Cluster."`
	Script      scriptCommand      `cmd:"" help:"Print one of the Lua scripts that the gateway runs in Redis."`
	Version     kong.VersionFlag   `env:"-" help:"Print the version and exit."`
}

const description = `Add --help to any command for its details. --version prints the version.

Herald is a self-hosted notification gateway. Run "gateway" for a demo,
"gateway help" for the basic settings, or "gateway help serve" for them all.`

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
	case "send":
		return c.Send.run(cfg)
	case "tail":
		return c.Tail.run(cfg)
	case "sending":
		return c.Sending.run(cfg, standardConsole())
	case "token":
		return c.Token.run(cfg)
	case "script":
		return c.Script.run(os.Stdout)
	case "explain":
		return c.Explain.run(cfg, os.Stdout)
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
	case "backup":
		return onDir(cfg, c.Backup.run)
	case "restore":
		return c.Restore.run(cfg)
	case "export":
		return withData(cfg, false, c.Export.run)
	case "import":
		return c.Import.start(cfg)
	case "trim":
		return withData(cfg, false, c.Trim.run)
	case "copy":
		return c.Copy.run(cfg)
	}
	if err := cfg.CheckServing(); err != nil {
		return complain(err, 2)
	}
	return serve(cfg, hangups)
}

func (c *cli) program() config.Program {
	return config.Program{Description: description, Version: programVersion(), Commands: c, Sections: app.Sections}
}

func complain(err error, code int) int {
	lines := strings.Split(err.Error(), "\n") // of errors.Join
	for i, line := range lines {
		lines[i] = printable(line)
	}
	fmt.Fprintln(os.Stderr, "gateway:", strings.Join(lines, "\n"))
	return code
}
