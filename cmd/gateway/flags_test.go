package main

import (
	"regexp"
	"strings"
	"testing"

	"herald/internal/app"
)

// parse reads and checks arguments and NAME=value variables as the program does.
func parse(cfg *app.Config, args []string, env ...string) error {
	if err := cfg.Read(args, env); err != nil {
		return err
	}
	return cfg.Check()
}

func TestMessagesThatAPersonMeets(t *testing.T) {
	cfg := app.NewConfig(new(cli).program())
	for args, want := range map[string]string{
		"--ping=25":             "HERALD_PING (--ping): 25 has no unit: did you mean 25s?",
		"--ping=1.5":            "did you mean 1.5s?",
		"--ping=soon":           `HERALD_PING (--ping): "soon" is not a duration such as 500ms, 25s, 1h30m or 7d`,
		"--ping":                "HERALD_PING (--ping): needs a value",
		"--listen --ping=1s":    "HERALD_LISTEN (--listen): needs a value; if --ping=1s is the value, write --listen=--ping=1s",
		"--publish-limit=5/60":  "60 has no unit: did you mean 60s?",
		"--redis-url":           "REDIS_URL (--redis-url): needs a value",
		"--max-connections=ten": `HERALD_MAX_CONNECTIONS (--max-connections): must be a whole number, not "ten"`,
		"--log-level=loud":      `HERALD_LOG_LEVEL (--log-level): must be one of debug, info, warn, error, not "loud"`,
		"--strict=maybe":        `HERALD_STRICT (--strict): must be on or off, not "maybe"`,
		"--strict off":          "unexpected argument off: a switch takes its value with =, as in --strict=off",
		"--pong=25s":            "unknown flag --pong: did you mean --ping?",
		"--listn :3000":         "unknown flag --listn: did you mean --listen?",
		"-listen=:3000":         "unknown flag -listen: did you mean --listen?",
		"--port 3000":           "unknown flag --port: did you mean --listen?",
		"--redis redis://x":     "unknown flag --redis: did you mean --redis-url?",
		"--origins=https://a.b": "unknown flag --origins: did you mean --allowed-origins?",
		"doctor --jsom":         "unknown flag --jsom: did you mean --json?",
		"--json":                "unknown flag --json: it belongs to gateway doctor",
		"--nonsense-of-mine":    "unknown flag --nonsense-of-mine; gateway serve --help lists them",
		"doctr":                 "unexpected argument doctr, did you mean doctor?",
	} {
		if err := parse(cfg, strings.Fields(args)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v\n\twant %s", args, err, want)
		}
	}
}

// Each flag with each bad form: whatever the library says about it is said in other words.
func TestNoMessageNeedsTheManualOfALibrary(t *testing.T) {
	cfg := app.NewConfig(new(cli).program())
	strange := regexp.MustCompile(`EOL|envar|bit int|<|\(string\)|\bexpected`)
	for _, flag := range cfg.Flags() {
		for _, args := range [][]string{
			{"--" + flag.Name}, {"--" + flag.Name + "="}, {"--" + flag.Name, "--ping"}, {"--" + flag.Name + "=\x01"},
			{"--" + flag.Name + "-"}, {"--" + flag.Name + "=1", "extra"},
		} {
			if flag.Name == "help" || flag.Name == "version" {
				continue // these exit
			}
			if err := parse(cfg, args); err != nil && strange.MatchString(err.Error()) {
				t.Errorf("%q: %v", args, err)
			}
		}
		for _, name := range flag.Envs {
			for _, value := range []string{"", "-", "25", "x y"} {
				err := parse(cfg, nil, name+"="+value)
				if err != nil && (strange.MatchString(err.Error()) || !strings.Contains(err.Error(), name)) {
					t.Errorf("%s=%s: %v", name, value, err)
				}
			}
		}
	}
}
