package app

import (
	"fmt"
	"log/slog"
	"strings"

	"herald/internal/app/config"
	"herald/internal/net/listen"
)

// Config holds the settings of a gateway. It embeds those that several features read; the others are
// known only to their feature.
type Config struct {
	*config.Settings
	Level *slog.LevelVar // HERALD_LOG_LEVEL; a running gateway may change it

	dataSettings
	listenSettings
	tlsSettings
	programSettings
	redisSettings
	lockSettings
	limitSettings
	logSettings
	connectionSettings
	liveSettings
	sessionSettings
	loginSettings
	tokenSettings
	keySettings
	fallbackSettings
	sendingSettings
	serverSettings

	embedded bool   // there is neither REDIS_URL nor HERALD_DATA
	public   string // the setting which shows that the gateway is public; "" if none does
	features []Feature
}

// Parse returns the checked settings in arguments and NAME=value variables. more are features besides
// the gateway's own. Its error names the bad setting.
func Parse(args, environ []string, more ...Feature) (*Config, error) {
	c := NewConfig(config.Program{}, more...)
	if err := c.Read(args, environ); err != nil {
		return nil, err
	}
	return c, c.Check()
}

// NewConfig returns the empty settings of a program that has commands of its own. Call Read, then Check.
func NewConfig(p config.Program, more ...Feature) *Config {
	c := &Config{Level: new(slog.LevelVar)}
	c.features = c.list(more)
	structs := make([]any, len(c.features))
	for i, f := range c.features {
		structs[i] = f
	}
	c.Settings = config.New(p, structs)
	return c
}

// Read takes the arguments and variables, which is enough for commands that only talk to a running
// gateway. It opens no file and ignores unknown variables.
func (c *Config) Read(args, environ []string) (err error) {
	if err := c.Settings.Read(args, environ); err != nil {
		return err
	}
	if c.Listen, err = listen.Expand(c.Listen, c.Variable); err != nil {
		return fmt.Errorf("HERALD_LISTEN: %w", err)
	}
	if c.AdminListen, err = listen.Expand(c.AdminListen, c.Variable); err != nil {
		return fmt.Errorf("HERALD_ADMIN_LISTEN: %w", err)
	}
	return nil
}

// isSet reports whether a setting was given, as a flag or as its HERALD_ variable.
func (c *Config) isSet(flag string) bool {
	return c.Flagged(flag) || strings.TrimSpace(c.Variable(variableOf(flag))) != ""
}

// Embedded reports whether the gateway uses the embedded Redis. Call it after Check.
func (c *Config) Embedded() bool { return c.embedded }

// Check reads the settings' files and runs the checks of all features.
func (c *Config) Check() error {
	if err := c.Load(c.Unknown == "refuse"); err != nil {
		return err
	}
	c.embedded, c.public = c.RedisURL == "" && c.Data == "", c.publicSetting()
	for _, f := range c.features {
		if f, ok := f.(Checker); ok {
			if err := c.Verify(f.Checks(c)); err != nil {
				return err
			}
		}
	}
	c.WarnOfIgnored(c.Listen, c.embedded)
	c.warnOfConflicts()
	return nil
}
