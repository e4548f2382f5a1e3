package redisx

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"
)

// forbidden matches the errors of Redis 6.2 to 8 and of Valkey for a command that is renamed or that
// an ACL denies, sent directly or from a script.
var forbidden = regexp.MustCompile(`(?i)unknown (redis )?(sub)?command|NOPERM|ACL failure|user executing the script|not allowed from script`)

// Forbidden reports whether Redis rejected a command because it does not have it, or because an ACL
// denies the command, its key or its channel.
func Forbidden(err error) bool { return err != nil && forbidden.MatchString(err.Error()) }

// ForbiddenKey reports whether err is an ACL's rejection of a key.
func ForbiddenKey(err error) bool {
	return Forbidden(err) && strings.Contains(err.Error(), " to access") && strings.Contains(err.Error(), " key")
}

var namedCommand = regexp.MustCompile("(?:unknown command|to run the) ['`]([A-Za-z|]+)")

// ForbiddenCommand returns the command that such an error names, in upper case and as an ACL writes it, such as
// CLUSTER|SLOTS; "" if it names none.
func ForbiddenCommand(err error) string {
	if m := namedCommand.FindStringSubmatch(err.Error()); m != nil {
		return strings.ToUpper(m[1])
	}
	return ""
}

var trialScript = lua.Script("trial", "trial.lua")

// A server's version says little: Kvrocks reports 4.0.0. So Try runs the newest syntax that reading a log
// needs, which an older server takes for an invalid id.
const (
	newestSyntax  = "xrange KEY (0-0 +"
	invalidID     = "Invalid stream ID"
	missingSyntax = "XRANGE with exclusive ranges (new in Redis 6.2)"
)

// Try runs commands in a script, as the gateway does, and returns the names of those that are
// Forbidden, EVAL and EVALSHA included. Unlike COMMAND INFO it sees ACLs, and works where COMMAND is
// blocked. In a command the word KEY stands for keys[0], which is deleted before and after.
//
// err is why the script could not run for another reason, such as ForbiddenKey or CROSSSLOT.
func Try(ctx context.Context, rdb Commands, keys, commands []string) (missing []string, err error) {
	args := []any{newestSyntax}
	args = AppendArgs(args, commands)
	failed, err := trialScript.Eval(ctx, rdb, keys, args...).StringSlice()
	switch {
	case Forbidden(err) && !ForbiddenKey(err):
		return []string{"EVAL"}, nil
	case err != nil:
		return nil, err
	}
	if err := trialScript.EvalSha(ctx, rdb, keys).Err(); Forbidden(err) {
		missing = append(missing, "EVALSHA")
	} else if err != nil && !redis.HasErrorPrefix(err, "NOSCRIPT") {
		return nil, err
	}
	for pair := range slices.Chunk(failed, 2) {
		switch name, text := strings.ToUpper(pair[0]), pair[len(pair)-1]; {
		case name == "XRANGE" && strings.Contains(text, invalidID):
			missing = append(missing, missingSyntax)
		case forbidden.MatchString(text) && !slices.Contains(missing, name):
			missing = append(missing, name)
		}
	}
	return missing, nil
}
